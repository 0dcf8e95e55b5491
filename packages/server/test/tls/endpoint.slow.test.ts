/** One TLS endpoint in front of an echo server: protocols, chains, deadlines, dialling and reloading. */
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, rmSync, symlinkSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { ConnectionOptions } from 'node:tls';
import { TestCertificate } from '@quorate/testing';
import { nodeDisk } from '@quorate/wal';
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { TLS12_SUITES } from '../../src/config/cipher-suites.ts';
import { CallerAddressCheck, type Resolver } from '../../src/tls/caller-address.ts';
import { DAY_MS } from '../../src/tls/certificates.ts';
import { Credentials } from '../../src/tls/credentials.ts';
import { parseCrl } from '../../src/tls/crl.ts';
import { openTlsEndpoint, type TlsEndpointOptions } from '../../src/tls/endpoint.ts';
import { MEMORY_REFUSALS } from '../support/memory-refusals.ts';
import { until } from '../support/peer-networks.ts';
import {
  ca,
  configOf,
  dial,
  exchange,
  type Flags,
  folder,
  hurriedEnv,
  isServed,
  mutualTls,
  newPath,
  own,
  save,
} from './support.ts';

const otherCa = TestCertificate.authority(folder, 'other ca');
const foreign = otherCa.issue('foreign');
const presenting = ({ certFile, keyFile }: TestCertificate): Flags => mutualTls(certFile, keyFile);
const chainOf = (...chain: TestCertificate[]) => ({
  key: chain[0]!.key,
  cert: chain.map(({ cert }) => cert).join(''),
});

async function open(flags: Flags = {}, options: Partial<TlsEndpointOptions> = {}, allowsPlainText = false) {
  const { env, lines, clock } = hurriedEnv();
  const config = configOf({ ...mutualTls(), ...flags }).tls.peer!;
  const endpoint = await openTlsEndpoint(config, { env, disk: nodeDisk, ...options });
  const received: Buffer[] = [];
  const accept = (raw: Socket) =>
    endpoint.accept(
      raw,
      (socket) => socket.on('data', (bytes: Buffer) => received.push(bytes)).pipe(socket),
      allowsPlainText,
    );
  const listener = createServer(accept).listen({ host: '127.0.0.1', port: 0, backlog: 4_096 });
  const accepted: Socket[] = [];
  listener.on('connection', (raw) => accepted.push(raw));
  await once(listener, 'listening');
  onTestFinished(() => {
    listener.close();
    endpoint.close();
  });
  const { port } = listener.address() as AddressInfo;
  const address = `127.0.0.1:${port}`;
  const dialTo = (other: { port: number }, host = '127.0.0.1') =>
    endpoint.dial({ host: '127.0.0.1', port: other.port }, host).on('error', () => {});
  return {
    port,
    address,
    clock,
    accepted,
    received,
    dialTo,
    reaches: (other: { port: number }, host?: string) => isServed(dialTo(other, host)),
    admits: (caller: Parameters<typeof dial>[1], more?: ConnectionOptions) =>
      isServed(dial(address, caller, more)),
    logged: (text: string) =>
      lines.filter(({ message }) => message.includes(text)).map(({ fields }) => fields),
    /** Waits for a poll of the files that began after this call. */
    polled() {
      const target = clock.polls + 2;
      return until(() => clock.polls >= target);
    },
    metric(name: string, label: string) {
      let found: number | undefined;
      endpoint.collect({
        histogram() {},
        value(each, value, labels = {}) {
          if (each === `quorate_tls_${name}` && Object.values(labels).includes(label)) found = value;
        },
      });
      return found;
    },
  };
}

test('a certificate with a wrong signature is refused, and that is reported', async () => {
  const { admits, logged } = await open();
  const der = Buffer.from(new X509Certificate(own.cert).raw);
  der[der.length - 1]! ^= 1;
  expect(await admits({ cert: new X509Certificate(der).toString(), key: own.key })).toBe(false);
  expect(logged('refused')).toMatchObject([{ reason: 'untrusted', error: 'CERT_SIGNATURE_FAILURE' }]);
});

