/** Runs before every test file. */
import * as fc from 'fast-check';

fc.configureGlobal({
  // A run is a function of the commit, unless it is given another seed.
  seed: Number(process.env.QUORATE_SEED ?? 1),
  // Otherwise `maxLength: 700` is only a cap, and about ten items are drawn.
  defaultSizeToMaxWhenMaxSpecified: true,
});

// Keeps the AWS SDK away from AWS and from the developer's account, also in the processes that tests start.
for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
Object.assign(process.env, {
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_ENDPOINT_URL: 'http://127.0.0.1:1',
  AWS_CONFIG_FILE: '/dev/null',
  AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
});
