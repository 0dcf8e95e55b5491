/** Runs the `sh` blocks of each guide as one script. A new page is picked up by itself. */
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { findEtcd, findProgram } from '@quorate/testing';
import { describe, expect, test } from 'vitest';
import { canIsolate, codeBlocks, runIsolated, START_MEMBER } from '../support/guide.ts';
import { loadedCluster } from '../support/loaded-cluster.ts';
import { FULL_STORE, LOST_SITE } from '../support/troubled-cluster.ts';

const ROOT = new URL('../..', import.meta.url).pathname;
const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const PAGES = globSync(['docs/*.md', 'docs/operations/*.md'], { cwd: ROOT });

const commandsOf = (page: string): string =>
  codeBlocks(join(ROOT, page))
    .flatMap(({ language, code }) => (language === 'sh' ? [code] : []))
    .join('');

/** What a page assumes to be there. */
const SETUP: Record<string, string> = {
  'dividing-work.md': START_MEMBER,
  'sessions.md': START_MEMBER,
  'barriers.md': START_MEMBER,
  'counters.md': START_MEMBER,
  'jobs.md': `${START_MEMBER}\nQ=http://127.0.0.1:2379`,
  'configuration.md': `${START_MEMBER}\nuntil quoratectl settings unset audit-log; do sleep 0.2; done`,
  'doctor.md': START_MEMBER,
  'full-store.md': FULL_STORE,
  'lost-site.md': LOST_SITE,
  'faq.md': `${START_MEMBER}\nquoratectl put key value`,
  'leaked-certificate.md': loadedCluster(),
  'stolen-disk.md': loadedCluster('kill -KILL $!', '--backup-to backups'),
  'tenants.md': `${START_MEMBER}
quoratectl user add shop:secret
until quoratectl put apps/shop/config light && quoratectl history apps/shop/config | grep -q ' at '; do sleep 0.2; done
sleep 6
quoratectl put apps/shop/config dark`,
};

/** What a page's commands must print, besides succeeding. */
const OUTPUT: Record<string, RegExp> = {
  'quick-start.md': /color\ngreen\n.*color\nblue\n.*SUCCESS.*one at a time.*"value":"cmVk"/s,
  'setup.md':
    /127\.0\.0\.3:2380.*OK\n.*permission denied.*"value":"aGVsbG8=".*app .* valid.*127\.0\.0\.4:2380/s,
  'leaked-certificate.md':
    /killed cert revoke.*hello\n.*is the client's certificate revoked.*no call failed\n/s,
  'stolen-disk.md':
    /replaced the backup's key.*killed cert rotate-ca.*new ones for: app\n.*no former one.*hello\n.*no call failed\n/s,
  'backup.md': /precious\nvalue\n.*files are intact.*precious\nvalue\n/s,
  'tenants.md': / at .*dark.*apps\/shop\/.*CALLS\/S.*shop\/ .* of 100000.*500/s,
  'full-store.md':
    /space exceeded.*critical +quota.*killed settings set quota.*OK\n.*compacted.*1h\W+cluster.*met [1-9]\d* failures, went on, and lost nothing/s,
  'lost-site.md': /Restored revision \d+.*127\.0\.0\.3:2380.*greeting\nhello\n.*went on, and lost nothing/s,
  'doctor.md': /ok +ports\n/,
  'clusters.md': /promoted.*removed.*greeting\nhello\n.*greeting\nhello\n/s,
  'moving-from-etcd.md': /Quorate is open.*meanwhile\nfollowed\n.*written-by\nquorate\n/s,
  'security.md':
    /permission denied\n.*\/app\/greeting\nhello\n.*permission denied\n.*refused_total\{reason="revoked",scope="client"\}/s,
};

/** These stage a disaster on several members. The gate leaves them to the run before a release. */
const RUNBOOKS = ['full-store.md', 'leaked-certificate.md', 'lost-site.md', 'stolen-disk.md'];
const IS_SHORT = Number(process.env.QUORATE_TEST_SCALE ?? 1) < 1;

const etcd: Record<string, string> = {};
for (const name of ['etcd', 'etcdctl', 'etcdutl'] as const) {
  const path = findEtcd(name);
  if (path !== null) etcd[name] = path;
}

