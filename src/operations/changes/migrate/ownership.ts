// Makes the new objects look as if the tool that deployed the old ones had applied them, so that it adopts them.

import type { KubeObject } from '../../../schema/object.ts';
import { failedTo } from '../../base/context.ts';
import { RESTORE_ANNOTATION } from '../../base/set-identity.ts';
import { needsNewAddress } from '../../custody/migration/belongings.ts';
import { addressOf, liveVersionOf, nameOf, putObject } from '../../workload/objects.ts';
import { INSTANCE_LABEL } from '../../workload/owners.ts';
import { isRejection } from '../../workload/pods/admit.ts';
import { isWorkload } from '../../workload/workload.ts';
import { type Run, refuse } from '../change.ts';

const RELEASE = 'meta.helm.sh/release-name';

/** The client that has created a workload. */
const managerOf = ({ metadata }: KubeObject): string =>
  metadata.managedFields?.find(({ fieldsV1 }) => JSON.stringify(fieldsV1 ?? {}).includes('"f:selector"'))?.manager ??
  'perdure';

/** Argo CD's mark is not copied. It adopts objects without one, and would prune marked ones until it has the new manifests. */
function withReleaseOf(
  { metadata: { annotations = {}, namespace = '' } }: KubeObject,
  { metadata }: KubeObject,
): KubeObject['metadata'] {
  const release = annotations[RELEASE];
  if (release === undefined) return metadata;
  return {
    ...metadata,
    labels: { ...metadata.labels, 'app.kubernetes.io/managed-by': 'Helm' },
    annotations: {
      ...metadata.annotations,
      [RELEASE]: release,
      'meta.helm.sh/release-namespace': annotations['meta.helm.sh/release-namespace'] ?? namespace,
    },
  };
}

/** Returns a manifest with its owner's marks and field managers. @throws OperationError if it would be rejected */
export async function adopted(
  { context, options: { namespace }, journal }: Run,
  source: KubeObject,
  manifest: KubeObject,
): Promise<KubeObject> {
  const text = `${manifest.kind} ${nameOf(manifest)}`;
  const live = await liveVersionOf(context, namespace, manifest);
  const [theirs, ours] = [live, source].map((each) => each?.metadata.annotations?.[RELEASE]);
  if (theirs !== undefined && theirs !== ours) refuse(`${text} belongs to the Helm release ${theirs}`);
  // A chart labels its objects with the name that it was rendered under.
  const [rendered, present] = [manifest, source].map(({ metadata }) => metadata.labels?.[INSTANCE_LABEL]);
  if (isWorkload(manifest) && ours !== undefined && present === ours && !(rendered ?? ours).startsWith(ours))
    refuse(`the manifests were rendered for the release ${rendered}, but the database belongs to ${ours}`);
  const metadata = withReleaseOf(source, manifest);
  const { token } = journal.state;
  // The trial has a free name, because an existing object has immutable fields. The token takes it past a DataPolicy.
  const name = live === null ? nameOf(manifest) : `perdure-${token}`;
  const trial = {
    ...manifest,
    metadata: { ...metadata, name, annotations: { ...metadata.annotations, [RESTORE_ANNOTATION]: token } },
  };
  const rejected = failedTo(context, `nothing was changed, because the new ${text} would be rejected`);
  const applied = await context.client
    .patch<KubeObject>(addressOf(manifest, namespace), name, 'apply', trial, undefined, {
      fieldManager: managerOf(source),
      dryRun: true,
    })
    // The existing Service may hold the node port, or its place in a quota. Its update is tried below.
    .catch((error: unknown) => (live?.kind === 'Service' && isRejection(error) ? live : rejected(error)));
  const isRecreated = isWorkload(manifest) || manifest.kind === 'PersistentVolumeClaim';
  const object = {
    ...manifest,
    metadata: { ...metadata, managedFields: applied.metadata.managedFields ?? [] },
    ...(isRecreated && { spec: applied.spec }),
  };
  if (live !== null && !isRecreated && !needsNewAddress(live, manifest))
    await putObject(context, namespace, object, { dryRun: true }).catch(rejected);
  return object;
}
