/** A text in the editor. Until that has loaded, or if it cannot be, plain elements do the same job. */
import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Editor, EditorOptions } from './editor.ts';

let loaded: typeof import('./editor.ts') | undefined;

export function Code(options: EditorOptions): VNode {
  const [module, setModule] = useState(loaded);
  const host = useRef<HTMLDivElement>(null);
  const editor = useRef<Editor | null>(null);
  const latest = useRef(options);
  latest.current = options;
  const { text, format, label, onChange } = options;
  const [hasFailed, setFailed] = useState(false);
  useEffect(() => {
    import('./editor.ts').then(
      (found) => {
        loaded = found;
        setModule(found);
      },
      () => setFailed(true),
    );
  }, []);
  useLayoutEffect(() => {
    if (module === undefined) return;
    const created = module.createEditor(host.current!, {
      ...options,
      onChange: onChange && ((changed) => latest.current.onChange!(changed)),
    });
    editor.current = created;
    return () => created.destroy();
  }, [module, format, label]);
  // While the user types, the editor is ahead of `text`.
  useLayoutEffect(() => void (onChange || editor.current?.setText(text)), [text]);
  if (module !== undefined)
    return <div key="editor" class={onChange ? 'code editable' : 'code'} ref={host} />;
  if (onChange && hasFailed)
    return (
      <textarea
        class="code editable plain"
        aria-label={label}
        value={text}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    );
  return <pre class="code plain">{text}</pre>;
}
