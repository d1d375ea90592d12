import type { KubeObject } from '../../schema/object.ts';
import type { Kinds, ObjectList } from './observed.ts';

export type SubjectKind = keyof Kinds;

/** The object to explain. Cluster-scoped objects have the namespace ''. */
export interface Subject {
  readonly kind: SubjectKind;
  readonly namespace: string;
  readonly name: string;
}

interface KindInfo {
  readonly list: ObjectList;
  /** The name used in the commands we print. */
  readonly short: string;
  /** Other names that the user may type for the kind, besides `short` and the kind's singular and plural. */
  readonly aliases?: readonly string[];
  readonly clusterScoped?: boolean;
}

const KINDS: Readonly<Record<SubjectKind, KindInfo>> = {
  StatefulSet: { list: 'statefulSets', short: 'sts' },
  Deployment: { list: 'deployments', short: 'deploy' },
  ReplicaSet: { list: 'replicaSets', short: 'rs' },
  DaemonSet: { list: 'daemonSets', short: 'ds' },
  Job: { list: 'jobs', short: 'job' },
  CronJob: { list: 'cronJobs', short: 'cronjob', aliases: ['cj'] },
  Pod: { list: 'pods', short: 'pod', aliases: ['po'] },
  PersistentVolumeClaim: { list: 'claims', short: 'pvc', aliases: ['claim'] },
  Node: { list: 'nodes', short: 'node', aliases: ['no'], clusterScoped: true },
  PodDisruptionBudget: { list: 'budgets', short: 'pdb' },
  Service: { list: 'services', short: 'svc' },
  Namespace: { list: 'namespaces', short: 'ns', clusterScoped: true },
};

export const isSubjectKind = (kind: string): kind is SubjectKind => Object.hasOwn(KINDS, kind);

/** Returns the field of `Observed` that lists the objects of this kind, such as `claims` for PersistentVolumeClaim. */
export const listOf = (kind: SubjectKind): ObjectList => KINDS[kind].list;

export const shortKind = (kind: SubjectKind): string => KINDS[kind].short;

/** The short names of all kinds, for messages. */
export const KIND_NAMES: readonly string[] = Object.values(KINDS).map(({ short }) => short);

/** Formats a subject the way kubectl accepts it, as in `sts/web`. */
export function shortName({ kind, name }: Subject): string {
  return `${shortKind(kind)}/${name}`;
}

export const subjectKey = ({ kind, namespace, name }: Subject): string => `${kind}/${namespace}/${name}`;

export function sameSubject(a: Subject, b: Subject): boolean {
  return a.kind === b.kind && a.namespace === b.namespace && a.name === b.name;
}

export function subjectOf(kind: SubjectKind, object: KubeObject): Subject {
  return { kind, namespace: object.metadata.namespace ?? '', name: object.metadata.name ?? '' };
}

/**
 * Reads `KIND/NAME` (`sts/web`, `statefulset.apps/web`, `Pod/web-0`).
 * @throws RangeError that lists the accepted kinds
 */
export function parseSubject(text: string, namespace: string): Subject {
  const match = /^([A-Za-z]+)(?:\.[a-z0-9.]+)?\/([^/]+)$/.exec(text);
  const supported = KIND_NAMES.join(', ');
  if (match === null)
    throw new RangeError(`"${text}" is not KIND/NAME. Write, for example, sts/web. Supported kinds: ${supported}.`);
  const typed = match[1]!.toLowerCase();
  const kind = (Object.keys(KINDS) as SubjectKind[]).find((each) => {
    const { short, aliases = [] } = KINDS[each];
    return [each.toLowerCase(), `${each.toLowerCase()}s`, short, ...aliases].includes(typed);
  });
  if (kind === undefined) throw new RangeError(`cannot explain kind "${match[1]}". Supported kinds: ${supported}.`);
  return { kind, namespace: KINDS[kind].clusterScoped ? '' : namespace, name: match[2]! };
}
