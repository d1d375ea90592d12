// The least that a schedule's Jobs need in the workload's namespace.

import { parseAllDocuments } from 'yaml';
import SCHEDULE from '../../../examples/backups/schedule.yaml?raw' with { type: 'text' };
import type { KubeObject } from '../../schema/object.ts';
import type { StatefulSet } from '../base/observed.ts';
import { volumesOf } from './volumes.ts';

export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
}

export interface JobNeeds {
  readonly secrets: readonly string[];
  /** Undefined if the pods have random names. */
  readonly pods: readonly string[] | undefined;
  /** The ports at which members are queried. `pods/proxy` is authorized for the name `POD:PORT`. */
  readonly ports?: readonly number[];
  /** A mover is a pod with a random name that mounts claims. Who may create one can also mount any Secret. */
  readonly movers: boolean;
}

/** The rules of the example's Role, which suit any workload. */
export const scheduleRules = (): readonly Rule[] =>
  parseAllDocuments(SCHEDULE)
    .map((each) => each.toJS())
    .find((each) => each?.kind === 'Role').rules;

/** Only the database's claim is backed up through its server. A mover copies the others. */
export const hasSeveralClaims = (set: StatefulSet): boolean =>
  volumesOf(set, '').filter(({ persistentVolumeClaim }) => persistentVolumeClaim).length > 1;

const LEAST_NAMED_MEMBERS = 10;

/** Includes the members that a scale-up may add. */
export function memberNames({ metadata, spec }: StatefulSet): readonly string[] {
  const length = Math.max(LEAST_NAMED_MEMBERS, 2 * (spec.replicas ?? 1));
  return Array.from({ length }, (_, index) => `${metadata.name}-${(spec.ordinals?.start ?? 0) + index}`);
}

const MOVER_RESOURCES = ['pods', 'persistentvolumeclaims', 'configmaps', 'volumesnapshots'];

export const isForMovers = ({ resources, verbs }: Rule): boolean =>
  verbs.includes('create') && resources.some((each) => MOVER_RESOURCES.includes(each));

function narrowed(rule: Rule, { secrets, pods, ports = [], movers }: JobNeeds): readonly Rule[] {
  if (rule.resources.includes('secrets'))
    // An empty list of names would allow all.
    return secrets.length === 0 ? [] : [{ ...rule, verbs: ['get'], resourceNames: secrets }];
  if (movers) return [rule];
  if (isForMovers(rule)) return [];
  const entersPods = rule.resources.every((each) => each.startsWith('pods/'));
  if (!entersPods || pods === undefined) return [rule];
  const proxied = rule.resources.includes('pods/proxy') ? ports : [];
  return [{ ...rule, resourceNames: [...pods, ...proxied.flatMap((port) => pods.map((pod) => `${pod}:${port}`))] }];
}

/** `all` are the rules of the example, which suit any workload. */
export const jobRules = (all: readonly Rule[], needs: JobNeeds): readonly Rule[] =>
  all.flatMap((rule) => narrowed(rule, needs));

const has = (all: readonly string[] = [], one: string): boolean => all.includes('*') || all.includes(one);

function isCovered({ apiGroups, resources, verbs, resourceNames }: Rule, present: readonly Rule[]): boolean {
  const allows = (group: string, resource: string, verb: string, name: string | undefined): boolean =>
    present.some(
      (rule) =>
        has(rule.apiGroups, group) &&
        has(rule.resources, resource) &&
        has(rule.verbs, verb) &&
        (!rule.resourceNames?.length || (name !== undefined && rule.resourceNames.includes(name))),
    );
  return apiGroups.every((group) =>
    resources.every((resource) =>
      verbs.every((verb) => (resourceNames ?? [undefined]).every((name) => allows(group, resource, verb, name))),
    ),
  );
}

/** A live role with the wanted rules that it lacks, or undefined if it lacks none. What a user has added stays. */
export function widened(live: KubeObject, wanted: KubeObject): KubeObject | undefined {
  const present: readonly Rule[] = live.rules ?? [];
  const lacking = ((wanted.rules ?? []) as readonly Rule[]).filter((rule) => !isCovered(rule, present));
  return lacking.length === 0 ? undefined : { ...live, rules: [...present, ...lacking] };
}
