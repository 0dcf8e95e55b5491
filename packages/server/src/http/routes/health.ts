/** Serves `/health`, `/livez` and `/readyz`. `../health.ts` has the checks. */
import type { FastifyInstance, FastifyReply } from 'fastify';
import type { Health, HealthCheck } from '../health.ts';
import { sendText, TEXT } from './replies.ts';

export interface HealthRouteOptions {
  readonly health: Health;
  /** Receives each result of `/health` and of the checks behind `/livez` and `/readyz`. */
  readonly onHealthCheck: (type: 'health' | 'livez' | 'readyz', name: string, isHealthy: boolean) => void;
}

/** As in etcd, each parameter may be repeated and no value is an error, so these routes have no schema. */
interface Probe {
  Querystring: Partial<Record<'exclude' | 'serializable' | 'verbose', string | string[]>>;
}

const valuesOf = (parameter: string | string[] = []): string[] => [parameter].flat();

export async function healthRoutes(
  app: FastifyInstance,
  { health, onHealthCheck }: HealthRouteOptions,
): Promise<void> {
  app.get<Probe>('/health', ({ query }, reply) => {
    const exclude = valuesOf(query.exclude).filter((name) => name !== '');
    health.overall({ exclude, serializable: valuesOf(query.serializable)[0] === 'true' }, (reason) => {
      onHealthCheck('health', '', reason === null);
      const body = JSON.stringify({ health: String(reason === null), reason: reason ?? '' });
      if (reason === null) reply.type(TEXT).send(body);
      else sendText(reply, 503, `${body}\n`);
    });
  });

  for (const type of ['livez', 'readyz'] as const) {
    const run = (checks: [string, HealthCheck][], query: Probe['Querystring'], reply: FastifyReply): void =>
      health.run(new Map(checks), (results) => {
        let report = '';
        let isHealthy = true;
        for (const [name, reason] of results) {
          onHealthCheck(type, name, reason === null);
          isHealthy &&= reason === null;
          report += reason === null ? `[+]${name} ok\n` : `[-]${name} failed: ${reason}\n`;
        }
        if (isHealthy) sendText(reply, 200, `${query.verbose === undefined ? '' : report}ok\n`);
        else sendText(reply, 503, `${report}\n`);
      });
    const checks = [...health.checks[type]];
    app.get<Probe>(`/${type}`, ({ query }, reply) => {
      const included = checks.filter(([name]) => !valuesOf(query.exclude).includes(name));
      run(included, query, reply);
    });
    for (const check of checks)
      app.get<Probe>(`/${type}/${check[0]}`, ({ query }, reply) => run([check], query, reply));
  }
}
