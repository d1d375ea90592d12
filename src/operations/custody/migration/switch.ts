// What a swap does besides exchanging volumes, if its two sets are on different sides of a migration. The way there and
// the way back are the same.

import { deepEqual } from '../../../base/json.ts';
import { controllerOf } from '../../../client/meta.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { readPolicyOf } from '../../policy/reader.ts';
import { detached, liveVersionOf, nameOf, putObject, restoreManagers } from '../../workload/objects.ts';
import { placeOf } from '../custodian.ts';
import { withStates } from '../decide.ts';
import { updateLedger } from '../ledger.ts';
import { type Migration, objectsOf, replacedIn, type Swap, type VolumeSet, volumeNames } from '../swap/volume-set.ts';
import { redirectServices } from './aliases.ts';
import { keyOfObject, liveBelongings, withoutAddress } from './belongings.ts';
import { externalServer } from './external.ts';
import { moveProtection } from './protection.ts';

/** The fields that the record of the volumes in service needs, before `incoming` replaces them. */
export async function departureFor(
  context: Context,
  incoming: VolumeSet,
  { bindings, objects }: Pick<VolumeSet, 'bindings' | 'objects'>,
): Promise<Partial<VolumeSet>> {
  const { namespace, migration } = incoming;
  if (migration === undefined) return {};
  const own = await Promise.all(
    migration.replaces.map(async (part) => ({
      ...part,
      workload: (await liveVersionOf(context, namespace, part.workload)) ?? part.workload,
    })),
  );
  const all = [...objects, ...(await liveBelongings(context, namespace, own)).map(detached)];
  const policy = await readPolicyOf(context.client, namespace, nameOf(replacedIn(incoming))).catch(unlessForbidden);
  // An earlier migration may have left a proof for these volumes, which have taken writes since.
  if (nameOf(replacedIn(incoming)) !== nameOf(incoming.workload))
    await updateLedger(context, placeOf(incoming), (ledger) =>
      withStates(ledger, volumeNames({ bindings }), undefined),
    );
  return {
    bindings: bindings.filter(({ volume }) => volume !== undefined),
    objects: [...new Map(all.map((each) => [keyOfObject(each), withoutAddress(each)])).values()],
    migration: {
      own: own.map((part) => ({ ...part, workload: detached(part.workload) })),
      replaces: migration.own,
      external: migration.external,
      connection: policy?.spec?.connection,
    },
  };
}

/** Other pods may still read the keys that only the live version has. A controller keeps its own objects up to date. */
async function putBelonging(context: Context, namespace: string, object: KubeObject): Promise<void> {
  const live = await liveVersionOf(context, namespace, object);
  if (live !== null && (controllerOf(live) || live.type === 'kubernetes.io/tls')) return;
  await putObject(context, namespace, live?.data ? { ...object, data: { ...live.data, ...object.data } } : object);
}

/** The way back matters most if the external server has failed, so it does not depend on that server. */
async function closeExternal(
  context: Context,
  namespace: string,
  external: NonNullable<Migration['external']>,
): Promise<void> {
  const server = `the server behind svc/${external.service}`;
  await externalServer(context, namespace, external)
    .then(({ member, driver }) => member.run(driver.close))
    .then(
      () => context.warn(`${server} keeps its data, but now admits only superusers`),
      ({ message }: Error) => {
        context.signal.throwIfAborted();
        context.warn(`${server} could not be closed (${message}). Keep clients from writing to it`);
      },
    );
}

/** Starts the incoming side once it has its volumes, and leads clients to it. It is safe to call again. */
export async function startSide(context: Context, swap: Swap): Promise<void> {
  const { incoming, outgoing } = swap;
  const { namespace } = incoming;
  const migration = incoming.migration!;
  const { own, external } = migration;
  const server = external && own.length === 0 ? await externalServer(context, namespace, external) : undefined;
  if (external && own.length > 0 && !outgoing.isUnused) await closeExternal(context, namespace, external);
  const isRunning = (await liveVersionOf(context, namespace, incoming.workload)) !== null;
  for (const object of await objectsOf(context, incoming)) {
    // The user may have changed the configuration of a server that already runs.
    const stays = isRunning && object.kind !== 'Service' && (await liveVersionOf(context, namespace, object)) !== null;
    if (!stays) await putBelonging(context, namespace, object);
  }
  await redirectServices(context, swap, server?.backend);
  for (const { workload } of own) {
    const live = await liveVersionOf(context, namespace, workload);
    if (live === null || live.spec.replicas === 0) await putObject(context, namespace, workload);
    else if (deepEqual(live.spec.template, workload.spec.template)) await restoreManagers(context, namespace, workload);
  }
  await moveProtection(context, namespace, migration);
}
