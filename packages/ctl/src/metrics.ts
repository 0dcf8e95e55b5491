/** Reads a member's `/metrics`, for what its gRPC services do not tell. */
import { get as httpGet, type IncomingMessage } from 'node:http';
import { get as httpsGet } from 'node:https';
import { text as readText } from 'node:stream/consumers';
import type { TlsOptions } from '@quorate/client/core';
import { dialOptions } from '@quorate/proto/tls';
import { responseTo } from './http-response.ts';

/** @returns whatever the endpoint answers, or '' if it does not */
export async function readMetrics(endpoint: string, tls: TlsOptions | undefined): Promise<string> {
  const url = /^https?:/.test(endpoint) ? endpoint : `${tls ? 'https' : 'http'}://${endpoint}`;
  try {
    return await readText(await request(`${url}/metrics`, tls));
  } catch {
    return '';
  }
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
