import { Random, SimEnv, SimNetwork } from '@quorate/testing';
import { describe } from 'vitest';
import type { Network } from '../src/transport/network.ts';
import type { PeerNetwork } from '../src/transport/peer-network.ts';
import { type NetworkWorld, networkContract } from './network.contract.ts';
import { openPeer, until } from './support/peer-networks.ts';
import { securePeerOptions } from './tls/support.ts';

const IDS = [1n, 2n, 3n];

function introduce(
  networks: ReadonlyMap<bigint, Network>,
  urls: ReadonlyMap<bigint, readonly string[]>,
): void {
  for (const [id, network] of networks) {
    network.setPeers(new Map([...urls].filter(([other]) => other !== id)));
  }
}

describe.each([
  { name: 'gRPC', undialable: null, isSecure: false },
  { name: 'gRPC, when member 2 cannot be dialled', undialable: 2n, isSecure: false },
  { name: 'mutual TLS, when member 2 cannot be dialled', undialable: 2n, isSecure: true },
])('members over $name', ({ undialable, isSecure }) =>
  networkContract(async (): Promise<NetworkWorld> => {
    const networks = new Map<bigint, PeerNetwork>();
    const urls = new Map<bigint, string[]>();
    for (const id of IDS) {
      const network = await openPeer(id, {
        limits: { pingIntervalMs: 20 },
        ...(isSecure && (await securePeerOptions())),
      });
      const address = id === undialable ? '127.0.0.1:1' : network.addresses[0];
      networks.set(id, network);
      urls.set(id, [`${isSecure ? 'https' : 'http'}://${address}`]);
    }
    introduce(networks, urls);
    return {
      networks,
      urls,
      monotonicMs: () => performance.now(),
      until,
      end: async () => void (await Promise.all([...networks.values()].map((network) => network.close()))),
    };
  }),
);

describe('members in a simulation', () =>
  networkContract(async (): Promise<NetworkWorld> => {
    const env = new SimEnv(1);
    const sim = new SimNetwork(env, new Random(1, 'network'));
    sim.quality = { ...sim.quality, ordered: true };
    const networks = new Map(IDS.map((id) => [id, sim.port(id)]));
    const urls = new Map(IDS.map((id) => [id, [`http://member-${id}:2380`]]));
    introduce(networks, urls);
    return {
      networks,
      urls,
      monotonicMs: () => env.monotonicMs(),
      until: async (condition) => {
        for (let passedMs = 0; !condition(); passedMs += 10) {
          if (passedMs > 60_000) throw new Error('what was waited for did not come');
          env.advance(10);
          await null;
        }
      },
      end: async () => {},
    };
  }));
