/** Quotas of prefixes, and limits of users. */
import { isUnsupported, type Quota, type UserLimit } from '@quorate/client/web';
import { Plus } from 'lucide-preact';
import type { VNode } from 'preact';
import { errorText } from '../lib/errors.ts';
import { count, size } from '../lib/format.ts';
import { bytesOf, covers, keyOf, prefixSpan, shown, typedKey } from '../lib/keys.ts';
import { mapFew, useLoad } from '../lib/load.ts';
import { t } from '../lib/preferences.ts';
import { mayAdminister, session } from '../lib/session.ts';
import { ask } from '../ui/dialog.tsx';
import { Await, Bar, Button, Card, Field, fullness, KeyLink, Notice, Table } from '../ui/parts.tsx';

export function Quotas(): VNode {
  const loaded = useLoad<{ quotas: readonly Quota[]; limits: readonly UserLimit[] }>(
    [],
    async ({ client, signal }) => {
      const {
        rights: { isRoot, readable },
        user,
      } = session();
      const prefixes = isRoot
        ? ['']
        : readable
            .map(({ start }) => start.replace(/^\0$/, ''))
            .filter((start) => covers(readable, prefixSpan(start)));
      const quotas = await mapFew(prefixes, (prefix) => client.quotas.list(bytesOf(prefix), { signal }));
      const limits = isRoot
        ? await client.limits.list({ signal })
        : [(await client.limits.get(user, { signal })) ?? []].flat();
      return { quotas: quotas.flat(), limits };
    },
    { everyMs: 5000 },
  );
  if (isUnsupported(loaded.error)) return <Notice tone="info">{errorText(loaded.error)}</Notice>;
  return (
    <Await of={loaded}>
      {({ quotas, limits }) => (
        <>
          <Card
            title={t('Quotas of prefixes', '前缀配额')}
            actions={
              mayAdminister() && (
                <Button icon={Plus} onClick={() => askQuota(null)}>
                  {t('Add a quota', '添加配额')}
                </Button>
              )
            }
          >
            {quotas.length > 0 ? (
              <QuotaTable quotas={quotas} />
            ) : (
              <p class="muted pad">
                {t(
                  'There are none. A quota keeps one prefix from filling the store.',
                  '暂无配额。配额可防止某个前缀占满存储。',
                )}
              </p>
            )}
          </Card>
          <Card
            title={t('Limits of users', '用户限额')}
            actions={
              mayAdminister() && (
                <Button icon={Plus} onClick={() => askLimit(null)}>
                  {t('Limit a user', '限制用户')}
                </Button>
              )
            }
          >
            {limits.length > 0 ? (
              <LimitTable limits={limits} />
            ) : (
              <p class="muted pad">
                {t(
                  'There are none. A limit keeps one user from slowing the others.',
                  '暂无限额。限额可防止某个用户拖慢其他用户。',
                )}
              </p>
            )}
          </Card>
        </>
      )}
    </Await>
  );
}

/** @param most 0 for no bound */
function Used({
  used,
  most,
  format,
}: {
  used: number;
  most: number;
  format: (value: number) => string;
}): VNode {
  if (most === 0) return <span>{format(used)}</span>;
  return (
    <span class="gauge">
      <Bar share={used / most} tone={fullness(used / most)} />
      {format(used)} <span class="muted">/ {format(most)}</span>
    </span>
  );
}

function QuotaTable({ quotas }: { quotas: readonly Quota[] }): VNode {
  return (
    <Table
      label={t('Quotas of prefixes', '前缀配额')}
      rows={quotas}
      id={({ prefix }) => keyOf(prefix)}
      columns={[
        {
          title: t('Prefix', '前缀'),
          kind: 'wide',
          cell: ({ prefix, isCounting }) => (
            <>
              <KeyLink name={keyOf(prefix)} isPrefix />{' '}
              {isCounting && <span class="muted">{t('still counting', '统计中')}</span>}
            </>
          ),
        },
        {
          title: t('Keys', '键'),
          cell: ({ keys, maxKeys }) => <Used used={keys} most={maxKeys} format={count} />,
        },
        {
          title: t('Size', '大小'),
          cell: ({ liveBytes, maxBytes }) => <Used used={liveBytes} most={maxBytes} format={size} />,
        },
        {
          title: t('With history', '含历史'),
          cell: (quota) => (
            <Used used={quota.liveBytes + quota.historyBytes} most={quota.maxTotalBytes} format={size} />
          ),
        },
        mayAdminister() && {
          title: t('Actions', '操作'),
          kind: 'actions',
          cell: (quota) => (
            <>
              <Button kind="quiet" onClick={() => askQuota(quota)}>
                {t('Edit', '编辑')}
              </Button>
              <Button kind="quiet" onClick={() => askRemove(quota)}>
                {t('Remove', '移除')}
              </Button>
            </>
          ),
        },
      ]}
    />
  );
}

