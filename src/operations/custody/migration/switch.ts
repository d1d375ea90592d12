// What a swap does besides exchanging volumes, if its two sets are on different sides of a migration. The way there and
// the way back are the same.

import { deepEqual } from '../../../base/json.ts';
import { controllerOf } from '../../../client/meta.ts';
import { SERVICES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { writtenSpecOf } from '../../base/data-policy.ts';
import { selects } from '../../base/facts/selects.ts';
import type { Secret, Service } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { RESTORE_ANNOTATION } from '../../base/set-identity.ts';
import { readPolicyOf } from '../../policy/reader.ts';
import { detached, liveVersionOf, nameOf, putObject, restoreManagers } from '../../workload/objects.ts';
import { placeOf } from '../custodian.ts';
import { withStates } from '../decide.ts';
import { deleteObject } from '../effects.ts';
import { updateLedger } from '../ledger.ts';
import { underLock } from '../permits.ts';
import { flagFor } from '../risks.ts';
import type { Outgoing } from '../swap/hooks.ts';
import type { Migration, MigrationSet, Part, VolumeSet, WholeSet } from '../volume-sets/set.ts';
import { replacedIn, setName, volumeNames } from '../volume-sets/set.ts';
import { objectsOf, setsIn } from '../volume-sets/store.ts';
import { aliasSpec, redirectServices } from './aliases.ts';
import { firstLabels, isService, keyOfObject, liveBelongings, needsNewAddress, withoutAddress } from './belongings.ts';
import { externalServer } from './external.ts';
import { moveProtection } from './protection.ts';
import { hasSameLayout, latestMigration, successorText, updateOrigins } from './sides.ts';

/** Completes the record of the volumes in service, before `incoming` replaces them. */
export async function departingSet(context: Context, incoming: MigrationSet, fields: Outgoing): Promise<MigrationSet> {
  const { namespace, migration } = incoming;
  const { bindings, objects } = fields;
  const own = await Promise.all(
    migration.replaces.map(async (part) => {
      // A second read could give the record two versions of the primary.
      const isPrimary = keyOfObject(part.workload) === keyOfObject(fields.workload);
      const live = isPrimary ? fields.workload : await liveVersionOf(context, namespace, part.workload);
      return { ...part, workload: live ?? part.workload };
    }),
  );
  const all = [...objects, ...(await liveBelongings(context, namespace, own)).map(detached)];
  const policy = await readPolicyOf(context.client, namespace, nameOf(replacedIn(incoming))).catch(unlessForbidden);
  // An earlier migration may have left a proof for these volumes, which have taken writes since.
  if (nameOf(replacedIn(incoming)) !== nameOf(incoming.workload))
    await updateLedger(context, placeOf(incoming), (ledger) =>
      withStates(ledger, volumeNames({ bindings }), undefined),
    );
  return {
    ...fields,
    kind: 'migration',
    bindings: bindings.filter(({ volume }) => volume !== undefined),
    objects: [...new Map(all.map((each) => [keyOfObject(each), withoutAddress(each)])).values()],
    migration: {
      own: own.map((part) => ({ ...part, workload: detached(part.workload) })),
      replaces: migration.own,
      external: migration.external,
      connection: policy ? writtenSpecOf(policy).connection : undefined,
    },
  };
}

/** An object of any kind, with the fields of a Secret. */
type Belonging = KubeObject & Pick<Secret, 'type' | 'data'>;

/** Other pods may still read the keys that only the live version has. A controller keeps its own objects up to date. */
async function putBelonging(context: Context, namespace: string, object: Belonging): Promise<void> {
  const live = await liveVersionOf(context, namespace, object);
  if (live !== null && (controllerOf(live) || live.type === 'kubernetes.io/tls')) return;
  if (live !== null && needsNewAddress(live, object))
    await deleteObject(context, { ...SERVICES, namespace }, live, underLock(context));
  await putObject(context, namespace, live?.data ? { ...object, data: { ...live.data, ...object.data } } : object);
}

export const leadsTo = ({ spec }: Service, parts: readonly Part[]): boolean =>
  parts.some(({ workload }) => selects({ matchLabels: spec.selector! }, firstLabels(workload)));

/** If this is a Service that leads to the replaced side instead of the own one, the spec that it needs. */
export function correctedSpec(object: KubeObject, migration: Migration): object | undefined {
  if (!isService(object)) return undefined;
  const { own, replaces } = migration;
  const isMisled = own.length > 0 && leadsTo(object, replaces) && !leadsTo(object, own);
  return isMisled ? aliasSpec(object, migration) : undefined;
}

/** @throws OperationError if the manifests from the other side of its latest migration keep clients from this workload */
export async function checkSideServes(context: Context, namespace: string, workload: KubeObject): Promise<void> {
  const kept = latestMigration(await setsIn(context, namespace), nameOf(workload));
  if (kept === undefined || kept.migration.external) return;
  const { own: replaces, replaces: own } = kept.migration;
  const other = await liveVersionOf(context, namespace, kept.workload);
  const isOfOtherSide =
    other !== null && hasSameLayout(other, kept.workload) && !hasSameLayout(other, replacedIn(kept));
  const misled = (await liveBelongings(context, namespace, replaces)).find((each) =>
    correctedSpec(each, { own, replaces }),
  );
  const wrong = isOfOtherSide ? other : misled;
  if (wrong)
    throw new OperationError(
      `${successorText(kept)} has the data, but another client has applied ${wrong.kind} ${nameOf(wrong)} from the manifests of ${setName(kept)}. Apply the manifests of ${successorText(kept)} again`,
    );
}

/** @throws OperationError if the workload that has replaced these volumes now looks for its data elsewhere */
export async function checkLayoutKept(context: Context, kept: MigrationSet): Promise<void> {
  const live = kept.migration.external ? null : await liveVersionOf(context, kept.namespace, replacedIn(kept));
  if (live === null || hasSameLayout(live, replacedIn(kept))) return;
  throw new OperationError(
    `${successorText(kept)} has its volumes, but another client has given it another image or data directory. Apply the manifests that belong to these volumes again`,
  );
}

/**
 * Closes the external server that an outgoing set stands for, before any pod can start on the incoming volumes. The way
 * back matters most if that server has failed, so the user may accept that it stays open.
 */
export async function closeExternal(context: Context, { namespace, migration, phase }: MigrationSet): Promise<void> {
  const { external, own } = migration;
  if (external === undefined || own.length > 0 || phase === 'staged') return;
  const server = `the server behind svc/${external.service}`;
  await externalServer(context, namespace, external)
    .then(({ member, driver }) => member.run(driver.close))
    .then(
      () => context.note(`${server} keeps its data, but now admits only superusers`),
      ({ message }: Error) => {
        context.signal.throwIfAborted();
        if (!context.accepted?.includes('later-writes'))
          throw new OperationError(
            `${server} could not be closed (${message}), so two databases could take writes. Run the command again once it answers, or keep clients away from it and pass ${flagFor('later-writes')}`,
          );
        context.warn('accepted', `${server} could not be closed (${message}). Keep clients from writing to it`);
      },
    );
  await updateOrigins(context, namespace, external.service, () => []);
}

/** Takes a workload past a DataPolicy, which may have recorded a database that started empty on its claim meanwhile. */
const markedAsChecked = ({ metadata, ...workload }: KubeObject, { id }: VolumeSet): KubeObject => ({
  ...workload,
  metadata: { ...metadata, annotations: { ...metadata.annotations, [RESTORE_ANNOTATION]: id } },
});

/** Starts the incoming side once it has its volumes, and leads clients to it. It is safe to call again. */
export async function startSide(context: Context, incoming: MigrationSet, outgoing: WholeSet): Promise<void> {
  const { namespace, migration } = incoming;
  const { own, external } = migration;
  const server = external && own.length === 0 ? await externalServer(context, namespace, external) : undefined;
  const isRunning = (await liveVersionOf(context, namespace, incoming.workload)) !== null;
  for (const object of await objectsOf(context, incoming)) {
    // The user may have changed the configuration of a server that already runs.
    const stays = isRunning && object.kind !== 'Service' && (await liveVersionOf(context, namespace, object)) !== null;
    // The other side's manifests may have been applied to a Service before it was recorded.
    const spec = correctedSpec(object, migration);
    if (!stays) await putBelonging(context, namespace, spec ? { ...object, spec } : object);
  }
  await redirectServices(context, incoming, outgoing, server?.backend);
  for (const { workload } of own) {
    const live = await liveVersionOf(context, namespace, workload);
    if (live === null) await putObject(context, namespace, markedAsChecked(workload, incoming));
    else if (live.spec.replicas === 0) await putObject(context, namespace, workload);
    else if (deepEqual(live.spec.template, workload.spec.template)) await restoreManagers(context, namespace, workload);
  }
  await moveProtection(context, namespace, migration);
}
