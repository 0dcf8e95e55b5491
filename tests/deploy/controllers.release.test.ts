/**
 * The life of one release, under a real API server and controller manager. Each test goes on from the last.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, onTestFailed, test, vi } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { ours } from '../../packages/ctl/test/harness.ts';
import { ControlPlane, hasKubernetes } from '../clients/kubernetes/control-plane.ts';
import { hasConda } from '../clients/support/conda.ts';
import { CHART, runHelm } from './helm.ts';
import { CORE, Kubelet, WRONG_IMAGE } from './kubelet.ts';

const SET = '/apis/apps/v1/namespaces/default/statefulsets/quorate';
const JOBS = '/apis/batch/v1/namespaces/default/jobs';
const eventually = (check) => vi.waitFor(check, { timeout: 240_000, interval: 200 });

describe.skipIf(!hasConda() || !hasKubernetes)('a release of the chart', () => {
  const cleanup = new AsyncDisposableStack();
  let top: string;
  let plane: ControlPlane;
  let kubelet: Kubelet;
  beforeAll(async () => {
    top = cleanup.adopt(mkdtempSync(join(tmpdir(), 'quorate-chart-')), (path) =>
      rmSync(path, { recursive: true }),
    );
    const store = cleanup.adopt(await startQuorate(), (server) => server.stop());
    plane = await ControlPlane.start(join(top, 'plane'), [`http://${store.endpoint}`]);
    cleanup.defer(() => plane.stop());
    await plane.startBeside('kube-controller-manager', '--leader-elect=false');
    await eventually(async () =>
      expect((await plane.call('GET', `${CORE}/serviceaccounts/default`)).status).toBe(200),
    );
    kubelet = cleanup.use(new Kubelet(plane, join(top, 'pods'), await freePorts(3)));
  }, 900_000);
  afterAll(() => cleanup.disposeAsync());

  function helm(...words) {
    onTestFailed(() => console.log(kubelet.log('quorate-r'), kubelet.log('quorate-0').slice(-2_000)));
    return runHelm(top, [words[0], `--kubeconfig=${plane.kubeconfig()}`, '--timeout=10m', ...words.slice(1)]);
  }
  const install = (settings, ...more) => helm('install', 'quorate', CHART, `--set=${settings}`, ...more);
  const upgrade = (settings, ...more) =>
    helm('upgrade', 'quorate', CHART, '--reuse-values', `--set=${settings}`, ...more);
  const pods = async (prefix = /^quorate-\d$/) =>
    (await plane.call('GET', `${CORE}/pods`)).json.items.filter(({ metadata }) => prefix.test(metadata.name));
  const uids = async () => (await pods()).map(({ metadata }) => metadata.uid);
  const ctl = async (line, n = 0) =>
    (await ours({ args: line.split(' '), env: { QUORATE_DIR: kubelet.volumeOf(`quorate-${n}`) } })).stdout;
  const serves = (count) =>
    eventually(async () => {
      const { members } = JSON.parse(await ctl('member list -w json'));
      expect(members.map(({ name }) => kubelet.isReady(name))).toEqual(Array(count).fill(true));
      expect([await ctl('get key'), (await pods()).length]).toEqual(['key\nvalue\n', count]);
    });
  async function uninstall() {
    await helm('uninstall', 'quorate');
    await eventually(async () => expect(await pods()).toEqual([]));
  }

  const scale = (replicas, path = `${SET}/scale`) => plane.call('PATCH', path, { spec: { replicas } });
  async function stopAll() {
    expect((await scale(0)).status).toBe(200);
    await eventually(async () => expect(await pods()).toEqual([]));
  }

  /**
   * Syncs by the rules in Argo CD's manual: it renders the chart without a cluster, prefers its own
   * annotation to Helm's, and begins a phase when all of the one before is done or healthy.
   */
  async function sync(settings) {
    const text = await runHelm(top, [
      'template',
      'quorate',
      CHART,
      `--set=authoritySecret=quorate-authority,${settings}`,
    ]);
    const objects = parseAllDocuments(text).flatMap((document) => document.toJS() ?? []);
    const phaseOf = ({ metadata: { annotations = {} } }) =>
      annotations['argocd.argoproj.io/hook'] ??
      { pre: 'PreSync', post: 'PostSync' }[annotations['helm.sh/hook']?.split('-')[0]] ??
      'Sync';
    for (const phase of ['PreSync', 'Sync', 'PostSync']) {
      const { true: jobs = [], false: others = [] } = Object.groupBy(
        objects.filter((object) => phaseOf(object) === phase),
        ({ kind }) => `${kind === 'Job'}`,
      );
      // Only the StatefulSet differs between the syncs of these tests.
      const set = others.find(({ kind }) => kind === 'StatefulSet');
      if (set)
        expect((await plane.call('PATCH', SET, { spec: { template: set.spec.template } })).status).toBe(200);
      for (const job of jobs) {
        const path = `${JOBS}/${job.metadata.name}`;
        await plane.call('DELETE', `${path}?propagationPolicy=Background`);
        await eventually(async () => expect((await plane.call('POST', JOBS, job)).status).toBe(201));
      }
      for (const { metadata } of jobs)
        await eventually(async () =>
          expect((await plane.call('GET', `${JOBS}/${metadata.name}`)).json.status.succeeded).toBe(1),
        );
      if (set) await serves(3);
    }
  }

  test('a first installation with a wrong image is no success, and an upgrade mends it', async () => {
    await expect(install(`image=${WRONG_IMAGE}`, '--wait', '--timeout=15s')).rejects.toThrow('post-install');
    await eventually(async () => expect(await pods()).toHaveLength(3));
    // The first release of the chart made its StatefulSet with rolling updates.
    const setStrategy = (updateStrategy) => plane.call('PATCH', SET, { spec: { updateStrategy } });
    await setStrategy({ type: 'RollingUpdate' });
    await expect(upgrade('image=right')).rejects.toThrow('kubectl patch statefulset quorate');
    await setStrategy({ type: 'OnDelete', rollingUpdate: null });
    await upgrade('image=right');
    await eventually(async () => expect(await ctl('put key value')).toBe('OK\n'));
    await serves(3);
  });

  test('an upgrade ends no healthy member while another is down, and goes on when that is back', async () => {
    kubelet.held.add('quorate-0');
    await eventually(() => expect(kubelet.isReady('quorate-0')).toBe(false));
    const [, ...healthy] = await uids();
    kubelet.fewestLeft = Number.POSITIVE_INFINITY;
    const upgrading = upgrade('flags.max-txn-ops=200');
    await eventually(() => expect(kubelet.log('quorate-roll')).toContain('not ready: quorate-0'));
    expect(await uids()).toEqual(expect.arrayContaining(healthy));
    await eventually(async () => expect(await ctl('put other value', 1)).toBe('OK\n'));
    kubelet.held.clear();
    await upgrading;
    for (const { spec } of await pods())
      expect(spec.containers[0].command).toContain('--flag=max-txn-ops=200');
    expect(kubelet.fewestLeft).toBe(2);
    await serves(3);
  });

  test('scaling is refused with the way out, except to stop all pods and start them again', async () => {
    for (const refused of [await scale(1), await scale(5), await scale(1, SET)])
      expect(refused.json.message).toContain('helm upgrade');
    await stopAll();
    expect((await scale(3)).status).toBe(200);
    await serves(3);
  });

  test('a stopped cluster is not shrunk, by Helm or by a tool that only renders the chart', async () => {
    await stopAll();
    await expect(upgrade('replicas=1')).rejects.toThrow('kubectl scale statefulset quorate --replicas=3');
    const text = await runHelm(top, [
      'template',
      'quorate',
      CHART,
      '--set=replicas=1',
      '-s',
      'templates/resize.yaml',
    ]);
    await plane.call('POST', JOBS, parse(text));
    await eventually(() => expect(kubelet.log('quorate-resize')).toContain('start all 3 pods first'));
    await plane.call('DELETE', `${JOBS}/quorate-resize?propagationPolicy=Background`);
    await eventually(async () => expect(await pods(/resize/)).toEqual([]));
    expect((await scale(3)).status).toBe(200);
    await serves(3);
  });

  test('an upgrade works in a namespace with a quota', async () => {
    const hard = { 'requests.cpu': '9', 'requests.memory': '9Gi' };
    const path = `${CORE}/resourcequotas`;
    await plane.call('POST', path, { metadata: { name: 'compute' }, spec: { hard } });
    await eventually(async () =>
      expect((await plane.call('GET', `${path}/compute`)).json.status.hard).toBeDefined(),
    );
    await upgrade('monitoring.labels.team=a');
    await serves(3);
  });

  test('the sync of a correction mends a wrong flag', async () => {
    const template = (await plane.call('GET', SET)).json.spec.template;
    template.spec.containers[0].command.push('--flag=no-such-flag=1');
    await plane.call('PATCH', SET, { spec: { template } });
    await eventually(async () => {
      const { metadata, status } = (await plane.call('GET', SET)).json;
      expect(status.observedGeneration).toBe(metadata.generation);
    });
    await plane.call('DELETE', `${CORE}/pods/quorate-2`);
    await eventually(() => expect(kubelet.log('quorate-2')).toContain('no-such-flag'));
    await sync('image=right,flags.max-txn-ops=200');
  });

  test('a new size of the volumes is refused with the way out, which keeps the pods', async () => {
    const before = await uids();
    await expect(upgrade('storage.size=20Gi')).rejects.toThrow('--cascade=orphan');
    await plane.call('DELETE', `${SET}?propagationPolicy=Orphan`);
    await eventually(async () => expect((await plane.call('GET', SET)).status).toBe(404));
    await upgrade('storage.size=20Gi');
    expect(await uids()).toEqual(before);
  });

  test('fewer members over the old volumes are refused with the way out', async () => {
    await uninstall();
    await expect(install('replicas=1')).rejects.toThrow('install with replicas=3');
    await install('replicas=3');
    await upgrade('replicas=1');
    await serves(1);
  });

  test('as many members over the old volumes serve, and so do more', async () => {
    for (const replicas of [1, 3]) {
      await uninstall();
      await install(`replicas=${replicas}`);
      await serves(replicas);
    }
  });

  test.each([45, 53])('a release with a name of %i characters gets its pods', async (length) => {
    const name = 'r'.repeat(length);
    await helm('install', name, CHART, `--set=image=${WRONG_IMAGE}`, '--no-hooks');
    await eventually(async () => expect(await pods(/^rrr/)).toHaveLength(3));
    await helm('uninstall', name);
    await eventually(async () => expect(await pods(/^rrr/)).toEqual([]));
  });
});
