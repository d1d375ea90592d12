// Turns the current state of a StatefulSet into samples of the time series that make up its recorded history.
import { parseTime } from '../../base/time.ts';
import { policySpec } from '../base/data-policy.ts';
import type { MemberState } from '../base/facts/member-state.ts';
import { conditionOf } from '../base/facts/pod-facts.ts';
import type { Event } from '../base/observed.ts';
import { bounded } from '../base/quote.ts';
import { timed } from '../base/world.ts';
import type { ClusterCache } from './cluster-cache.ts';
import type { Recording } from './recording.ts';
import type { SetState } from './set-state.ts';
import type { Note } from './types.ts';

/** A sample of the series `pod/NAME`. See `recordSet` for the other series. */
export interface PodSample {
  readonly state: MemberState | 'unknown';
  readonly node: string;
  readonly uid: string;
  readonly revision: string;
  /**
   * When the pod became Ready. With this time, the history view can show the pod as Ready even before recording began.
   * The sample keeps a copy, because the pod may be deleted later.
   */
  readonly readySinceMs?: number;
}

/**
 * How long a lag in a DataPolicy's status counts as current. The policy records the end of a lag at its next query. It
 * refreshes a lasting one once that is a minute old, so it may skip a query.
 */
const lagValidMs = ({ policy }: SetState): number => 2 * Math.max(policySpec(policy).idleMs ?? 0, 60_000) + 60_000;
const MAX_MESSAGE = 600;
const POLICY_WARNINGS = /^(Failover|.*Failed|.*Overridden|ActionBlocked)$/;

/** The events about a set, its pods and its claims. */
export function eventsOf({ key, facts: { set, namespace, name } }: SetState, cache: ClusterCache): readonly Event[] {
  const claims = (set.spec.volumeClaimTemplates ?? []).map(
    ({ metadata }) => `PersistentVolumeClaim/${namespace}/${metadata.name}-${name}`,
  );
  return [`StatefulSet/${key}`, `Pod/${key}`, ...claims].flatMap((subject) =>
    cache.lists.events.under<Event>('subject', subject),
  );
}

export function noteOfEvent(event: Event, { world }: SetState): Note {
  const { at: atMs, reason, message, count } = timed(event);
  const subject = event.involvedObject.name ?? '';
  const text = bounded(world.quote(message), MAX_MESSAGE);
  return { atMs, source: 'event', warning: event.type === 'Warning', reason, subject, message: text, count };
}

/**
 * Converts the DataPolicy's timeline entries to notes, each with a stable ID. The monitor records these notes because
 * the policy's status keeps only the last 30 entries.
 */
function policyNotes({ policy, world }: SetState): readonly (readonly [string, Note])[] {
  return (policy?.status?.timeline ?? []).flatMap(({ time, says, reason = '', subject = '', override }) => {
    const atMs = parseTime(time);
    const warning = override !== undefined || POLICY_WARNINGS.test(reason);
    const message = bounded(world.quote(says), MAX_MESSAGE);
    const note: Note = { atMs, source: 'policy', warning, reason, subject, message };
    return Number.isNaN(atMs) ? [] : [[`${time} ${reason} ${subject}`, note] as const];
  });
}

/**
 * Rounds a lag to two significant digits. That is enough for a chart, and most changes in the lag then need no new
 * sample.
 */
const rounded = (lag: number): number => Number(lag.toPrecision(2));

/**
 * Records a set's state and its Warning events. Normal events are too numerous to keep. If `state` is undefined,
 * records that the set was deleted.
 */
export function recordSet(
  recording: Recording,
  key: string,
  state: SetState | undefined,
  cache: ClusterCache,
  now: number,
): void {
  const values = new Map<string, unknown>([
    ['replicas', state?.facts.replicas ?? null],
    ['unit', state?.reports?.unit ?? null],
  ]);
  for (const prefix of ['pod/', 'leader/', 'lag/'])
    for (const name of recording.series(key, prefix).keys()) values.set(prefix + name, null);
  for (const { name, pod, state: is, revision = '', report } of state?.members ?? []) {
    const sample: PodSample = { state: is, node: pod?.spec.nodeName ?? '', uid: pod?.metadata.uid ?? '', revision };
    const readySinceMs = is === 'ready' && parseTime(conditionOf(pod!, 'Ready')?.lastTransitionTime);
    const isCurrent = report !== undefined && now - report.observedMs <= lagValidMs(state!);
    const lag = isCurrent ? Math.max(report.lagReceived ?? 0, report.lagApplied ?? 0) : undefined;
    values.set(`pod/${name}`, readySinceMs ? { ...sample, readySinceMs } : sample);
    values.set(`leader/${name}`, report?.role === 'leader' || null);
    values.set(`lag/${name}`, lag ? rounded(lag) : null);
  }
  for (const [series, value] of values) recording.record(key, series, now, value);
  if (state === undefined) return;
  const warnings = eventsOf(state, cache)
    .filter(({ type }) => type === 'Warning')
    .map((event) => [event.metadata.name ?? '', noteOfEvent(event, state)] as const);
  for (const [id, note] of [...warnings, ...policyNotes(state)]) recording.record(key, `note/${id}`, note.atMs, note);
}
