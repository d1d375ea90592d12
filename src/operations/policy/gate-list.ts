// Evaluates every safety check (gate) of a member's update, so that all results can be displayed. The policy controller
// uses `updateGate` instead, which stops at the first gate that is closed (does not pass).

import { parseTime } from '../../base/time.ts';
import type { PolicyStatus } from '../base/data-policy.ts';
import type { Member } from '../base/facts/set-facts.ts';
import { type Reason, reason as reasonOf } from '../base/reason.ts';
import { shownLags } from '../members/may-stop.ts';
import { trouble } from '../members/reasons.ts';
import { backupGate } from './backup-gate.ts';
import { databaseGate, restartGate } from './data-gates.ts';
import { isSwitchover, type Switchover } from './decision.ts';
import { formatBarrier } from './format-barrier.ts';
import { quorumGate, roleGate } from './gates.ts';
import { gate, progress } from './reasons.ts';
import { allMembers } from './sets.ts';
import { type PolicySnapshot, reportOf, whyUnhealthy } from './snapshot.ts';
import { lossByTemplate } from './template-loss.ts';
import { stopGate } from './verdict-gates.ts';

export interface Gate {
  /**
   * What the gate checks. `turn` checks that no other member is being disrupted, and that the previous member has
   * stayed healthy for the soak time.
   */
  readonly kind: 'turn' | 'health' | 'lag' | 'quorum' | 'format' | 'backup' | 'leader';
  /**
   * A `waiting` gate can open by itself, whereas a `failed` gate needs intervention. A gate is `unknown` if the members
   * were not queried.
   */
  readonly state: 'passed' | 'waiting' | 'failed' | 'unknown';
  /** The measured value and its limit, if the gate has a number. */
  readonly value?: number | undefined;
  readonly limit?: number | undefined;
  /** `members`, `seconds`, or the profile's unit of lag. */
  readonly unit?: string | undefined;
  readonly reason?: string | undefined;
  readonly message?: string | undefined;
}

/** Tells which gate a reason code in a policy's status belongs to. */
const KINDS: Readonly<Partial<Record<Gate['kind'], RegExp>>> = {
  lag: /^MemberLagging$/,
  format: /^(Image|Template)/,
  backup: /^BackupRequired$/,
  leader: /^(PausedBefore|Switchover|NoSwitchoverCandidate$|PossibleLeader|Leader)/,
  quorum: /^(NoLeader$|MultipleLeaders$|Quorum|NeededFor|Stop|Claim|OnlyCopy$|DivergedWrites$)/,
  health:
    /^(Member|PodMissing$|NoProfile$|ProfileNotFound$|Replication|WrongUpstream$|IdentityDiffers$|AheadOfLeader$|FactUnknown$|(Ready|Running)ButStateUnknown$)/,
};
const NEEDS_INTERVENTION =
  /^(Image|Template|PausedBefore|SwitchoverUnsupported$|SwitchoverLimitReached$|PossibleLeader|Leader|MultipleLeaders$|NoProfile$|ProfileNotFound$|MemberPositionUnknown$|IdentityDiffers$|AheadOfLeader$|WrongUpstream$)/;

const switchoverNeeded = ({ to }: Switchover): Reason =>
  reasonOf('SwitchoverNeeded', { to }, (p) => `it is the leader, so the policy first requests a switchover to ${p.to}`);

function outcome(why: Pick<Reason, 'reason' | 'message'> | null, isKnown = true): Omit<Gate, 'kind'> {
  if (why === null) return { state: isKnown ? 'passed' : 'unknown' };
  return {
    state: NEEDS_INTERVENTION.test(why.reason) ? 'failed' : 'waiting',
    reason: why.reason,
    message: why.message,
  };
}

function turnGate(next: Member, { status: { permit, action }, spec, facts, now }: PolicySnapshot): Gate {
  const leaving = facts.condemned[0]?.metadata.name;
  if (leaving !== undefined) return { kind: 'turn', ...outcome(progress.RemovingMember({ member: leaving })) };
  if (permit === undefined || permit.member === next.name) {
    const busy = action && gate.ActionInProgress({ operation: action.name, member: action.member ?? '' });
    return { kind: 'turn', ...outcome(busy && action.done !== true ? busy : null) };
  }
  const { member, wellSince } = permit;
  if (wellSince === undefined) return { kind: 'turn', ...outcome(gate.PermitInUse({ member })) };
  const value = Math.floor(Math.min(spec.soakMs, now - parseTime(wellSince)) / 1000);
  const numbers = { value, limit: spec.soakMs / 1000, unit: 'seconds' };
  return { kind: 'turn', ...outcome(progress.Soaking({ member, soakMs: spec.soakMs })), ...numbers };
}

