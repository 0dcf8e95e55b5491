/**
 * An authoritative DNS responder for one zone of SkyDNS records. It neither recurses nor transfers the zone,
 * and reads only below the services that the operator exposed. Reads are linearizable, so a member without a
 * quorum answers SERVFAIL instead of listing instances that may be dead.
 */
import net, { isIP } from 'node:net';
import { type KeyValue, type Kv, op, parseRecord, prefix } from '@quorate/client/internal';
import { WorkQueue } from '@quorate/runtime';
import dns, { type Answer, type Packet, type Question } from 'dns-packet';
import type { InferOutput } from 'valibot';
import type { Zone } from '../config/registry.ts';
import type { Env } from '../env.ts';
import { encodeRecord, encodeResponse, HEADER_BYTES } from './dns-compression.ts';
import { DNS_TTL_SEC, isExposed, keyOfName, nameOfKey, SkyDnsRecord } from './skydns.ts';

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
const HOST_NAME = /^(?=.{1,253}$)[\w-]{1,63}(\.[\w-]{1,63})*\.?$/;

type NamedRecord = InferOutput<typeof SkyDnsRecord> & { readonly name: string };
type Result = { readonly rcode: number } & Pick<Packet, 'answers' | 'authorities' | 'additionals'>;

export class DnsResponder {
  readonly #kv: Kv;
  readonly #env: Env;
  readonly #zone: Zone;
  /** Anybody may ask, so lookups get only a small share of each turn. */
  readonly #queue: WorkQueue;
  #lookups = 0;

  constructor(kv: Kv, env: Env, zone: Zone) {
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
            options: [],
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
    // NXDOMAIN would tell resolvers that nothing exists below these names either (RFC 8020).
    if ([domain, `_tcp.${domain}`, `_udp.${domain}`].includes(name)) return this.#noAnswer(Rcode.NOERROR);
    // `_web._tcp` is the RFC 2782 spelling of `web`.
    const relative = name.slice(0, -domain.length - 1).replace(/^_([^.]+)\._(tcp|udp)$/, '$1');
    const isVisible = HOST_NAME.test(name) && isExposed(this.#zone, relative.split('.').at(-1)!);
    if (!isVisible) return this.#noAnswer(Rcode.NXDOMAIN);
    return this.#lookUp(question, keyOfName(`${relative}.${domain}`), maxBytes);
  }

  async #lookUp(question: Question, key: string, maxBytes: number): Promise<Result> {
    if (this.#lookups >= MAX_CONCURRENT_LOOKUPS) return { rcode: Rcode.SERVFAIL };
    this.#lookups++;
    try {
      // Reads that wait for the leader together all end in one turn, so only a cheap one does. After it the
      // local store is recent enough for the costly one to be linearizable too.
      await this.#kv.count(key, { timeoutMs: LOOKUP_TIMEOUT_MS });
      return await this.#queue.admitAsync(async () =>
        this.#answer(question, await this.#readLocally(key), maxBytes),
      );
    } catch {
      return { rcode: Rcode.SERVFAIL };
    } finally {
      this.#lookups--;
    }
  }

  /** @returns the keys at and below `key` */
  async #readLocally(key: string): Promise<KeyValue[]> {
    const options = { serializable: true, limit: MAX_RECORDS };
    const read = this.#kv.txn().do(op.get(key, options), op.get(prefix(`${key}/`), options));
    const { responses } = await read.commit({ timeoutMs: LOOKUP_TIMEOUT_MS });
    return responses.flatMap((response) => (response.kind === 'range' ? response.kvs : []));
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

/** Parses records only until their distinct answers overflow the packet. */
function collectAnswers(question: Question, found: readonly KeyValue[], maxBytes: number) {
  const records: NamedRecord[] = [];
  const answers = new Map<string, Answer>();
  let bytes = 0;
  for (const kv of found) {
    if (bytes > maxBytes) break;
    const record = parseNamedRecord(kv);
    if (record === null) continue;
    records.push(record);
    for (const answer of answersOf(question, record)) {
      const identity = answer.type === 'TXT' ? record.text : JSON.stringify({ ...answer, ttl: 0 });
      if (!answers.has(identity)) bytes += encodeRecord(answer, question).length;
      answers.set(identity, answer);
    }
  }
  return { records, answers: [...answers.values()] };
}

function parseNamedRecord(kv: KeyValue): NamedRecord | null {
  const record = parseRecord(SkyDnsRecord, kv);
  const name = nameOfKey(kv.name);
  return record !== null && HOST_NAME.test(name) ? { ...record, name } : null;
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

function answersOf({ name, type }: Question, record: NamedRecord): Answer[] {
  const { host, port, priority, weight, ttl } = record;
  if (type === 'SRV') {
    const target = isIP(host) === 0 ? host : record.name;
    return HOST_NAME.test(target) ? [{ name, type, ttl, data: { target, port, priority, weight } }] : [];
  }
  if (type === 'TXT') {
    // A string in a TXT record holds 255 bytes.
    const text = Buffer.from(record.text);
    const data = Array.from({ length: Math.ceil(text.length / 255) }, (_, i) =>
      text.subarray(i * 255, (i + 1) * 255),
    );
    return data.length > 0 ? [{ name, type, ttl, data }] : [];
  }
  // ANY may be answered with a subset of the records (RFC 8482).
  return addressOf({ ...record, name }).filter((answer) => [answer.type, 'ANY'].includes(type));
}

function addressOf({ name, host, ttl }: NamedRecord): Answer[] {
  const family = host.includes('%') ? 0 : isIP(host);
  if (family === 0) return [];
  if (family === 4) return [{ name, type: 'A', ttl, data: host }];
  return [
    { name, type: 'AAAA', ttl, data: new net.SocketAddress({ address: host, family: 'ipv6' }).address },
  ];
}

function soaOf(domain: string): Answer {
  const timers = { refresh: 3600, retry: 600, expire: 86_400, minimum: DNS_TTL_SEC };
  const data = { mname: domain, rname: `hostmaster.${domain}`, serial: 1, ...timers };
  return { name: domain, type: 'SOA', ttl: DNS_TTL_SEC, data };
}
