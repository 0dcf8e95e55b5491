/** Live: the changes under a prefix, as they happen. */
import { toBytes, toText, type Watch, type WatchEvent } from '@quorate/client/web';
import { Activity, Eraser, Pause, Play } from 'lucide-preact';
import type { VNode } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { errorText } from './lib/errors.ts';
import { clockTime, count } from './lib/format.ts';
import { bytesOf, type Key, keyOf, rangeOf, shown, typedPrefix } from './lib/keys.ts';
import { t } from './lib/preferences.ts';
import { go, link, replace, route } from './lib/route.ts';
import { readableUnder, session } from './lib/session.ts';
import { preview } from './lib/values.ts';
import { Diff } from './ui/diff.tsx';
import { Badge, Button, Card, Empty, Field, Form, KeyLink, Notice, PageHead } from './ui/parts.tsx';

interface Change extends WatchEvent {
  /** Counts from 1. */
  readonly number: number;
  /** When it arrived here. */
  readonly time: Date;
}

const MAX_KEPT = 2000;
const MAX_KEPT_BYTES = 32 * 2 ** 20;
const MAX_SHOWN = 200;
/** However fast the changes come, the list is drawn no more often. */
const DRAW_MS = 200;

export function LivePage(): VNode {
  const { prefix = '', filter = '' } = route.value.parameters;
  return (
    <>
      <PageHead
        title={t('Live', '实时')}
        about={t('Changes under a prefix, as they happen.', '实时查看某个前缀下的变更。')}
      />
      <Form
        class="query"
        onSubmit={(answers) => go(link('live', { prefix: typedPrefix(answers('prefix')), filter }))}
      >
        <Field
          key={prefix}
          label={t('Prefix', '前缀')}
          name="prefix"
          class="mono"
          defaultValue={shown(prefix)}
          placeholder={t('All keys', '所有键')}
        />
        <Button>{t('Watch', '监视')}</Button>
        <Field
          label={t('Filter', '筛选')}
          type="search"
          value={toText(bytesOf(filter))}
          placeholder={t('Text in a key or value', '键或值中的文本')}
          onInput={(event) =>
            replace(link('live', { prefix, filter: keyOf(toBytes(event.currentTarget.value)) }))
          }
        />
      </Form>
      <Feed key={prefix} prefix={prefix} filter={toText(bytesOf(filter))} />
    </>
  );
}

type Filter = (change: Change) => boolean;

function filterOf(text: string): Filter {
  const pattern = new RegExp(RegExp.escape(text), 'iu');
  return ({ kv }) => text === '' || pattern.test(shown(kv.key)) || pattern.test(kv.text);
}

/** @param changes the newest first */
function newest(changes: readonly Change[], most: number): Change[] {
  let bytes = 0;
  return changes.slice(0, most).filter(({ kv, previous }) => {
    bytes += kv.value.length + (previous?.value.length ?? 0);
    return bytes < MAX_KEPT_BYTES;
  });
}

/** Keeps the newest changes, and the newest older ones that match, so that a rare match stays on the screen. */
function trimmed(changes: readonly Change[], matches: Filter): Change[] {
  const recent = newest(changes, MAX_KEPT);
  return [...recent, ...newest(changes.slice(recent.length).filter(matches), MAX_SHOWN)];
}

/** The latest changes, newest first. `state` is an error once a watch has ended for good. */
function useChanges(
  prefix: Key,
  attempt: number,
  matches: Filter,
): { changes: readonly Change[]; state: 'starting' | 'watching' | Error } {
  const [changes, setChanges] = useState<readonly Change[]>([]);
  const [state, setState] = useState<'starting' | 'watching' | Error>('starting');
  const { client } = session();
  const spans = readableUnder(prefix);
  /** For each span, the first revision that is still to come. A watch on another member goes on from there. */
  const next = useMemo(() => new Map<number, number>(), [attempt, JSON.stringify(spans)]);
  const kept = useRef(changes);
  const filter = useRef(matches);
  filter.current = matches;
  useEffect(() => {
    const aborter = new AbortController();
    const { signal } = aborter;
    const timer = setInterval(() => setChanges(kept.current), DRAW_MS);
    const options = {
      previous: true,
      requireLeader: true,
      establishTimeoutMs: Number.POSITIVE_INFINITY,
      signal,
    };
    const watches = spans.map((span, at) =>
      client.watch(rangeOf(span), { ...options, startRevision: next.get(at) ?? 0 }),
    );
    const fail = (error: Error): void => void (signal.aborted || setState(error));
    setState('starting');
    Promise.all(watches.map(({ created }) => created)).then(() => setState('watching'), fail);
    const read = async (watch: Watch, at: number): Promise<void> => {
      const { revision } = await watch.created;
      if (!next.has(at)) next.set(at, revision + 1);
      for await (const { events } of watch) {
        const [time, before] = [new Date(), kept.current[0]?.number ?? 0];
        const added = events.map((event, index) => ({ ...event, time, number: before + index + 1 }));
        kept.current = trimmed([...added.toReversed(), ...kept.current], filter.current);
        if (events.length > 0) next.set(at, events.at(-1)!.kv.modRevision + 1);
      }
    };
    for (const [at, watch] of watches.entries()) read(watch, at).catch(fail);
    return () => {
      aborter.abort();
      clearInterval(timer);
    };
  }, [client, next]);
  return { changes, state };
}

