/** Backups in an S3 bucket. The SDK is large, so this module is loaded only for an `s3://` location. */
import { createHash, getFips } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  type ListObjectsV2CommandInput,
  type ListObjectsV2Output,
  PutObjectCommand,
  type PutObjectCommandInput,
  type S3Client,
  ServerSideEncryption,
} from '@aws-sdk/client-s3';
import type { Environment } from '../../config/environment.ts';
import { ConfigError } from '../../config/errors.ts';
import { ALL_NAMES, type BackupStorage, isInRange, type StoredFile } from '../storage.ts';
import { createS3Client } from './s3-client.ts';
import { S3Error } from './s3-error.ts';

/** About a millisecond of hashing. */
const HASHED_BYTES_PER_TURN = 512 * 1024;

type Encryption = Pick<PutObjectCommandInput, 'ServerSideEncryption' | 'SSEKMSKeyId'>;

export class S3Storage implements BackupStorage {
  readonly #client: S3Client;
  readonly #bucket: string;
  readonly #prefix: string;
  readonly #encryption: Encryption;
  readonly #options: { readonly abortSignal?: AbortSignal };

  /**
   * @param signal ends the requests in flight
   * @throws ConfigError if a variable cannot be used
   */
  constructor(bucket: string, prefix: string, environment: Environment, signal?: AbortSignal) {
    this.#client = createS3Client(environment);
    this.#bucket = bucket;
    this.#prefix = prefix;
    this.#encryption = encryptionOf(environment);
    this.#options = signal === undefined ? {} : { abortSignal: signal };
  }

  async put(path: string, bytes: Uint8Array): Promise<void> {
    const input = { ...this.#object(path), ...this.#encryption, Body: bytes, ContentMD5: await md5Of(bytes) };
    await this.#client.send(new PutObjectCommand(input), this.#options).catch((cause) => {
      throw new S3Error(`write ${this.#url(path)}`, cause);
    });
  }

  async get(path: string): Promise<Buffer | null> {
    try {
      const { Body } = await this.#client.send(new GetObjectCommand(this.#object(path)), this.#options);
      const bytes = await Body!.transformToByteArray();
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    } catch (cause) {
      // Any other 404 is about the bucket, or comes from a proxy.
      if ((cause as Error).name === 'NoSuchKey') return null;
      const error = new S3Error(`read ${this.#url(path)}`, cause);
      if (!error.mayConcernObject) throw error;
      // If the server still answers, the caller should look for a way around this one object.
      await this.#listPage({ Prefix: this.#prefix, MaxKeys: 1 });
      throw Object.assign(error, { code: 'EIO' });
    }
  }

  async list(stream?: string, range = ALL_NAMES): Promise<StoredFile[]> {
    const folder = this.#prefix + (stream ? `${stream}/` : '');
    // S3 starts after the name given, so give one that comes just before.
    const StartAfter = range.from === '' ? undefined : folder + range.from.slice(0, -1);
    // A server may repeat an object, and the second copy of a segment would be deleted as unused.
    const files = new Map<string, StoredFile>();
    let previous = '';
    let isSorted = true;
    let ContinuationToken: string | undefined;
    do {
      const page = await this.#listPage({ Prefix: folder, StartAfter, ContinuationToken });
      for (const { Key = '', Size = 0 } of page.Contents ?? []) {
        const name = Key.slice(folder.length);
        isSorted &&= name >= previous;
        previous = name;
        if (isInRange(name, range)) files.set(name, { path: Key.slice(this.#prefix.length), bytes: Size });
      }
      // Some servers list by age, so one name beyond the range does not show that the rest are beyond it too.
      const first = page.Contents?.[0]?.Key?.slice(folder.length) ?? '';
      if (isSorted && range.to !== null && first >= range.to) break;
      ContinuationToken = page.IsTruncated ? page.NextContinuationToken : undefined;
    } while (ContinuationToken !== undefined);
    return [...files.values()];
  }

  async remove(path: string): Promise<void> {
    await this.#client.send(new DeleteObjectCommand(this.#object(path)), this.#options).catch((cause) => {
      const error = new S3Error(`delete ${this.#url(path)}`, cause);
      // S3 itself answers 204 for an object that does not exist, but other servers need not.
      if (error.status !== 404) throw error;
    });
  }

  async #listPage(query: Omit<ListObjectsV2CommandInput, 'Bucket'>): Promise<ListObjectsV2Output> {
    try {
      const command = new ListObjectsV2Command({ Bucket: this.#bucket, ...query });
      const page = await this.#client.send(command, this.#options);
      // The SDK takes an empty body, or any other XML, for an empty page, which would end the listing.
      if (page.IsTruncated === undefined) throw new Error('the answer is not a listing');
      const { NextContinuationToken: next } = page;
      if (page.IsTruncated && (!next || next === query.ContinuationToken))
        throw new Error('the listing is cut short, and does not say where it continues');
      return page;
    } catch (cause) {
      throw new S3Error(`list ${this.#url('')}`, cause);
    }
  }

  #object(path: string): { Bucket: string; Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + path };
  }

  #url(path: string): string {
    return `s3://${this.#bucket}/${this.#prefix}${path}`;
  }
}

function encryptionOf(environment: Environment): Encryption {
  const key = environment.AWS_SSE_KMS_KEY_ID || undefined;
  const name = environment.AWS_SERVER_SIDE_ENCRYPTION || (key && ServerSideEncryption.aws_kms);
  if (name === undefined) return {};
  const { AES256, aws_kms, aws_kms_dsse } = ServerSideEncryption;
  const allowed = [...(key === undefined ? [AES256] : []), aws_kms, aws_kms_dsse];
  const method = allowed.find((each) => each === name);
  if (method !== undefined) return { ServerSideEncryption: method, SSEKMSKeyId: key };
  const reason = key === undefined ? '' : ', since AWS_SSE_KMS_KEY_ID is set';
  throw new ConfigError(`AWS_SERVER_SIDE_ENCRYPTION must be ${allowed.join(' or ')}${reason}`);
}

/**
 * Lets the server refuse an upload that was damaged on the way. A bucket with Object Lock requires it.
 * MD5 is the one checksum that all servers know, but Node lacks it in FIPS mode.
 */
async function md5Of(bytes: Uint8Array): Promise<string | undefined> {
  if (getFips() === 1) return undefined;
  const md5 = createHash('md5');
  for (let at = 0; at < bytes.length; at += HASHED_BYTES_PER_TURN) {
    if (at > 0) await nextTurn();
    md5.update(bytes.subarray(at, at + HASHED_BYTES_PER_TURN));
  }
  return md5.digest('base64');
}
