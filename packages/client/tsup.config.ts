import { packageBuild } from '../../tsup.base.ts';

export default packageBuild({
  entry: ['src/index.ts', 'src/core.ts', 'src/recipes/index.ts', 'src/internal.ts'],
});
