/** Export and import, in the format of `ctl export`. */
import {
  type ExportedKey,
  exportPages,
  Importer,
  type ImportStep,
  importBatches,
  jsonField,
  parseExportLine,
} from '@quorate/client/tools';
import { limits } from '@quorate/proto';
import type { VNode } from 'preact';
import { download } from '../lib/download.ts';
import { errorText } from '../lib/errors.ts';
import { count, keyCount } from '../lib/format.ts';
import { type Key, rangeOf, shown } from '../lib/keys.ts';
import { t } from '../lib/preferences.ts';
import { readableUnder, session } from '../lib/session.ts';
import { ask, type Progress } from '../ui/dialog.tsx';
import { Diff } from '../ui/diff.tsx';
import { Badge, Field } from '../ui/parts.tsx';

const SHOWN_CHANGES = 50;

export function askExport(prefix: Key, revision: number, total: number): void {
  ask({
    title: t(`Export ${keyCount(total)}?`, `导出 ${keyCount(total)}？`),
    body: (
      <p>
        {t(
          'The file has one line of JSON for each key, all as of one revision. Both this page and ctl import read it.',
          '文件中每个键占一行 JSON，均取自同一修订版本。本页面和 ctl import 都能读取。',
        )}
      </p>
    ),
    action: t('Export', '导出'),
    async run(_, { signal, report }) {
      const { client } = session();
      const ranges = readableUnder(prefix).map(rangeOf);
      const at = revision || (await client.kv.range(ranges[0]!, { countOnly: true })).header.revision;
      const parts: Blob[] = [];
      let done = 0;
      for (const range of ranges) {
        for await (const { records } of exportPages(client, range, BigInt(at))) {
          signal.throwIfAborted();
          const lines = records.map(
            ({ key, value, ...lease }) =>
              `${JSON.stringify({ ...jsonField('key', key), ...jsonField('value', value), ...lease })}\n`,
          );
          // A browser can keep a Blob on disk.
          parts.push(new Blob(lines));
          done += records.length;
          report(keyCount(done));
        }
      }
      download(`keys-${at}.jsonl`, parts);
      return t(`Exported ${keyCount(done)}.`, `已导出 ${keyCount(done)}。`);
    },
  });
}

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
    async run(_, progress) {
      const keys = parseFile(new Uint8Array(await file!.arrayBuffer()));
      askImport(keys, await walk(keys, progress, false));
      return undefined;
    },
  });
}

/** @throws Error that names the first bad line */
function parseFile(bytes: Uint8Array): ExportedKey[] {
  const keys: ExportedKey[] = [];
  for (let [start, number] = [0, 1]; start < bytes.length; number++) {
    // A line ends with LF, CRLF or CR, as it does for the command line.
    let end = start;
    while (end < bytes.length && bytes[end] !== 0x0a && bytes[end] !== 0x0d) end++;
    try {
      const key = parseExportLine(bytes.subarray(start, end), number);
      if (key !== null) keys.push(key);
    } catch (error) {
      throw new Error(`${t(`Line ${number}`, `第 ${number} 行`)}: ${(error as Error).message}`);
    }
    start = end + (bytes[end] === 0x0d && bytes[end + 1] === 0x0a ? 2 : 1);
  }
  return keys;
}

interface Summary {
  readonly counts: Record<ImportStep['change'], number>;
  readonly firstChanges: ImportStep[];
}

async function walk(
  keys: readonly ExportedKey[],
  { signal, report }: Progress,
  writes: boolean,
): Promise<Summary> {
  const importer = new Importer(session().client);
  const summary: Summary = { counts: { added: 0, changed: 0, unchanged: 0 }, firstChanges: [] };
  let done = 0;
  for await (const batch of importBatches(keys, limits.maxTxnOps)) {
    signal.throwIfAborted();
    try {
      const steps = await importer.plan(batch);
      if (writes) await importer.write(steps);
      for (const step of steps) {
        summary.counts[step.change]++;
        if (step.change !== 'unchanged' && summary.firstChanges.length < SHOWN_CHANGES)
          summary.firstChanges.push(step);
      }
    } catch (cause) {
      const where = t(
        `It stopped after ${keyCount(done)}, and is safe to repeat.`,
        `已在处理 ${keyCount(done)}后停止，可以安全地重试。`,
      );
      throw new Error(`${errorText(cause)} ${where}`, { cause });
    }
    done += batch.length;
    report(`${count(done)} / ${count(keys.length)}`);
  }
  return summary;
}

function countsText({ counts }: Summary): string {
  const [added, changed, same] = [counts.added, counts.changed, counts.unchanged].map(count);
  return t(
    `${added} added, ${changed} changed, ${same} unchanged.`,
    `新增 ${added}，修改 ${changed}，未变 ${same}。`,
  );
}

function askImport(keys: readonly ExportedKey[], plan: Summary): void {
  const left = plan.counts.added + plan.counts.changed - plan.firstChanges.length;
  ask({
    title: t(`Import ${keyCount(keys.length)}?`, `导入 ${keyCount(keys.length)}？`),
    body: (
      <>
        <p>
          {countsText(plan)} {t('Keys that the file lacks are left alone.', '文件中没有的键保持不变。')}
        </p>
        <div class="changes">
          {plan.firstChanges.map((step, at) => (
            <Planned key={at} step={step} isOpen={at < 3} />
          ))}
          {left > 0 && <p class="muted pad">{t(`And ${count(left)} more.`, `另有 ${count(left)} 个。`)}</p>}
        </div>
      </>
    ),
    action: t('Import', '导入'),
    isWide: true,
    run: async (_, progress) => countsText(await walk(keys, progress, true)),
  });
}

function Planned({ step: { stored, wanted }, isOpen }: { step: ImportStep; isOpen: boolean }): VNode {
  return (
    <details open={isOpen}>
      <summary>
        <Badge tone={stored ? 'warning' : 'good'}>{stored ? t('Changed', '修改') : t('Added', '新增')}</Badge>
        <span class="mono">{shown(wanted.key)}</span>
        {wanted.lease && <span class="muted">TTL {wanted.lease.ttlSec}</span>}
      </summary>
      <Diff before={stored?.value ?? null} after={wanted.value} />
    </details>
  );
}
