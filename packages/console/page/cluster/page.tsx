/** Cluster: the members, their load and their space. */
import type { VNode } from 'preact';
import { t } from '../lib/preferences.ts';
import { session } from '../lib/session.ts';
import { PageHead, Tabs } from '../ui/parts.tsx';
import { Overview } from './overview.tsx';
import { Settings } from './settings.tsx';
import { SpaceByPrefix } from './space.tsx';
import { TopActivity } from './top.tsx';

export function ClusterPage(): VNode {
  return (
    <>
      <PageHead
        title={t('Cluster', '集群')}
        about={t('How the members are doing, and what keeps them busy.', '成员的运行状况及其负载来源。')}
      />
      <Tabs
        tabs={[
          ['members', t('Overview', '概览'), Overview],
          session().areRightsKnown && ['space', t('Space', '空间'), SpaceByPrefix],
          session().rights.isRoot && ['top', t('Top', '热点'), TopActivity],
          session().rights.isRoot && ['settings', t('Settings', '设置'), Settings],
        ]}
      />
    </>
  );
}
