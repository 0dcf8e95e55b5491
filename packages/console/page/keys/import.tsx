/** Imports a file of `ctl export`. It writes exactly what its preview has shown, or shows a new one. */
import {
  type ExportedKey,
  Importer,
  type ImportStep,
  inBatches,
  leaseName,
  parseExportLine,
} from '@quorate/client/tools';
import { limits } from '@quorate/proto';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { errorText, hasCode } from '../lib/errors.ts';
import { count, duration, keyCount } from '../lib/format.ts';
import { type Key, keyOf, keySpan, shown } from '../lib/keys.ts';
import { t } from '../lib/preferences.ts';
import { mayWrite, session } from '../lib/session.ts';
import { ask, type Progress } from '../ui/dialog.tsx';
import { Diff } from '../ui/diff.tsx';
import { Badge, Field, Notice, ShowMore } from '../ui/parts.tsx';

/** The changes of each transaction. */
type Plan = readonly (readonly ImportStep[])[];

const SHOWN_CHANGES = 50;

export function chooseImport(): void {
  let file: File | undefined;
  ask({
    title: t('Import keys', '导入键'),
    body: (
      <Field
        label={t('A file from Export or ctl export', '由“导出”或 ctl export 生成的文件')}
        hint={t(
          'You will see what would change before anything is written.',
          '写入之前会先显示将发生的更改。',
        )}
        type="file"
        required
        onChange={(event) => {
          file = event.currentTarget.files?.[0];
        }}
      />
    ),
    action: t('Preview', '预览'),
    canStop: true,
    async run(_, progress) {
      const keys = parseFile(new Uint8Array(await file!.arrayBuffer()));
      askImport(keys, await planOf(keys, progress));
      return undefined;
    },
  });
}

/**
 * @returns each key once, as the file has it last
 * @throws Error that names the first bad line
 */
function parseFile(bytes: Uint8Array): ExportedKey[] {
  const keys = new Map<Key, ExportedKey>();
  for (let [start, number] = [0, 1]; start < bytes.length; number++) {
    // A line ends with LF, CRLF or CR, as it does for the command line.
    let end = start;
    while (end < bytes.length && bytes[end] !== 0x0a && bytes[end] !== 0x0d) end++;
    try {
      const key = parseExportLine(bytes.subarray(start, end), number);
      if (key !== null) keys.set(keyOf(key.key), key);
    } catch (error) {
      throw new Error(
        `${t(`Line ${number}`, `第 ${number} 行不是有效的导出记录`)}: ${(error as Error).message}`,
      );
    }
    start = end + (bytes[end] === 0x0d && bytes[end + 1] === 0x0a ? 2 : 1);
  }
  return [...keys.values()];
}

/** @throws Error that names the first key which the cluster would refuse */
async function planOf(keys: readonly ExportedKey[], { signal, report }: Progress): Promise<Plan> {
  const importer = new Importer(session().client);
  const plan: ImportStep[][] = [];
  const refusal = ({ key }: ExportedKey, why: string): Error => new Error(`${shown(key)}: ${why}`);

  /** A cluster does not tell its limits, so a batch is halved until it passes. */
  async function add(batch: readonly ExportedKey[]): Promise<void> {
    signal.throwIfAborted();
    try {
      const steps = (await importer.plan(batch)).filter(({ change }) => change !== 'unchanged');
      const denied = steps.find(({ wanted }) => !mayWrite(keySpan(keyOf(wanted.key))));
      if (denied) throw refusal(denied.wanted, t('You may not write this key.', '你无权写入此键。'));
      await importer.checkSize(steps);
      if (steps.length > 0) plan.push(steps);
    } catch (error) {
      if (
        !hasCode(error, 'TOO_MANY_OPERATIONS', 'REQUEST_TOO_LARGE', 'MESSAGE_TOO_LARGE', 'PERMISSION_DENIED')
      )
        throw error;
      if (batch.length === 1) throw refusal(batch[0]!, errorText(error));
      await add(batch.slice(0, batch.length >> 1));
      await add(batch.slice(batch.length >> 1));
    }
  }

  let done = 0;
  for await (const batch of inBatches(keys, limits.maxTxnOps)) {
    await add(batch);
    done += batch.length;
    report(`${count(done)} / ${count(keys.length)}`);
  }
  signal.throwIfAborted();
  return plan;
}

