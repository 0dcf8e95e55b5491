/** Access: users, roles, what follows from them, and quotas. */
import type { VNode } from 'preact';
import { t } from '../lib/preferences.ts';
import { mayAdminister, session } from '../lib/session.ts';
import { ask } from '../ui/dialog.tsx';
import { Button, Notice, PageHead, Tabs } from '../ui/parts.tsx';
import { Matrix } from './matrix.tsx';
import { Quotas } from './quotas.tsx';
import { Roles } from './roles.tsx';
import { Users } from './users.tsx';

export function AccessPage(): VNode {
  const { isAuthEnabled } = session();
  return (
    <>
      <PageHead
        title={t('Access', '权限')}
        about={t('Who may do what, and how much.', '谁可以做什么，以及可以用多少。')}
      >
        {isAuthEnabled && mayAdminister() && (
          <Button onClick={askDisable}>{t('Turn authentication off', '关闭认证')}</Button>
        )}
      </PageHead>
      {!isAuthEnabled && (
        <Notice
          tone="warning"
          action={mayAdminister() && <Button onClick={askEnable}>{t('Turn it on', '开启认证')}</Button>}
        >
          <strong>{t('Authentication is off.', '认证未开启。')}</strong>{' '}
          {t('Whoever reaches a member may do everything.', '任何能访问成员的人都可以执行所有操作。')}
        </Notice>
      )}
      <Tabs
        tabs={[
          ['users', t('Users', '用户'), Users],
          ['roles', t('Roles', '角色'), Roles],
          ['matrix', t('Who may do what', '权限矩阵'), Matrix],
          ['quotas', t('Quotas', '配额'), Quotas],
        ]}
      />
    </>
  );
}

function askEnable(): void {
  ask({
    title: t('Turn authentication on?', '开启认证？'),
    body: (
      <p>
        {t(
          'From then on, every client without a user is refused, and this page asks you to log in. A user named root with the role root must exist first.',
          '此后所有没有用户身份的客户端都将被拒绝，本页面也会要求登录。必须先存在拥有 root 角色的 root 用户。',
        )}
      </p>
    ),
    action: t('Turn it on', '开启认证'),
    isDangerous: true,
    async run() {
      await session().client.auth.enable();
      return t('Authentication is on.', '认证已开启。');
    },
  });
}

function askDisable(): void {
  ask({
    title: t('Turn authentication off?', '关闭认证？'),
    body: (
      <p>
        {t(
          'Whoever reaches a member may then read and change everything. Users and roles are kept.',
          '此后任何能访问成员的人都可以读取和修改所有内容。用户和角色会保留。',
        )}
      </p>
    ),
    action: t('Turn it off', '关闭认证'),
    isDangerous: true,
    async run() {
      await session().client.auth.disable();
      return t('Authentication is off.', '认证已关闭。');
    },
  });
}
