import type { MetricLabels, MetricsText } from '../../base/prometheus.ts';
import { parseTime } from '../../base/time.ts';
import {
  type ActionStatus,
  type DataPolicy,
  HEALTH_STATES,
  type MemberStatus,
  type PolicyStatus,
} from '../base/data-policy.ts';
import { failoverCondition } from '../base/failover.ts';

/** The labels and value of a sample. An undefined value is not written, so that unknown is never taken for 0. */
type Sample = readonly [MetricLabels, number | boolean | undefined];
type Samples = (status: PolicyStatus, now: number) => readonly Sample[];

const PHASES = ['Settled', 'Updating', 'Waiting', 'Held', 'Paused'];

const ofMembers =
  (sample: (member: MemberStatus, status: PolicyStatus) => Sample): Samples =>
  (status) =>
    (status.members ?? []).map((member) => {
      const [labels, value] = sample(member, status);
      return [{ pod: member.name, ...labels }, value];
    });

const ofActions =
  (value: (action: ActionStatus<string>) => number | undefined): Samples =>
  ({ action, scaleUp }) =>
    [action, scaleUp?.action].flatMap((each) =>
      each === undefined ? [] : [[{ action: each.name, pod: each.member ?? '' }, value(each)] as const],
    );

const lag = (field: 'lagReceived' | 'lagApplied'): Samples =>
  ofMembers((member, { unit = '' }) => [{ unit }, member[field]]);

const GAUGES: readonly (readonly [string, string, Samples])[] = [
  [
    'policy_phase',
    'Whether the DataPolicy is in this phase.',
    ({ phase }) => PHASES.map((each) => [{ phase: each }, each === phase]),
  ],
  [
    'database_health',
    'Whether the database is in this state.',
    ({ health }) => HEALTH_STATES.map((state) => [{ state }, state === (health?.state ?? 'unknown')]),
  ],
  [
    'policy_held',
    'Present while the DataPolicy is held, with the reason and its subject.',
    ({ phase, reason = '', subject = '' }) => (phase === 'Held' ? [[{ reason, subject }, 1]] : []),
  ],
  [
    'policy_eviction_held_since_time_seconds',
    'When the eviction of a member was first refused. Present until it is allowed, or no longer requested.',
    ({ heldEvictions = [] }) =>
      heldEvictions.map(({ member: pod, node, reason, since }) => [{ pod, node, reason }, parseTime(since) / 1000]),
  ],
  [
    'policy_unguarded',
    "Present while the operator's webhooks do not cover the DataPolicy, with the reason.",
    ({ conditions = [] }) => conditions.filter(({ type }) => type === 'Guarded').map(({ reason }) => [{ reason }, 1]),
  ],
  [
    'policy_can_fail_over',
    'Present while failover is enabled: 1 if a standby is known to be able to take over, and otherwise 0.',
    (status, now) => {
      const condition = failoverCondition(status, now);
      return condition === undefined ? [] : [[{}, condition.status === 'True']];
    },
  ],
  [
    'policy_action_start_time_seconds',
    'When the long action in progress started.',
    ofActions(({ since }) => parseTime(since) / 1000),
  ],
  [
    'policy_action_remaining',
    'Partitions, shards or slots that the long action has left.',
    ofActions(({ remaining }) => remaining),
  ],
  [
    'policy_last_failover_time_seconds',
    'When the newest failover in the timeline was observed.',
    ({ timeline = [] }) =>
      timeline
        .filter(({ reason }) => reason === 'Failover')
        .slice(-1)
        .map(({ time }) => [{}, parseTime(time) / 1000]),
  ],
  ['member_up', 'Whether the member answered the last query.', ofMembers(({ silent }) => [{}, silent === undefined])],
  [
    'member_role',
    'Present for the role that the member reports.',
    ofMembers(({ role, shard = '' }) => [{ role: role ?? '', shard }, role && 1]),
  ],
  ['member_healthy', "The database's verdict on the member's health.", ofMembers(({ healthy }) => [{}, healthy])],
  [
    'member_may_stop',
    'Whether the member could stop without losing data or the quorum.',
    ofMembers(({ mayStop }) => [{}, mayStop]),
  ],
  [
    'member_certificate_outdated',
    'Present while the member presents another certificate than its Secret has.',
    ({ health }) =>
      (health?.problems ?? [])
        .filter(({ reason }) => reason === 'CertificateNotReloaded')
        .map(({ member: pod = '' }) => [{ pod }, 1]),
  ],
  ['member_lag_received', "How much of the leader's log the member has not received.", lag('lagReceived')],
  ['member_lag_applied', "How much of the leader's log the member has not applied.", lag('lagApplied')],
];

/** Writes Prometheus metrics from the policies' statuses. A scrape never queries a database member. */
export function writePolicyMetrics(text: MetricsText, policies: readonly DataPolicy[], now: number): void {
  for (const [name, help, samples] of GAUGES) {
    text.family(`perdure_${name}`, 'gauge', help);
    for (const { metadata, status = {} } of policies) {
      const policy = { namespace: metadata.namespace ?? '', policy: metadata.name ?? '' };
      for (const [labels, value] of samples(status, now))
        if (value !== undefined) text.sample({ ...policy, ...labels }, Number(value));
    }
  }
}
