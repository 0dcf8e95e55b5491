/** `@quorate/proto/tls` is a documented name of this module. */
export * from '@quorate/go-compat/tls';
