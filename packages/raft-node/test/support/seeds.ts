/** RAFT_NODE_SEED replays the seed that a failure names. */
export function seeds(prefix: string, count: number): string[] {
  const { RAFT_NODE_SEED, QUORATE_SEED, QUORATE_TEST_SCALE = '1' } = process.env;
  const length = Math.ceil(count * Number(QUORATE_TEST_SCALE));
  const stem = QUORATE_SEED === undefined ? prefix : `${prefix}-${QUORATE_SEED}`;
  return RAFT_NODE_SEED ? [RAFT_NODE_SEED] : Array.from({ length }, (_, at) => `${stem}/${at}`);
}
