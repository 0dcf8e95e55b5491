import { packageBuild } from '../../tsup.base.ts';

export default {
  ...packageBuild({ entry: ['src/index.ts'] }),
  // Workers are loaded by URL, beside index.js.
  entry: {
    index: 'src/index.ts',
    offline: 'src/offline/index.ts',
    'compile-cache': 'src/node/compile-cache.ts',
    'http-response': 'src/node/http-response.ts',
    testing: 'src/testing.ts',
    'connection-worker': 'src/threads/connection-worker.ts',
  },
};
