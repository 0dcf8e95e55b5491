/** Starts the Chromium on the PATH, so that it calls no host by itself. */
import { findProgram } from '@quorate/testing';
import { type Browser, chromium } from 'playwright-core';

export const CHROMIUM: string | null = findProgram('chromium');

export function launchBrowser(): Promise<Browser> {
  if (CHROMIUM === null) throw new Error('chromium is not on the PATH');
  const args = [
    '--disable-gpu',
    '--disable-quic',
    '--disable-background-networking',
    '--disable-component-update',
  ];
  return chromium.launch({ executablePath: CHROMIUM, args });
}

/** Every view that has an address, with a text that it shows once the keys of `sample.ts` have loaded. */
export const VIEWS: readonly (readonly [name: string, address: string, text: string])[] = [
  ['key', 'keys?key=/config/checkout/production', 'maxConnections'],
  ['folder', 'keys?prefix=/users/', 'The first 50 of 250 keys'],
  ['search', 'keys?q=postgres&by=text&key=/registry/pods/shop/web-0', 'found in'],
  ['new', 'keys/new?prefix=/config/', 'TTL in seconds'],
  ['history', 'history?key=/config/checkout/production', 'What changed'],
  ['live', 'live', 'Watching'],
  ['leases', 'coordination/leases', '/sessions/a41f'],
  ['locks', 'coordination/locks', 'scheduler-1'],
  ['queues', 'coordination/queues', 'mailbox is full'],
  ['services', 'coordination/services', '10.0.1.12:8443'],
  ['cluster', 'cluster', 'Follower'],
  ['space', 'cluster/space', 'Largest keys'],
  ['top', 'cluster/top', 'Hot keys'],
  ['settings', 'cluster/settings', 'quota-backend-bytes'],
  ['users', 'access/users', 'checkout'],
  ['roles', 'access/roles', 'Read and write'],
  ['matrix', 'access/matrix', 'In part'],
  ['certificates', 'access/certificates', 'knows no certificate'],
  ['quotas', 'access/quotas', '/users/'],
];
