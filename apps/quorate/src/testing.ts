/** A cluster in memory, for the tests of programs that use one. */
export * from '@quorate/testing/test-cluster';
