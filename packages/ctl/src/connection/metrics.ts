/** Reads a member's `/metrics`, for what its gRPC services do not tell. */
import { get as httpGet, type IncomingMessage } from 'node:http';
import { get as httpsGet } from 'node:https';
import { text as readText } from 'node:stream/consumers';
import { TLSSocket } from 'node:tls';
import type { TlsOptions } from '@quorate/client/core';
import { dialOptions } from '@quorate/go-compat/tls';
import { responseTo } from './http-response.ts';

export interface Scrape {
  readonly text: string;
  /** How far the member's clock is ahead of ours, as closely as its `Date` header tells. */
  readonly clockOffsetMs: { readonly least: number; readonly most: number } | null;
  /** When the certificate that it showed expires. */
  readonly certificateEndMs: number | null;
}

/** @returns null if the endpoint serves no metrics */
export async function scrape(endpoint: string, tls: TlsOptions | undefined): Promise<Scrape | null> {
  const url = /^https?:/.test(endpoint) ? endpoint : `${tls ? 'https' : 'http'}://${endpoint}`;
  try {
    const askedMs = Date.now();
    const response = await request(`${url}/metrics`, tls);
    const { socket, headers } = response;
    // The header has whole seconds, and was written at some time between the request and now.
    const theirMs = Date.parse(headers.date ?? '');
    const clockOffsetMs = Number.isNaN(theirMs)
      ? null
      : { least: theirMs - Date.now(), most: theirMs + 1000 - askedMs };
    const certificate = socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined;
    const text = await readText(response);
    if (response.statusCode !== 200) return null;
    return { text, clockOffsetMs, certificateEndMs: certificate?.validToDate.getTime() ?? null };
  } catch {
    return null;
  }
}

/** @returns '' if the endpoint serves no metrics */
export async function readMetrics(endpoint: string, tls: TlsOptions | undefined): Promise<string> {
  return (await scrape(endpoint, tls))?.text ?? '';
}

/** `fetch` cannot be given certificates. */
function request(url: string, tls: TlsOptions = {}): Promise<IncomingMessage> {
  const options = {
    ...dialOptions(tls),
    servername: tls.serverName,
    rejectUnauthorized: !tls.insecureSkipVerify,
    agent: false,
    signal: AbortSignal.timeout(5000),
  };
  const get = url.startsWith('https:') ? httpsGet : httpGet;
  return responseTo(get(url, options));
}