describe('protocols', () => {
  const tls12 = (ciphers: string) => ({ maxVersion: 'TLSv1.2', ciphers }) as const;

  test('GHSA-5x4g by default only TLS 1.2 with AEAD, or TLS 1.3', async () => {
    const { admits, logged } = await open();
    expect(await admits(own, { minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'ALL@SECLEVEL=0' })).toBe(
      false,
    );
    expect(logged('refused')).toMatchObject([{ error: 'ERR_SSL_UNSUPPORTED_PROTOCOL' }]);
    expect(await admits(own, tls12('ALL:!AESGCM:!CHACHA20'))).toBe(false);
    expect(await admits(own, tls12('AESGCM'))).toBe(true);
  });

  test.each([
    [{ 'tls-min-version': 'TLS1.3' }, [false, true]],
    [{ 'tls-max-version': 'TLS1.2' }, [true, false]],
    [{ 'cipher-suites': 'TLS_AES_128_GCM_SHA256' }, [false, true]],
  ])('%j', async (flags, expected) => {
    const { admits } = await open(flags);
    expect([
      await admits(own, { maxVersion: 'TLSv1.2' }),
      await admits(own, { minVersion: 'TLSv1.3' }),
    ]).toEqual(expected);
  });

  test('each name of --cipher-suites selects the suite of that name', async () => {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const rsa = ca.issue('rsa', { key: privateKey.export({ type: 'pkcs1', format: 'pem' }).toString() });
    for (const suite of TLS12_SUITES.keys()) {
      const { address } = await open({
        ...presenting(suite.includes('ECDSA') ? own : rsa),
        'cipher-suites': suite,
      });
      const socket = dial(address, own, tls12('ALL'));
      await once(socket, 'secureConnect');
      expect(socket.getCipher().standardName).toBe(suite.replace(/POLY1305$/, '$&_SHA256'));
    }
  });

  test.each(['TLSv1.2', 'TLSv1.3'] as const)(
    'a client that offers a session of %s gets a full handshake',
    async (maxVersion) => {
      const { address, admits } = await open();
      const first = dial(address, own, { maxVersion });
      const sessions: Buffer[] = [];
      first.on('session', (session) => sessions.push(session));
      expect(await isServed(first)).toBe(true);
      const resuming = { maxVersion, session: sessions[0] ?? first.getSession()! };
      expect(await admits(null, resuming)).toBe(false);
      const second = dial(address, own, resuming);
      expect([await isServed(second), second.isSessionReused()]).toEqual([true, false]);
    },
  );
});

test('a corrupt record ends an established connection', async () => {
  const { address, port } = await open();
  const raw = connect(port, '127.0.0.1').on('error', () => {});
  let isDeaf = false;
  const relay = new Duplex({ read() {}, write: (bytes, _encoding, done) => void raw.write(bytes, done) });
  raw.on('data', (bytes) => isDeaf || relay.push(bytes));
  expect(await isServed(dial(address, own, { socket: relay }))).toBe(true);
  // The server has to close by itself, not because this side reacts to its alert.
  isDeaf = true;
  raw.write(Buffer.concat([Buffer.from([0x17, 3, 3, 0, 32]), Buffer.alloc(32)]));
  await until(() => raw.destroyed);
});

test('a ClientHello of several kilobytes is served, and as much nonsense is refused', async () => {
  const { port, admits, logged } = await open();
  const raw = connect(port, '127.0.0.1').on('error', () => {});
  raw.resume().write(Buffer.alloc(5_000, 0x16));
  await until(() => raw.destroyed);
  expect(logged('refused')).toMatchObject([{ reason: 'handshake' }]);
  const unknown = Array.from({ length: 20 }, (_, i) => String(i).padEnd(200, 'x'));
  expect(await admits(own, { ALPNProtocols: [...unknown, 'h2'] })).toBe(true);
});