function Feed({ prefix, filter }: { prefix: Key; filter: string }): VNode {
  const [attempt, setAttempt] = useState(0);
  const matches = filterOf(filter);
  const { changes, state } = useChanges(prefix, attempt, matches);
  const [frozen, setFrozen] = useState<readonly Change[] | null>(null);
  const [cleared, setCleared] = useState(0);
  const listed = Iterator.from(frozen ?? changes)
    .filter((change) => change.number > cleared && matches(change))
    .take(MAX_SHOWN)
    .toArray();
  const total = changes[0]?.number ?? 0;
  const keptCount = changes.filter(({ number }) => number > cleared).length;
  const waiting = count(total - (frozen?.[0]?.number ?? 0));
  const words = frozen
    ? t(`Paused, ${waiting} new`, `已暂停，${waiting} 条新变更`)
    : state === 'watching'
      ? t('Watching', '监视中')
      : t('Not connected', '未连接');
  const title = (
    <>
      <span class={`dot ${!frozen && state === 'watching' ? 'good' : 'plain'}`} />
      {words}
    </>
  );
  const actions = (
    <>
      <Button icon={frozen ? Play : Pause} onClick={() => setFrozen(frozen ? null : changes)}>
        {frozen ? t('Resume', '继续') : t('Pause', '暂停')}
      </Button>
      <Button icon={Eraser} onClick={() => setCleared((frozen ?? changes)[0]?.number ?? 0)}>
        {t('Clear', '清空')}
      </Button>
    </>
  );
  return (
    <Card title={title} actions={actions}>
      {state instanceof Error && (
        <Notice
          tone="bad"
          action={
            <Button onClick={() => setAttempt(attempt + 1)}>{t('Watch from now', '从现在开始监视')}</Button>
          }
        >
          {t('The watch has ended, so later changes are missing.', '监视已结束，之后的变更未显示。')}{' '}
          {errorText(state)}
        </Notice>
      )}
      {listed.length === 0 ? (
        <Empty
          icon={Activity}
          title={
            filter === ''
              ? t('Waiting for a change', '等待变更')
              : keptCount === total - cleared
                ? t('No change matches the filter', '没有符合筛选条件的变更')
                : t(
                    `None of the last ${count(keptCount)} changes matches, and earlier ones were not kept`,
                    `最近 ${count(keptCount)} 条变更均不匹配，更早的变更未保留`,
                  )
          }
        >
          {readableUnder(prefix).length === 0 && (
            <p>{t('You may not read any key under this prefix.', '你无权读取此前缀下的任何键。')}</p>
          )}
        </Empty>
      ) : (
        <>
          <div class="feed">
            {listed.map((change) => (
              <Row key={change.number} change={change} />
            ))}
          </div>
          <p class="card-foot">
            {t(
              `Showing ${count(listed.length)} of ${count(total - cleared)}`,
              `共 ${count(total - cleared)} 条，显示 ${count(listed.length)} 条`,
            )}
          </p>
        </>
      )}
    </Card>
  );
}

function Row({ change: { type, kv, previous, time } }: { change: Change }): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <time class="muted">{clockTime(time)}</time>
        {type === 'delete' ? (
          <Badge tone="bad">{t('Deleted', '删除')}</Badge>
        ) : kv.version === 1 ? (
          <Badge tone="good">{t('Created', '创建')}</Badge>
        ) : (
          <Badge tone="info">{t('Changed', '修改')}</Badge>
        )}
        <span class="mono name">{shown(kv.key)}</span>
        <span class="mono muted value">{preview(kv.value)}</span>
      </summary>
      {isOpen && (
        <>
          <p class="pad">
            <KeyLink name={keyOf(kv.key)} />{' '}
            <span class="muted">{t(`at revision ${kv.modRevision}`, `修订版本 ${kv.modRevision}`)}</span>
          </p>
          <Diff before={previous ?? null} after={type === 'put' ? kv : null} />
        </>
      )}
    </details>
  );
}
