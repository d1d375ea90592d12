import type { PolicySpec, PolicyStatus } from '../base/data-policy.ts';
import { isAvailable, isTerminating } from '../base/facts/pod-facts.ts';
import type { Member, SetFacts } from '../base/facts/set-facts.ts';
import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { StatefulSet } from '../base/observed.ts';
import { listed, shortened } from '../base/text.ts';
import { imageName } from '../databases/image-name.ts';
import type { DataProfile } from '../databases/profile.ts';
import { lagsOf } from '../members/may-stop.ts';
import { containerFor } from '../members/query.ts';

/** All that a decision rests on. */
export interface Seen {
  readonly spec: PolicySpec;
  readonly status: PolicyStatus;
  readonly facts: SetFacts;
  readonly profile: DataProfile | undefined;
  /** What the members say; null: nobody was asked, or nobody is there to answer. */
  readonly data: SetDataFacts | null;
  /** The member (or the set) that its user lets go once, whatever the gates say. */
  readonly letGo: string | undefined;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

export const saidBy = (name: string, { data }: Seen): MemberFacts | undefined =>
  data?.members.find((member) => member.name === name);

/** Whether the revisions of a set are those of its spec: its controller has looked at the last change. */
export const isObserved = ({ set, updateRevision }: SetFacts): boolean =>
  updateRevision !== '' && (set.status?.observedGeneration ?? 0) >= (set.metadata.generation ?? 0);

/** Whether a pod that is made for that place now may be of the newest template: nothing keeps it at the one before. */
export const isMadeAnew = (index: number, facts: SetFacts): boolean =>
  !isObserved(facts) || index >= facts.partition || facts.currentRevision === facts.updateRevision;

/** Why a member does not serve, as far as Kubernetes knows. */
export function away({ name, pod }: Member, { facts, now }: Omit<Seen, 'data'>): string | null {
  if (pod === null) return `${name} has no pod`;
  if (isTerminating(pod)) return `${name} is ending`;
  return isAvailable(pod, facts.minReadySeconds, now) ? null : `${name} is not Ready`;
}

/** Why a member does not count as well: null when it is there, ready, and has what its leader has. */
export function unwell(member: Member, seen: Seen): string | null {
  const { name } = member;
  const { data, spec } = seen;
  const gone = away(member, seen);
  if (gone !== null) return gone;
  const said = saidBy(name, seen);
  if (data === null || said === undefined) return `${name} was not asked yet`;
  if (said.role === null || (said.received === null && !data.votes))
    return `${name} does not say how it is${said.silent === undefined ? '' : ` (${shortened(said.silent)})`}`;
  const newest = Math.max(...data.members.map(({ term }) => term ?? 0));
  if (said.term !== null && said.term < newest) return `${name} is of term ${said.term}, and there is a term ${newest}`;
  const { received } = lagsOf(said, data);
  return received !== null && received > spec.maxLag ? `${name} lacks the last ${received} ${data.unit}` : null;
}

export const leadersOf = ({ data }: Seen): readonly string[] =>
  (data?.members ?? []).filter(({ role }) => role === 'leader').map(({ name }) => name);

/** The image that the template of a set gives to its members. */
export const dataImage = (set: StatefulSet, { facts, profile }: Omit<Seen, 'data'>): string =>
  containerFor(facts.set, profile, set.spec.template.spec?.containers ?? [])?.image ?? '';

/** The image with which a member works on its data. */
export const imageOf = ({ pod }: Member, { facts, profile }: Omit<Seen, 'data'>): string | undefined =>
  pod === null ? undefined : containerFor(facts.set, profile, pod.spec.containers)?.image;

/** The format of a member's data: as it says, else the newest that its image was seen with; without a pod, the newest of any image. */
function formatOf(name: string, seen: Seen): string | null {
  const said = saidBy(name, seen)?.format ?? null;
  const member = seen.facts.members.find((each) => each.name === name);
  if (said !== null || member === undefined) return said;
  const image = imageOf(member, seen);
  if (image === undefined) {
    const all = (seen.status.formats ?? []).flatMap(({ formats }) => formats);
    return all.sort((a, b) => a.localeCompare(b, undefined, { numeric: true })).at(-1) ?? null;
  }
  return seen.status.formats?.find((each) => each.image === image)?.formats.at(-1) ?? null;
}

/** The version that a tag names; null for `latest` and the like. */
const versionOf = (image: string): string | null => /^v?(\d.*)$/.exec(imageName(image).tag)?.[1] ?? null;

/** Below 0: the first is the older one. Null when their tags do not tell. */
function compareAge(one: string, other: string): number | null {
  const [a, b] = [versionOf(one), versionOf(other)];
  return a === null || b === null ? null : a.localeCompare(b, undefined, { numeric: true });
}

/**
 * Why an image must not start on the data of these members; null when nothing speaks against it. It reads what it was seen with, and
 * what an older one reads. What only newer ones were seen with, or others of unknown age while it was seen without, it may not read.
 */
export function formatBarrier(
  names: readonly string[],
  seen: Seen,
  image = dataImage(seen.facts.set, seen),
): string | null {
  const { formats = [] } = seen.status;
  const known = formats.find((each) => each.image === image)?.formats;
  const reads = (format: string): boolean => {
    if (known?.includes(format)) return true;
    const ages = formats.filter((each) => each.formats.includes(format)).map((each) => compareAge(each.image, image));
    return ages.some((age) => age !== null && age <= 0) || (known === undefined && !ages.some((age) => age !== null));
  };
  const barred = names.filter((name) => {
    const format = formatOf(name, seen);
    return format !== null && !reads(format);
  });
  if (barred.length === 0) return null;
  const format = formatOf(barred[0]!, seen);
  const why =
    known === undefined ? 'is older than all that were seen with it' : `was seen with format ${listed(known)} only`;
  return `${listed(barred)} ${barred.length === 1 ? 'has' : 'have'} data of format ${format}, and ${image} ${why}`;
}
