/** A shop's order service. Any number of copies can run at once. */
import { setInterval } from 'node:timers/promises';
import { type Client, connect, type LeaderScope, prefix, toText } from '@quorate/client';
import { type Job, Queue } from '@quorate/client/recipes';
import Fastify, { type FastifyInstance } from 'fastify';
import * as v from 'valibot';

const Order = v.object({ item: v.string(), shipped: v.boolean() });
type Ship = (id: string) => Promise<void>;

export async function createService(client: Client, ship: Ship): Promise<FastifyInstance> {
  const shop = client.namespace('shop/');
  const stopping = new AbortController();
  const { signal } = stopping;
  const config = await shop.view(prefix('config/'), { signal });
  const orders = shop.collection('orders/', { schema: Order });
  const shipments = new Queue(shop, 'shipments');
  const app = Fastify({ logger: { level: 'warn' } });
  const onError = (error: unknown): void => app.log.error(error);

  app.get('/report', async () => (await shop.kv.get('report'))?.json() ?? { open: 0 });
  app.put<{ Params: { id: string; item: string } }>('/orders/:id/:item', async ({ params }, reply) => {
    if (config.get('config/closed')?.text === 'true') return reply.code(503).send();
    await shop.transact(async (transaction) => {
      if (await transaction.get(`orders/${params.id}`)) return;
      transaction.put(`orders/${params.id}`, JSON.stringify({ item: params.item, shipped: false }));
      await shipments.push(params.id, { transaction });
    });
    return orders.get(params.id);
  });

  async function shipOrder({ value }: Job): Promise<void> {
    await ship(toText(value));
    await orders.update(toText(value), (order) => order && { ...order, shipped: true });
  }
  async function report({ guard, signal: leading }: LeaderScope): Promise<void> {
    for await (const _ of setInterval(1_000, null, { signal: leading })) {
      const open = (await orders.list()).filter(({ value }) => !value.shipped).length;
      await shop.transact((tx) => tx.put('report', JSON.stringify({ open })), { guard });
    }
  }
  const jobs = [
    shipments.consume(shipOrder, { concurrency: 10, onError, signal }).catch(onError),
    shop.whileLeader('reporter', report, { signal }).catch(onError),
  ];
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
