// Finds what the new manifests alone show: that their server could not start, or would not keep its data.

import type { KubeObject } from '../../../schema/object.ts';
import { referencesOf } from '../../base/facts/references.ts';
import { subjectOf } from '../../base/subject.ts';
import { World } from '../../base/world.ts';
import { isIgnored } from '../../check/findings.ts';
import { observedInManifests } from '../../check/manifests.ts';
import { passwordMissing, readOnlyRoot, startsAsRoot, volumeNotWritable } from '../../check/rules/startup.ts';
import { dataBesideMount, dataNotKept } from '../../check/rules/storage.ts';
import { keyOfObject } from '../../custody/migration/belongings.ts';
import type { Objection } from '../../databases/upgrade-driver.ts';
import { applyCauses } from '../../why/explain.ts';
import { referenceTo } from '../../workload/workload.ts';
import { type Destination, primaryOf } from './destination.ts';

const CHECKS = [dataNotKept, dataBesideMount, passwordMissing, readOnlyRoot, startsAsRoot, volumeNotWritable];

type Manifests = Pick<Destination, 'parts' | 'objects' | 'existing'>;

/** A migration runs no hook, and applies no custom resource that might create such an object. */
function missingReferences({ parts }: Manifests, available: readonly KubeObject[]): readonly string[] {
  const references = parts.flatMap(({ workload }) => referencesOf(workload));
  const missing = references.flatMap(({ kind, name, key, optional }) => {
    if (optional || kind === 'ServiceAccount') return [];
    const object = available.find((each) => keyOfObject(each) === `${kind}/${name}`);
    if (object === undefined) return `${kind} ${name}`;
    const hasKey = key === undefined || Object.hasOwn({ ...object.binaryData, ...object.data }, key);
    return hasKey ? [] : `the key ${key} of ${kind} ${name}`;
  });
  return [...new Set(missing)].map(
    (what) => `the new pods need ${what}, which neither the manifests nor the namespace have. Create it first`,
  );
}

/** The findings of `perdure check` that are certain. */
function certainFindings(manifests: Manifests, available: readonly KubeObject[], now: number): readonly string[] {
  const primary = primaryOf(manifests);
  // The checks expect a StatefulSet, and a Deployment lacks this field.
  const set = { ...primary, spec: { ...primary.spec, updateStrategy: { type: 'RollingUpdate' } } };
  const configuration = available.filter(({ kind }) => kind === 'ConfigMap' || kind === 'Secret');
  const observed = observedInManifests(
    configuration.map((object) => ({ object, source: keyOfObject(object) })),
    set.metadata.namespace ?? '',
  );
  const world = new World({ ...observed, statefulSets: [set] }, now);
  return applyCauses(CHECKS, subjectOf('StatefulSet', set), world)
    .filter((each) => each.severity === 'warning' && each.params.caveat === undefined && !isIgnored(each, set))
    .map(
      ({ says, cause }) =>
        `in the new ${referenceTo(set)}, ${says}. Correct the manifests, as perdure check -f FILE advises (${cause})`,
    );
}

export function manifestObjections(manifests: Manifests, now: number): readonly Objection[] {
  const available = [...manifests.objects, ...manifests.existing];
  return [...missingReferences(manifests, available), ...certainFindings(manifests, available, now)].map((why) => ({
    why,
  }));
}