function memberGates(next: Member, snapshot: PolicySnapshot): readonly Gate[] {
  const { data, spec, profile } = snapshot;
  const others = allMembers(snapshot).filter(({ name }) => name !== next.name);
  const objections = others.flatMap((member) => whyUnhealthy(member, snapshot) ?? []);
  const unhealthy = objections.filter(({ reason }) => reason !== 'MemberLagging');
  const proven = unhealthy.find(({ reason }) => data !== null || reason !== 'MemberNotQueried') ?? null;
  const health: Gate = {
    kind: 'health',
    ...outcome(profile === undefined ? gate.NoProfile({}) : proven, data !== null),
    ...(data !== null && { value: others.length - unhealthy.length, limit: others.length, unit: 'members' }),
  };
  if (profile?.verdicts === true || others.length === 0) return [health];
  const lags = others.map(({ name }) => {
    const report = reportOf(name, snapshot);
    return data === null || report === undefined ? null : shownLags(report, data).received;
  });
  const known = lags.filter((lag) => lag !== null);
  const isKnown = known.length === lags.length || (data?.votes === true && unhealthy.length === 0);
  const value = known.length === 0 ? undefined : Math.max(...known);
  // Compare the lag directly, because `whyUnhealthy` does not check the lag of a member that is not Ready.
  const lagging =
    data !== null && value !== undefined && value > spec.maxLag
      ? trouble.MemberLagging({ member: others[lags.indexOf(value)]!.name, lag: value, unit: data.unit })
      : null;
  return [health, { kind: 'lag', ...outcome(lagging, isKnown), value, limit: spec.maxLag, unit: data?.unit }];
}

/**
 * Marks a gate as closed if the policy's status says that the gate blocks the next member's update. A caller that has
 * not queried the database would otherwise show the gate as `unknown`.
 */
function withStatus(gates: readonly Gate[], next: Member, status: PolicyStatus): readonly Gate[] {
  const { phase, subject, reason = '', message = '', params: { lag, unit } = {} } = status;
  const kind = (Object.keys(KINDS) as Gate['kind'][]).find((each) => KINDS[each]?.test(reason));
  if (phase !== 'Held' || subject !== next.name) return gates;
  const numbers = kind === 'lag' && typeof lag === 'number' ? { value: lag, unit: String(unit) } : {};
  return gates.map((each) =>
    each.kind === kind && each.state === 'unknown' ? { ...each, ...outcome({ reason, message }), ...numbers } : each,
  );
}

/** Every gate that the update of `next` must pass. */
export function gateList(next: Member, snapshot: PolicySnapshot): readonly Gate[] {
  const { data, spec, now, verifiedUntil, status } = snapshot;
  const isKnown = data !== null;
  const stop =
    isKnown && next.pod !== null
      ? (databaseGate(snapshot) ?? stopGate(next.pod, snapshot, 'Update') ?? restartGate(next.pod, snapshot))
      : null;
  const role = isKnown ? roleGate(next, snapshot) : null;
  const backup: Gate = {
    kind: 'backup',
    ...outcome(backupGate(snapshot)),
    value: verifiedUntil === undefined ? undefined : Math.round((now - verifiedUntil) / 1000),
    limit: (spec.requireBackupMs ?? 0) / 1000,
    unit: 'seconds',
  };
  const leader = role !== null && isSwitchover(role) ? switchoverNeeded(role) : role;
  const gates: readonly Gate[] = [
    turnGate(next, snapshot),
    ...memberGates(next, snapshot),
    { kind: 'quorum', ...outcome(quorumGate(next, snapshot) ?? stop, isKnown) },
    {
      kind: 'format',
      ...outcome(formatBarrier([next.name], snapshot) ?? (next.pod && lossByTemplate(next.pod, snapshot)), isKnown),
    },
    ...(spec.requireBackupMs === undefined ? [] : [backup]),
    { kind: 'leader', ...outcome(leader, isKnown) },
  ];
  return withStatus(gates, next, status);
}
