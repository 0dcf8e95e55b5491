import { packageBuild } from '../../tsup.base.ts';

// A source map would only repeat the page, which is most of this package.
export default { ...packageBuild({ entry: ['src/index.ts', 'src/proxy.ts'] }), sourcemap: false };
