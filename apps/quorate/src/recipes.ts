/** `quorate/client/recipes`: the SDK's recipes, for programs that have installed only this package. */
export * from '@quorate/client/recipes';
