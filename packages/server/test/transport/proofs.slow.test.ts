/** With proof required, nothing passes between a member and somebody who only knows its ids. */
import { randomBytes } from 'node:crypto';
import { request } from 'node:http';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { MemberKey } from '../../src/membership/member-key.ts';
import { type CallMetadata, Connection } from '../../src/transport/connection.ts';
import {
  decodeFrames,
  encodeFrames,
  type Frame,
  FrameKind,
  frame,
  readTexts,
} from '../../src/transport/frames.ts';
import { Gatekeeper } from '../../src/transport/gatekeeper.ts';
import { CHALLENGE_FIELD, handshakeMetadata, Path, TICKET_FIELD } from '../../src/transport/handshake.ts';
import type { PeerNetworkOptions } from '../../src/transport/options.ts';
import type { PeerNetwork } from '../../src/transport/peer-network.ts';
import { SECRET_BYTES, SigningKey } from '../../src/transport/signing-key.ts';
import { CLUSTER_ID, type LogLine, loggingEnv, openPeer, until, urlOf } from '../support/peer-networks.ts';

/** A URL that leads to no member of these tests. */
let nowhere: string;
let opened: { close(): unknown }[];

beforeEach(async () => {
  const stopped = await openPeer(99n);
  nowhere = urlOf(stopped);
  opened = [stopped];
});
afterEach(() => Promise.all(opened.map((each) => each.close())));

/** A member with a state of its own. */
class Party {
  readonly id: bigint;
  readonly signingKey: SigningKey;
  readonly registered = new Map<bigint, MemberKey>();
  readonly removed = new Set<bigint>();
  readonly heard: string[] = [];
  isRequired = true;
  lines: LogLine[] = [];
  network!: PeerNetwork;
  readonly directory = {
    requiresProof: () => this.isRequired,
    keyOf: (id: bigint) => this.registered.get(id) ?? null,
  };

  constructor(id: bigint, signingKey = new SigningKey(randomBytes(SECRET_BYTES))) {
    this.id = id;
    this.signingKey = signingKey;
  }

  get gatekeeper(): Gatekeeper {
    const { id: memberId, signingKey, directory } = this;
    const fixed = {
      clusterId: CLUSTER_ID,
      isWarned: false,
      isRemoved: () => false,
      listedUrls: () => undefined,
    };
    return new Gatekeeper({ ...fixed, memberId, signingKey, directory });
  }

  /** As the leader would, in the states of `where`. */
  register(other: Party, ...where: Party[]): void {
    const key = this.gatekeeper.endorseIfNew(other.id, other.signingKey.publicKey)!;
    for (const party of where) party.registered.set(other.id, key);
  }

  async start(options: Partial<PeerNetworkOptions> = {}): Promise<this> {
    const { env, lines } = loggingEnv();
    this.lines = lines;
    const peerUrls: string[] = [];
    this.network = await openPeer(this.id, {
      env,
      initialPeerUrls: peerUrls,
      // A timeout would hold back the line in the log that a test waits for.
      limits: { handshakeMs: 30_000 },
      isRemoved: (id) => this.removed.has(id),
      keys: { signingKey: this.signingKey, directory: this.directory, isWarned: false },
      ...options,
    });
    opened.push(this.network);
    peerUrls.push(...this.network.addresses.map((address) => `http://${address}`));
    this.network.onMessage((from) => this.heard.push(`message of ${from}`));
    this.network.onSnapshot((from) => this.heard.push(`snapshot of ${from}`));
    this.network.onCall('ask', (from, _request, done) => {
      this.heard.push(`call of ${from}`);
      done(null, null);
    });
    return this;
  }

  lists(other: Party, url = urlOf(other.network)): void {
    this.network.setPeers(new Map([[other.id, [url]]]));
  }

  isLinkedTo(other: Party): boolean {
    return this.network.connectedSince(other.id) !== null;
  }

  hasLogged(reason: string): boolean {
    return this.lines.some(({ fields }) => `${fields.reason}`.includes(reason));
  }
}