// Each guide has a network and a folder of its own, and waits for most of its time.
describe.skipIf(!canIsolate)('the commands work', { concurrent: true }, () => {
  test.for(PAGES.filter((page) => commandsOf(page) !== ''))('%s', async (page, { skip }) => {
    const [name, commands] = [basename(page), commandsOf(page)];
    skip(IS_SHORT && RUNBOOKS.includes(name), 'QUORATE_TEST_SCALE is below 1');
    skip(etcd.etcd === undefined && /^etcd/m.test(commands), 'there is no etcd here');
    skip(findProgram('dig') === null && /^dig /m.test(commands), 'there is no dig here');
    const output = await runIsolated(`${SETUP[name] ?? ''}\n${commands}`, etcd);
    if (name in OUTPUT) expect(output).toMatch(OUTPUT[name]!);
  });

  test.skipIf(IS_SHORT || etcd.etcdctl === undefined)('the security guide, with etcdctl', async () => {
    const output = await runIsolated(commandsOf('docs/operations/security.md'), {
      quoratectl: etcd.etcdctl!,
    });
    expect(output).toMatch(OUTPUT['security.md']!);
  });

  test('the steps for a lost root password, on one member of three', async () => {
    const section = read('docs/operations/security.md')
      .split('### A lost root password')[1]!
      .split('\n#')[0]!;
    const [makeCertificate, flags, setPassword] = section.match(/(?<=^\d\. [^`]*`)[^`\n]+/gm)!;
    const output = await runIsolated(`
      start() {
        quorate --name m$1 --initial-cluster m1=http://127.0.0.1:12380,m2=http://127.0.0.1:22380,m3=http://127.0.0.1:32380 \\
          --listen-peer-urls http://127.0.0.1:$12380 --initial-advertise-peer-urls http://127.0.0.1:$12380 \\
          --advertise-client-urls http://127.0.0.1:$12379 \${2:---listen-client-urls http://127.0.0.1:$12379} 2> m$1.log &
        until grep -q 'ready to serve' m$1.log || [ -n "$isFirst" ]; do sleep 0.2; done
      }
      restart() { kill $!; wait $! || true; : > m3.log; start 3 "$1"; }
      at() { quoratectl --endpoints 127.0.0.1:$12379 "\${@:2}"; }
      for n in 1 2 3; do isFirst=1 start $n; done
      until at 3 put key kept; do sleep 0.2; done
      at 3 user add root:lost
      at 3 auth enable

      ${makeCertificate}
      restart '${flags}'
      printf 'found\\nfound\\n' | ${setPassword}
      restart

      for n in 1 2 3; do at $n --user root:found get key; done
! at 1 --user root:lost get key
! at 3 get key`);
    expect(output).toMatch(/(key\nkept\n){3}.*authentication failed.*user name is empty/s);
  });
});

// In full they take half an hour, so each server meets one fault once.
test.skipIf(etcd.etcd === undefined)('the measurement of failovers prints its table', () => {
  expect(read('docs/performance.md')).toContain('pnpm nemesis failover --scenarios leader');
  const args = ['nemesis', 'failover', '--scenarios', 'leader killed', '--scale', '0'];
  expect(execFileSync('pnpm', args, { cwd: ROOT, encoding: 'utf8' })).toMatch(
    /^\| leader killed \| 1 \| \d/m,
  );
});

test('no guide has commands in a kind of block that is not run', () => {
  // The commands for Kubernetes need nodes that run pods. The chart's own tests stop at the API server.
  // The installs have tests of their own.
  expect(PAGES.filter((page) => /^```(console|bash|shell)/m.test(read(page)))).toEqual([
    'docs/install.md',
    'docs/operations/kubernetes.md',
  ]);
});

test('the Chinese quick start has the commands of the English one', () => {
  expect(commandsOf('README.zh.md')).toBe(commandsOf('docs/quick-start.md'));
});

test('the FAQ quotes messages that exist', () => {
  const sources = globSync('packages/{server,raft,wal,mvcc,proto}/src/**/*.ts', { cwd: ROOT })
    .filter((path) => !path.endsWith('.test.ts'))
    .map(read)
    .join('');
  const quoted = read('docs/operations/faq.md').match(/(?<=^\| `)[^`]+/gm)!;
  expect(quoted.filter((message) => !sources.includes(message))).toEqual([]);
});
