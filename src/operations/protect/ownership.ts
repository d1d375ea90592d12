// The workload's Namespace owns the cluster-scoped objects of `protect`, so Kubernetes deletes them with it. Otherwise
// their permissions would pass to a later namespace of the same name. Printed manifests have no owner: its UID is
// valid in one cluster only, and in any other the garbage collector would delete them at once.
import { CLUSTER_ROLE_BINDINGS, PERSISTENT_VOLUME_CLAIMS, ROLE_BINDINGS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { StatusError } from '../../schema/status.ts';
import type { Context } from '../base/context.ts';
import { isMarked } from '../base/protect-mark.ts';
import type { Reason } from '../base/reason.ts';
import { waitUntil } from '../changes/wait.ts';
import { describeObject } from '../operator/install/owned.ts';
import { readExisting, targetFor } from './read.ts';
import { gap } from './reasons.ts';

const COLLECTION_TIMEOUT_MS = 120_000;

/** A StorageClass has no owner, because other namespaces share it. */
const needsOwner = ({ kind, metadata }: KubeObject): boolean =>
  metadata.namespace === undefined && kind !== 'StorageClass';

/** `home` is the workload's Namespace, or null if the user may not read it. */
export function ownedBy(home: KubeObject | null, object: KubeObject): KubeObject {
  if (home === null || !needsOwner(object)) return object;
  const { name = '', uid = '' } = home.metadata;
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Namespace', name, uid }];
  return { ...object, metadata: { ...object.metadata, ownerReferences } };
}

/** Waits until Kubernetes has deleted the objects of an earlier namespace with the same name. */
export async function untilCollected(
  context: Context,
  home: KubeObject | null,
  wanted: readonly KubeObject[],
): Promise<void> {
  if (home === null) return;
  const run = { context, options: { timeoutMs: COLLECTION_TIMEOUT_MS } };
  for (const object of wanted.filter(needsOwner))
    await waitUntil(run, `the objects of the earlier namespace ${home.metadata.name} are gone`, async () => {
      const isLeftOver = (await readExisting(context, object))?.metadata.ownerReferences?.some(
        ({ kind, name, uid }) => kind === 'Namespace' && name === home.metadata.name && uid !== home.metadata.uid,
      );
      return isLeftOver ? `${describeObject(object)} still exists` : null;
    });
}

/** Why an object may be needed after the namespace `home` is gone, because someone has put it to another use. */
async function whyStillNeeded({ client }: Context, home: string, object: KubeObject): Promise<string | null> {
  const { name = '' } = object.metadata;
  const whyShared = (bindings: readonly KubeObject[]): string | null => {
    const other = bindings
      .flatMap(({ subjects }) => subjects ?? [])
      .find(({ kind, namespace = name }) => kind === 'ServiceAccount' && ![home, name].includes(namespace));
    return other === undefined ? null : `namespace ${other.namespace} uses it too`;
  };
  if (object.kind !== 'Namespace') {
    const { items } = await client.list<KubeObject>(CLUSTER_ROLE_BINDINGS);
    const isRole = object.kind === 'ClusterRole';
    return whyShared(items.filter(({ metadata, roleRef }) => (isRole ? roleRef : metadata).name === name));
  }
  const [claim] = (await client.list<KubeObject>({ ...PERSISTENT_VOLUME_CLAIMS, namespace: name })).items;
  if (claim !== undefined) return `it holds claim ${claim.metadata.name}`;
  return whyShared((await client.list<KubeObject>({ ...ROLE_BINDINGS, namespace: name })).items);
}

/** Returns why the object stays without an owner, or null. */
async function adoptOne(context: Context, home: KubeObject | null, object: KubeObject): Promise<string | null> {
  const live = await readExisting(context, object);
  if (live === null || !isMarked(live) || live.metadata.ownerReferences?.length) return null;
  if (home === null) return 'you may not read the namespace';
  const why = await whyStillNeeded(context, home.metadata.name ?? '', object);
  if (why !== null) return why;
  const { name = '', resourceVersion, ownerReferences } = ownedBy(home, live).metadata;
  await context.client.patch(targetFor(object), name, 'merge', { metadata: { resourceVersion, ownerReferences } });
  return null;
}

/** Gives an owner to the objects that came from an earlier release or from printed manifests. */
export async function adopt(
  context: Context,
  home: KubeObject | null,
  objects: readonly KubeObject[],
): Promise<readonly Reason[]> {
  const gaps: Reason[] = [];
  for (const object of objects.filter(needsOwner)) {
    const why = await adoptOne(context, home, object).catch((error: unknown) =>
      error instanceof StatusError ? error.message : Promise.reject(error),
    );
    if (why !== null) gaps.push(gap.OutlivesNamespace({ object: describeObject(object), why }));
  }
  return gaps;
}
