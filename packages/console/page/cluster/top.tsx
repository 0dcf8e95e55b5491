/** Who calls the cluster now, and for what. */
import type { Activity, Top } from '@quorate/client/web';
import type { ComponentChildren, VNode } from 'preact';
import { count, milliseconds, size } from '../lib/format.ts';
import { type Key, keyOf, shown } from '../lib/keys.ts';
import { useLoad } from '../lib/load.ts';
import { t } from '../lib/preferences.ts';
import { Await, Card, KeyLink, Notice, Table } from '../ui/parts.tsx';

export function TopActivity(): VNode {
  const loaded = useLoad<Top>(
    [],
    ({ client, signal }) => client.inspect.top({ durationMs: 2000, limit: 10, depth: 2, signal }),
    { everyMs: 1 },
  );
  const user = (name: Key): ComponentChildren =>
    shown(name) || <span class="muted">{t('No user', '无用户')}</span>;
  return (
    <Await of={loaded}>
      {(top) => (
        <>
          {top.missingMembers.length > 0 && (
            <Notice tone="warning">
              {t(
                'These members did not answer, so their calls are left out: ',
                '以下成员无响应，其调用未计入：',
              )}
              {top.missingMembers.join(', ')}
            </Notice>
          )}
          <div class="grid">
            <Ranking title={t('Top users', '用户')} rows={top.users} top={top} name={user} />
            <Ranking
              title={t('Hot keys', '热点键')}
              rows={top.keys}
              top={top}
              name={(key) => <KeyLink name={key} />}
            />
            <Ranking title={t('Clients', '客户端')} rows={top.clients} top={top} name={shown} />
            <Ranking
              title={t('Prefixes', '前缀')}
              rows={top.prefixes}
              top={top}
              name={(key) => <KeyLink name={key} isPrefix />}
            />
            <Ranking title={t('Methods', '方法')} rows={top.methods} top={top} name={shown} />
          </div>
        </>
      )}
    </Await>
  );
}

function Ranking({
  title,
  rows,
  top,
  name,
}: {
  title: string;
  rows: readonly Activity[];
  top: Top;
  name: (name: Key) => ComponentChildren;
}): VNode {
  const perSec = (value: number): number => (1000 * value) / top.durationMs;
  return (
    <Card title={title}>
      {rows.length === 0 ? (
        <p class="muted pad">{t('There were no calls in the last seconds.', '最近几秒没有调用。')}</p>
      ) : (
        <Table
          label={title}
          rows={rows}
          id={(row) => keyOf(row.name)}
          columns={[
            { title: t('Name', '名称'), kind: 'wide', cell: (row) => name(keyOf(row.name)) },
            { title: t('Calls/s', '调用/秒'), kind: 'number', cell: ({ calls }) => count(perSec(calls)) },
            {
              title: t('Bytes/s', '字节/秒'),
              kind: 'number',
              cell: (row) => size(perSec(row.requestBytes + row.responseBytes)),
            },
            {
              title: t('Mean', '平均耗时'),
              kind: 'number',
              cell: ({ timeMs, calls }) => (calls > 0 ? milliseconds(timeMs / calls) : '–'),
            },
            { title: t('Errors', '错误'), kind: 'number', cell: ({ errors }) => count(errors) },
          ]}
        />
      )}
    </Card>
  );
}
