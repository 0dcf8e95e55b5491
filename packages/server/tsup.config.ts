import { packageBuild } from '../../tsup.base.ts';

export default {
  ...packageBuild({ entry: ['src/index.ts'] }),
  // Workers are loaded by URL, beside index.js.
  entry: {
    index: 'src/index.ts',
    internal: 'src/internal.ts',
    'local-port': 'src/services/node/local-port.ts',
    pki: 'src/tls/pki.ts',
    testing: 'src/testing.ts',
    'connection-worker': 'src/threads/connection-worker.ts',
  },
};
