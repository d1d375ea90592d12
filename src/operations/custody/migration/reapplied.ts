// Manifests from before a migration may be applied again. Their Services then lead nowhere, and their pods wait for
// placeholders. This takes both back.

import type { Context } from '../../base/context.ts';
import type { Service, StatefulSet } from '../../base/observed.ts';
import { isPlaceholder } from '../../base/set-identity.ts';
import { nameOf, typed } from '../../workload/objects.ts';
import { referenceTo } from '../../workload/workload.ts';
import { claimsIn } from '../swap/rebind.ts';
import { claimsOfWorkload, deleteStopped, stopWorkload } from '../swap/stop.ts';
import type { MigrationSet } from '../volume-sets/set.ts';
import { setName } from '../volume-sets/set.ts';
import { redirectServices } from './aliases.ts';
import { isService, liveBelongings } from './belongings.ts';
import { externalServer } from './external.ts';
import { liveRivals } from './sides.ts';
import { correctedSpec, leadsTo } from './switch.ts';

/** The side that has replaced the `kept` volumes, as far as its record can be derived from theirs. */
function successorOf(kept: MigrationSet): MigrationSet {
  const { own, replaces, external } = kept.migration;
  return { ...kept, objects: [], migration: { own: replaces, replaces: own, external } };
}

/** The former workloads that exist again, and have nothing but placeholders for claims, so that they cannot have data. */
export async function waitingWorkloads(context: Context, kept: MigrationSet): Promise<readonly StatefulSet[]> {
  const rivals = await liveRivals(context, successorOf(kept));
  const claims = rivals.length === 0 ? [] : await claimsIn(context, kept.namespace);
  return rivals.filter((each) => {
    const own = claimsOfWorkload(typed(each), claims);
    return own.length > 0 && own.every(isPlaceholder);
  });
}

async function misledServices(context: Context, kept: MigrationSet): Promise<readonly Service[]> {
  const { migration } = successorOf(kept);
  const belongings = await liveBelongings(context, kept.namespace, migration.replaces);
  return belongings
    .filter(isService)
    .filter((each) =>
      migration.external ? leadsTo(each, migration.replaces) : correctedSpec(each, migration) !== undefined,
    );
}

/** Call it under the lock. */
export async function undoReapplied(context: Context, kept: MigrationSet): Promise<void> {
  const { namespace } = kept;
  const incoming = successorOf(kept);
  const { external } = incoming.migration;
  const applied = `the manifests of ${setName(kept)} were applied again`;
  const misled = await misledServices(context, kept);
  const server = external && misled.length > 0 ? await externalServer(context, namespace, external) : undefined;
  await redirectServices(context, incoming, { ...kept, objects: misled }, server?.backend);
  for (const service of misled)
    context.warn(
      'next-step',
      `${applied}, so Service ${nameOf(service)} was pointed back at the database. Remove them from your release`,
    );
  for (const workload of await waitingWorkloads(context, kept)) {
    await deleteStopped(context, namespace, await stopWorkload(context, namespace, workload));
    context.warn('next-step', `${applied}, so ${referenceTo(typed(workload))}, which had no volume, was deleted`);
  }
}