/** @param warning why the user is asked again */
function askImport(keys: readonly ExportedKey[], plan: Plan, warning = ''): void {
  const steps = plan.flat();
  const addedCount = steps.filter(({ change }) => change === 'added').length;
  const [added, changed, same] = [addedCount, steps.length - addedCount, keys.length - steps.length].map(
    count,
  );
  const summary = t(
    `${added} added, ${changed} changed, ${same} unchanged.`,
    `新增 ${added}，修改 ${changed}，未变 ${same}。`,
  );
  const losingTtl = steps.filter(({ stored, wanted }) => stored?.lease && wanted.lease === null).length;
  /** After a stop or a failure, it goes on with these. */
  const left = [...plan];
  const written = (): string => {
    const [done, all] = [count(steps.length - left.flat().length), count(steps.length)];
    return t(`${done} of ${all} changes have been written.`, `${all} 项更改中已写入 ${done} 项。`);
  };

  async function run(progress: Progress): Promise<string | undefined> {
    const importer = new Importer(session().client);
    for (let done = steps.length - left.flat().length; left.length > 0; done += left.shift()!.length) {
      progress.report(`${count(done)} / ${count(steps.length)}`);
      progress.signal.throwIfAborted();
      if (await importer.write(left[0]!, { ifUnchanged: true })) continue;
      const why = t(
        'Keys have changed since the preview, so here is a new one.',
        '预览之后有键发生了变化，以下是新的预览。',
      );
      return void askImport(keys, await planOf(keys, progress), `${why} ${written()}`);
    }
    return summary;
  }

  ask({
    title: t(`Import ${keyCount(keys.length)}?`, `导入 ${keyCount(keys.length)}？`),
    body: (
      <>
        {warning !== '' && <Notice tone="warning">{warning}</Notice>}
        <p>
          {summary} {t('Keys that the file lacks are left alone.', '文件中没有的键保持不变。')}
        </p>
        {losingTtl > 0 && (
          <Notice tone="warning">
            {t(`It removes the TTL of ${keyCount(losingTtl)}.`, `将移除 ${keyCount(losingTtl)}的 TTL。`)}
          </Notice>
        )}
        <Changes steps={steps} />
      </>
    ),
    action: t('Import', '导入'),
    isWide: true,
    canStop: true,
    run: (_, progress) =>
      run(progress).catch((cause: unknown) => {
        const why = cause === progress.signal.reason ? t('It was stopped.', '已停止。') : errorText(cause);
        const next = t('Choose Import to write the rest.', '再次点击“导入”可继续。');
        throw new Error(`${why} ${written()} ${next}`, { cause });
      }),
  });
}

function Changes({ steps }: { steps: readonly ImportStep[] }): VNode {
  const [limit, setLimit] = useState(SHOWN_CHANGES);
  return (
    <div class="changes">
      {steps.slice(0, limit).map((step, at) => (
        <Planned key={at} step={step} opensItself={at < 3} />
      ))}
      {steps.length > limit && <ShowMore onClick={() => setLimit(4 * limit)} />}
    </div>
  );
}

function Planned({
  step: { stored, wanted },
  opensItself,
}: {
  step: ImportStep;
  opensItself: boolean;
}): VNode {
  const [isOpen, setOpen] = useState(opensItself);
  const keepsLease = stored !== null && leaseName(stored.lease) === wanted.lease?.name;
  const lease = wanted.lease === null ? 0n : keepsLease ? stored.lease : 'new';
  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <Badge tone={stored ? 'warning' : 'good'}>{stored ? t('Changed', '修改') : t('Added', '新增')}</Badge>
        <span class="mono">{shown(wanted.key)}</span>
        {lease === 'new' && <span class="muted">TTL {duration(wanted.lease!.ttlSec)}</span>}
        {lease === 0n && !!stored?.lease && <Badge tone="warning">{t('TTL removed', '移除 TTL')}</Badge>}
      </summary>
      {isOpen && <Diff before={stored} after={{ value: wanted.value, lease }} />}
    </details>
  );
}