/** Member 1 runs. Member 2 is registered there, but not started. */
async function twoMembers(): Promise<[Party, Party]> {
  const [one, two] = [await new Party(1n).start(), new Party(2n)];
  for (const party of [one, two]) one.register(party, one, two);
  one.lists(two, nowhere);
  return [one, two];
}

async function expectServed(one: Party, other: Party): Promise<void> {
  await until(() => one.isLinkedTo(other) && other.isLinkedTo(one));
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    await new Promise((resolve) => from.network.call(to.id, 'ask', Buffer.alloc(0), 10_000, resolve));
    expect(to.heard).toContain(`call of ${from.id}`);
    await until(() => {
      from.network.send(to.id, Buffer.from('m'), 'append');
      return to.heard.includes(`message of ${from.id}`);
    });
  }
}

async function expectRefused(member: Party, stranger: Party, reason: string): Promise<void> {
  stranger.lists(member);
  await until(() => {
    stranger.network.send(member.id, Buffer.from('m'), 'append');
    member.network.send(stranger.id, Buffer.from('secret'), 'append');
    return member.hasLogged(reason);
  });
  expect([member.heard, stranger.heard, member.isLinkedTo(stranger)]).toEqual([[], [], false]);
}

/** One that asks nothing of others. */
async function stranger(id: bigint, options: Partial<PeerNetworkOptions> = {}): Promise<Party> {
  const party = await new Party(id).start(options);
  party.isRequired = false;
  return party;
}

const AS_TWO = { clusterId: CLUSTER_ID, memberId: 2n, serverVersion: '3.7.0' };

/** @returns the code of the refusal, or `served` */
function exchange(
  to: Party,
  path: string,
  metadata: CallMetadata,
  answer: (proof: Frame) => Frame,
): Promise<string> {
  const connection = new Connection(urlOf(to.network), { maxMessageBytes: 100_000 });
  opened.push({ close: () => connection.destroy() });
  const ask = encodeFrames([frame(FrameKind.method, Buffer.from('ask')), frame(FrameKind.body)]);
  return new Promise((resolve) => {
    const take = (message: Uint8Array) => {
      const [first] = decodeFrames(message);
      if (first!.kind === FrameKind.proof) call!.write(encodeFrames([answer(first!)]));
      else resolve(first!.kind === FrameKind.refusal ? readTexts(first!, 'code').code : 'served');
    };
    const call =
      path === Path.call ? null : connection.stream(path, metadata, { onMessage: take, onEnd() {} });
    if (call === null) connection.unary(path, metadata, ask, (_error, response) => take(response!));
  });
}

test('registered members are served, also where only one can dial', async () => {
  const [one, two] = await twoMembers();
  await two.start({ listenUrls: [] });
  two.lists(one);
  await expectServed(one, two);
});

test("a member's ids are not enough for a stream, a snapshot or a call, even while that member is connected", async () => {
  const [one, two] = await twoMembers();
  (await two.start()).lists(one);
  await until(() => one.isLinkedTo(two) && two.isLinkedTo(one));
  for (const path of [Path.messages, Path.snapshot, Path.call]) {
    const metadata = handshakeMetadata(AS_TWO, 1n, 'log').set(TICKET_FIELD, '0'.repeat(32));
    expect(await exchange(one, path, metadata, (proof) => proof)).toBe('PEER_UNPROVEN');
  }
  expect(one.heard).toEqual([]);
  await expectServed(one, two);
});

test('nor for dialling back', async () => {
  const [one, two] = await twoMembers();
  (await two.start()).lists(one);
  await until(() => two.isLinkedTo(one));
  const headers = Object.fromEntries(handshakeMetadata(AS_TWO, 1n));
  const outcome = await new Promise((resolve) => {
    request(urlOf(one.network), { method: 'CONNECT', path: Path.dialBack, headers })
      .on('connect', () => resolve('served'))
      .on('error', () => resolve('closed'))
      .end();
  });
  expect([outcome, one.hasLogged('it has shown no key')]).toEqual(['closed', true]);
});

