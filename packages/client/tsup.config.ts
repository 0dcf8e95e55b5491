import { packageBuild } from '../../tsup.base.ts';

export default packageBuild({
  entry: [
    'src/index.ts',
    'src/core.ts',
    'src/web.ts',
    'src/unsafe/borrowed-require.ts',
    'src/recipes/index.ts',
    'src/internal.ts',
    'src/tools/index.ts',
  ],
});