describe('chains', () => {
  const intermediate = ca.issue('intermediate', { isCa: true });
  const leaf = intermediate.issue('leaf');

  test('a bundle may hold an intermediate CA alone, which trusts nothing else of its root', async () => {
    const flags = mutualTls(save(chainOf(leaf, intermediate).cert), leaf.keyFile, intermediate.certFile);
    const server = await open({ ...flags, 'peer-crl-file': save(intermediate.revocationList([])) });
    expect(await server.admits(leaf)).toBe(true);
    expect(await server.reaches(server)).toBe(true);
    expect(await server.admits(chainOf(own, ca))).toBe(false);
    expect(await server.admits(intermediate.issue('server', { usage: 'serverAuth' }))).toBe(false);
  });

  test('revoking an intermediate CA revokes what it issued; a root is never taken as revoked', async () => {
    const crl = save(ca.revocationList([{ serial: ca.serial }]));
    const { admits, polled } = await open({ 'peer-crl-file': crl });
    expect(await admits(chainOf(leaf, intermediate))).toBe(true);
    const presenter = await open(mutualTls(save(chainOf(leaf, intermediate).cert), leaf.keyFile));
    const dialler = await open({ 'peer-crl-file': crl });
    expect(await dialler.reaches(presenter)).toBe(true);
    save(ca.revocationList([intermediate]), crl);
    await Promise.all([polled(), dialler.polled()]);
    expect(await admits(chainOf(leaf, intermediate))).toBe(false);
    expect(await dialler.reaches(presenter)).toBe(false);
    expect(await admits(own)).toBe(true);
  });

  test('so does revoking one above an intermediate that is in the bundle', async () => {
    const lower = intermediate.issue('lower', { isCa: true });
    const crl = save(ca.revocationList([]));
    const bundle = save(chainOf(lower, intermediate, ca).cert);
    const { admits, polled } = await open({ 'peer-trusted-ca-file': bundle, 'peer-crl-file': crl });
    expect(await admits(lower.issue('leaf'))).toBe(true);
    save(ca.revocationList([intermediate]), crl);
    await polled();
    expect(await admits(lower.issue('leaf'))).toBe(false);
  });

  test('--peer-cert-allowed-cn takes exactly the listed names', async () => {
    const { admits } = await open({ 'peer-cert-allowed-cn': 'a,member' });
    expect(await admits(own)).toBe(true);
    expect(await admits(ca.issue('Users/CN=member')), 'the last of several counts').toBe(true);
    for (const name of ['Member', 'member2', '', 'member/CN=b'])
      expect(await admits(ca.issue(name)), name).toBe(false);
  });
});

describe('revocation lists', () => {
  const list = ca.revocationList([{ serial: '7F' }, { serial: '80' }]);

  test('several in a file, and long ones', () => {
    const many = Array.from({ length: 10_000 }, (_, index) => ({ serial: String(100_000 + index) }));
    const file = Buffer.concat([ca.revocationList(many, 'PEM'), otherCa.revocationList([foreign], 'PEM')]);
    expect(parseCrl(file).size).toBe(10_001);
    expect([...parseCrl(list)]).toEqual(['7f', '0080']);
  });

  test('a truncated list or another kind of file is never read as an empty list', async () => {
    for (let length = 0; length < list.length; length++)
      expect(() => parseCrl(list.subarray(0, length))).toThrow('not a cert');
    expect(() => parseCrl(new X509Certificate(own.cert).raw)).toThrow('not a cert');
    await fc.assert(
      fc.property(
        fc.uint8Array(),
        (bytes) => void expect(() => parseCrl(Buffer.from(bytes))).toThrow('not a cert'),
      ),
    );
  });
});

describe("a member's address", () => {
  const never = () => new Promise<never>(() => {});
  const resolver: Resolver = {
    addressesOf: async (name) =>
      name === 'slow.test'
        ? never()
        : name === 'a.test'
          ? ['10.0.0.1']
          : Promise.reject(new Error('no such name')),
    namesOf: async (address) => (address === '10.0.0.2' ? ['x.test.', 'M1.pods.test.'] : ['m1pods.test']),
  };

  test.each([
    ['', '10.0.0.9', true],
    ['IP:fe80::1', 'fe80::1%eth0', true],
    ['IP:10.0.0.1', '10.0.0.2', false],
    ['IP:10.0.0.9,DNS:slow.test,DNS:b.test,DNS:a.test', '10.0.0.1', true],
    ['DNS:a.test,DNS:b.test', '10.0.0.2', false],
    ['DNS:m1.pods.test', '10.0.0.2', true],
    ['DNS:*.pods.test', '10.0.0.2', true],
    ['DNS:*.pods.test', '10.0.0.3', false],
  ])('"%s" from %s: %s', async (names, address, expected) => {
    const certificate = new X509Certificate(ca.issue('m', { names }).cert);
    expect(await new CallerAddressCheck(resolver).matches(certificate, address)).toBe(expected);
  });

  test('is checked unless that is turned off', async () => {
    const elsewhere = ca.issue('m', { names: 'IP:10.0.0.1' });
    const { admits } = await open();
    expect(await admits(elsewhere)).toBe(false);
    expect(await admits(ca.issue('m', { names: 'DNS:localhost' }))).toBe(true);
    expect(await (await open({ 'peer-skip-client-san-verification': 'true' })).admits(elsewhere)).toBe(true);
  });

  test('a name server that hangs admits nobody', async () => {
    const { admits, metric } = await open({}, { resolver, handshakeTimeoutMs: 200 });
    expect(await admits(ca.issue('m', { names: 'DNS:slow.test' }))).toBe(false);
    expect(metric('refused_total', 'timeout')).toBe(1);
  });
});

