/**
 * The clients that take minutes to compile. Each test builds what it needs; running this file builds them all
 * ahead of time.
 */
import { buildGo } from '../support/go.ts';
import { dotnet, hasTools, java, rust } from './support/toolchains.ts';

const KUBERNETES = 'tests/clients/kubernetes';
/** The packages below `k8s.io/apiserver/pkg/storage` whose tests are run. */
export const STORAGE_PACKAGES = ['etcd3', 'cacher'] as const;

export const buildStorageTests = () =>
  buildGo({
    module: KUBERNETES,
    programs: Object.fromEntries(
      STORAGE_PACKAGES.map((name) => [name, `k8s.io/apiserver/pkg/storage/${name}`]),
    ),
    asTest: true,
  });

export const buildWatchCache = () =>
  buildGo({ module: KUBERNETES, programs: { watchcache: './watchcache' } });

export const buildConfd = () =>
  buildGo({
    module: 'tests/clients/programs/confd',
    programs: { confd: 'github.com/kelseyhightower/confd' },
  });

export const buildFlannel = () =>
  buildGo({ module: 'tests/clients/programs/flannel', programs: { flannel: '.' } });

if (import.meta.main) {
  // In the order in which the tests need them.
  const languages = [rust, java, dotnet].filter(hasTools).map(({ prepare }) => prepare);
  for (const build of [...languages, buildConfd, buildFlannel, buildStorageTests, buildWatchCache]) {
    await build().catch(console.error);
  }
}
