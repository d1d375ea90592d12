// Another image of the same major version may have another C library or ICU, which may sort text differently. The
// indexes that were built in the former order would then miss rows, and accept duplicates.

import { PODS } from '../../../client/resources.ts';
import { failedTo, OperationError } from '../../base/context.ts';
import { noted } from '../../base/warning.ts';
import { create, removeHelper } from '../../custody/created.ts';
import { flagFor } from '../../custody/risks.ts';
import type { SortOrder } from '../../databases/upgrade-driver.ts';
import { containerFor } from '../../members/index.ts';
import { PENDING_MS } from '../../movers/mover.ts';
import { leadersOf } from '../../policy/snapshot.ts';
import { nameOf } from '../../workload/objects.ts';
import { permissions } from '../../workload/permissions.ts';
import { admittedWithin } from '../../workload/pods/admit.ts';
import { helperPod, memberResources } from '../../workload/pods/helper-pod.ts';
import { bySize } from '../../workload/pods/sizes.ts';
import { runs, untilPod } from '../../workload/pods/wait.ts';
import { helperAt, memberOf } from '../../workload/transfer/member.ts';
import type { Run, Work } from '../change.ts';
import { look, type View } from '../gate/view.ts';
import type { UpgradeOptions } from './options.ts';

/** The command of a container that only waits for exec requests. */
export const IDLE: readonly string[] = ['sh', '-c', 'trap "exit 1" TERM; while :; do sleep 60 & wait $!; done'];

const START_MS = 15 * 60_000;

/** Runs a command in a temporary pod of the new image, which mounts no volume. */
async function inNewImage(run: Run, { snapshot }: View, options: UpgradeOptions, command: readonly string[]) {
  const { context } = run;
  const { namespace, image, pendingTimeoutMs: patienceMs = PENDING_MS } = options;
  const { set } = snapshot.facts;
  const { securityContext, imagePullPolicy } = containerFor(set, snapshot.profile!)!;
  const resources = memberResources(set);
  const variants = [{ cpu: '10m', memory: '64Mi' }, resources.requests].map((requests) => {
    const container = { name: 'new', image, command: IDLE, securityContext, imagePullPolicy };
    const containers = [{ ...container, resources: { ...resources, requests } }];
    return helperPod(set, { name: `${nameOf(set)}-upgrade` }, { terminationGracePeriodSeconds: 1, containers });
  });
  const pod = await admittedWithin(context, set, variants.flatMap(bySize), patienceMs);
  const [pods, name] = [{ ...PODS, namespace }, nameOf(pod)];
  await create(run, pods, pod, { patienceMs });
  await untilPod(context, {
    namespace,
    name,
    isHelper: true,
    withinMs: Math.max(START_MS, patienceMs),
    patienceMs,
    holds: runs('new'),
  });
  const place = { namespace, pod: name, container: 'new' };
  const text = await helperAt(context, place, async (words) => ({ command: words, secrets: {} })).text(command);
  await removeHelper(run, pods.namespace, name);
  return text;
}

/** Plans the step that stops an upgrade to an image with other libraries. There is none if no index depends on them. */
export async function planOrderCheck(
  run: Run,
  view: View,
  options: UpgradeOptions,
  major: string,
  order: SortOrder,
): Promise<Work> {
  const { facts, profile } = view.snapshot;
  const member = memberOf(run.context, facts.set, profile!, facts.members[0]!.name);
  const failed = failedTo(run.context, `could not tell whether ${options.image} sorts text as ${member.name} does`);
  const providers = (await member.text(order.providers).catch(failed)).split('\n').filter(Boolean);
  if (providers.length === 0) return { steps: [] };
  const libraries = order.libraries(major);
  const compare = async (within: Run): Promise<void> => {
    const before = await member.text(libraries).catch(failed);
    const why = order.whyOther(providers, before, await inNewImage(within, view, options, libraries).catch(failed));
    if (why !== undefined)
      throw new OperationError(
        `sts/${facts.name} was not changed, because ${options.image} may sort text differently, which corrupts indexes: ${why}. Use an image of the same base system, or pass ${flagFor('sort-order')} to rebuild the indexes afterwards`,
      );
  };
  return {
    steps: [{ name: 'sort-order', description: "compare the images' libraries for sorting text", run: compare }],
    needs: permissions({ ...PODS, namespace: options.namespace }, 'create', 'delete'),
  };
}

async function reindexPrimary(run: Run, { reindex }: SortOrder): Promise<void> {
  const { snapshot } = await look(run);
  const { facts, profile } = snapshot;
  const [leader] = leadersOf(snapshot);
  if (leader === undefined) throw new OperationError('the indexes were not rebuilt, because no member is the primary');
  if (!facts.members.some(({ name }) => name === leader))
    return run.context.warn(
      'accepted',
      `these replicas may give wrong results until the StatefulSet of ${leader} is upgraded too`,
    );
  await memberOf(run.context, facts.set, profile!, leader)
    .run(reindex)
    .catch(failedTo(run.context, 'the indexes could not be rebuilt'));
}

export const planReindexing = (order: SortOrder): Work => ({
  steps: [
    {
      name: 'reindex',
      description: 'rebuild the indexes that depend on the sort order',
      run: (run) => reindexPrimary(run, order),
    },
  ],
  risks: noted('accepted', [
    'until its indexes are rebuilt, a table may give wrong results and accept duplicates, and the rebuild locks it. Stop the clients first',
  ]),
});