describe('GHSA-6vch CVE-2026-73500 case-67 deadlines', () => {
  test.each([false, true])(
    'silent and trickling handshakes end (plain text allowed: %s)',
    async (allowsPlainText) => {
      const { port, metric } = await open({}, { handshakeTimeoutMs: 200 }, allowsPlainText);
      const [silent, slow] = [connect(port, '127.0.0.1'), connect(port, '127.0.0.1')];
      // The record would take longer than the test may.
      const trickle = setInterval(() => slow.write('\x01'), 20);
      onTestFinished(() => clearInterval(trickle));
      await Promise.all([exchange(silent, ''), exchange(slow, '\x16\x03\x01\x3f\x00')]);
      expect(metric('refused_total', 'timeout')).toBe(2);
    },
  );

  test('a connection that is reset right after its first request is closed, and is no refusal', async () => {
    // Not the reload interval, which `hurriedEnv` would shorten to 5 ms.
    const { port, address, accepted, logged } = await open({}, { handshakeTimeoutMs: 2_000 });
    const raw = connect(port, '127.0.0.1').on('error', () => {});
    const unsent: Buffer[] = [];
    const link = new Duplex({
      read() {},
      write(bytes: Buffer, _encoding, done) {
        if (raw.bytesRead === 0) raw.write(bytes);
        else unsent.push(bytes);
        done();
      },
    });
    raw.on('data', (bytes) => link.push(bytes)).on('close', () => link.destroy());
    await new Promise((resolve) => dial(address, own, { socket: link }).write('request', resolve));
    // In one turn, so that the server reads the end of the handshake when it can no longer write.
    raw.write(Buffer.concat(unsent));
    raw.resetAndDestroy();
    await expect.poll(() => accepted[0]!.destroyed, { timeout: 10_000 }).toBe(true);
    expect(logged('refused')).not.toContainEqual(expect.objectContaining({ reason: 'timeout' }));
  });
});

test('handshakes that arrive together are spread over turns', async () => {
  const { env: real } = hurriedEnv();
  // Each handshake asks for the context once, and takes 4 ms on this clock.
  const begun = vi.spyOn(Credentials.prototype, 'context');
  onTestFinished(() => begun.mockRestore());
  const { port, address } = await open(
    {},
    { env: { ...real, monotonicMs: () => 4 * begun.mock.calls.length } },
  );
  const sockets = Array.from({ length: 30 }, () => connect(port, '127.0.0.1'));
  // Connections are accepted in order.
  expect(await isServed(dial(address, own))).toBe(true);
  const total = begun.mock.calls.length + sockets.length;
  const served = sockets.map((socket) => isServed(dial(address, own, { socket })));
  for (let before = begun.mock.calls.length; before < total; before = begun.mock.calls.length) {
    await setImmediate();
    expect(begun.mock.calls.length - before).toBeLessThan(10);
  }
  expect(await Promise.all(served)).not.toContain(false);
});

