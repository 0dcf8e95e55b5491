/**
 * An authoritative DNS responder for one zone of SkyDNS records. It neither recurses nor transfers the zone,
 * and reads only below the services that the operator exposed.
 *
 * Reads are linearizable while a leader confirms them. Otherwise the member answers from its own state, since
 * a list that may be old serves a client better than none. Such an answer is marked as stale (RFC 8914). It
 * never says that a name does not exist, which another member may know better.
 */
import { between, type KeySelector, type KeyValue, type Kv, op, prefix } from '@quorate/client/internal';
import { WorkQueue } from '@quorate/runtime';
import dns, { type Answer, type Packet, type PacketOpt, type Question } from 'dns-packet';
import type { Zone } from '../config/registry.ts';
import type { Env } from '../env.ts';
import { addressOf, collectAnswers, HOST_NAME, hasTag, soaOf } from './dns-answers.ts';
import { encodeRecord, encodeResponse, HEADER_BYTES } from './dns-compression.ts';
import { isExposed, keyOfName } from './skydns.ts';

const Rcode = {
  NOERROR: 0,
  FORMERR: 1,
  SERVFAIL: 2,
  NXDOMAIN: 3,
  NOTIMP: 4,
  REFUSED: 5,
  BADVERS: 16,
} as const;
const RESPONSE_FLAG = 0x8000;
const OPCODE_MASK = 0x7800;
const PLAIN_UDP_BYTES = 512;
/** Fits the smallest IPv6 MTU, and bounds amplification. */
const EDNS_UDP_BYTES = 1232;
const TCP_BYTES = 65_535;
export const MAX_QUERY_BYTES = EDNS_UDP_BYTES;
const MAX_RECORDS = 256;
const MAX_CONCURRENT_LOOKUPS = 256;
const LOOKUP_TIMEOUT_MS = 2_000;
/** Shorter than a resolver's patience, so that a stale answer still reaches it. */
const CONFIRM_TIMEOUT_MS = 500;
/** The option for extended errors, with the code "Stale Answer". The types of dns-packet lack it. */
const STALE_ANSWER = { code: 15, data: Buffer.from([0, 3]) } as unknown as PacketOpt;

interface Result extends Pick<Packet, 'answers' | 'authorities' | 'additionals'> {
  readonly rcode: number;
  readonly isStale?: boolean;
}

/** What a name selects of a service. The records at and below `key` come first, and else those with `tag`. */
interface Selector {
  readonly service: string;
  readonly key: string | null;
  readonly tag: string | null;
}

export class DnsResponder {
  readonly #kv: Kv;
  readonly #env: Env;
  readonly #zone: Zone;
  readonly #hasLeader: () => boolean;
  /** Anybody may ask, so lookups get only a small share of each turn. */
  readonly #queue: WorkQueue;
  #lookups = 0;

  constructor(kv: Kv, env: Env, zone: Zone, hasLeader: () => boolean) {
    this.#hasLeader = hasLeader;
    this.#kv = kv;
    this.#env = env;
    this.#zone = zone;
    this.#queue = new WorkQueue(env, 'recipes');
  }

