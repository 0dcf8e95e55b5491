/** CodeMirror. It is most of the page's size, so it is loaded when a value is first shown. */
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { json } from '@codemirror/lang-json';
import { yaml } from '@codemirror/lang-yaml';
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { EditorState } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers, placeholder } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import type { Format } from '../lib/values.ts';

export interface EditorOptions {
  readonly text: string;
  readonly format: Format;
  readonly label: string;
  /** Without it, the text cannot be changed. */
  readonly onChange?: ((text: string) => void) | undefined;
}

export interface Editor {
  setText(text: string): void;
  destroy(): void;
}

const COLOURS = HighlightStyle.define([
  { tag: tags.propertyName, color: 'var(--accent)' },
  { tag: tags.string, color: 'var(--good)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'var(--warning)' },
  { tag: [tags.comment, tags.meta], color: 'var(--muted)' },
]);

const THEME = EditorView.theme({
  '&': { minHeight: 'inherit', maxHeight: 'inherit' },
  '&.cm-focused': { outline: '2px solid var(--accent)', outlineOffset: '-2px' },
  '.cm-scroller': { font: 'inherit', flexGrow: 1 },
  '.cm-content': { padding: '12px 0', caretColor: 'var(--text)' },
  '.cm-placeholder': { color: 'var(--muted)' },
  '.cm-line': { padding: '0 16px' },
  '.cm-gutters': { border: 'none', background: 'var(--surface)', color: 'var(--muted)', paddingLeft: '12px' },
});

/**
 * @param host gets a shadow root. There CodeMirror needs no inline styles, which the page's policy forbids.
 */
export function createEditor(host: HTMLElement, { text, format, label, onChange }: EditorOptions): Editor {
  const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' });
  const isDump = format === 'hex' && onChange === undefined;
  const view = new EditorView({
    root,
    parent: root,
    doc: text,
    extensions: [
      // By default, a value's CRLF would come back as LF.
      EditorState.lineSeparator.of('\n'),
      EditorState.readOnly.of(onChange === undefined),
      EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
      EditorView.updateListener.of((update) => update.docChanged && onChange?.(update.state.doc.toString())),
      isDump ? [] : [lineNumbers(), EditorView.lineWrapping],
      format === 'json' ? json() : format === 'yaml' ? yaml() : [],
      syntaxHighlighting(COLOURS),
      highlightSpecialChars(),
      placeholder(label),
      history(),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      THEME,
    ],
  });
  return {
    setText(insert) {
      if (insert !== view.state.doc.toString())
        view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert } });
    },
    destroy: () => view.destroy(),
  };
}