describe('CVE-2020-15136 dialling', () => {
  test('nothing is sent to a server whose certificate fails a check', async () => {
    const revoked = ca.issue('member');
    const flags = {
      'peer-crl-file': save(ca.revocationList([revoked])),
      'peer-cert-allowed-cn': 'member,localhost',
    };
    const { reaches } = await open(flags);
    const bad = [
      otherCa.issue('member'),
      revoked,
      ca.issue('stranger'),
      ca.issue('member', { days: [-2, -1] }),
      ca.issue('localhost', { names: '' }),
    ];
    const servers = await Promise.all(bad.map((each) => open(presenting(each))));
    for (const server of servers) expect(await reaches(server, 'localhost')).toBe(false);
    const good = await open();
    expect(await reaches(good, '127.0.0.2')).toBe(false);
    expect(await reaches(good, 'localhost')).toBe(true);
    expect(servers.flatMap(({ received }) => received)).toEqual([]);
  });

  test('--peer-client-cert-file is presented when dialling, and only then', async () => {
    const caller = ca.issue('caller', { usage: 'clientAuth' });
    const flags = presenting(ca.issue('server', { usage: 'serverAuth' }));
    const split = await open({
      ...flags,
      'peer-client-cert-file': caller.certFile,
      'peer-client-key-file': caller.keyFile,
    });
    expect(await split.reaches(split)).toBe(true);
    expect(await (await open(flags)).reaches(split)).toBe(false);
  });

  test('--peer-auto-tls members reach each other, and renew an expiring certificate at start', async () => {
    const auto = { ...mutualTls('', '', ''), 'auto-tls': 'true', 'peer-auto-tls': 'true' };
    const dataDir = newPath();
    expect(await (await open({ ...auto, 'data-dir': dataDir })).reaches(await open(auto))).toBe(true);
    const read = () => readFileSync(`${dataDir}/fixtures/peer/cert.pem`, 'utf8');
    const before = read();
    const { env, clock } = hurriedEnv();
    clock.offsetMs = 340 * DAY_MS;
    await open({ ...auto, 'data-dir': dataDir }, { env });
    expect(read()).not.toBe(before);
  });

  /** A data folder in which a first start has made its pairs. */
  async function selfSigned() {
    const dataDir = newPath();
    const flags = {
      ...mutualTls('', '', ''),
      'auto-tls': 'true',
      'peer-auto-tls': 'true',
      'data-dir': dataDir,
    };
    await open(flags);
    const read = () => readFileSync(`${dataDir}/fixtures/peer/cert.pem`, 'utf8');
    return { flags, keyFile: `${dataDir}/fixtures/peer/key.pem`, read, before: read() };
  }

  test('--peer-auto-tls replaces a key that is missing, but not one that it fails to read', async () => {
    const { flags, keyFile, read, before } = await selfSigned();
    rmSync(keyFile);
    symlinkSync(keyFile, keyFile);
    await expect(open(flags)).rejects.toThrow(/ELOOP.*key\.pem/);
    expect(read()).toBe(before);
    rmSync(keyFile);
    await open(flags);
    expect(read()).not.toBe(before);
  });

  test.for(MEMORY_REFUSALS)('a self-signed pair is kept if its check meets "$message"', async (refusal) => {
    const { flags, read, before } = await selfSigned();
    const check = vi.spyOn(X509Certificate.prototype, 'checkPrivateKey').mockImplementationOnce(() => {
      throw refusal;
    });
    onTestFinished(() => check.mockRestore());
    await expect(open(flags)).rejects.toBe(refusal);
    expect(read()).toBe(before);
  });
});

describe('reloading', () => {
  async function reloading() {
    const files = {
      cert: save(own.cert),
      key: save(own.key),
      ca: save(ca.cert),
      crl: save(ca.revocationList([])),
    };
    return {
      files,
      ...(await open({ ...mutualTls(files.cert, files.key, files.ca), 'peer-crl-file': files.crl })),
    };
  }

  test('a new certificate and CA apply in both directions, and open connections stay', async () => {
    const { files, address, admits, reaches, polled } = await reloading();
    const other = await open(mutualTls(foreign.certFile, foreign.keyFile, otherCa.certFile));
    const kept = dial(address, own);
    expect([await isServed(kept), await admits(foreign), await reaches(other)]).toEqual([true, false, false]);
    save(foreign.cert, files.cert);
    save(foreign.key, files.key);
    save(otherCa.cert, files.ca);
    await polled();
    const trust = { ca: otherCa.cert };
    expect([await isServed(kept), await admits(foreign, trust), await reaches(other)]).toEqual([
      true,
      true,
      true,
    ]);
    expect(await admits(own, trust)).toBe(false);
  });

  test.each([
    ['cert', 'certificate', foreign.cert],
    ['key', 'certificate', own.key.slice(0, 100)],
    ['ca', 'ca', ''],
    ['ca', 'ca', otherCa.cert + ca.cert.slice(0, 200)],
    ['crl', 'crl', null],
  ] as const)(
    'a broken %s file leaves the old one in force, and is reported once',
    async (file, kind, content) => {
      const { files, admits, polled, logged, metric } = await reloading();
      const before = readFileSync(files[file]);
      if (content === null) rmSync(files[file]);
      else save(content, files[file]);
      await polled();
      await polled();
      expect([await admits(own), await admits(foreign)]).toEqual([true, false]);
      expect(logged('cannot reload')).toHaveLength(1);
      expect(JSON.stringify(logged(''))).not.toContain(own.key.slice(60, 90));
      expect(metric('last_reload_successful', kind)).toBe(0);
      save(before, files[file]);
      await polled();
      expect(metric('last_reload_successful', kind)).toBe(1);
    },
  );

  test('a revocation closes dialled connections too, even while another file is broken', async () => {
    const { files, dialTo } = await reloading();
    const socket = dialTo(await open());
    expect(await isServed(socket)).toBe(true);
    save('', files.cert);
    save(ca.revocationList([own]), files.crl);
    await until(() => socket.destroyed);
  });

  test('a certificate that is not valid yet waits for its time', async () => {
    const { files, polled, logged, clock } = await reloading();
    save(ca.issue('next', { days: [1, 400], key: own.key }).cert, files.cert);
    await polled();
    expect(logged('reloaded')).toEqual([]);
    clock.offsetMs = 2 * DAY_MS;
    await polled();
    expect(logged('reloaded')).toHaveLength(1);
  });

  test('expiry is logged from 30 days ahead, not at every poll', async () => {
    const { polled, logged, clock } = await open(presenting(ca.issue('short', { days: [-1, 31] })));
    for (const [days, soon, expired] of [
      [0, 0, 0],
      [2, 1, 0],
      [32, 1, 1],
    ] as const) {
      clock.offsetMs = days * DAY_MS;
      await polled();
      expect([logged('expires soon').length, logged('has expired').length]).toEqual([soon, expired]);
    }
  });
});

