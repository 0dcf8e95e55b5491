export * from './flags.ts';
export * from './tls.ts';
