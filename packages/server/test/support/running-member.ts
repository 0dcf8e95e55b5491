/** A member on the real disk and its services, in a folder of its own. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DEFAULT_MEMBER_CONFIG, type MemberConfig } from '../../src/config/member-config.ts';
import type { Logger } from '../../src/env.ts';
import type { Member } from '../../src/member/member.ts';
import { startMember } from '../../src/member/start-member.ts';
import type { World } from '../../src/member/world.ts';
import { nodeWorld } from '../../src/node/world.ts';
import { createServices, type Services } from '../../src/services/services.ts';

export interface RunningMember {
  readonly member: Member;
  readonly services: Services;
  stop(): Promise<void>;
}

const SILENT: Logger = { log() {} };

/** @param change overrides parts of the member's real environment */
export async function runMember(
  config: Partial<MemberConfig> = {},
  change: (world: World) => World = (world) => world,
): Promise<RunningMember> {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-services-'));
  const member = await startMember(
    {
      ...DEFAULT_MEMBER_CONFIG,
      name: 'm1',
      dataDirectory: join(folder, 'data'),
      initialCluster: [{ name: 'm1', peerUrls: ['http://127.0.0.1:2380'] }],
      clientUrls: ['http://127.0.0.1:2379'],
      ...config,
    },
    change(nodeWorld(SILENT)),
  );
  const services = createServices(member);
  return {
    member,
    services,
    async stop() {
      services.close();
      await member.stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