test('a trusted certificate that does not say it is a CA vouches only for itself', async () => {
  const extensions = 'keyUsage = digitalSignature,keyCertSign\nsubjectAltName = IP:127.0.0.1';
  const pinned = TestCertificate.authority(folder, 'pinned', { extensions });
  const intermediate = ca.issue('intermediate', { isCa: true });
  const server = await open({ 'peer-trusted-ca-file': save(ca.cert + pinned.cert) });
  expect(await server.admits(pinned)).toBe(true);
  expect(await server.admits(chainOf(intermediate.issue('leaf'), intermediate))).toBe(true);
  expect(await server.admits(pinned.issue('leaf'))).toBe(false);
  expect(await server.reaches(await open(presenting(pinned)))).toBe(true);
  expect(await server.reaches(await open(presenting(pinned.issue('leaf'))))).toBe(false);
});

describe('messages that TLS sends by itself', () => {
  /** An endpoint that looks at its connections every two seconds, and callers that read nothing. */
  async function openForCalls() {
    const options = { env: hurriedEnv().env, disk: nodeDisk, handshakeTimeoutMs: 2_000 };
    const endpoint = await openTlsEndpoint(configOf(mutualTls()).tls.peer!, options);
    const served: Socket[] = [];
    const listener = createServer((raw) => endpoint.accept(raw, (socket) => served.push(socket), false));
    onTestFinished(() => {
      listener.close();
      endpoint.close();
    });
    await once(listener.listen(0, '127.0.0.1'), 'listening');
    const { port } = listener.address() as AddressInfo;
    return {
      async call() {
        const count = served.length;
        const raw = connect(port, '127.0.0.1');
        const caller = dial(`127.0.0.1:${port}`, own, { socket: raw, servername: 'localhost' });
        await until(() => served.length > count);
        return { raw, caller, socket: served[count]! };
      },
      closed: () => expect.poll(() => served.map(({ destroyed }) => destroyed), { timeout: 20_000 }),
    };
  }

  test('a write that never ends does not keep a connection that the caller has reset', async () => {
    const { call, closed } = await openForCalls();
    const stall = async (): Promise<Socket> => {
      const { raw, caller, socket } = await call();
      // As in Node, once such a message has met a reset.
      socket._write = () => {};
      socket.pause().write('x');
      // Input that nobody takes stops the reading, which would notice the reset.
      caller.write(Buffer.alloc(512 * 1024));
      await until(() => socket.readableLength >= socket.readableHighWaterMark);
      return raw;
    };
    await stall();
    (await stall()).resetAndDestroy();
    await closed().toEqual([false, true]);
  });

  test('they may not pile up, but a large response may wait', async () => {
    const { call, closed } = await openForCalls();
    (await call()).socket.write('€'.repeat(8_000_000));
    const { _handle: handle } = (await call()).socket as Socket & { _handle: object };
    Object.defineProperty(handle, 'writeQueueSize', { value: 1024 * 1024 });
    await closed().toEqual([false, true]);
  });
});
