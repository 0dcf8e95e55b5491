/**
 * Archives a data folder in the current format for `formats.slow.test.ts`. Run it once for each new format.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '@quorate/client';
import { startQuorate } from '@quorate/testing';
import { connectAsRoot, describeContents, FOLDERS, fill } from './contents.ts';

const dataDirectory = mkdtempSync(join(tmpdir(), 'quorate-kept-'));
const store = join(dataDirectory, 'store');

const first = await startQuorate({ dataDirectory });
const anonymous = connect(first.endpoint);
await fill(anonymous, 'root');
await anonymous.kv.compact(3);
await anonymous.auth.enable();
anonymous.close();
await first.end('SIGTERM');
cpSync(store, `${store}.early`, { recursive: true });

const second = await startQuorate({ dataDirectory });
const root = connectAsRoot(second.endpoint);
await fill(root, 'replayed');
const contents = await describeContents(root);
root.close();
await second.end('SIGKILL');
// As after a crash before any flush: the second half is only in the log, so its entries must be decoded.
rmSync(store, { recursive: true });
renameSync(`${store}.early`, store);

const kept = join(FOLDERS, `format-${Number(readFileSync(join(dataDirectory, 'format'), 'utf8'))}`);
writeFileSync(`${kept}.txt`, contents, { flag: 'wx' });
const sparse = ['--sparse', '--hole-detection=raw'];
execFileSync('tar', ['-czf', `${kept}.tar.gz`, ...sparse, '--exclude=./lock', '-C', dataDirectory, '.']);
rmSync(dataDirectory, { recursive: true });
