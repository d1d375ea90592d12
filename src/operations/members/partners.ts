import type { StatefulSet } from '../base/observed.ts';
import type { DataProfile } from '../databases/profile.ts';
import { profileFor } from './select.ts';

const [NAME, INSTANCE, COMPONENT] = ['name', 'instance', 'component'].map((key) => `app.kubernetes.io/${key}`) as [
  string,
  string,
  string,
];

/** The labels that other components of the same installation have. Null if the StatefulSet is not labelled as a component. */
export function installationLabels({ metadata: { labels = {} } }: StatefulSet): Record<string, string> | null {
  const [name, instance, component] = [labels[NAME], labels[INSTANCE], labels[COMPONENT]];
  return name && instance && component ? { [NAME]: name, [INSTANCE]: instance } : null;
}

/** The StatefulSets that a chart installed as other components of the same database: primary and replicas, masters and data nodes. */
export function discoverPartners(
  set: StatefulSet,
  candidates: readonly StatefulSet[],
  profiles: readonly DataProfile[],
): readonly StatefulSet[] {
  const labels = installationLabels(set);
  const profile = profileFor(set, profiles);
  if (labels === null || profile === undefined) return [];
  return candidates.filter(
    (other) =>
      other.metadata.namespace === set.metadata.namespace &&
      other.spec.replicas !== 0 &&
      Object.entries(labels).every(([key, value]) => other.metadata.labels?.[key] === value) &&
      other.metadata.labels?.[COMPONENT] !== set.metadata.labels?.[COMPONENT] &&
      profileFor(other, profiles) === profile,
  );
}
