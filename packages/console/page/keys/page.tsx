/** Keys: the tree or the results of a search on one side, and the chosen key or folder on the other. */
import { toText } from '@quorate/client/web';
import { Plus, Search, Upload } from 'lucide-preact';
import type { VNode } from 'preact';
import { bytesOf, foldersOf, typedKey } from '../lib/keys.ts';
import { t } from '../lib/preferences.ts';
import { link, route, shownRevision } from '../lib/route.ts';
import { mayWriteUnder } from '../lib/session.ts';
import { Button, Card, Empty, Notice, PageHead } from '../ui/parts.tsx';
import { FolderPane } from './folder.tsx';
import { NewKey } from './form.tsx';
import { chooseImport } from './import.tsx';
import { KeyPane } from './key.tsx';
import { Results, SearchBox } from './search.tsx';
import { Tree } from './tree.tsx';

export function KeysPage(): VNode {
  const { tab, parameters } = route.value;
  const { key, prefix = '', q, by } = parameters;
  const revision = shownRevision();
  const isNew = tab === 'new' && revision === 0 && mayWriteUnder('');
  return (
    <>
      <PageHead
        title={t('Keys', '键')}
        about={t('Browse, search and edit what the cluster stores.', '浏览、搜索和编辑集群中的数据。')}
      >
        {revision === 0 && mayWriteUnder('') && (
          <>
            <Button icon={Upload} onClick={chooseImport}>
              {t('Import', '导入')}
            </Button>
            <Button
              icon={Plus}
              kind="primary"
              href={link('keys/new', { prefix: key ? foldersOf(key).at(-1) : prefix })}
            >
              {t('New key', '新建键')}
            </Button>
          </>
        )}
      </PageHead>
      {revision > 0 && (
        <Notice
          tone="info"
          action={
            <Button href={link('keys', { ...parameters, rev: '' })}>{t('Back to now', '回到当前')}</Button>
          }
        >
          {t(
            `These are the keys as they were at revision ${revision}.`,
            `以下是修订版本 ${revision} 时的键。`,
          )}
        </Notice>
      )}
      <div class={`split ${key || isNew ? 'has-detail' : ''}`}>
        <section class="card browser" aria-label={t('Key tree', '键树')}>
          <SearchBox />
          {q ? <Results /> : <Tree />}
        </section>
        {isNew ? (
          <NewKey prefix={prefix} />
        ) : key ? (
          <KeyPane key={key} name={key} />
        ) : q && by === 'text' ? (
          <Card>
            <Empty icon={Search} title={t('Choose a key from the results', '请从结果中选择一个键')} />
          </Card>
        ) : (
          // Beside a search, Export and Delete act on what it has found.
          <FolderPane prefix={q ? typedKey(toText(bytesOf(q))) : prefix} />
        )}
      </div>
    </>
  );
}
