/** Exports keys in the format of `ctl export`. */
import { exportPages, jsonField } from '@quorate/client/tools';
import { download } from '../lib/download.ts';
import { keyCount } from '../lib/format.ts';
import { type Key, prefixSpan, rangeOf, spanText } from '../lib/keys.ts';
import { t } from '../lib/preferences.ts';
import { readableUnder, session } from '../lib/session.ts';
import { ask } from '../ui/dialog.tsx';

export function askExport(prefix: Key, revision: number, total: number): void {
  ask({
    title: t(`Export ${keyCount(total)}?`, `导出 ${keyCount(total)}？`),
    body: (
      <>
        <p class="mono">{prefix === '' ? t('All keys', '所有键') : spanText(prefixSpan(prefix))}</p>
        <p>
          {t(
            'The file has one line of JSON for each key, all as of one revision. Both this page and ctl import read it.',
            '文件中每个键占一行 JSON，均取自同一修订版本。本页面和 ctl import 都能读取。',
          )}
        </p>
      </>
    ),
    action: t('Export', '导出'),
    canStop: true,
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
