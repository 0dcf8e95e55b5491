/** Puts errors into words. */
import { ClientError, isUnsupported } from '@quorate/client/web';
import { t } from './preferences.ts';

export function hasCode(error: unknown, ...codes: ClientError['code'][]): boolean {
  return error instanceof ClientError && codes.includes(error.code);
}

export function nullIfDenied(error: unknown): null {
  if (!hasCode(error, 'PERMISSION_DENIED')) throw error;
  return null;
}

export function needsLogin(error: unknown): boolean {
  return hasCode(error, 'USER_EMPTY', 'INVALID_AUTH_TOKEN', 'AUTH_OLD_REVISION', 'AUTH_FAILED');
}

export function errorText(error: unknown): string {
  if (!(error instanceof ClientError)) return error instanceof Error ? error.message : String(error);
  if (isUnsupported(error))
    return t(
      'This server cannot tell that. It needs Quorate 0.2 or later.',
      '此服务器不提供该功能，需要 Quorate 0.2 或更高版本。',
    );
  const doubt = error.outcomeUnknown
    ? t(
        ' The change may have been made all the same, so look before you repeat it.',
        '更改仍可能已生效，重试前请先确认。',
      )
    : '';
  return `${causeText(error)}${doubt}`;
}

function causeText({ code, message }: ClientError): string {
  switch (code) {
    case 'CONNECTION_FAILED':
    case 'CONNECTION_LOST':
      return t('The cluster cannot be reached.', '无法连接到集群。');
    case 'DEADLINE_EXCEEDED':
      return t('The cluster did not answer in time.', '集群未及时响应。');
    case 'NO_LEADER':
      return t('The cluster has no leader.', '集群没有领导者。');
    case 'PERMISSION_DENIED':
      return t('You do not have the permission for this.', '你没有此操作的权限。');
    case 'AUTH_FAILED':
      return t('The name or the password is wrong.', '用户名或密码错误。');
    case 'COMPACTED':
      return t(
        'That revision has been compacted, so it can no longer be read.',
        '该修订版本已被压缩，无法再读取。',
      );
    case 'FUTURE_REVISION':
      return t('The store has not reached that revision yet.', '存储尚未到达该修订版本。');
    case 'NO_SPACE':
      return t('The store is full. The Cluster page says what to do.', '存储已满，处理方法见“集群”页面。');
    default: {
      const text = message.replace(/^etcdserver: /, '').replace(/\.$/, '');
      return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
    }
  }
}
