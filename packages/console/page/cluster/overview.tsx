/** The cluster at a glance: alarms, main figures, members and charts. */
import { Camera, Plus, Scissors, Server } from 'lucide-preact';
import type { ComponentChildren, VNode } from 'preact';
import { needsLogin } from '../lib/errors.ts';
import { count, duration, milliseconds, size } from '../lib/format.ts';
import { useLoad } from '../lib/load.ts';
import { t } from '../lib/preferences.ts';
import { health, mayAdminister, session } from '../lib/session.ts';
import { Await, Badge, Bar, Button, Card, Empty, Failure, fullness, Table } from '../ui/parts.tsx';
import { Alarms } from './alarms.tsx';
import { Chart } from './chart.tsx';
import { askCompact, askDefragment, askSnapshot } from './maintenance.tsx';
import { askAdd, askLead, askPromote, askRemove, showStart } from './membership.tsx';
import { type ClusterState, type MemberState, readCluster } from './state.ts';
import { SeveralLeaders, StandingBack, Warnings } from './warnings.tsx';

export function Overview(): VNode {
  const loaded = useLoad<ClusterState>([], readCluster, { everyMs: 2000 });
  if (!session().areRightsKnown && needsLogin(loaded.error))
    return (
      <p class="muted">
        {t(
          'The members tell more only to a user who is logged in. ctl doctor can ask them with a certificate.',
          '更多成员信息仅对已登录用户提供。ctl doctor 可使用证书查询。',
        )}
      </p>
    );
  if (loaded.isStale && loaded.value !== undefined)
    return (
      <>
        <Failure error={health.value === 'offline' ? null : loaded.error} />
        <Card>
          <Empty icon={Server} title={t('How the members are doing is not known', '各成员的状况未知')} />
        </Card>
      </>
    );
  return (
    <Await of={loaded}>
      {(cluster) => (
        <>
          <SeveralLeaders cluster={cluster} />
          <Alarms cluster={cluster} />
          <StandingBack cluster={cluster} />
          {session().rights.isRoot && <Warnings />}
          <Figures cluster={cluster} />
          <Members cluster={cluster} />
          <div class="grid">
            <Chart
              cluster={cluster}
              figure="callsPerSec"
              format={count}
              title={t('Calls a second', '每秒调用数')}
            />
            <Chart
              cluster={cluster}
              figure="latencyMs"
              format={milliseconds}
              title={t('Latency, p99', '延迟 p99')}
            />
            <Chart
              cluster={cluster}
              figure="syncMs"
              format={milliseconds}
              title={t('Log sync time, p99', '日志同步耗时 p99')}
            />
            <Chart cluster={cluster} figure="memoryBytes" format={size} title={t('Memory', '内存')} />
          </div>
        </>
      )}
    </Await>
  );
}

function Figure({
  name,
  value,
  children,
}: {
  name: string;
  value: string;
  children: ComponentChildren;
}): VNode {
  return (
    <div class="card">
      <dt>{name}</dt>
      <dd class="figure" title={value}>
        {value}
      </dd>
      <dd class="muted">{children}</dd>
    </div>
  );
}

function Figures({ cluster: { members, leader } }: { cluster: ClusterState }): VNode {
  const statuses = members.flatMap(({ status }) => status ?? []);
  const voters = members.filter(({ isLearner }) => !isLearner);
  const spare =
    voters.filter(({ isUp, standsBack }) => isUp && !standsBack).length - (Math.floor(voters.length / 2) + 1);
  const [largest] = statuses.toSorted((a, b) => b.dbSizeBytes - a.dbSizeBytes);
  const quota = largest?.dbSizeQuotaBytes ?? 0;
  const share = (largest?.dbSizeBytes ?? 0) / quota;
  const lags = members.flatMap(({ reading }) => reading?.backupLagSec ?? []);
  const revision = Math.max(0, ...statuses.map((status) => status.revision));
  const isAllKnown = members.every(({ reading }) => reading !== null);
  return (
    <dl class="figures">
      <Figure
        name={t('Answering', '有响应的成员')}
        value={`${members.filter(({ isUp }) => isUp).length} / ${members.length}`}
      >
        {spare > 0
          ? t(`${spare} may fail without an outage`, `可再容忍 ${spare} 个故障`)
          : spare === 0
            ? t('None of them may fail', '不能再容忍故障')
            : t('Fewer than a majority answer this member', '响应此成员的不足半数')}
      </Figure>
      <Figure name={t('Leader', '领导者')} value={leader?.title ?? t('None', '无')}>
        {t(`Revision ${revision}`, `修订版本 ${revision}`)}
      </Figure>
      <Figure name={t('Size', '大小')} value={largest ? size(largest.dbSizeBytes) : '–'}>
        {quota > 0 && (
          <span class="gauge">
            <Bar share={share} tone={fullness(share)} />
            {t(`of ${size(quota)}`, `配额 ${size(quota)}`)}
          </span>
        )}
      </Figure>
      <Figure name={t('Backup lag', '备份延迟')} value={lags.length > 0 ? duration(Math.min(...lags)) : '–'}>
        {lags.length > 0
          ? t('Of the newest backup', '最新备份的延迟')
          : isAllKnown
            ? t('No continuous backup', '未启用持续备份')
            : t('Not known', '未知')}
      </Figure>
    </dl>
  );
}

