import { parseTime } from '../../base/time.ts';
import type { PolicyStatus } from '../base/data-policy.ts';
import { isReadiness, type Readiness, readinessConditions } from '../base/readiness.ts';
import { onlyInforms } from '../members/reasons.ts';
import { onlyClientsAffected } from './client-trouble.ts';
import type { progress } from './reasons.ts';

/**
 * How long a database may be unhealthy before its policy gets the `Stalled` condition. That condition makes Flux fail
 * the release, and perhaps roll it back, so the delay allows for a normal startup or failover.
 */
const STALLED_AFTER_MS = 5 * 60_000;

/** The reasons for the `Held` phase that persist until the user changes the configuration. */
const MISCONFIGURED: ReadonlySet<string> = new Set([
  'OnDeleteStrategy',
  'ProfileNotFound',
  'ProfilesDiffer',
  'StatefulSetHasPolicy',
] satisfies (keyof typeof progress | 'ProfileNotFound')[]);

/** A policy is Ready only if nothing is left to do, and the members were found healthy apart from warnings about clients. */
export function policyReadiness(status: PolicyStatus, now: number): Readiness {
  const { phase, reason = phase ?? 'NotObserved', message = '', health, conditions = [] } = status;
  const [healthy, services, guarded] = ['Healthy', 'ServicesKept', 'Guarded'].map((name) =>
    conditions.find(({ type }) => type === name),
  );
  const ofHealth = { reason: healthy?.reason ?? 'NotQueried', message: healthy?.message ?? '' };
  if (phase === 'Held' && MISCONFIGURED.has(reason)) return { state: 'stalled', reason, message };
  if (services?.status === 'False') return { state: 'stalled', reason: 'ServicesFailed', message: services.message };
  if (guarded?.status === 'False') {
    const state = guarded.reason === 'WebhookPending' ? 'reconciling' : 'stalled';
    return { state, reason: guarded.reason, message: guarded.message };
  }
  const isUnhealthy = healthy?.status === 'False';
  // Trouble with clients must not make Flux roll back a release, which may be its cure.
  const problems = health?.problems?.filter(({ severity }) => severity !== 'risk') ?? [];
  const isAboutClients =
    problems.some(onlyInforms) && problems.every((each) => onlyInforms(each) || each.reason.endsWith('Unknown'));
  const isOnlyWarned = health?.state === 'degraded' && onlyClientsAffected(status);
  const isLasting = isUnhealthy && !isAboutClients && now - parseTime(healthy.lastTransitionTime) >= STALLED_AFTER_MS;
  // During a rollout, report Stalled only if the database is failing. A rollout that merely waits for a lagging member
  // is working as intended.
  const isRolling = phase === 'Held' || phase === 'Updating';
  if (isLasting && (!isRolling || health?.state === 'failing')) return { state: 'stalled', ...ofHealth };
  if (phase === 'Paused') return { state: 'suspended', reason: phase, message };
  if (phase !== 'Settled') return { state: 'reconciling', reason, message };
  if (healthy?.status === 'True' || isOnlyWarned) return { state: 'ready', reason, message };
  return { state: isUnhealthy ? 'reconciling' : 'unknown', ...ofHealth };
}

/**
 * Derives the standard conditions, such as `Ready` and `Stalled`, from the rest of the status. They go at the end of
 * the list, because scripts read the other conditions by index.
 */
export function withReadiness(status: PolicyStatus, now: number): PolicyStatus {
  const { phase, conditions = [] } = status;
  if (phase === undefined) return status;
  const derived = readinessConditions(policyReadiness(status, now), conditions, now);
  return { ...status, conditions: [...conditions.filter((each) => !isReadiness(each)), ...derived] };
}
