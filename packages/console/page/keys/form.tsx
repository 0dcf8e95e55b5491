/** Creates and edits a key. A save never replaces a version that the user has not seen. */
import { type Signal, signal } from '@preact/signals';
import { type KeyValue, op, toBytes } from '@quorate/client/web';
import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { bytesOf, type Key, shown, typedKey } from '../lib/keys.ts';
import { t } from '../lib/preferences.ts';
import { go, link } from '../lib/route.ts';
import { refresh } from '../lib/session.ts';
import { type Format, formatOf, hexLines, jsonObject, valueText } from '../lib/values.ts';
import { Code } from '../ui/code.tsx';
import { ask, tell } from '../ui/dialog.tsx';
import { Diff } from '../ui/diff.tsx';
import { type Answers, Button, Card, Failure, Field, Form, Notice } from '../ui/parts.tsx';
import { type Conflict, leaseFor, tryChange } from './change.ts';

interface Draft {
  readonly text: string;
  readonly format: Format;
  /** The version that the edit began with. */
  readonly base: KeyValue | null;
}

/** Unsaved edits by key. They outlast a visit to another key or page. */
export const drafts: Signal<ReadonlyMap<Key, Draft>> = signal(new Map());
addEventListener('beforeunload', (event) => drafts.value.size > 0 && event.preventDefault());

/** No key is empty, so the draft of a new key can have this name. */
const NEW = '';
const BLANK: Draft = { text: '', format: 'text', base: null };

function setDraft(name: Key, draft: Draft | null): void {
  const next = new Map(drafts.value);
  if (draft === null) next.delete(name);
  else next.set(name, draft);
  drafts.value = next;
}

export function startEditing(name: Key, base: KeyValue): void {
  const text = valueText(base.value);
  setDraft(name, { text: text ?? hexLines(base.value).join('\n'), format: formatOf(text), base });
}

export function NewKey({ prefix }: { prefix: Key }): VNode {
  return (
    <Card title={t('New key', '新建键')}>
      <DraftForm name={NEW} onClose={(key) => go(link('keys', key ? { key } : { prefix }))}>
        <div class="fields pad">
          <Field label={t('Key', '键')} name="key" class="mono" defaultValue={shown(prefix)} required />
          <Field
            label={t('TTL in seconds', 'TTL（秒）')}
            name="ttl"
            type="number"
            min={1}
            placeholder={t('None', '无')}
          />
        </div>
      </DraftForm>
    </Card>
  );
}

/** @param stored what the store has now; undefined while that is not known */
export function EditKey({ name, stored }: { name: Key; stored: KeyValue | null | undefined }): VNode {
  const draft = drafts.value.get(name);
  const hasChanged = stored !== undefined && stored?.modRevision !== draft?.base?.modRevision;
  return (
    <DraftForm name={name}>
      {hasChanged && (
        <Notice tone="warning">
          {t(
            'Somebody has changed this key since you began. Saving will show both versions.',
            '你开始编辑后，此键已被他人修改。保存时将显示两个版本。',
          )}
        </Notice>
      )}
    </DraftForm>
  );
}

interface DraftFormProps {
  name: Key;
  /** Gets the key if it was saved. */
  onClose?: (key?: Key) => void;
  children: ComponentChildren;
}

function DraftForm({ name, onClose, children }: DraftFormProps): VNode {
  const draft = drafts.value.get(name) ?? BLANK;
  const [error, setError] = useState<unknown>(null);
  const [isSaving, setSaving] = useState(false);
  const close = (key?: Key): void => {
    setDraft(name, null);
    onClose?.(key);
  };

  async function submit(answers: Answers): Promise<void> {
    const key = name === NEW ? typedKey(answers('key')) : name;
    const value = bytesOfDraft(draft);
    const save = async (seen: KeyValue | null): Promise<undefined> => {
      const lease = name === NEW ? await leaseFor(answers('ttl')) : (seen?.lease ?? 0n);
      const conflict = await tryChange(key, seen, op.put(bytesOf(key), value, { lease }));
      if (conflict !== null) return void askOverwrite(conflict, value, () => save(conflict.stored));
      close(key);
      tell(t('Saved.', '已保存。'));
      refresh();
    };
    await save(draft.base);
  }

  function onSubmit(answers: Answers): void {
    setSaving(true);
    setError(null);
    void submit(answers)
      .catch(setError)
      .finally(() => setSaving(false));
  }

  const warning =
    draft.format === 'json' &&
    jsonObject(draft.text) === null &&
    t('This is no longer valid JSON.', '这已不是有效的 JSON。');
  return (
    <Form class="draft" onSubmit={onSubmit}>
      {children}
      <Code
        text={draft.text}
        format={draft.format}
        label={t('Value', '值')}
        onChange={(text) => setDraft(name, { ...draft, text })}
      />
      <Failure error={error} />
      <div class="card-foot actions">
        <output>
          {draft.format === 'hex'
            ? t(
                'The value is not text, so it stands here in hexadecimal.',
                '该值不是文本，因此以十六进制显示。',
              )
            : warning}
        </output>
        <Button onClick={() => close()}>{t('Cancel', '取消')}</Button>
        <Button kind="primary" disabled={isSaving}>
          {t('Save', '保存')}
        </Button>
      </div>
    </Form>
  );
}

function bytesOfDraft({ text, format }: Draft): Uint8Array {
  if (format !== 'hex') return toBytes(text);
  try {
    return Uint8Array.fromHex(text.replace(/\s/g, ''));
  } catch {
    throw new Error(t('Each byte must be two hexadecimal digits.', '每个字节必须是两位十六进制数。'));
  }
}

function askOverwrite({ stored }: Conflict, yours: Uint8Array, run: () => Promise<undefined>): void {
  const words =
    stored === null
      ? t(
          'Somebody has deleted it. Nothing has been saved. Saving yours creates it again, without a TTL.',
          '该键已被他人删除，尚未保存任何内容。保存你的版本将重新创建它（不带 TTL）。',
        )
      : t(
          `Somebody wrote it at revision ${stored.modRevision}. Nothing has been saved. Lines with − are theirs, and lines with + are yours.`,
          `他人在修订版本 ${stored.modRevision} 写入了该键，尚未保存任何内容。带 − 的行是对方的，带 + 的行是你的。`,
        );
  ask({
    title: t('The key is not as you saw it', '该键已发生变化'),
    body: (
      <>
        <p>{words}</p>
        <Diff before={stored?.value ?? null} after={yours} />
      </>
    ),
    action: t('Replace it with mine', '用我的版本覆盖'),
    isDangerous: true,
    isWide: true,
    run,
  });
}
