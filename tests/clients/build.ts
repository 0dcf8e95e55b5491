/**
 * Clients that take minutes to compile. Each test builds what it needs; running this file builds them all
 * ahead of time.
 */
import { buildGo } from '../support/go.ts';
import { dotnet, hasTools, java, rust } from './support/toolchains.ts';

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
  for (const build of [...languages, buildConfd, buildFlannel]) {
    await build().catch(console.error);
  }
}