  /** @returns null for a message that must not be answered */
  async respond(message: Buffer, protocol: 'udp' | 'tcp'): Promise<Buffer | null> {
    if (message.length < HEADER_BYTES || message.length > MAX_QUERY_BYTES) return null;
    const queryFlags = message.readUInt16BE(2);
    if (queryFlags & RESPONSE_FLAG) return null;
    const header = (flags: number): Packet => ({
      type: 'response',
      id: message.readUInt16BE(0),
      flags: flags | (queryFlags & (OPCODE_MASK | dns.RECURSION_DESIRED | dns.CHECKING_DISABLED)),
    });
    if (queryFlags & OPCODE_MASK) return dns.encode(header(Rcode.NOTIMP));
    const query = decodeQuery(message);
    if (query === null) return dns.encode(header(Rcode.FORMERR));

    const { question, edns } = query;
    const udpBytes = Math.min(Math.max(edns?.udpPayloadSize ?? 0, PLAIN_UDP_BYTES), EDNS_UDP_BYTES);
    const maxBytes = protocol === 'tcp' ? TCP_BYTES : udpBytes;
    const result: Result = edns?.ednsVersion
      ? { rcode: Rcode.BADVERS }
      : await this.#resolve(question, maxBytes);
    const { rcode, answers = [], authorities = [], additionals = [] } = result;
    const flags = (rcode & 0xf) | (answers.length + authorities.length > 0 ? dns.AUTHORITATIVE_ANSWER : 0);
    const opt: Answer[] = edns
      ? [
          {
            ...edns,
            name: '.',
            udpPayloadSize: EDNS_UDP_BYTES,
            extendedRcode: rcode >> 4,
            ednsVersion: 0,
            flags: edns.flags & dns.DNSSEC_OK,
            options: result.isStale ? [STALE_ANSWER] : [],
          },
        ]
      : [];
    const questions = [question];
    const encode = (record: Answer): Buffer => encodeRecord(record, question);
    let room = maxBytes - dns.encodingLength({ questions, additionals: opt });
    const fitting = (records: Answer[]): Buffer[] =>
      records.map(encode).filter(({ length }) => {
        room -= length;
        return room >= 0;
      });
    const required = [fitting(answers), fitting(authorities)] as const;
    // Leaving out additional records does not count as truncation (RFC 2181, section 9).
    const truncated = room < 0 && protocol === 'udp' ? dns.TRUNCATED_RESPONSE : 0;
    const optional = [...fitting(additionals), ...opt.map(encode)];
    return encodeResponse({ ...header(flags | truncated), questions }, [...required, optional]);
  }

  async #resolve(question: Question, maxBytes: number): Promise<Result> {
    const { domain } = this.#zone;
    const name = question.name.toLowerCase();
    const isTransfer = question.type === 'AXFR' || question.type === 'IXFR';
    if (question.class !== 'IN' || isTransfer || !`.${name}`.endsWith(`.${domain}`))
      return { rcode: Rcode.REFUSED };
    if (name === domain && question.type === 'SOA') return { rcode: Rcode.NOERROR, answers: [soaOf(domain)] };
    const relative = name.slice(0, -domain.length - 1);
    // NXDOMAIN would tell resolvers that nothing exists below the zone, `_tcp` or `_TAG` either (RFC 8020).
    if (/^(_[^.]*)?$/.test(relative)) return this.#noAnswer(Rcode.NOERROR);
    const selector = selectorOf(relative, domain);
    if (!HOST_NAME.test(name) || !isExposed(this.#zone, selector.service))
      return this.#noAnswer(Rcode.NXDOMAIN);
    return this.#lookUp(question, selector, maxBytes);
  }

  async #lookUp(question: Question, selector: Selector, maxBytes: number): Promise<Result> {
    if (this.#lookups >= MAX_CONCURRENT_LOOKUPS) return { rcode: Rcode.SERVFAIL };
    this.#lookups++;
    try {
      const serviceKey = keyOfName(`${selector.service}.${this.#zone.domain}`);
      const isStale = !(await this.#confirm(serviceKey));
      const { key, tag } = selector;
      const answer = (found: readonly KeyValue[]): Result => this.#answer(question, found, maxBytes);
      let result =
        key === null
          ? answer([])
          : await this.#queue.admitAsync(async () => answer(await this.#readLocally(key, prefix(`${key}/`))));
      if (result.rcode === Rcode.NXDOMAIN && tag !== null) {
        const tagged = await this.#readTagged(serviceKey, tag);
        result = await this.#queue.admitAsync(async () => answer(tagged));
      }
      return isStale && result.rcode === Rcode.NXDOMAIN ? { rcode: Rcode.SERVFAIL } : { ...result, isStale };
    } catch {
      return { rcode: Rcode.SERVFAIL };
    } finally {
      this.#lookups--;
    }
  }

  /**
   * Reads that wait for the leader together all end in one turn, so only a cheap one does.
   * @returns whether the local store is now recent enough for the costly ones to be linearizable too
   */
  async #confirm(key: string): Promise<boolean> {
    if (!this.#hasLeader()) return false;
    return this.#kv.count(key, { timeoutMs: CONFIRM_TIMEOUT_MS }).then(
      () => true,
      () => false,
    );
  }

  /** It is a transaction even for one range, since a learner, which may be far behind, refuses those. */
  async #readLocally(...selectors: KeySelector[]): Promise<KeyValue[]> {
    const options = { serializable: true, limit: MAX_RECORDS };
    const read = this.#kv.txn().do(...selectors.map((selector) => op.get(selector, options)));
    const { responses } = await read.commit({ timeoutMs: LOOKUP_TIMEOUT_MS });
    return responses.flatMap((response) => (response.kind === 'range' ? response.kvs : []));
  }