function Members({ cluster }: { cluster: ClusterState }): VNode {
  const { members, leader } = cluster;
  const committed = Math.max(0, ...members.map(({ status }) => status?.raftIndex ?? 0));
  const actions = (
    <>
      {session().rights.isRoot && (
        <Button icon={Camera} onClick={askSnapshot}>
          {t('Snapshot', '快照')}
        </Button>
      )}
      {mayAdminister() && (
        <Button icon={Scissors} onClick={() => askCompact(cluster)}>
          {t('Compact', '压缩')}
        </Button>
      )}
      {mayAdminister() && (
        <Button icon={Plus} onClick={askAdd}>
          {t('Add a member', '添加成员')}
        </Button>
      )}
    </>
  );
  return (
    <Card title={t('Members', '成员')} actions={actions}>
      <Table
        label={t('Members', '成员')}
        rows={members}
        id={({ id }) => id}
        columns={[
          {
            title: t('Name', '名称'),
            kind: 'wide',
            cell: ({ title, clientUrls, peerUrls }) => (
              <>
                <strong>{title}</strong> <span class="muted">{clientUrls[0] ?? peerUrls[0]}</span>
              </>
            ),
          },
          { title: t('Role', '角色'), cell: (member) => <Role member={member} leads={member === leader} /> },
          { title: t('Version', '版本'), cell: ({ version }) => version },
          {
            title: t('Lag in entries', '落后条目'),
            kind: 'number',
            cell: ({ status }) => (status ? count(committed - status.raftAppliedIndex) : '–'),
          },
          {
            title: t('In use', '已用'),
            kind: 'number',
            cell: ({ status }) => (status ? size(status.dbSizeInUseBytes) : '–'),
          },
          {
            title: t('On disk', '磁盘占用'),
            kind: 'number',
            cell: ({ status }) => (status ? size(status.dbSizeBytes) : '–'),
          },
          mayAdminister() && {
            title: t('Actions', '操作'),
            kind: 'actions',
            cell: (member) => <Actions member={member} cluster={cluster} />,
          },
        ]}
      />
      {members.some(({ isUp, name }) => !isUp && name !== '') && (
        <p class="card-foot">
          {t(
            'A member without an answer is down, or cut off from the one that this page asks.',
            '无响应的成员可能已宕机，也可能与本页面所询问的成员断开了连接。',
          )}
        </p>
      )}
    </Card>
  );
}

function Role({ member, leads }: { member: MemberState; leads: boolean }): VNode {
  if (member.name === '') return <Badge tone="warning">{t('Not started', '未启动')}</Badge>;
  if (!member.isUp) return <Badge tone="bad">{t('No answer', '无响应')}</Badge>;
  if (member.standsBack) return <Badge tone="warning">{t('Stands back', '暂时退出')}</Badge>;
  if (leads) return <Badge tone="good">{t('Leader', '领导者')}</Badge>;
  return <Badge>{member.isLearner ? t('Learner', '学习者') : t('Follower', '跟随者')}</Badge>;
}

function Actions({ member, cluster }: { member: MemberState; cluster: ClusterState }): VNode {
  const { leader, members } = cluster;
  const answers = member.isUp && !member.standsBack;
  return (
    <>
      {member.name === '' && (
        <Button kind="quiet" onClick={() => showStart(member.id, members)}>
          {t('How to start it', '启动方法')}
        </Button>
      )}
      {answers && member.isLearner && (
        <Button kind="quiet" onClick={() => askPromote(member)}>
          {t('Promote', '提升')}
        </Button>
      )}
      {answers && !member.isLearner && leader?.status && member !== leader && (
        <Button kind="quiet" onClick={() => askLead(member, leader)}>
          {t('Make leader', '设为领导者')}
        </Button>
      )}
      {member.status !== null && (
        <Button kind="quiet" onClick={() => askDefragment(member)}>
          {t('Defragment', '碎片整理')}
        </Button>
      )}
      {members.length > 1 && (
        <Button kind="quiet" onClick={() => askRemove(member, cluster)}>
          {t('Remove', '移除')}
        </Button>
      )}
    </>
  );
}
