import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '@quorate/client';
import { freePorts, type ServerOptions, spawnBound, startQuorate } from '@quorate/testing';
import { expect, onTestFinished, vi } from 'vitest';
import { ours } from '../../packages/ctl/test/harness.ts';
import { installFromConda } from '../clients/support/conda.ts';

export interface Target {
  readonly location: string;
  readonly env: Record<string, string>;
}

export interface Range {
  readonly stream: string;
  readonly fromRevision: number;
  readonly toRevision: number;
  readonly snapshots: number;
}

export const eventually = <T>(check: () => T | Promise<T>): Promise<T> =>
  vi.waitFor(check, { timeout: 90_000, interval: 100 });

export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-backup-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export function clientOf(...args: Parameters<typeof connect>) {
  const client = connect(...args);
  onTestFinished(() => client.close());
  return client;
}

export async function serve(options: ServerOptions) {
  const server = await startQuorate(options);
  onTestFinished(() => server.stop());
  return { server, client: clientOf(server.endpoint) };
}

/** Runs `quoratectl backup VERB LOCATION ...`, which must succeed. */
export async function backupCommand({ location, env }: Target, verb: string, ...flags: string[]) {
  const outcome = await ours({ args: ['backup', verb, location, ...flags], env });
  expect(outcome.code, outcome.stdout + outcome.stderr).toBe(0);
  return outcome;
}

export async function rangesOf(target: Target): Promise<Range[]> {
  return JSON.parse((await backupCommand(target, 'list', '--write-out=json')).stdout);
}

/** Restores a cluster of one and starts it. */
export async function serveRestored(target: Target, ...flags: string[]) {
  const dataDirectory = temporaryFolder();
  await backupCommand(target, 'restore', `--data-dir=${dataDirectory}`, ...flags);
  return serve({ dataDirectory });
}

/** These characters need care in a signature or a listing. */
export const PREFIX = ` a prefix/it's "(ü)*!&+"/`;

/** A MinIO server with one bucket. It checks signatures as S3 does. */
export async function startS3() {
  const programs = await installFromConda('minio-server=2025.01.20.14.49.07');
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'data/bucket'), { recursive: true });
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const [user, password] = ['test-user', 'test-password'];
  const s3 = {
    location: `s3://bucket/${PREFIX}`,
    env: { AWS_ENDPOINT_URL: `http://${address}`, AWS_ACCESS_KEY_ID: user, AWS_SECRET_ACCESS_KEY: password },
    kill: async (): Promise<unknown> => null,
    async start() {
      const child = spawnBound(
        join(programs, 'minio'),
        ['server', `--address=${address}`, join(folder, 'data')],
        {
          stdio: 'ignore',
          env: {
            PATH: process.env.PATH,
            HOME: folder,
            MINIO_ROOT_USER: user,
            MINIO_ROOT_PASSWORD: password,
            MINIO_BROWSER: 'off',
            MINIO_UPDATE: 'off',
          },
        },
      );
      const ended = new Promise((resolve) => child.once('exit', resolve));
      s3.kill = () => {
        child.kill('SIGKILL');
        return ended;
      };
      await eventually(async () =>
        expect((await fetch(`http://${address}/minio/health/cluster`)).ok).toBe(true),
      );
    },
  };
  onTestFinished(async () => void (await s3.kill()));
  await s3.start();
  return s3;
}
