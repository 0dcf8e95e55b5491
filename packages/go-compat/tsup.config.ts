import { packageBuild } from '../../tsup.base.ts';

export default packageBuild({ entry: ['src/flags.ts', 'src/tls.ts'] });
