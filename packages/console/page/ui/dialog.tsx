/** The question before a change, and the word after it. */
import { type Signal, signal } from '@preact/signals';
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { t } from '../lib/preferences.ts';
import { refresh } from '../lib/session.ts';
import { type Answers, Button, Failure, Form } from './parts.tsx';

export interface Question {
  readonly title: string;
  /** Says what will happen, and has the fields, if any. */
  readonly body: ComponentChildren;
  /** The text of the button that does it. */
  readonly action: string;
  readonly isDangerous?: boolean;
  readonly isWide?: boolean;
  /**
   * If it fails, the question stays open and shows why.
   * @returns the words that say that it is done, if there are any
   */
  run(answers: Answers, progress: Progress): Promise<string | undefined>;
}

export interface Progress {
  /** Aborted when the user closes the question. */
  readonly signal: AbortSignal;
  report(text: string): void;
}

const open: Signal<Question | null> = signal(null);
const toast: Signal<string> = signal('');
let toastTimer: ReturnType<typeof setTimeout> | undefined;

export function ask(question: Question): void {
  open.value = question;
}

export function tell(text: string): void {
  toast.value = text;
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => {
    toast.value = '';
  }, 5000);
}

export function Dialogs(): VNode {
  return (
    <>
      {open.value && <Dialog key={open.value} question={open.value} />}
      <output class="toast">{toast.value}</output>
    </>
  );
}

function Dialog({ question }: { question: Question }): VNode {
  const element = useRef<HTMLDialogElement>(null);
  const [aborter] = useState(() => new AbortController());
  /** Null while nothing runs. */
  const [progress, report] = useState<string | null>(null);
  const [error, setError] = useState<unknown>(null);
  useLayoutEffect(() => element.current!.showModal(), []);
  const close = (): void => element.current?.close();

  async function run(answers: Answers): Promise<void> {
    report('');
    setError(null);
    try {
      const done = await question.run(answers, { signal: aborter.signal, report });
      close();
      if (done !== undefined) tell(done);
    } catch (failure) {
      setError(failure);
      report(null);
    }
    refresh();
  }

  function onClose(): void {
    aborter.abort();
    if (open.value === question) open.value = null;
  }

  return (
    <dialog
      ref={element}
      class={question.isWide ? 'wide' : undefined}
      aria-labelledby="question"
      onClose={onClose}
    >
      <Form onSubmit={(answers) => void run(answers)}>
        <h2 id="question">{question.title}</h2>
        {question.body}
        <Failure error={error} />
        <div class="actions">
          <output class="muted">{progress === '' ? t('Working…', '处理中…') : progress}</output>
          <Button onClick={close}>{t('Cancel', '取消')}</Button>
          <Button kind={question.isDangerous ? 'danger' : 'primary'} disabled={progress !== null}>
            {question.action}
          </Button>
        </div>
      </Form>
    </dialog>
  );
}
