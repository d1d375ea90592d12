// How a volume set is stored. custody/volume-sets/set.ts describes the present format.

import type { Fields, RecordFormat } from './format.ts';

function memberPhase({ isOutdated, unreadyPod }: Fields): Fields {
  if (isOutdated) return { phase: 'outdated' };
  return unreadyPod === undefined ? { phase: 'kept' } : { phase: 'unstarted', podUid: unreadyPod };
}

function wholePhase({ isUnused, replacedBy }: Fields): Fields {
  if (isUnused) return { phase: 'staged' };
  return replacedBy === undefined ? { phase: 'kept' } : { phase: 'swapping', incomingId: replacedBy };
}

function fieldsOfKind(set: Fields): Fields {
  const { member, migration, primary, workloadUid, templates, objects } = set;
  if (set.isOnlyReadable) return { kind: 'readable', phase: 'kept' };
  if (member !== undefined) {
    const replacement = set.isRebuilt ? 'rebuild' : 'copy';
    return { kind: 'member', member, replacement, held: set.held ?? [], ...memberPhase(set) };
  }
  const whole = { workloadUid, templates, objects, leaderRecords: set.leaderRecords ?? [], ...wholePhase(set) };
  if (migration !== undefined) return { kind: 'migration', migration, ...whole };
  if (primary !== undefined) return { kind: 'replicas', primary, ...whole };
  const { memoryCopy, safetyCopy, staleReplicas } = set;
  return { kind: 'workload', memoryCopy, safetyCopy, staleReplicas, ...whole };
}

/** Before there were ledgers, each set had its own evidence. */
function evidenceIn({ laterData, mayHaveMore, losses }: Fields): Fields | undefined {
  if ((laterData ?? losses) === undefined) return undefined;
  return { successor: mayHaveMore ? [] : (laterData ?? []), losses: losses ?? [] };
}

export function upgradeSet1(set: Fields): Fields {
  const { namespace, id, createdAt, reason, workload, bindings } = set;
  return { namespace, id, createdAt, reason, workload, bindings, evidence: evidenceIn(set), ...fieldsOfKind(set) };
}

export const VOLUME_SET_FORMAT: RecordFormat = { upgrades: [upgradeSet1] };
