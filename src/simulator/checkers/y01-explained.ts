import { policyFor } from '../../operations/base/data-policy.ts';
import { isOrphaned } from '../../operations/policy/orphaned.ts';
import { type Chain, explain, summary } from '../../operations/why/index.ts';
import type { KubeObject } from '../../schema/object.ts';
import { observedIn } from '../what-if/observed.ts';
import { livingSets, membersOf, revisionOf, shortcomings } from './at-rest.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import { described } from './facts.ts';

const SAMPLE_MS = 30_000;
const UNSETTLED_MS = 60_000;
/** A StatefulSet whose state has not changed is rechecked only this often, which keeps the checkers cheap. */
const REPEAT_MS = 600_000;

type Explain = typeof explain;

/**
 * Lists how a StatefulSet differs from its spec. A set with no differences is "settled". The list is computed without
 * the code of `perdure why`, which is under test here.
 *
 * An outdated pod below the partition does not normally count. It does count under a DataPolicy, because the policy
 * uses the partition only to delay the pod's update.
 */
function differences(context: CheckerContext, set: KubeObject): readonly string[] {
  const { namespace = '', name = '' } = set.metadata;
  const policy = policyFor(namespace, name, [...context.history.all('perdure.dev/datapolicies').values()]);
  const found = shortcomings(context, set);
  if (policy === undefined) return isOrphaned(set) ? [...found, 'its DataPolicy was deleted midway'] : found;
  // A paused DataPolicy finishes its current step before its phase becomes Paused. Until then, the set counts as
  // unsettled.
  const { phase = 'Settled' } = policy.status ?? {};
  if (policy.spec?.paused === true)
    return phase === 'Paused' || phase === 'Settled' ? found : [...found, `its DataPolicy is still ${phase}`];
  const isOutdated = membersOf(context, set).some((pod) => revisionOf(pod) !== set.status?.updateRevision);
  if (isOutdated && set.spec.updateStrategy?.type !== 'OnDelete') found.push('its DataPolicy has pods to update');
  if (phase !== 'Settled') found.push(`its DataPolicy is ${phase}`);
  return found;
}

/**
 * Samples every StatefulSet as virtual time passes. The sampler sets no timer, so it does not change the run. A set is
 * passed to `judge` once `applies` has been true for `forMs` without interruption.
 */
function sampler(
  context: CheckerContext,
  explainWith: Explain,
  { applies, forMs }: { applies(found: readonly string[]): boolean; readonly forMs: number },
  judge: (chain: Chain, set: KubeObject, found: readonly string[]) => void,
): Checker {
  const tracked = new Map<string | undefined, { readonly since: number; judgedAt: number; state: string }>();
  let sampledAt = Number.NEGATIVE_INFINITY;
  const sample = (): void => {
    const now = context.clock.now();
    sampledAt = now;
    for (const set of livingSets(context)) {
      const { uid, namespace = '', name = '', resourceVersion } = set.metadata;
      const found = differences(context, set);
      if (!applies(found)) {
        tracked.delete(uid);
        continue;
      }
      const entry = tracked.get(uid) ?? { since: now, judgedAt: Number.NEGATIVE_INFINITY, state: '' };
      tracked.set(uid, entry);
      const state = `${resourceVersion} ${found.join()}`;
      if (now - entry.since < forMs || (state === entry.state && now - entry.judgedAt < REPEAT_MS)) continue;
      Object.assign(entry, { judgedAt: now, state });
      context.evaluated();
      judge(explainWith({ kind: 'StatefulSet', namespace, name }, observedIn(context), now), set, found);
    }
  };
  return {
    on() {
      if (context.clock.now() - sampledAt >= SAMPLE_MS) sample();
    },
    settled: sample,
  };
}

/**
 * Whether the explanation names a cause. The reason DesiredStateNotReached does not count, because it means that no
 * cause was found.
 */
const namesCause = ({ findings }: Chain): boolean =>
  findings.some(
    ({ severity, reason }) => (severity === 'blocks' || severity === 'waits') && reason !== 'DesiredStateNotReached',
  );

const quotesEvidence = ({ state, evidence }: Chain): boolean =>
  state !== 'fine' && evidence.some(({ kind }) => kind !== 'unavailable');

export const unsettledExplained = (explainWith: Explain): CheckerDefinition => ({
  id: 'Y1',
  title: 'for a StatefulSet that has been unsettled for a minute, `why` names a cause or quotes evidence',
  create: (context) =>
    sampler(
      context,
      explainWith,
      { applies: (found) => found.length > 0, forMs: UNSETTLED_MS },
      (chain, set, found) => {
        if (!namesCause(chain) && !quotesEvidence(chain))
          context.violated(
            `${described(set)} is unsettled (${found.join('; ')}), but why reports only: ${summary(chain)}`,
          );
      },
    ),
});

/**
 * A database can be without a leader while all its pods are Ready, and `why` is right to report that. Here it queries no
 * member, so it repeats the DataPolicy's last reading. An idle policy takes the next one within this time.
 */
const READING_MS = 90_000;

export const settledUnblocked = (explainWith: Explain): CheckerDefinition => ({
  id: 'Y2',
  title: 'for a settled StatefulSet whose database has had no recent outage, `why` reports no blocker',
  create(context) {
    const { world, clock, violated } = context;
    let [isOut, outAtMs] = [false, Number.NEGATIVE_INFINITY];
    const judge = (chain: Chain, set: KubeObject): void => {
      const isExcused = set.metadata.name === world.database?.set && clock.monotonic() - outAtMs < READING_MS;
      if ((chain.state === 'blocked' || chain.state === 'waiting') && !isExcused)
        violated(`${described(set)} is settled, but why reports: ${summary(chain)}`);
    };
    const sets = sampler(context, explainWith, { applies: (found) => found.length === 0, forMs: 0 }, judge);
    return {
      ...sets,
      on(entry) {
        const wasOut = isOut;
        isOut = (world.database?.whyNoWrites() ?? null) !== null;
        if (wasOut || isOut) outAtMs = clock.monotonic();
        sets.on?.(entry);
      },
    };
  },
});

export const Y1 = unsettledExplained(explain);
export const Y2 = settledUnblocked(explain);
