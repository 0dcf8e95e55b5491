/** Clients in other languages that know both sides of a live move, and what a killed cutover costs them. */
import { findEtcd } from '@quorate/testing';
import { describe, expect, onTestFinished, test } from 'vitest';
import { eventually, Program } from '../clients/support/program.ts';
import { Story } from '../clients/support/story.ts';
import { dotnet, hasTools, java, node, python, rust } from '../clients/support/toolchains.ts';
import { endpointsOf, LiveMove, open } from '../support/live-move.ts';

const EVENTS = 2_000;
const TTL_SEC = 20;
const KEPT_SEC = 15;

describe.skipIf(findEtcd() === null)('a live move', () => {
  // Each program begins with puts and transactions that it does not repeat.
  for (const language of [java, node, python, rust, dotnet])
    test.skipIf(!hasTools(language))(
      `fails no call of a client in ${language.name} before the pause`,
      async () => {
        const { program, args, env } = await language.prepare();
        await using move = await LiveMove.start(1, undefined, 2);
        await move.restore();
        await move.follow();
        const own = [move.endpoints.toReversed().join(), '/clients/', EVENTS, TTL_SEC, KEPT_SEC].map(String);
        const client = new Program(program, [...args, ...own], { env: { ...process.env, ...env } });
        onTestFinished(() => client.stop());
        await eventually(() => expect(client.stdout, client.stderr).toContain('event 1\n'));
        await move.finish();
        expect(await client.ended, client.stderr).toBe(0);
        const story = new Story(EVENTS);
        for (const line of client.lines) story.take(line);
        expect(story.verdict()).toEqual([]);
      },
    );

  test('is undone after its cutover was killed, however long a call may take', async () => {
    await using move = await LiveMove.start(1);
    await move.restore();
    const follow = await move.follow('--command-timeout=1h');
    await move.cutover('kill -9 $PPID').ended;
    await eventually(() => expect(follow.stderr).toContain('was undone'));
    await eventually(() => open(endpointsOf(move.etcd)).kv.put('key', 'v'));
  });
});
