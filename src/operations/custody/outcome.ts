// The one check that decides whether an operation is complete. It compares the database, as its clients see it, with
// how the operation found it.
import { isReady, isTerminating } from '../base/facts/pod-facts.ts';
import { selects } from '../base/facts/selects.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Pod, Service } from '../base/observed.ts';
import { isPartlyReadOnly, whyBroken, whyNotWritable, whySplit } from '../members/health.ts';
import { whyDataLost } from '../members/history.ts';

export interface DatabaseState {
  /** The members of all the database's StatefulSets. */
  readonly members: readonly { readonly name: string; readonly pod: Pod | null }[];
  /** Undefined without a profile. Null if no member is running. */
  readonly data: SetDataFacts | null | undefined;
  readonly services: readonly Service[];
}

/** What works. A change records it in its journal, so later releases must be able to read it. */
export interface Standing {
  /** The members that are Ready, and lead or replicate. */
  readonly members: readonly string[];
  readonly acceptsWrites: boolean;
  /** The Services that have a member as an endpoint. */
  readonly services: readonly string[];
}

const isServing = (pod: Pod | null): pod is Pod => pod !== null && isReady(pod) && !isTerminating(pod);

function whyUnsound({ name, pod }: DatabaseState['members'][number], { data }: DatabaseState): string | undefined {
  if (!isServing(pod)) return `${name} is not Ready`;
  if (data === undefined) return undefined;
  const report = data?.members.find((each) => each.name === name);
  return data && report ? whyBroken(report, data)?.message : `${name} does not answer as a member of this database`;
}

function whyNoWrites({ data }: DatabaseState): string | undefined {
  if (data === undefined) return undefined;
  const writers = data?.members.filter(({ role }) => (data.verdicts ? role !== 'follower' : role === 'leader')) ?? [];
  if (data === null || (writers.length === 0 && !data.verdicts)) return 'there is no leader';
  const refusals = writers.flatMap((each) => (isPartlyReadOnly(each) ? [] : (whyNotWritable(each) ?? [])));
  return (whySplit(data) ?? refusals[0])?.message;
}

const selectsMember = ({ spec: { selector } }: Service, labels: Pod['metadata']['labels']): boolean =>
  Object.keys(selector ?? {}).length > 0 && selects({ matchLabels: selector ?? {} }, labels);

const reaches = (service: Service, { members }: DatabaseState): boolean =>
  members.some(({ pod }) => isServing(pod) && selectsMember(service, pod.metadata.labels));

const namesOf = (services: readonly Service[]): readonly string[] =>
  services.map(({ metadata }) => metadata.name ?? '');

export const standingOf = (state: DatabaseState): Standing => ({
  members: state.members.filter((each) => whyUnsound(each, state) === undefined).map(({ name }) => name),
  acceptsWrites: whyNoWrites(state) === undefined,
  services: namesOf(state.services.filter((each) => reaches(each, state))),
});

/** Why the database falls short of `expected`, or undefined. Members and Services that the user removed do not count. */
export function whyIncomplete(expected: Standing, state: DatabaseState): string | undefined {
  const members = state.members.filter(({ name }) => expected.members.includes(name));
  const cutOff = namesOf(state.services.filter((each) => !reaches(each, state))).find((name) =>
    expected.services.includes(name),
  );
  return (
    (state.data ? whyDataLost(state.data)?.message : undefined) ??
    members.flatMap((each) => whyUnsound(each, state) ?? [])[0] ??
    (expected.acceptsWrites ? whyNoWrites(state) : undefined) ??
    (cutOff && `Service ${cutOff} no longer reaches a member`)
  );
}

/** The standing of a database with nothing wrong, apart from its Services. */
export const wholeStanding = ({ members }: DatabaseState): Standing => ({
  members: members.map(({ name }) => name),
  acceptsWrites: true,
  services: [],
});
