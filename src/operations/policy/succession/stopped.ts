// Reviews an update of a StatefulSet that is scaled to 0. No rollout will judge its template, because its first pod
// already has it.

import { deepEqual } from '../../../base/json.ts';
import type { Client } from '../../../client/client.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { StatefulSet } from '../../base/observed.ts';
import type { Reason } from '../../base/reason.ts';
import { gate } from '../reasons.ts';
import { dataImage, isObserved, type ObjectSnapshot } from '../snapshot.ts';
import { isInCustody } from '../stop-context.ts';
import { recordedLocation } from '../template-loss.ts';
import { stillHolds } from './locations.ts';
import { serverIn, whyOtherFormat, whyWithoutData } from './next-template.ts';
import { isRestoredSince } from './traits.ts';

/** A start is judged in full. While the StatefulSet stays stopped, only a new image is, as it would be if it ran. */
function objectionTo(next: StatefulSet, snapshot: ObjectSnapshot): Reason | null {
  const { facts, status } = snapshot;
  const location = recordedLocation(snapshot);
  const container = location && serverIn(next, location);
  if (location === undefined || container === undefined || isRestoredSince(next, location)) return null;
  const keepsTemplate = deepEqual(next.spec.template, facts.set.spec.template);
  // Admission may have changed the pod, so that the record differs even from the template that it came from.
  const hasServed = keepsTemplate && isObserved(facts) && facts.updateRevision === location.revision;
  const starts = next.spec.replicas !== 0;
  const keepsImage = dataImage(next, snapshot) === dataImage(facts.set, snapshot);
  if (hasServed || (!starts && keepsImage)) return null;
  const error = (starts ? whyWithoutData : whyOtherFormat)(next, container, location, status.profile);
  return error === undefined
    ? null
    : gate.StartsWithoutData({ claim: location.claim, directory: location.directory, error });
}

export async function whyStartsWithoutData(
  client: Client,
  next: KubeObject,
  snapshot: ObjectSnapshot,
): Promise<Reason | null> {
  const { facts } = snapshot;
  const objection = facts.replicas === 0 ? objectionTo(next as unknown as StatefulSet, snapshot) : null;
  if (objection === null || (await isInCustody(client, snapshot))) return null;
  return (await stillHolds(client, facts.namespace, recordedLocation(snapshot)!)) ? objection : null;
}
