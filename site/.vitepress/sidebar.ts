/** The order of the manual, by reader. A test checks that each page under `docs/` has a place in it. */
import type { DefaultTheme } from 'vitepress';
import { PAGES, routeOf, titleOf } from './pages.ts';

type Item = DefaultTheme.SidebarItem;

const page = (path: string, text: string = titleOf(path)): Item => ({ text, link: `/${routeOf(path)}` });
const doc = (name: string, text?: string): Item => page(`docs/${name}.md`, text);
const operation = (name: string, text?: string): Item => doc(`operations/${name}`, text);
const group = (text: string, items: Item[]): Item => ({ text, items, collapsed: true });
const matching = (pattern: RegExp): Item[] =>
  PAGES.filter((path) => pattern.test(path)).map((path) => page(path));

export const SIDEBAR: Item[] = [
  {
    text: 'Start',
    items: [
      page('README.md', 'Overview'),
      doc('is-it-for-you'),
      doc('install'),
      doc('quick-start'),
      doc('console'),
      operation('moving-from-etcd'),
    ],
  },
  group('Build an application', [
    doc('client/guide'),
    page('packages/client/README.md', 'Connections, TLS and logins'),
    doc('recipes'),
    doc('jobs'),
    doc('dividing-work', 'Dividing work'),
    doc('sessions'),
    doc('barriers'),
    doc('counters'),
    doc('discovery'),
    doc('client/adapters'),
    doc('client/tracing'),
    page('apps/quorate/README.md', 'Embedding and testing'),
    doc('client/from-etcd3'),
    doc('clients', 'Other languages and proxies'),
    page('packages/raft-node/README.md', 'The Raft library'),
    group('Examples', matching(/^examples\//)),
  ]),
  group('Operate', [
    group('Set up', [
      operation('platforms'),
      operation('setup'),
      operation('kubernetes'),
      page('deploy/README.md', 'Docker and systemd'),
      operation('clusters'),
      operation('configuration'),
      operation('security'),
    ]),
    group('Keep it running', [
      operation('backup'),
      operation('s3'),
      operation('monitoring'),
      operation('tenants'),
      operation('tuning'),
      operation('upgrades'),
      page('packages/raft-node/OPERATING.md', 'A service on the Raft library'),
    ]),
    group('Mend', [
      operation('doctor'),
      operation('faq'),
      operation('failures'),
      operation('full-store'),
      operation('lost-site'),
      operation('leaked-certificate'),
      operation('stolen-disk'),
    ]),
  ]),
  group('Look up', [
    doc('client/api', 'Client API'),
    page('packages/ctl/README.md', 'Commands'),
    operation('flags'),
    operation('metrics'),
    doc('errors'),
    doc('limits'),
    doc('compatibility'),
    doc('v2'),
    page('apps/quorate/CHANGELOG.md', 'Changelog'),
  ]),
  group('Understand', [
    doc('architecture'),
    doc('performance'),
    doc('glossary'),
    page('CONTRIBUTING.md'),
    group('Decisions', matching(/^docs\/decisions\//)),
  ]),
];
