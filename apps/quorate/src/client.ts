/** `quorate/client`: the SDK, for programs that have installed only this package. */
export * from '@quorate/client';
