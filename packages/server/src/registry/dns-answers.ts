/** Turns SkyDNS records into the resource records of an answer. */
import net, { isIP } from 'node:net';
import { type KeyValue, parseRecord } from '@quorate/client/internal';
import type { Answer, Question } from 'dns-packet';
import type { InferOutput } from 'valibot';
import { encodeRecord } from './dns-compression.ts';
import { DNS_TTL_SEC, nameOfKey, SkyDnsRecord } from './skydns.ts';

export const HOST_NAME = /^(?=.{1,253}$)[\w-]{1,63}(\.[\w-]{1,63})*\.?$/;

type NamedRecord = InferOutput<typeof SkyDnsRecord> & { readonly name: string };

/** Parses records only until their distinct answers overflow the packet. */
export function collectAnswers(
  question: Question,
  found: readonly KeyValue[],
  maxBytes: number,
): { records: NamedRecord[]; answers: Answer[] } {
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
  return { records, answers: answers.size > 0 ? [...answers.values()] : aliasOf(question, records) };
}

/**
 * A name can be an alias of only one other, and then has no addresses of its own. So a host name is given
 * only if no record has an address. The RFC 2782 spelling is for SRV, which a cached alias would hide.
 */
function aliasOf({ name, type }: Question, records: readonly NamedRecord[]): Answer[] {
  const wantsAddress = ['A', 'AAAA', 'CNAME', 'ANY'].includes(type) && !name.startsWith('_');
  if (!wantsAddress || records.some(({ host }) => isIP(host) !== 0)) return [];
  const record = records.find(({ host }) => HOST_NAME.test(host));
  return record === undefined ? [] : [{ name, type: 'CNAME', ttl: record.ttl, data: record.host }];
}

/** @param tag in lower case, since DNS ignores case */
export function hasTag(kv: KeyValue, tag: string): boolean {
  // Searching the text first spares most records their parsing.
  if (!kv.text.toLowerCase().includes(tag)) return false;
  return parseRecord(SkyDnsRecord, kv)?.text.toLowerCase().split(' ').includes(tag) === true;
}

function parseNamedRecord(kv: KeyValue): NamedRecord | null {
  const record = parseRecord(SkyDnsRecord, kv);
  const name = nameOfKey(kv.name);
  return record !== null && HOST_NAME.test(name) ? { ...record, name } : null;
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

export function addressOf({ name, host, ttl }: NamedRecord): Answer[] {
  const family = host.includes('%') ? 0 : isIP(host);
  if (family === 0) return [];
  if (family === 4) return [{ name, type: 'A', ttl, data: host }];
  return [
    { name, type: 'AAAA', ttl, data: new net.SocketAddress({ address: host, family: 'ipv6' }).address },
  ];
}

export function soaOf(domain: string): Answer {
  const timers = { refresh: 3600, retry: 600, expire: 86_400, minimum: DNS_TTL_SEC };
  const data = { mname: domain, rname: `hostmaster.${domain}`, serial: 1, ...timers };
  return { name: domain, type: 'SOA', ttl: DNS_TTL_SEC, data };
}
