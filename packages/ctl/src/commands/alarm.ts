/** alarm list and alarm disarm. */
import * as wire from '@quorate/proto';
import { AlarmRequest_AlarmAction as Action, AlarmType, enumName, services } from '@quorate/proto';
import type { Run } from '../command.ts';
import type { Context } from '../context.ts';
import { badArgs } from '../exit.ts';
import * as fields from '../output/fields.ts';
import { encodings } from '../output/report.ts';

const { Alarm } = services['etcdserverpb.Maintenance'];
const ALL_ALARMS = { memberID: 0, alarm: AlarmType.NONE };

export const list: Run = async (context, { args }) => {
  if (args.length !== 0) throw badArgs('alarm list command accepts no arguments');
  const client = await context.client();
  print(context, await client.call(Alarm, { action: Action.GET, ...ALL_ALARMS }, 'read'));
};

/** Lists the alarms and clears each one, because the server has no call to clear them all. */
export const disarm: Run = async (context, { args }) => {
  if (args.length !== 0) throw badArgs('alarm disarm command accepts no arguments');
  const client = await context.client();
  const { alarms } = await client.call(Alarm, { action: Action.GET, ...ALL_ALARMS }, 'read');
  const all = wire.AlarmResponse.empty();
  for (const { memberID, alarm } of alarms) {
    const response = await client.call(Alarm, { action: Action.DEACTIVATE, memberID, alarm }, 'write');
    all.header = response.header;
    all.alarms.push(...response.alarms);
  }
  print(context, all);
};

function print(context: Context, response: wire.AlarmResponse): void {
  context.print({
    simple: () =>
      response.alarms.map(
        (one) => `memberID:${one.memberID} alarm:${enumName(AlarmType, one.alarm) ?? one.alarm}\n`,
      ),
    ...encodings(wire.AlarmResponse, response),
    fields: (format) =>
      fields.header(response.header, format) +
      response.alarms
        .map(
          (one) =>
            fields.id('MemberID', one.memberID, format) +
            `${fields.field('AlarmType', enumName(AlarmType, one.alarm) ?? one.alarm)}\n`,
        )
        .join(''),
  });
}