  /** Each page takes its own turn in the queue, so that a large service holds up no other lookup. */
  async #readTagged(serviceKey: string, tag: string): Promise<KeyValue[]> {
    const found: KeyValue[] = [];
    let { key, end } = prefix(`${serviceKey}/`);
    for (let hasMore = true; hasMore && found.length < MAX_RECORDS;) {
      hasMore = await this.#queue.admitAsync(async () => {
        const page = await this.#readLocally(between(key, end));
        found.push(...page.filter((kv) => hasTag(kv, tag)));
        if (page.length < MAX_RECORDS) return false;
        key = Buffer.concat([page.at(-1)!.key, Uint8Array.of(0)]);
        return true;
      });
    }
    return found.slice(0, MAX_RECORDS);
  }

  #answer(question: Question, found: readonly KeyValue[], maxBytes: number): Result {
    // Many clients use the first address, so the order rotates.
    const first = this.#env.randomInt(Math.max(found.length, 1));
    const rotated = [...found.slice(first), ...found.slice(0, first)];
    const { records, answers } = collectAnswers(question, rotated, maxBytes);
    if (records.length === 0) return this.#noAnswer(Rcode.NXDOMAIN);
    if (answers.length === 0) return this.#noAnswer(Rcode.NOERROR);
    // One RRset has one TTL.
    const ttl = Math.min(...records.map((record) => record.ttl));
    const additionals = question.type === 'SRV' ? records.flatMap(addressOf) : [];
    return { rcode: Rcode.NOERROR, answers: answers.map((answer) => ({ ...answer, ttl })), additionals };
  }

  #noAnswer(rcode: number): Result {
    return { rcode, authorities: [soaOf(this.#zone.domain)] };
  }
}

/** @param relative a name without the zone, in lower case */
function selectorOf(relative: string, domain: string): Selector {
  // `_web._tcp` is the RFC 2782 spelling of `web`. As in Consul, a tag may stand in the protocol's place.
  const [, service, protocol] = /^_([^.]+)\._([^.]+)$/.exec(relative) ?? [];
  if (service !== undefined && protocol !== 'tcp' && protocol !== 'udp')
    return { service, key: null, tag: protocol! };
  const name = service ?? relative;
  const dot = name.lastIndexOf('.');
  return {
    service: name.slice(dot + 1),
    key: keyOfName(`${name}.${domain}`),
    tag: dot === -1 ? null : name.slice(0, dot),
  };
}

/** Accepts exactly one question and at most an OPT record; nothing else reaches the decoder. */
function decodeQuery(message: Buffer) {
  const additionalCount = message.readUInt16BE(10);
  if (message.readUInt16BE(4) !== 1 || message.readUInt32BE(6) !== 0 || additionalCount > 1) return null;
  try {
    const withoutOpt = Buffer.from(message).fill(0, 10, HEADER_BYTES);
    const question = dns.decode(withoutOpt).questions![0]!;
    // The response repeats the question, so it has to encode to the bytes that were sent.
    const echo = dns.encode({ questions: [question] });
    if (!echo.subarray(HEADER_BYTES).equals(message.subarray(HEADER_BYTES, echo.length))) return null;
    if (additionalCount === 0) return { question, edns: null };
    // The root name, then the type of OPT.
    if (message.readUIntBE(echo.length, 3) !== 41) return null;
    const edns = dns.decode(message).additionals?.[0];
    return edns?.type === 'OPT' ? { question, edns } : null;
  } catch {
    return null;
  }
}
