// A member's claim can have labels and annotations that its volumeClaimTemplate lacks. This file records them in a
// backup, so that a restore can put them back.
import type { KubeObject } from '../../schema/object.ts';
import type { Labels } from '../../schema/selectors.ts';
import type { StatefulSet } from '../base/observed.ts';
import { isClaimOf } from '../workload/claims.ts';
import type { Marks } from '../workload/owners.ts';

/** Holds `ClaimMetadata` as JSON. It is set on the StatefulSet's manifest in a backup, never on a live object. */
const ANNOTATION = 'perdure.dev/claim-metadata';
/** Keys that are not saved, because they describe one particular volume or its data. */
const LOCAL = /^((pv|volume|kubectl)\.(alpha\.|beta\.)?kubernetes\.io|perdure\.dev)\//;

/** The extra labels and annotations of each claim, keyed by volumeClaimTemplate and ordinal, such as `data/0`. */
export type ClaimMetadata = Readonly<Record<string, Marks>>;

const added = (own: Labels = {}, given: Labels = {}): Labels =>
  Object.fromEntries(Object.entries(own).filter(([key, value]) => given[key] !== value && !LOCAL.test(key)));

/** Records the metadata of a workload's claims in the workload's manifest. */
export function withClaimMetadata(workload: KubeObject, claims: readonly KubeObject[]): KubeObject {
  const set = workload as unknown as StatefulSet;
  const entries = (set.spec.volumeClaimTemplates ?? []).flatMap(({ metadata: template }) =>
    claims.flatMap(({ metadata: { name = '', ...own } }) => {
      if (!isClaimOf(set, template?.name ?? '', name)) return [];
      const labels = added(own.labels, { ...template?.labels, ...set.spec.selector?.matchLabels });
      const annotations = added(own.annotations, template?.annotations);
      if (Object.keys({ ...labels, ...annotations }).length === 0) return [];
      return [[`${template?.name}/${name.split('-').at(-1)}`, { labels, annotations }]];
    }),
  );
  if (entries.length === 0) return withoutClaimMetadata(workload);
  const annotations = { ...workload.metadata.annotations, [ANNOTATION]: JSON.stringify(Object.fromEntries(entries)) };
  return { ...workload, metadata: { ...workload.metadata, annotations } };
}

export function withoutClaimMetadata(manifest: KubeObject): KubeObject {
  const { [ANNOTATION]: recorded, ...annotations } = manifest.metadata.annotations ?? {};
  return recorded === undefined ? manifest : { ...manifest, metadata: { ...manifest.metadata, annotations } };
}

export function recordedClaimMetadata({ metadata }: KubeObject, change: (marks: Marks) => Marks): ClaimMetadata {
  const recorded: ClaimMetadata = JSON.parse(metadata.annotations?.[ANNOTATION] ?? '{}');
  return Object.fromEntries(Object.entries(recorded).map(([key, marks]) => [key, change(marks)]));
}
