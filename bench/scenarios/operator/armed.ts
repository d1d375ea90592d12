// Databases that need no step to be armed for failover: their record, and what their members report of it.
import { rfc3339 } from '../../../src/base/time.ts';
import type { Client } from '../../../src/client/client.ts';
import { PERSISTENT_VOLUME_CLAIMS } from '../../../src/client/resources.ts';
import { DATA_POLICIES } from '../../../src/operations/base/data-policy.ts';
import type { FailoverStatus } from '../../../src/operations/base/failover.ts';
import { standbyName } from '../../../src/operations/failover/names.ts';

const TERM = 1;
const PORT = 5432;

const standbysOf = (set: string): readonly string[] => [`${set}-1`, `${set}-2`];

export async function arm(client: Client, namespace: string, set: string): Promise<void> {
  const standbys = standbysOf(set).map(async (member) => {
    const claim = await client.get({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, `data-${member}`);
    return { member, name: standbyName(member, TERM), claimUid: claim.metadata.uid! };
  });
  const failover: FailoverStatus = {
    leader: `${set}-0`,
    term: TERM,
    firstTerm: TERM,
    armed: true,
    standbys: await Promise.all(standbys),
    identity: set,
    timeline: 1,
    port: PORT,
    directory: '',
    revision: '',
    podUid: '',
    restarts: 0,
    observedAt: rfc3339(Date.now()),
  };
  const policies = { ...DATA_POLICIES, namespace };
  await client.patch(policies, set, 'merge', { status: { failover } }, 'status');
  await client.patch(policies, set, 'merge', { spec: { failover: { enabled: true } } });
}

/** The output of report.sh. */
export function failoverReportOf(pod: string, directory: string, position: number): string {
  const set = pod.replace(/-\d+$/, '');
  const names = standbysOf(set).map((member) => standbyName(member, TERM));
  const common = {
    identity: set,
    term: TERM,
    version: 170009,
    mounts: [`${directory}/`],
    brokenFile: null,
    fsync: true,
    commandLine: [],
    position,
    settings: set,
  };
  const ofLeader = {
    role: 'leader',
    timeline: 1,
    port: PORT,
    digests: ['0'.repeat(64), '0'.repeat(64)],
    ownStandbyNames: '',
    standbyNames: `ANY 1 (${names.join()})`,
    nextStandbyNames: `ANY 1 (${names.join()})`,
    followers: names.map((name) => ({ name, position })),
    hasWaitingCommits: false,
    isWritingLog: false,
    isNew: false,
    hasCommitted: true,
    retainsLog: false,
    logicalSlot: null,
    asynchronous: null,
    unloadedFile: null,
  };
  const ofStandby = {
    role: 'follower',
    name: standbyName(pod, TERM),
    ownName: pod,
    slot: null,
    silentMs: 0,
    hasSource: true,
    hasPassword: false,
    isAttached: true,
    isStreaming: true,
    isDelayed: false,
  };
  const row = { ...common, ...(pod === `${set}-0` ? ofLeader : ofStandby) };
  return [directory, JSON.stringify(row), '0', '200000 4096', ''].join('\n');
}
