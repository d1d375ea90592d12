import type { StatefulSet } from '../base/observed.ts';
import { areLeaderAndStandbys } from '../base/standby-set.ts';
import type { DataProfile } from '../databases/profile.ts';
import { refersTo } from '../databases/roles.ts';
import { profileFor } from './select.ts';

const [NAME, INSTANCE, COMPONENT] = ['name', 'instance', 'component'].map((key) => `app.kubernetes.io/${key}`) as [
  string,
  string,
  string,
];

/**
 * Returns the name and instance labels that all components of a chart installation share. Returns null unless the
 * StatefulSet has both of them and a component label.
 */
export function installationLabels({ metadata: { labels = {} } }: StatefulSet): Record<string, string> | null {
  const [name, instance, component] = [labels[NAME], labels[INSTANCE], labels[COMPONENT]];
  return name && instance && component ? { [NAME]: name, [INSTANCE]: instance } : null;
}

export function isOtherComponent(other: StatefulSet, set: StatefulSet): boolean {
  const labels = installationLabels(set);
  const { labels: its = {} } = other.metadata;
  if (labels === null || its[COMPONENT] === set.metadata.labels?.[COMPONENT]) return false;
  return Object.entries(labels).every(([key, value]) => its[key] === value);
}

/**
 * Finds the other StatefulSets of the same database, such as the replicas of a primary. A candidate counts if it is
 * another component of the same chart installation, if the pod template of `set` refers to the candidate, or if one has
 * the standbys that Perdure runs for the other.
 */
export function discoverPartners(
  set: StatefulSet,
  candidates: readonly StatefulSet[],
  profiles: readonly DataProfile[],
): readonly StatefulSet[] {
  const profile = profileFor(set, profiles);
  if (profile === undefined) return [];
  return candidates.filter(
    (other) =>
      other.metadata.namespace === set.metadata.namespace &&
      other.metadata.name !== set.metadata.name &&
      other.spec.replicas !== 0 &&
      (isOtherComponent(other, set) || refersTo(set, other) || areLeaderAndStandbys(set, other)) &&
      profileFor(other, profiles) === profile,
  );
}
