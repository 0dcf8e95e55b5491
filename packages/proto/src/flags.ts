/** `@quorate/proto/flags` is a documented name of this module. */
export * from '@quorate/go-compat/flags';
