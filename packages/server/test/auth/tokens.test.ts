import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Random } from '@quorate/testing';
import { SignJWT } from 'jose';
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { authConfig } from '../../src/config/auth.ts';
import { Settings } from '../../src/config/settings.ts';
import { ROOT_ONLY, read } from '../../src/operation/access.ts';
import { Authenticator } from '../../src/services/auth/authenticator.ts';
import { JwtTokens } from '../../src/services/auth/jwt-tokens.ts';
import { TestUnaryCall } from '../support/calls.ts';
import { Auth, SecuredCluster } from './secured-cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-jwt-'));
afterAll(() => rmSync(folder, { recursive: true }));
const [own, other] = ['own', 'other'].map((name) => {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  writeFileSync(join(folder, name), privateKey.export({ type: 'pkcs8', format: 'pem' }));
  writeFileSync(join(folder, `${name}.pub`), publicKey.export({ type: 'spki', format: 'pem' }));
  return privateKey;
});
const optionsOf = (text: string) =>
  authConfig(new Settings(new Map([['auth-token', text.replaceAll('-key=', `-key=${folder}/`)]])), []).jwt!;

it.each([
  ['opaque', '"simple" or "jwt"'],
  ['jwt,ttl', 'name=value'],
  ['jwt,sign-method=none', 'sign-method must be'],
  ['jwt,sign-method=HS256', 'needs priv-key'],
  ['jwt,sign-method=RS256,priv-key=own', 'needs an RSA key'],
  ['jwt,sign-method=ES256,priv-key=own', 'curve prime256v1'],
  ['jwt,sign-method=EdDSA,priv-key=own.pub', 'no PEM private key found'],
  ['jwt,sign-method=EdDSA,priv-key=missing', 'no such file'],
  ['jwt,sign-method=EdDSA,priv-key=own,pub-key=other.pub', "don't match"],
  ['jwt,sign-method=EdDSA,priv-key=own,ttl=-1s', 'positive'],
])('--auth-token=%s is refused at the start', (text, reason) => {
  expect(() => optionsOf(text)).toThrow(reason);
});

it('keys are read whatever their label says, as Go reads them', () => {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  for (const [name, key] of Object.entries({ rsa: privateKey, 'rsa.pub': publicKey }))
    writeFileSync(
      join(folder, name),
      String(key.export({ type: 'pkcs1', format: 'pem' })).replaceAll(' RSA ', ' '),
    );
  expect(optionsOf('jwt,sign-method=RS256,priv-key=rsa,pub-key=rsa.pub').verifyingKey.equals(publicKey)).toBe(
    true,
  );
});

describe('JWT', () => {
  let cluster: SecuredCluster;
  let tokens: JwtTokens;
  let token: string;
  const root = () => ({ user: 'root', passwordId: cluster.entry.auth.users.get('root')!.passwordId });
  beforeEach(async () => {
    cluster = await SecuredCluster.start();
    tokens = new JwtTokens(cluster.entry, optionsOf('jwt,sign-method=EdDSA,priv-key=own,ttl=10s'));
    token = await tokens.issue(root());
  });

  it('only the compact spelling of a token counts', async () => {
    await Promise.all([tokens.verify(token), tokens.verify(`${token}==`)]);
    expect([tokens.lookUp(token)?.user, tokens.lookUp(`${token}==`)]).toEqual(['root', null]);
  });

  async function verdictOn(text: string, access = ROOT_ONLY): Promise<string | undefined> {
    const authenticator = new Authenticator(cluster.entry, tokens, false);
    const call = new TestUnaryCall('', { token: text });
    await authenticator.verifyToken(call);
    const verdict = authenticator.admit(call, access);
    return typeof verdict === 'string' ? verdict : verdict?.user;
  }

  it('is verified once for all the calls that bring it together', async () => {
    const verify = vi.spyOn(crypto.subtle, 'verify');
    const users = await Promise.all(Array.from({ length: 20 }, () => verdictOn(token)));
    expect(new Set(users)).toEqual(new Set(['root']));
    expect(verify).toHaveBeenCalledOnce();
    verify.mockRestore();
  });

  it('sem-155 ends on time however often it is used', async () => {
    cluster.env.advance(9_000);
    expect(await verdictOn(token)).toBe('root');
    cluster.env.advance(2_100);
    expect(await verdictOn(token)).toBe('INVALID_AUTH_TOKEN');
  });

  it('sem-156 case-62 err-ErrGRPCAuthOldRevision is stale for keys after any change, and void after a new password', async () => {
    await cluster.root(Auth.RoleAdd, { name: 'new' });
    expect(await verdictOn(token, [read(Buffer.from('a'))])).toBe('AUTH_OLD_REVISION');
    expect(await verdictOn(token)).toBe('root');
    await cluster.root(Auth.UserChangePassword, { name: 'root', password: 'new' });
    expect(await verdictOn(token)).toBe('INVALID_AUTH_TOKEN');
  });

  it('err-auth.ErrVerifyOnly a public key verifies and does not issue', async () => {
    tokens = new JwtTokens(cluster.entry, optionsOf('jwt,sign-method=EdDSA,pub-key=own.pub'));
    expect(await verdictOn(token)).toBe('root');
    await expect(tokens.issue(root())).rejects.toThrow('VERIFY_ONLY_KEY');
  });

  it('needs every claim, our key, our algorithm, a current date and no audience', async () => {
    const claims = { username: 'root', revision: 3, exp: 2 ** 40 };
    const sign = (changed: object, alg = 'EdDSA', key: Parameters<SignJWT['sign']>[0] = own!) =>
      new SignJWT({ ...claims, ...changed }).setProtectedHeader({ alg }).sign(key);
    expect(await verdictOn(await sign({}))).toBe('root');
    expect(await verdictOn(await sign({ revision: 2 ** 63 }))).toBe('root');
    const invalid = await Promise.all([
      ...Object.keys(claims).map((name) => sign({ [name]: undefined })),
      ...[{ revision: -1 }, { exp: 1 }, { nbf: 2 ** 39 }, { aud: 'elsewhere' }].map((claim) => sign(claim)),
      sign({}, 'EdDSA', other),
      sign({}, 'HS256', new Uint8Array(32)),
    ]);
    for (const text of invalid) expect(await verdictOn(text)).toBe('INVALID_AUTH_TOKEN');
  });

  it('is worth nothing with any character of its header or claims changed', async () => {
    const random = new Random(1);
    for (let round = 0; round < 1_000; round++) {
      const bytes = Buffer.from(token);
      bytes[random.int(token.lastIndexOf('.') + 1)]! ^= random.between(1, 255);
      expect(await verdictOn(bytes.toString('latin1'))).toBe('INVALID_AUTH_TOKEN');
    }
  });
});