test('a proof serves once: it can be neither repeated nor sent back', async () => {
  const [one, two] = await twoMembers();
  const callerChallenge = 'a'.repeat(32);
  const metadata = handshakeMetadata(AS_TWO, 1n, 'log').set(CHALLENGE_FIELD, callerChallenge);
  let recorded: Frame | undefined;
  const prove = (theirs: Frame): Frame => {
    recorded ??= two.gatekeeper.prove(
      two.gatekeeper.verify(theirs, { caller: 2n, responder: 1n, callerChallenge }).opening,
    );
    return recorded;
  };
  expect(await exchange(one, Path.messages, metadata, prove)).toBe('served');
  for (const answer of [
    prove,
    (theirs: Frame) => theirs,
    () => frame(FrameKind.proof, Buffer.from('{"key":1}')),
  ])
    expect(await exchange(one, Path.messages, metadata, answer)).toBe('PEER_UNPROVEN');
});

test('another key is not taken for a registered member, even at its URL', async () => {
  const [one] = await twoMembers();
  const impostor = await stranger(2n);
  one.lists(impostor);
  await expectRefused(one, impostor, 'its key is not the registered one');
});

test('an impostor cannot tell a member that it was removed', async () => {
  let reports = 0;
  const one = await new Party(1n).start({ onRemoved: () => reports++ });
  one.register(new Party(2n), one);
  one.lists(await stranger(2n, { isRemoved: () => true, keys: undefined as never }));
  await until(() => one.hasLogged('it has shown no key'));
  expect(reports).toBe(0);
});

test('a member without a registered key is recognised at its listed URL, and nowhere else', async () => {
  const [one, joining, elsewhere] = [
    await new Party(1n).start(),
    await new Party(2n).start(),
    await stranger(2n),
  ];
  one.lists(joining, nowhere);
  await expectRefused(one, elsewhere, 'has not answered at its peer URL');
  await elsewhere.network.close();
  one.lists(joining);
  joining.lists(one);
  await expectServed(one, joining);
});

test('a member that was down recognises a newer one by its endorsements, unless an endorser was removed', async () => {
  const [one, two] = await twoMembers();
  const [three, four] = [new Party(3n), await new Party(4n).start()];
  four.registered.set(1n, one.registered.get(1n)!);
  two.register(three, four);
  three.register(four, four);
  four.lists(one);
  await expectServed(one, four);

  one.removed.add(2n);
  one.network.setPeers(new Map());
  expect(one.isLinkedTo(four)).toBe(false);
  await until(() => four.hasLogged('has not proved that it is a member'));
});

test('a stranger cannot endorse itself, or borrow the endorsement of a member', async () => {
  const [one, two] = await twoMembers();
  for (const [id, by] of [
    [7n, new Party(2n)],
    [8n, two],
  ] as const) {
    const unknown = await stranger(id);
    by.register(by === two ? new Party(id) : unknown, unknown);
    await expectRefused(one, unknown, `${id} has not proved`);
  }
});

test('once proof is required, the streams of strangers end and those of members stay', async () => {
  const [one, two] = await twoMembers();
  one.isRequired = two.isRequired = false;
  const unknown = await stranger(7n);
  for (const party of [await two.start(), unknown]) party.lists(one);
  one.lists(two);
  for (const party of [two, unknown]) await expectServed(one, party);
  const sinceMs = one.network.connectedSince(2n);
  one.isRequired = true;
  one.lists(two);
  expect([one.isLinkedTo(unknown), one.network.connectedSince(2n)]).toEqual([false, sinceMs]);
  await until(() => !unknown.isLinkedTo(one));
});

test('a member that is behind requires proof as soon as it reaches one that does', async () => {
  const [one, two] = await twoMembers();
  two.isRequired = false;
  (await two.start()).lists(one);
  await until(() => two.isLinkedTo(one));
  await expectRefused(two, await stranger(7n), '7 has not proved');
});
