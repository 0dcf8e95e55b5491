/** A value, in the form that the user chooses. */

import { toText } from '@quorate/client/web';
import { Box, Download } from 'lucide-preact';
import type { VNode } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { download } from '../lib/download.ts';
import { size } from '../lib/format.ts';
import { kubernetesObject } from '../lib/kubernetes.ts';
import { t } from '../lib/preferences.ts';
import { type Format, formatOf, hexDump, indentJson, valueText } from '../lib/values.ts';
import { Code } from './code.tsx';
import { Badge, Button, Choice } from './parts.tsx';

export function Value({ value }: { value: Uint8Array }): VNode {
  const best = useMemo(() => formatOf(valueText(value)), [value]);
  const object = useMemo(() => kubernetesObject(value), [value]);
  const [chosen, setChosen] = useState<Format | null>(null);
  const formats: [Format, string][] = [['text', t('Text', '文本')]];
  if (best === 'json') formats.push(['json', 'JSON']);
  if (best !== 'hex') formats.push(['yaml', 'YAML']);
  formats.push(['hex', t('Hex', '十六进制')]);
  const format = formats.find(([name]) => name === chosen)?.[0] ?? best;

  const [yaml, setYaml] = useState<typeof import('../lib/yaml.ts') | undefined>(undefined);
  const isConverted = format === 'yaml' && best === 'json';
  // JSON is YAML too, so it stays as it is until the library is there, or if that refuses it.
  useEffect(() => void (isConverted && import('../lib/yaml.ts').then(setYaml, () => {})), [isConverted]);
  const text = useMemo(() => {
    if (format === 'hex') return hexDump(value);
    if (format === 'json') return indentJson(toText(value));
    try {
      return isConverted && yaml ? yaml.jsonAsYaml(toText(value)) : toText(value);
    } catch {
      return toText(value);
    }
  }, [value, format, isConverted, yaml]);

  return (
    <>
      <div class="toolbar">
        <Choice label={t('Format', '格式')} value={format} options={formats} onChange={setChosen} />
        {object && (
          <span class="object" title={`Kubernetes ${object.apiVersion}`}>
            <Box size={16} aria-hidden="true" />
            <Badge tone="info">{object.kind}</Badge>
            <span class="mono">
              {object.namespace && `${object.namespace}/`}
              {object.name}
            </span>
          </span>
        )}
        <span class="muted end">{size(value.length)}</span>
        <Button
          kind="quiet"
          icon={Download}
          label={t('Download the value', '下载值')}
          onClick={() => download('value', [value.slice()])}
        />
      </div>
      {value.length === 0 ? (
        <p class="muted pad">{t('The value is empty.', '值为空。')}</p>
      ) : (
        <Code text={text} format={format} label={t('Value', '值')} />
      )}
    </>
  );
}
