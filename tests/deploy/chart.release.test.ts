/**
 * The Helm chart. A real API server accepts it, and its pods' commands run as processes, with this test in
 * the role of the kubelet.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findProgram, freePorts, serverCommand, spawnBound, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { ours } from '../../packages/ctl/test/harness.ts';
import { ControlPlane, hasKubernetes } from '../clients/kubernetes/control-plane.ts';
import { hasConda } from '../clients/support/conda.ts';
import { withLastFlags } from '../support/last-flags.ts';
import { CHART, runHelm } from './helm.ts';

const top = mkdtempSync(join(tmpdir(), 'quorate-chart-'));
afterAll(() => rmSync(top, { recursive: true, force: true }));

const eventually = (check) => vi.waitFor(check, { timeout: 180_000, interval: 200 });
const RECIPIENT = `age1${'q'.repeat(58)}`;

const helm = (...words) => runHelm(top, words);

async function render(...settings) {
  const text = await helm('template', 'quorate', CHART, ...settings.flatMap((setting) => ['--set', setting]));
  const objects = parseAllDocuments(text).map((document) => document.toJS());
  return (kind) => objects.find((object) => object?.kind === kind);
}

describe.skipIf(!hasConda())('the chart', () => {
  test.skipIf(!hasKubernetes)(
    'installs and upgrades on an API server, and keeps its authorities and its pods meanwhile',
    async () => {
      const store = await startQuorate();
      onTestFinished(() => store.stop());
      const plane = await ControlPlane.start(join(top, 'plane'), [`http://${store.endpoint}`]);
      onTestFinished(() => plane.stop());
      const group = 'monitoring.coreos.com';
      for (const [kind, plural] of [
        ['ServiceMonitor', 'servicemonitors'],
        ['PrometheusRule', 'prometheusrules'],
      ]) {
        const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
        const spec = {
          group,
          scope: 'Namespaced',
          names: { kind, plural },
          versions: [{ name: 'v1', served: true, storage: true, schema }],
        };
        await plane.call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
          metadata: { name: `${plural}.${group}` },
          spec,
        });
      }
      await eventually(async () =>
        expect((await plane.call('GET', `/apis/${group}/v1`)).json.resources).toHaveLength(2),
      );
      await eventually(async () =>
        expect((await plane.call('GET', '/api/v1/namespaces/default')).status).toBe(200),
      );
      const get = async (path) => (await plane.call('GET', path.replace('*', 'v1/namespaces/default'))).json;
      const state = async () => ({
        keys: (await get('/api/*/secrets/quorate-authority')).data,
        template: (await get('/apis/apps/*/statefulsets/quorate')).spec.template,
      });
      const cluster = ['quorate', CHART, `--kubeconfig=${plane.kubeconfig()}`];
      const settings = `monitoring.serviceMonitor=true,monitoring.alerts=true,backup.to=s3://b/p,backup.encryptTo={${RECIPIENT}},flags.quota-backend-bytes=4000000000`;
      // Nothing would run the hooks here.
      await helm('install', ...cluster, '--set', settings, '--no-hooks');
      const before = await state();
      expect(Object.keys(before.keys)).toHaveLength(4);
      expect(before.template.spec.containers[0].command).toContain('--flag=quota-backend-bytes=4000000000');
      expect(
        (await get(`/apis/${group}/*/prometheusrules/quorate`)).spec.groups[0].rules.length,
      ).toBeGreaterThan(5);
      await helm('upgrade', ...cluster, '--reuse-values', '--set=replicas=5', '--no-hooks');
      expect(await state()).toEqual(before);
      await expect(render('backup.to=s3://b/p')).rejects.toThrow('needs backup.encryptTo');
    },
  );

  test('refuses a misspelt value, which would silently have no effect', async () => {
    for (const name of ['backups', 'backup.To', 'monitoring.alert', 'storage.class', 'spread.node'])
      await expect(render(`${name}=x`)).rejects.toThrow(`'${name.split('.').at(-1)}' not allowed`);
    const find = await render('global.a=b', 'enabled=true', 'nodeSelector.disk=ssd', 'monitoring.labels.a=b');
    expect(find('StatefulSet').spec.template.spec.nodeSelector).toEqual({ disk: 'ssd' });
  });

  test('holds no links, which Flux would drop', () => {
    const entries = readdirSync(CHART, { recursive: true, withFileTypes: true });
    expect(entries.filter((entry) => entry.isSymbolicLink())).toEqual([]);
  });

  test.skipIf(findProgram('promtool') === null)(
    'alerts for a pod that is not scraped, and for no other release',
    async () => {
      const { spec } = (await render('monitoring.alerts=true'))('PrometheusRule');
      writeFileSync(join(top, 'rules.json'), JSON.stringify(spec));
      const up = (job, namespace, instance, values) => ({
        series: `up{job="${job}",namespace="${namespace}",instance="${instance}"}`,
        values,
      });
      const firing = (minute, ...names) => ({
        expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: `${minute}m`,
        exp_samples: names.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
      });
      const input_series = [
        up('quorate', 'default', 'a', '1x9 stale'),
        ...['b', 'c'].map((instance) => up('quorate', 'default', instance, '1x19 stale')),
        up('quorate', 'other', 'd', '0x30'),
        up('second-quorate', 'default', 'e', '0x30'),
        up('kube-etcd', 'kube-system', 'f', '0x30'),
      ];
      const promql_expr_test = [
        firing(9),
        firing(19, 'QuoratePodsMissing'),
        firing(29, 'QuoratePodsMissing'),
      ];
      const tests = [{ interval: '1m', input_series, promql_expr_test }];
      writeFileSync(join(top, 'tests.json'), JSON.stringify({ rule_files: ['rules.json'], tests }));
      expect(
        execFileSync('promtool', ['test', 'rules', join(top, 'tests.json')], { encoding: 'utf8' }),
      ).toContain('SUCCESS');
    },
  );

  describe('its pods', () => {
    const pods = new Map();
    let ports: number[];
    let find: (kind: string) => object;
    let replicas = 3;
    beforeAll(async () => {
      ports = await freePorts(3);
      find = await render('flags.max-txn-ops=200', 'flags.auth-token-ttl=600', 'flags.backup-retention=1h');
      mkdirSync(join(top, 'authority'));
      for (const [name, data] of Object.entries(find('Secret').data))
        writeFileSync(join(top, 'authority', name), Buffer.from(data, 'base64'));
    });
    afterAll(() => Promise.all([...pods.keys()].map(stop)));

    /** The local flags replace the cluster's DNS, the mount and the ports. */
    function run({ spec }, name, ...more) {
      const words = spec.template.spec.containers[0].command
        .slice(1)
        .map((word) => word.replace('$(REPLICAS)', replicas).replace('$(POD_NAME)', name));
      const local = [
        '--hosts=127.0.77.1{n}',
        `--authority-dir=${top}/authority`,
        `--client-port=${ports[0]}`,
        `--peer-port=${ports[1]}`,
      ];
      const { program, leading } = serverCommand('quorate');
      const child = spawnBound(program, [...leading, ...withLastFlags([...words, ...local, ...more])], {
        env: { ...process.env, QUORATE_DIR: join(top, name) },
      });
      const running = { child, log: '', ended: once(child, 'close') };
      child.stderr.on('data', (chunk) => {
        running.log += chunk;
      });
      return running;
    }
    /** Like the kubelet, this restarts a pod that ends by itself, as a removed member does. */
    function start(n) {
      const own = [`--metrics-port=${ports[2]}`, `--key-dir=${top}/tmp-${n}`];
      const pod = run(find('StatefulSet'), `quorate-${n}`, ...own);
      pods.set(n, pod);
      void pod.ended.then(([code]) => code === 0 && pods.get(n) === pod && start(n));
    }
    async function stop(n) {
      const pod = pods.get(n);
      pods.delete(n);
      pod.child.kill('SIGKILL');
      await pod.ended;
    }
    const wipe = (n) => rmSync(join(top, `quorate-${n}`), { recursive: true });
    const says = (n, text) => eventually(() => expect(pods.get(n).log).toContain(text));
    const probe = async (n, path) => (await fetch(`http://127.0.77.1${n}:${ports[2]}${path}`)).status;
    const ctl = async (n, line) =>
      (await ours({ args: line.split(' '), env: { QUORATE_DIR: join(top, `quorate-${n}`) } })).stdout;
    const voters = async (n) =>
      JSON.parse(await ctl(n, 'member list -w json'))
        .members.filter(({ isLearner }) => !isLearner)
        .map(({ name }) => name)
        .sort();
    const hasVoters = (...ordinals) =>
      eventually(async () => expect(await voters(ordinals[0])).toEqual(ordinals.map((n) => `quorate-${n}`)));
    const hasData = (n) => eventually(async () => expect(await ctl(n, 'get key')).toBe('key\nvalue\n'));
    async function resize(count) {
      replicas = count;
      const job = run(find('Job'), 'resize', `--replicas=${count}`);
      onTestFinished(() => job.child.kill());
      expect(await job.ended, job.log).toEqual([0, null]);
    }

    test('answer over IPv6 while they are empty', async () => {
      const pod = run(
        find('StatefulSet'),
        'quorate-1',
        '--hosts=pod-{n}.localhost',
        `--metrics-port=${ports[2]}`,
      );
      try {
        await eventually(async () =>
          expect((await fetch(`http://[::1]:${ports[2]}/livez`)).status).toBe(200),
        );
      } finally {
        pod.child.kill('SIGKILL');
        await pod.ended;
        wipe(1);
      }
    });

    test('form one cluster with authentication, once all are there', async () => {
      for (const n of [0, 1]) start(n);
      await says(0, 'Waiting for the cluster');
      expect([await probe(0, '/livez'), await probe(0, '/readyz')]).toEqual([200, 503]);
      start(2);
      await hasVoters(0, 1, 2);
      await eventually(async () => expect(await ctl(2, 'auth status')).toContain('Status: true'));
      await eventually(async () =>
        expect([await ctl(0, 'put key value'), await probe(2, '/readyz')]).toEqual(['OK\n', 200]),
      );
    });

    test('the first replaces itself after it has lost its volume', async () => {
      await stop(0);
      wipe(0);
      start(0);
      await says(0, 'joined the cluster as a voter');
      expect(pods.get(0).log).toContain('has lost its data');
      await Promise.all([hasVoters(0, 1, 2), hasData(0)]);
    });

    test('shrink from three to one, and grow again on their old volumes', async () => {
      await resize(1);
      await says(2, 'leaves out this pod');
      for (const n of [1, 2]) await stop(n);
      await Promise.all([hasVoters(0), hasData(0)]);
      await resize(3);
      for (const n of [1, 2]) start(n);
      await Promise.all([hasVoters(0, 1, 2), hasData(1)]);
      expect(readdirSync(join(top, 'quorate-1'))).toContainEqual(expect.stringMatching(/^data\.removed-/));
    });

    test('make no new cluster while one of them still has data', async () => {
      for (const n of [0, 1, 2]) await stop(n);
      for (const n of [0, 1]) wipe(n);
      for (const n of [2, 1]) start(n);
      await Promise.all([says(2, 'serving client requests'), says(1, 'Waiting for the cluster')]);
      start(0);
      await says(0, 'Waiting for the cluster');
      expect(pods.get(0).log).not.toContain('starting quorate');
      expect(await probe(0, '/readyz')).toBe(503);
    });
  });
});
