/** A shop's order service. Any number of copies can run at once. */
import { setInterval } from 'node:timers/promises';
import { type Client, connect, prefix, toText } from '@quorate/client';
import { Queue } from '@quorate/client/recipes';
import Fastify, { type FastifyInstance } from 'fastify';
import * as v from 'valibot';

const Order = v.object({ item: v.string(), shipped: v.boolean() });

export async function createService(
  client: Client,
  ship: (id: string) => Promise<void>,
): Promise<FastifyInstance> {
  const shop = client.namespace('shop/');
  const stopping = new AbortController();
  const { signal } = stopping;
  const config = await shop.view(prefix('config/'), { signal });
  const orders = shop.collection('orders/', { schema: Order });
  const shipments = new Queue(shop, 'shipments');
  const app = Fastify({ logger: { level: 'warn' } });
  const logFailure = (error: unknown): unknown => signal.aborted || app.log.error(error);

  app.get('/report', async () => (await shop.kv.get('report'))?.json() ?? { open: 0 });
  app.put<{ Params: { id: string; item: string } }>('/orders/:id/:item', async ({ params }, reply) => {
    if (config.get('config/closed')?.text === 'true') return reply.code(503).send();
    const order = await orders.update(params.id, (known) => known ?? { item: params.item, shipped: false });
    await shipments.push(params.id);
    return order;
  });

  // An order is queued once for each request, so two copies may get it at the same time.
  const shipOnce = (id: string): Promise<void> =>
    shop.withLock(
      `shipping/${id}`,
      async ({ guard }) => {
        if ((await orders.get(id))?.shipped !== false) return;
        await ship(id);
        await orders.update(id, (order) => order && { ...order, shipped: true }, { guard });
      },
      { signal },
    );
  async function work(): Promise<never> {
    for (;;) {
      const { value, receipt } = (await shipments.take({ signal }))!;
      // An item that is not acknowledged is delivered again.
      await shipOnce(toText(value))
        .then(() => shipments.ack(receipt))
        .catch(logFailure);
    }
  }

  const reporting = shop.whileLeader(
    'reporter',
    async ({ guard, signal: leading }) => {
      for await (const _ of setInterval(1_000, null, { signal: leading })) {
        const open = (await orders.list()).filter(({ value }) => !value.shipped).length;
        await shop.transact((tx) => tx.put('report', JSON.stringify({ open })), { guard });
      }
    },
    { signal },
  );

  const jobs = [work().catch(logFailure), reporting.catch(logFailure)];
  return app.addHook('onClose', async () => {
    stopping.abort();
    await Promise.all(jobs);
  });
}

if (import.meta.main) {
  const client = connect(process.env.ENDPOINTS ?? '127.0.0.1:2379');
  const app = await createService(client, async (id) => console.log('shipped', id));
  await app.listen({ port: Number(process.env.PORT ?? 3000) });
}
