/** An npm registry on loopback, to which our packages are published as a release publishes them. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { freePorts } from '@quorate/testing';
import { eventually, Program } from '../clients/support/program.ts';
import { runIsolated } from '../support/guide.ts';

const VERDACCIO = 'verdaccio@6.10.4';
/** Ours, and the names of our commands, which must never be fetched from anywhere else. */
const KEPT_HERE = /^(@quorate\/.*|quorate|quoratectl|ctl)$/;

export interface Registry extends AsyncDisposable {
  readonly url: string;
  /** The names of the packages that were asked for. */
  readonly asked: readonly string[];
}

/**
 * Runs `npm run release` in a clone that is built, and then serves what that has published. Requests for
 * other people's packages are redirected to the machine's own registry.
 */
export async function publishToLoopback(clone: string, folder: string): Promise<Registry> {
  mkdirSync(folder);
  const install = ['install', '--prefer-offline', '--ignore-scripts', '--no-audit', '--prefix', folder];
  execFileSync('npm', [...install, VERDACCIO], { stdio: 'pipe' });
  const [port] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const config = {
    listen: address,
    storage: './storage',
    max_body_size: '100mb',
    web: { enable: false },
    packages: { '**': { access: '$all', publish: '$all' } },
    log: { type: 'stdout', level: 'warn' },
  };
  // JSON is YAML.
  const configFile = join(folder, 'config.yaml');
  writeFileSync(configFile, JSON.stringify(config));
  const verdaccio = join(folder, 'node_modules/.bin/verdaccio');

  // This has a network of its own and none of the developer's credentials, so nothing can be published
  // elsewhere.
  writeFileSync(join(folder, '.npmrc'), `registry=http://${address}/\n//${address}/:_authToken=any\n`);
  await runIsolated(`export HOME='${folder}' QUORATE_REPOSITORY=https://example.org/team/quorate.git
    '${verdaccio}' --config '${configFile}' &
    until curl --silent --fail http://${address}/-/ping; do sleep 0.2; done
    cd '${clone}'
    npm run release`);

  await using started = new AsyncDisposableStack();
  started.adopt(new Program(verdaccio, ['--config', configFile]), (program) => program.stop());
  await eventually(() => fetch(`http://${address}/-/ping`));
  const usual = execFileSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).replace(
    /\/?\n$/,
    '',
  );
  const asked: string[] = [];
  const front = createServer(({ url = '' }, response) => {
    const name = decodeURIComponent(url).slice(1).split('/-/')[0] as string;
    asked.push(name);
    response.writeHead(307, { location: (KEPT_HERE.test(name) ? `http://${address}` : usual) + url }).end();
  });
  await once(started.use(front.listen(0, '127.0.0.1')), 'listening');
  const url = `http://127.0.0.1:${(front.address() as AddressInfo).port}/`;
  const running = started.move();
  return { url, asked, [Symbol.asyncDispose]: () => running.disposeAsync() };
}
