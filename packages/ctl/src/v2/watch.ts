import { setTimeout as sleep } from 'node:timers/promises';
import { interruption } from '../io/interrupt.ts';
import { startAttached } from '../io/program.ts';
import { failure, prefixed, V2Exit } from './errors.ts';
import { asServerError, keyOf, keyResponseOf, pathOf } from './keys.ts';
import { type KeyResponse, printResponse } from './output.ts';
import { connect, print, type Session } from './session.ts';

const RETRY_MS = 100;

export async function watch(session: Session): Promise<void> {
  for await (const event of events(session, keyOf(session))) {
    if (event.node.dir) continue;
    if (session.flags.bool('recursive')) print(session, `[${event.action}] ${event.node.key}`);
    printResponse(session, event);
    if (!session.flags.bool('forever')) return;
  }
}

/** As with etcdctl, the next run does not wait for the end of the one before. */
export async function execWatch(session: Session): Promise<void> {
  const { io } = session;
  const [key, ...command] = session.args.filter((word, at) => at !== 1 || word !== '--');
  if (key === undefined || command.length === 0)
    throw prefixed(V2Exit.FAILURE, 'key and command to exec required');
  for await (const { action, node } of events(session, key)) {
    if (node.dir) {
      io.stderr(`Ignored dir ${node.key} change\n`);
      continue;
    }
    const child = await startAttached(io, command, {
      ETCD_WATCH_ACTION: action,
      ETCD_WATCH_MODIFIED_INDEX: `${node.modifiedIndex}`,
      ETCD_WATCH_KEY: node.key,
      ETCD_WATCH_VALUE: node.value ?? '',
    });
    if (typeof child === 'string') throw failure(child);
  }
}

/** Every change of `key`, until the user interrupts. */
async function* events(session: Session, key: string): AsyncGenerator<KeyResponse> {
  const client = await connect(session);
  const after = Number(session.flags.int('after-index'));
  const query = {
    wait: true,
    recursive: session.flags.bool('recursive'),
    waitIndex: after > 0 ? after + 1 : 0,
  };
  // "From now on" becomes an index at once, so that failing over to another member loses nothing.
  const onIndex = (index: number): void => {
    query.waitIndex ||= index + 1;
  };
  using interrupt = interruption(session);
  const { signal } = interrupt;
  try {
    for (;;) {
      const response = await client.send({ method: 'GET', path: pathOf(key), query, signal, onIndex });
      // A member that stops ends its watches without an event.
      if (response.status === 200 && response.body === '') await sleep(RETRY_MS, undefined, { signal });
      else {
        const event = keyResponseOf(response);
        query.waitIndex = (event.node.modifiedIndex ?? 0) + 1;
        yield event;
      }
    }
  } catch (error) {
    if (!signal.aborted) asServerError(error);
  }
}
