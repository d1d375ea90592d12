// Lists what an explanation has examined, and what it could not check.
import { policySpec } from '../base/data-policy.ts';
import { setOf } from '../base/facts/owner.ts';
import { policyOf } from '../base/facts/policy.ts';
import { reportsOf } from '../base/facts/reports.ts';
import { isWorkload, podsOfSubject } from '../base/facts/workloads.ts';
import type { Observed, Recognition, StatefulSet } from '../base/observed.ts';
import type { Subject } from '../base/subject.ts';
import { listed, namesOf } from '../base/text.ts';
import type { World } from '../base/world.ts';
import { PROFILES } from '../databases/index.ts';
import { type DataProfile, profileOf } from '../databases/profile.ts';
import { annotationAdvice, failoverManagerOf } from '../members/recognize.ts';
import { profileFor } from '../members/select.ts';
import { dataHealthOf } from './data-health.ts';

const LIST_NAMES: Readonly<Record<keyof Observed['unseen'], string>> = {
  statefulSets: 'StatefulSets',
  pods: 'pods',
  claims: 'persistent volume claims',
  volumes: 'persistent volumes',
  classes: 'storage classes',
  nodes: 'nodes',
  budgets: 'pod disruption budgets',
  revisions: 'controller revisions',
  events: 'events',
  services: 'services',
  endpointSlices: 'endpoint slices',
  priorityClasses: 'priority classes',
  attachments: 'volume attachments',
  validating: 'validating webhooks',
  mutating: 'mutating webhooks',
  deployments: 'Deployments',
  replicaSets: 'ReplicaSets',
  daemonSets: 'DaemonSets',
  jobs: 'Jobs',
  cronJobs: 'CronJobs',
  namespaces: 'the namespace',
  networkPolicies: 'network policies',
  volumeUsage: 'volume usage',
  secretValues: 'Secrets, so only well-known patterns are masked',
  referenced: 'what the pods need to start',
  backups: 'BackupSchedules and CronJobs',
  journals: 'ConfigMaps, which record unfinished restores and changes',
  members: 'the state of the members',
};

/** Returns the StatefulSets whose data is examined when the subject is explained. */
export function setsAbout(subject: Subject, world: World): readonly StatefulSet[] {
  const { kind, namespace, name } = subject;
  if (kind === 'Namespace') return world.observed.statefulSets.filter(({ metadata }) => metadata.namespace === name);
  if (kind === 'StatefulSet') return [world.statefulSet(namespace, name) ?? []].flat();
  if (kind !== 'Pod' && kind !== 'PersistentVolumeClaim') return [];
  return [...new Set(podsOfSubject(subject, world).flatMap((pod) => setOf(pod, world) ?? []))];
}

/** The profile by which the members were queried, or else the one that matches the StatefulSet. */
export function profileIn(set: StatefulSet, world: World): DataProfile | undefined {
  const used = reportsOf(set, world)?.profile;
  return profilesOf(world).find(({ name }) => name === used) ?? matchingProfile(set, world);
}

function profilesOf(world: World): readonly DataProfile[] {
  const custom = (world.observed.beside ?? []).flatMap((each) =>
    each.kind === 'DataProfile' ? (profileOf(each) ?? []) : [],
  );
  return [...custom.filter(({ images }) => Array.isArray(images)), ...PROFILES];
}

const matchingProfile = (set: StatefulSet, world: World): DataProfile | undefined =>
  profileFor(set, profilesOf(world), policySpec(policyOf(set, world)).connection.container);

export const hasProfile = (set: StatefulSet, world: World): boolean => matchingProfile(set, world) !== undefined;

/**
 * Reports the StatefulSets that have a database profile but whose members were not queried. The result is an entry for
 * `Observed.unseen`, the record of what could not be read.
 */
export function unqueried(sets: readonly StatefulSet[], world: World, why: string): Observed['unseen'] {
  const skipped = sets.filter(
    (set) => set.spec.replicas !== 0 && reportsOf(set, world) === undefined && hasProfile(set, world),
  );
  return skipped.length === 0 ? {} : { members: `${listed(namesOf(skipped))} not queried (${why})` };
}

/** Lists the facts that the members were queried for but did not report. */
export const unknownFacts = (sets: readonly StatefulSet[], world: World): readonly string[] => [
  ...new Set(
    sets
      .flatMap((set) => dataHealthOf(set, world)?.unknown ?? [])
      .map(({ member, fact, why }) => `${fact} of ${member}: ${world.quoteInline(why)}`),
  ),
];

export const recognitionFor = ({ metadata }: StatefulSet, world: World): Recognition | undefined =>
  world.observed.recognized?.[`${metadata.namespace}/${metadata.name}`];

function profileNotesOf(set: StatefulSet, world: World): readonly string[] {
  const found = recognitionFor(set, world);
  const manager = found?.manager ?? failoverManagerOf(set, reportsOf(set, world)?.profile);
  return [
    found && `${set.metadata.name} has no profile for gates and backups; ${annotationAdvice(found)}`,
    manager && `${manager} manages the failover of ${set.metadata.name}, and its state is not checked`,
  ].flatMap((each) => each || []);
}

export function coverageOf(subject: Subject, world: World) {
  const { unseen, volumeUsage, referenced, beside } = world.observed;
  const sets = setsAbout(subject, world);
  const hasPods = isWorkload(subject) || subject.kind === 'Pod' || subject.kind === 'Namespace';
  const isWhole = sets.length > 0 && (subject.kind === 'StatefulSet' || subject.kind === 'Namespace');
  const read: Partial<Record<keyof typeof unseen, boolean>> = {
    pods: true,
    events: true,
    claims: hasPods || subject.kind === 'PersistentVolumeClaim',
    volumeUsage: Boolean(volumeUsage?.length) && (hasPods || subject.kind === 'PersistentVolumeClaim'),
    services: isWhole || subject.kind === 'Service',
    referenced: hasPods && referenced !== undefined,
    backups: isWhole && beside !== undefined,
  };
  const lists = Object.keys(LIST_NAMES) as readonly (keyof typeof unseen)[];
  const about = (set: StatefulSet, facts: readonly string[] = []): string[] =>
    facts.length === 0 ? [] : [`the data of ${set.metadata.name} (${facts.join(', ')})`];
  const notChecked = (set: StatefulSet): readonly string[] =>
    dataHealthOf(set, world)?.notChecked ?? [hasProfile(set, world) ? 'not queried' : 'no profile matches it'];
  const profileNotes = sets.flatMap((set) => profileNotesOf(set, world));
  return {
    examined: [
      ...lists.filter((list) => read[list] && unseen[list] === undefined).map((list) => LIST_NAMES[list]),
      ...sets.flatMap((set) => about(set, dataHealthOf(set, world)?.examined)),
    ],
    notChecked: [
      ...sets.flatMap((set) => about(set, notChecked(set))),
      ...new Set(world.observed.triage?.flatMap(({ unread }) => unread.map((each) => world.quoteInline(each)))),
    ],
    ...(profileNotes.length > 0 && { profileNotes }),
    unseen: [
      ...Object.entries(unseen).map(
        ([list, why]) => `${LIST_NAMES[list as keyof typeof unseen]}: ${world.quoteInline(why)}`,
      ),
      ...unknownFacts(sets, world),
    ],
  };
}
