/** txn: a transaction from standard input. */
import { type Compare, type Init, type RequestOp, services } from '@quorate/proto';
import type { Run } from '../command.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import { readLines } from '../io/stdin.ts';
import { txnReport } from '../output/kv.ts';
import { trimSpace } from '../text/go-values.ts';
import { warnOn } from './kv-requests.ts';
import { parseCompare, parseOperation } from './txn-grammar.ts';

const BLOCKS = ['compares', 'success requests', 'failure requests'] as const;

/** The input may have been cut short, and half a transaction must not run. */
function endedEarly(block: (typeof BLOCKS)[number]): CommandError {
  const missing = BLOCKS.length - BLOCKS.indexOf(block);
  return new CommandError(
    ExitCode.INVALID_INPUT,
    `the input ends within the ${block}, so nothing was sent: each of the three blocks must end with an empty ` +
      `line, so add ${missing === 1 ? 'one' : missing} after the last full line`,
  );
}

export const txn: Run = async (context, { args, flags }) => {
  if (args.length !== 0) throw badArgs('txn command does not accept argument');
  const client = await context.client();
  const ask = (text: string): void => {
    if (flags.bool('interactive')) context.io.stdout(text);
  };
  const lines = readLines(context.io.stdin);
  /** Lines up to the empty one that ends the block. */
  const block = async <T>(
    name: (typeof BLOCKS)[number],
    parse: (line: string) => T | Promise<T>,
  ): Promise<T[]> => {
    const items: T[] = [];
    for (;;) {
      const { done, value } = await lines.next();
      if (done || value === undefined) throw endedEarly(name);
      const text = trimSpace(value);
      if (text === '') return items;
      items.push(await parse(text));
    }
  };
  const operation = (line: string): Promise<Init<RequestOp>> =>
    parseOperation(line, warnOn(context.io.stderr));
  ask('compares:\n');
  const compare: Init<Compare>[] = await block('compares', parseCompare);
  ask('success requests (get, put, del):\n');
  const success: Init<RequestOp>[] = await block('success requests', operation);
  ask('failure requests (get, put, del):\n');
  const failure: Init<RequestOp>[] = await block('failure requests', operation);
  await lines.return();
  const readOnly = [...success, ...failure].every((op) => op.requestRange !== undefined);
  const response = await client.call(
    services['etcdserverpb.KV'].Txn,
    { compare, success, failure },
    readOnly ? 'read' : 'write',
    { timeoutMs: Number.POSITIVE_INFINITY },
  );
  context.print(txnReport(response));
};
