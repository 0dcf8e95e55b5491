/** A relay with both ends in this thread, over a real port. */
import { getEventListeners } from 'node:events';
import { MessageChannel } from 'node:worker_threads';
import {
  createGrpcServer,
  type HandlerTable,
  type HttpHandOver,
  type Limits,
  nodeEnv,
  type TransportEnv,
} from '../../src/index.ts';
import {
  Backlog,
  Channel,
  Dispatcher,
  Forwarder,
  forwardHttp,
  httpHandlers,
  InputBudget,
  methodsOf,
} from '../../src/relay/index.ts';

export interface RelayOptions {
  /** For the transport and the input budgets. */
  readonly env?: TransportEnv;
  readonly http?: HttpHandOver;
  readonly limits?: Partial<Limits>;
  readonly maxBacklogBytes?: number;
}

export async function startRelay(table: HandlerTable, options: RelayOptions = {}) {
  const { env = nodeEnv, http, limits = {}, maxBacklogBytes = 2 ** 30 } = options;
  const handlers = new Map([...table, ...(http ? httpHandlers(http, new InputBudget(env)) : [])]);
  const { port1, port2 } = new MessageChannel();
  const backlog = new Backlog();
  const dispatcher = new Dispatcher({
    channel: new Channel(port1, nodeEnv.afterPoll, new InputBudget(env)),
    handlers,
    backlog,
    limits,
    env: nodeEnv,
  });
  const channel = new Channel(port2, nodeEnv.afterPoll);
  const forwarder = new Forwarder({ channel, methods: methodsOf(handlers), backlog, env, maxBacklogBytes });
  const server = createGrpcServer({
    handlers: forwarder.handlers,
    inputLoop: forwarder.inputLoop,
    env,
    limits,
    ...(http && { http: forwardHttp(forwarder) }),
  });
  const { port } = await server.listen({ host: '127.0.0.1' });
  let responseBytes = 0;
  const batches: ArrayBuffer[] = [];
  const onBatchStart = forwarder.onBatchStart.bind(forwarder);
  channel.listener!.onBatchStart = (view) => {
    batches.push(view.buffer as ArrayBuffer);
    responseBytes += view.byteLength;
    onBatchStart();
  };
  return {
    port,
    server,
    backlog,
    forwarder,
    batches,
    /** What has crossed from the handlers to the transport. */
    responseBytes: () => responseBytes,
    /** As if their thread were busy, until the returned function is called. */
    stallHandlers() {
      const receive = getEventListeners(port1, 'message')[0] as (message: unknown) => void;
      port1.off('message', receive);
      return () => void port1.on('message', receive);
    },
    async stop() {
      await server.close({ graceMs: 0 });
      dispatcher.close();
      port1.close();
    },
  };
}
