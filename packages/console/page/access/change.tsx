import type { Auth } from '@quorate/client/web';
import { X } from 'lucide-preact';
import type { ComponentChildren, VNode } from 'preact';
import { t } from '../lib/preferences.ts';
import { session } from '../lib/session.ts';
import { ask, type Question } from '../ui/dialog.tsx';
import type { Answers } from '../ui/parts.tsx';

/** Asks before a change of users or roles. */
export function askChange(
  question: Omit<Question, 'run'>,
  change: (auth: Auth, answers: Answers) => Promise<unknown>,
): void {
  ask({
    ...question,
    async run(answers) {
      await change(session().client.auth, answers);
      return t('Saved.', '已保存。');
    },
  });
}

/** A role of a user, or a permission of a role. */
export function Grant({
  label,
  onRevoke,
  children,
}: {
  label: string;
  onRevoke: (() => void) | false;
  children: ComponentChildren;
}): VNode {
  return (
    <li class="grant">
      {children}
      {onRevoke && (
        <button type="button" aria-label={t(`Revoke ${label}`, `撤销 ${label}`)} onClick={onRevoke}>
          <X size={14} aria-hidden="true" />
        </button>
      )}
    </li>
  );
}
