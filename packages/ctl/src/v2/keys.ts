/** The v2 commands that read and change keys and directories. */
import { posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { decodeRaw } from '../text/raw-text.ts';
import { type Parameters, type Request, type Response, resultOf } from './client.ts';
import { failure, prefixed, RequestError, V2Exit } from './errors.ts';
import { isSimple, type KeyResponse, printResponse, type V2Node } from './output.ts';
import { connect, print, type Session } from './session.ts';

export async function get(session: Session): Promise<void> {
  const response = await read(session, keyOf(session), false);
  if (response.node.dir) throw failure(`${response.node.key ?? ''}: is a directory`);
  printResponse(session, response);
}

export async function ls(session: Session): Promise<void> {
  const { args, flags } = session;
  const response = await read(session, args[0] ?? '/', flags.bool('recursive'));
  const list = ({ key = '', dir, nodes }: V2Node): void => {
    print(session, dir && flags.bool('p') ? `${key}/` : key);
    nodes?.forEach(list);
  };
  if (!isSimple(session)) printResponse(session, response);
  else if (response.node.dir) response.node.nodes?.forEach(list);
  else list(response.node);
}

export function mk(session: Session): Promise<void> {
  return session.flags.bool('in-order')
    ? writeFile(session, {}, 'POST')
    : writeFile(session, { prevExist: false });
}

export const set = (session: Session) => writeFile(session, conditions(session, 'swap-with'));
export const update = (session: Session) => writeFile(session, { prevExist: true });
export const mkdir = (session: Session) => writeDirectory(session, false);
export const setdir = (session: Session) => writeDirectory(session, undefined);
export const updatedir = (session: Session) => writeDirectory(session, true);
export const rmdir = (session: Session) => remove(session, { dir: true });

export function rm(session: Session): Promise<void> {
  const { flags } = session;
  const query = {
    ...conditions(session, 'with'),
    dir: flags.bool('dir') || undefined,
    recursive: flags.bool('recursive') || undefined,
  };
  return remove(session, query);
}

export function keyOf({ args: [key] }: Session): string {
  if (key === undefined) throw prefixed(V2Exit.FAILURE, 'key required');
  return key;
}

export function pathOf(key: string): string {
  return `/v2/keys${posix.normalize(`/${key}`)}`;
}

/** @throws RequestError */
export function keyResponseOf(response: Response): KeyResponse {
  const result = resultOf<KeyResponse>(response);
  if (!result.node) throw new RequestError('client: the response has no node');
  return { ...result, index: response.index };
}

export function asServerError(error: unknown): never {
  throw error instanceof RequestError ? prefixed(V2Exit.SERVER_ERROR, error) : error;
}

function conditions({ flags }: Session, prefix: string): Parameters {
  return {
    prevValue: flags.string(`${prefix}-value`) || undefined,
    prevIndex: flags.int(`${prefix}-index`) || undefined,
  };
}

function ttlOf({ flags }: Session): bigint | undefined {
  return flags.int('ttl') > 0n ? flags.int('ttl') : undefined;
}

function read(session: Session, key: string, recursive: boolean): Promise<KeyResponse> {
  const query = { recursive, sorted: session.flags.bool('sort'), quorum: session.flags.bool('quorum') };
  return send(session, { method: 'GET', path: pathOf(key), query });
}

async function writeFile(session: Session, query: Parameters, method: 'PUT' | 'POST' = 'PUT'): Promise<void> {
  const path = pathOf(keyOf(session));
  // A password may come from standard input before the value does.
  const client = await connect(session);
  const value = session.args[1] ?? (decodeRaw(await buffer(session.io.stdin)) || undefined);
  if (value === undefined) throw prefixed(V2Exit.FAILURE, 'value required');
  const sent = client.send({ method, path, query, form: { value, ttl: ttlOf(session) } });
  printResponse(session, await sent.then(keyResponseOf).catch(asServerError));
}

async function writeDirectory(session: Session, prevExist: boolean | undefined): Promise<void> {
  const path = pathOf(keyOf(session));
  const response = await send(session, {
    method: 'PUT',
    path,
    query: { dir: true, prevExist },
    form: { ttl: ttlOf(session) },
  });
  if (!isSimple(session)) printResponse(session, response);
}

async function remove(session: Session, query: Parameters): Promise<void> {
  const response = await send(session, { method: 'DELETE', path: pathOf(keyOf(session)), query });
  if (!response.node.dir || !isSimple(session)) printResponse(session, response);
}

async function send(session: Session, request: Request): Promise<KeyResponse> {
  return (await connect(session)).send(request).then(keyResponseOf).catch(asServerError);
}
