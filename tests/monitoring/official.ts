/**
 * etcd's own dashboard and alert rules, from its Go module. Without Go or `jsonnet`, the much older edition
 * in Debian's `etcd-server` package stands in.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { findProgram } from '@quorate/testing';
import { downloadModule, findGo } from '../support/go.ts';

const MODULE = 'go.etcd.io/etcd/v3@v3.7.3';
const MODULE_SUM = 'h1:kwQCa2WSbhLRB9aR1F/UCCGMErwaDKZFHqZzS9cfLGo=';
const DEBIAN = '/usr/share/doc/etcd-server/op-guide';
const MIXIN = findMixin();

export const hasOfficialFiles = MIXIN !== null || existsSync(`${DEBIAN}/grafana.json.gz`);

function findMixin(): string | null {
  const go = findGo();
  if (go === null || findProgram('jsonnet') === null) return null;
  const module = downloadModule(go, MODULE);
  if (module === null) return null;
  if (module.checksum !== MODULE_SUM) throw new Error(`${MODULE} has the checksum ${module.checksum}`);
  return join(module.folder, 'contrib/mixin');
}

/** @param scratch a folder for temporary files */
export function officialFiles(scratch: string): { rules: string; dashboard: string } {
  if (MIXIN === null) {
    console.warn(`Testing the dashboard and rules of etcd 3.4: those of 3.7 need jsonnet and ${MODULE}.`);
    const read = (name: string) => gunzipSync(readFileSync(`${DEBIAN}/${name}.gz`)).toString();
    return { rules: read('etcd3_alert.rules.yml'), dashboard: read('grafana.json') };
  }
  // Only the queries matter here, so two functions stand in for the library that lays out the panels.
  const library = join(
    scratch,
    /'(.*)'/.exec(readFileSync(join(MIXIN, 'dashboards/g.libsonnet'), 'utf8'))![1]!,
  );
  mkdirSync(dirname(library), { recursive: true });
  writeFileSync(
    library,
    '{ query: { prometheus: { new(_, expr): { expr: expr }, withLegendFormat(_): {} } } }',
  );
  const evaluate = (code: string) =>
    execFileSync('jsonnet', ['-J', scratch, '-e', code], { cwd: MIXIN, encoding: 'utf8' });
  const config = "(import 'config.libsonnet')";
  return {
    rules: evaluate(`(${config} + (import 'alerts/alerts.libsonnet')).prometheusAlerts`),
    dashboard: evaluate(
      `(import 'dashboards/targets.libsonnet')({ datasource: { name: '' } }, ${config}._config)`,
    ),
  };
}
