// Reads what a scale-up must know about members that are new or away: the age of their claims, and their membership.
import { parseTime } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { SetFacts } from '../../base/facts/set-facts.ts';
import type { Pod } from '../../base/observed.ts';
import { shortened } from '../../base/text.ts';
import type { Reads } from '../cached-reads.ts';
import type { DatabaseClient } from '../database-client.ts';
import { claimsOfMember, type PolicyTarget } from '../reader.ts';
import { focusOn, governedSets } from '../sets.ts';
import type { PolicySnapshot } from '../snapshot.ts';
import {
  isBeginning,
  isCondemned,
  isScaleUpDue,
  memberNamed,
  namesWith,
  newcomersIn,
  rosterAfter,
  rosterOf,
  type ScaleUpFacts,
} from './roster.ts';

/** The StatefulSet controller creates a claim just before its pod. */
const TOGETHER_MS = 5000;

type Age = ScaleUpFacts['claims'][string];

export function ageOf(claims: readonly KubeObject[], pod: Pod | null, { set }: Pick<SetFacts, 'set'>): Age {
  const bornAt = pod === null ? Number.POSITIVE_INFINITY : parseTime(pod.metadata.creationTimestamp);
  const earlier = claims.filter(({ metadata }) => {
    // With `whenScaled: Delete`, the garbage collector is about to delete a claim that its former pod owns.
    const isDoomed =
      metadata.deletionTimestamp !== undefined || metadata.ownerReferences?.some(({ kind }) => kind === 'Pod');
    return !(isDoomed && pod === null) && parseTime(metadata.creationTimestamp) < bornAt - TOGETHER_MS;
  });
  if (earlier.length === 0) return 'new';
  const labels = Object.entries(set.spec.selector?.matchLabels ?? {});
  const areOwn = earlier.every(({ metadata }) => labels.every(([key, value]) => metadata.labels?.[key] === value));
  return areOwn ? 'used' : 'foreign';
}

async function readAge(client: Reads, member: string, snapshot: PolicySnapshot): Promise<Age> {
  const { facts } = focusOn(member, snapshot);
  return ageOf(await claimsOfMember(client, facts, member), memberNamed(member, snapshot)?.pod ?? null, facts);
}

/** Finds the claims that scale-downs left before the policy opted in. The operator may get claims, but not list them. */
async function readLeftovers(client: Reads, snapshot: PolicySnapshot): Promise<Record<string, Age>> {
  const found: Record<string, Age> = {};
  for (const { name: set, members, start } of governedSets(snapshot))
    for (let ordinal = (members.at(-1)?.ordinal ?? start - 1) + 1; ; ordinal++) {
      const age = await readAge(client, `${set}-${ordinal}`, snapshot);
      if (age === 'new') break;
      found[`${set}-${ordinal}`] = age;
    }
  return found;
}

export async function withScaleUpFacts(
  client: Reads,
  database: DatabaseClient,
  { pods, snapshot }: Pick<PolicyTarget, 'pods'> & { readonly snapshot: PolicySnapshot },
): Promise<PolicySnapshot> {
  if (!isScaleUpDue(snapshot) || snapshot.spec.scaleUp === undefined) return snapshot;
  const stored = rosterOf(snapshot.status.scaleUp);
  const claims = isBeginning(stored) ? await readLeftovers(client, snapshot) : {};
  const departed = [...stored.keys()].filter((name) => memberNamed(name, snapshot) === undefined);
  const unsettled = [...newcomersIn(stored, snapshot).map(({ name }) => name), ...departed];
  for (const name of unsettled.filter((each) => stored.get(each) !== 'Joining' || departed.includes(each)))
    claims[name] = await readAge(client, name, snapshot);
  const away = namesWith(rosterAfter({ ...snapshot, scaleUp: { claims, counted: {} } }), 'Away');
  // Only the next one is asked about, because each answer costs a query of all members.
  const next = away.find((name) => !isCondemned(name, snapshot));
  if (next === undefined || snapshot.status.scaleUp?.action !== undefined)
    return { ...snapshot, scaleUp: { claims, counted: {} } };
  const answer = await database
    .counts({ pods, snapshot }, next)
    .catch((error: Error) => ({ error: shortened(error.message) }));
  return { ...snapshot, scaleUp: { claims, counted: { [next]: answer } } };
}
