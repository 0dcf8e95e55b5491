import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { t } from '../lib/preferences.ts';
import { logIn } from '../lib/session.ts';
import { type Answers, Button, Failure, Field, Form } from '../ui/parts.tsx';

export function Login(): VNode {
  const [error, setError] = useState<unknown>(null);
  const [isBusy, setBusy] = useState(false);
  const card = useRef<HTMLDivElement>(null);
  // A dialog that makes way for the login holds the focus until the end of this turn.
  useLayoutEffect(() => queueMicrotask(() => card.current?.querySelector('input')?.focus()), []);
  function onSubmit(answers: Answers): void {
    setBusy(true);
    void logIn(answers('user'), answers('password'))
      .catch(setError)
      .finally(() => setBusy(false));
  }
  return (
    <div ref={card}>
      <Form class="card login" onSubmit={onSubmit}>
        <h1>{t('Log in', '登录')}</h1>
        <p class="muted">{t('This cluster asks who you are.', '此集群需要验证身份。')}</p>
        <Field label={t('User', '用户')} name="user" autocomplete="username" required />
        <Field
          label={t('Password', '密码')}
          name="password"
          type="password"
          autocomplete="current-password"
          required
        />
        <Failure error={error} />
        <Button kind="primary" disabled={isBusy}>
          {t('Log in', '登录')}
        </Button>
      </Form>
    </div>
  );
}
