/** What the member finds wrong before it does harm, such as history that will fill the store. */
import type { MemberWarning } from '@quorate/client/web';
import type { VNode } from 'preact';
import { useLoad } from '../lib/load.ts';
import { t } from '../lib/preferences.ts';
import { link } from '../lib/route.ts';
import { Button, Notice } from '../ui/parts.tsx';

export function Warnings(): VNode {
  // etcd has none, and an outage has its own notice.
  const { value = [] } = useLoad<readonly MemberWarning[]>(
    [],
    ({ client, signal }) => client.maintenance.warnings({ signal }).catch(() => []),
    { everyMs: 10_000 },
  );
  const titles: Record<string, string> = {
    compaction: t('History will fill the store.', '历史即将占满存储。'),
    backups: t('The backup is at risk.', '备份存在风险。'),
  };
  return (
    <>
      {value.map(({ check, problem, advice }, at) => (
        <Notice
          key={at}
          tone="warning"
          action={
            check === 'compaction' && <Button href={link('cluster/settings')}>{t('Settings', '设置')}</Button>
          }
        >
          <strong>{titles[check]}</strong>{' '}
          <span lang="en">
            {`${problem} ${advice}`.split('`').map((part, index) =>
              index % 2 === 1 ? (
                <span key={index} class="mono">
                  {part}
                </span>
              ) : (
                part
              ),
            )}
          </span>
        </Notice>
      ))}
    </>
  );
}
