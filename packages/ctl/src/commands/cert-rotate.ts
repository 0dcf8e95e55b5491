/** cert rotate-ca. Each step is one entry of the log, so an interrupted command leaves nothing half done. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, ClientError } from '@quorate/client/core';
import type { Run } from '../command.ts';
import { badArgs, CommandError, ExitCode } from '../exit.ts';
import type { Io } from '../io/io.ts';
import { isConfirmed } from '../io/stdin.ts';
import { displayName } from '../output/display.ts';
import { onQuorate } from './bounds.ts';
import { MISSING, nextStepOf } from './cert.ts';

const POLL_MS = 200;

export const rotate: Run = async (context, { args, flags }) => {
  if (args.length > 0) throw badArgs('cert rotate-ca takes no arguments');
  await onQuorate(context, MISSING, async ({ certificates, cluster }) => {
    await (flags.bool('finish')
      ? finish(context.io, certificates, flags.bool('yes'))
      : certificates.rotateAuthority());
    const endMs = performance.now() + flags.durationMs('wait');
    for (; ; await sleep(POLL_MS)) {
      const authority = (await certificates.list()).authority!;
      const { id, isOverlapping, waitingMembers } = authority;
      if (waitingMembers.length === 0) {
        const rest = isOverlapping ? nextStepOf(authority) : 'They trust no former one.';
        return context.io.stdout(`All members use the authority ${id}. ${rest}\n`);
      }
      if (performance.now() < endMs) continue;
      const late = (await cluster.memberList()).members.filter((member) =>
        waitingMembers.includes(member.id),
      );
      const names = late.map((member) => displayName(member.name) || member.id.toString(16)).join(', ');
      throw new CommandError(
        ExitCode.ERROR,
        `these members have not taken the step yet, and will once they have caught up: ${names}. \`quoratectl doctor\` shows whether one is down or has a full disk. Mend or remove them, and run this again`,
      );
    }
  });
};

/** Asks before it cuts off a client. */
async function finish(io: Io, certificates: Client['certificates'], force: boolean): Promise<void> {
  try {
    await certificates.finishRotation({ force });
  } catch (error) {
    if (!(error instanceof ClientError && error.code === 'STATUS' && error.status === 'ABORTED')) throw error;
    const refusal = `${displayName(error.message)}.\n`;
    if (!io.terminal?.stderr)
      throw new CommandError(ExitCode.ERROR, `${refusal}Restart them with new certificates, or add --yes`);
    if (!(await isConfirmed(io, `Warning: ${refusal}Finish all the same?`)))
      throw new CommandError(ExitCode.ERROR, 'the rotation is still unfinished');
    await certificates.finishRotation({ force: true });
  }
}