function LimitTable({ limits }: { limits: readonly UserLimit[] }): VNode {
  return (
    <Table
      label={t('Limits of users', '用户限额')}
      rows={limits}
      id={({ user }) => user}
      columns={[
        { title: t('User', '用户'), kind: 'wide', cell: ({ user }) => <strong>{user}</strong> },
        {
          title: t('Calls/s', '调用/秒'),
          kind: 'number',
          cell: ({ callsPerSec }) => (callsPerSec ? count(callsPerSec) : '–'),
        },
        {
          title: t('Bytes/s', '字节/秒'),
          kind: 'number',
          cell: ({ bytesPerSec }) => (bytesPerSec ? size(bytesPerSec) : '–'),
        },
        {
          title: t('Watches', '监视'),
          kind: 'number',
          cell: ({ maxWatches }) => (maxWatches ? count(maxWatches) : '–'),
        },
        {
          title: t('Leases', '租约'),
          cell: ({ leases, maxLeases }) =>
            maxLeases ? <Used used={leases} most={maxLeases} format={count} /> : '–',
        },
        mayAdminister() && {
          title: t('Actions', '操作'),
          kind: 'actions',
          cell: (limit) => (
            <Button kind="quiet" onClick={() => askLimit(limit)}>
              {t('Edit', '编辑')}
            </Button>
          ),
        },
      ]}
    />
  );
}

const MB = 1e6;

/** @param unit what 1 in the field stands for */
function Bound({
  label,
  name,
  value = 0,
  unit = 1,
}: {
  label: string;
  name: string;
  value: number | undefined;
  unit?: number;
}): VNode {
  return (
    <Field
      label={label}
      name={name}
      type="number"
      min={0}
      step={unit === 1 ? 1 : 'any'}
      defaultValue={value ? String(value / unit) : ''}
    />
  );
}

/** An empty field gives 0, which stands for no bound. */
const bytesOfMb = (text: string): number => Math.round(Number(text) * MB);

function askQuota(old: Quota | null): void {
  ask({
    title: old ? t('Edit the quota', '编辑配额') : t('Add a quota', '添加配额'),
    body: (
      <>
        <p>
          {t(
            'Writes beyond it are refused, and deletes always pass. An empty field sets no bound.',
            '超出配额的写入将被拒绝，删除始终允许。留空表示不限。',
          )}
        </p>
        <Field
          label={t('Prefix', '前缀')}
          name="prefix"
          class="mono"
          defaultValue={old ? shown(old.prefix) : ''}
          readOnly={old !== null}
          required={old === null}
        />
        <Bound label={t('Most keys', '最多键数')} name="keys" value={old?.maxKeys} />
        <Bound label={t('Most MB', '最大 MB')} name="bytes" value={old?.maxBytes} unit={MB} />
        <Bound
          label={t(
            'Most MB with history (by default about twice that)',
            '含历史的最大 MB（默认约为上项的两倍）',
          )}
          name="total"
          value={old?.maxTotalBytes}
          unit={MB}
        />
      </>
    ),
    action: t('Save', '保存'),
    async run(answers) {
      const bounds = {
        maxKeys: Number(answers('keys')),
        maxBytes: bytesOfMb(answers('bytes')),
        maxTotalBytes: bytesOfMb(answers('total')),
      };
      await session().client.quotas.set(bytesOf(typedKey(answers('prefix'))), bounds);
      return t('Saved.', '已保存。');
    },
  });
}

function askRemove({ prefix }: Quota): void {
  ask({
    title: t(`Remove the quota of ${shown(prefix)}?`, `移除 ${shown(prefix)} 的配额？`),
    body: (
      <p>{t('Its keys stay, and may then grow without this bound.', '其中的键会保留，之后不再受此限制。')}</p>
    ),
    action: t('Remove', '移除'),
    isDangerous: true,
    async run() {
      await session().client.quotas.delete(prefix);
      return t('The quota is removed.', '配额已移除。');
    },
  });
}

function askLimit(old: UserLimit | null): void {
  ask({
    title: t('Limit a user', '限制用户'),
    body: (
      <>
        <p>
          {t(
            'Calls beyond a limit wait briefly or are refused. An empty field sets no bound.',
            '超出限额的调用会短暂等待或被拒绝。留空表示不限。',
          )}
        </p>
        <Field
          label={t('User', '用户')}
          name="user"
          defaultValue={old?.user ?? ''}
          readOnly={old !== null}
          required
        />
        <Bound label={t('Calls a second', '每秒调用数')} name="calls" value={old?.callsPerSec} />
        <Bound label={t('MB a second', '每秒 MB')} name="bytes" value={old?.bytesPerSec} unit={MB} />
        <Bound label={t('Most watches', '最多监视数')} name="watches" value={old?.maxWatches} />
        <Bound label={t('Most leases', '最多租约数')} name="leases" value={old?.maxLeases} />
      </>
    ),
    action: t('Save', '保存'),
    async run(answers) {
      await session().client.limits.set(old?.user ?? answers('user'), {
        callsPerSec: Number(answers('calls')),
        bytesPerSec: bytesOfMb(answers('bytes')),
        maxWatches: Number(answers('watches')),
        maxLeases: Number(answers('leases')),
      });
      return t('Saved.', '已保存。');
    },
  });
}
