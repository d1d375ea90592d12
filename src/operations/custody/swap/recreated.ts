// Helm or a GitOps controller may recreate a workload while its swap is unfinished. This file saves what they wrote,
// before the swap replaces it.

import { deepEqual } from '../../../base/json.ts';
import { CONFIG_MAPS } from '../../../client/resources.ts';
import { type Context, failedTo } from '../../base/context.ts';
import type { ConfigMap, StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed, namesOf } from '../../base/text.ts';
import { detached, liveVersionOf, nameOf, putObject } from '../../workload/objects.ts';
import type { Swap } from '../volume-sets/set.ts';
import { recordName, setName } from '../volume-sets/set.ts';
import { objectsOf } from '../volume-sets/store.ts';
import { claimsIn } from './rebind.ts';
import { claimsOfWorkload } from './stop.ts';

/** A workload's spec, without the fields that `stopWorkload` changes. */
const lastingSpec = ({ spec }: StatefulSet): object => ({
  ...spec,
  replicas: 0,
  persistentVolumeClaimRetentionPolicy: null,
});

/**
 * Saves the manifest of a workload that was recreated with a different spec during the swap. It is unknown which of the
 * two volume sets the new spec was meant for, so both keep their recorded specs. The manifest is stored under a
 * separate key in the outgoing set's ConfigMap.
 */
export async function saveIfRecreated(
  context: Context,
  { outgoing, incoming }: Swap,
  current: StatefulSet,
): Promise<void> {
  const { uid, generation } = current.metadata;
  const isRecorded = [outgoing, incoming].some(({ workload }) =>
    deepEqual(lastingSpec(workload), lastingSpec(current)),
  );
  if (uid === outgoing.workloadUid || isRecorded) return;
  const { namespace } = outgoing;
  const key = `recreated-${uid}-${generation}`;
  const data = { [key]: JSON.stringify(detached(current)) };
  await context.client.patch({ ...CONFIG_MAPS, namespace }, recordName(outgoing), 'merge', { data });
  context.warn(
    'next-step',
    `${nameOf(current)} was recreated with another spec during the swap, which replaces it. Its manifest is saved for as long as ${setName(outgoing)} is kept: kubectl get configmap ${recordName(outgoing)} -n ${namespace} -o jsonpath='{.data.${key}}'`,
  );
  const swapped = [outgoing, incoming].flatMap(({ bindings }) => bindings.map(({ claim }) => nameOf(claim)));
  const own = claimsOfWorkload(current, await claimsIn(context, namespace)).filter(({ spec }) => spec.volumeName);
  const left = namesOf(own).filter((name) => !swapped.includes(name));
  if (left.length > 0)
    context.warn(
      'guarded',
      reason(
        'StrayWritesKept',
        { subject: nameOf(current), kept: left },
        (p) => `${p.subject} started on other claims during an unfinished swap. Any writes stay on ${listed(p.kept)}`,
      ),
    );
}

const contentOf = ({ kind, metadata, data, binaryData }: ConfigMap): unknown => [kind, metadata.name, data, binaryData];

/** Copies the ConfigMaps and Secrets that the swap will overwrite, unless one of its volume sets has their content. */
export async function saveChangedConfiguration(context: Context, { outgoing, incoming }: Swap): Promise<void> {
  const { namespace } = incoming;
  const next = await objectsOf(context, incoming);
  const recorded = [...next, ...(await objectsOf(context, outgoing))].map(contentOf);
  for (const object of next.filter(({ kind }) => kind === 'ConfigMap' || kind === 'Secret')) {
    const live = await liveVersionOf(context, namespace, object);
    if (live === null || recorded.some((each) => deepEqual(each, contentOf(live)))) continue;
    const name = `perdure-saved-${live.metadata.uid}-${live.metadata.resourceVersion}`;
    await putObject(context, namespace, { ...live, metadata: { name } }).catch(
      failedTo(
        context,
        `the swap is unfinished, because ${live.kind} ${nameOf(live)} could not be copied. Run the command again`,
      ),
    );
    context.warn(
      'left-behind',
      `${live.kind} ${nameOf(live)} was changed during the swap, which replaces it. Until you delete it, its copy is ${name}`,
    );
  }
}
