// Some restores create the first member's pod themselves, and load the data through an extra init container, the
// loader. This file makes the workload's controller adopt that pod, and ends the loader so that the database starts.
import { controllerOf } from '../../../client/meta.ts';
import { PODS, REPLICA_SETS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { create } from '../../custody/created.ts';
import { until } from '../../workload/pods/wait.ts';
import { firstMember, TEMPLATE_HASH } from '../../workload/workload.ts';
import { loaderOf } from './load.ts';
import { LOADED_FILE, LOADER, memberLabels, RESTORED_HASH } from './loader.ts';
import type { DatabaseRun } from './run.ts';

/**
 * Gives the loaded pod the StatefulSet's labels and revision, so that the StatefulSet adopts the pod. The StatefulSet
 * must already exist.
 */
export async function joinStatefulSet({ context, target }: DatabaseRun): Promise<void> {
  const { client } = context;
  const { namespace, set } = target;
  let revision: string | undefined;
  await until(context, 'the StatefulSet has a revision', async () => {
    revision = (await client.get<KubeObject>({ ...STATEFUL_SETS, namespace }, set.metadata.name ?? '')).status
      ?.updateRevision;
    return revision !== undefined;
  });
  const labels = { ...memberLabels(set), 'controller-revision-hash': revision };
  await client.patch({ ...PODS, namespace }, firstMember(set), 'merge', { metadata: { labels } });
}

/**
 * Creates a ReplicaSet that adopts the loaded pod. The Deployment is created afterwards, and adopts this ReplicaSet. If
 * the Deployment came first, it would create its own ReplicaSet and start a second, empty pod.
 */
export async function joinReplicaSet(run: DatabaseRun): Promise<void> {
  const { context, target } = run;
  const { client } = context;
  const { namespace, set } = target;
  const { selector, template, minReadySeconds } = set.spec;
  const labels = memberLabels(set);
  const replicaSet = {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name: `${set.metadata.name}-${RESTORED_HASH}`, labels },
    spec: {
      replicas: 1,
      minReadySeconds,
      selector: { ...selector, matchLabels: { ...selector?.matchLabels, [TEMPLATE_HASH]: RESTORED_HASH } },
      template: { ...template, metadata: { ...template.metadata, labels } },
    },
  };
  const replicaSets = { ...REPLICA_SETS, namespace };
  if ((await client.get(replicaSets, replicaSet.metadata.name).catch(nullIfMissing)) === null)
    await create(run, replicaSets, replicaSet);
  await until(context, 'the ReplicaSet has adopted the pod', async () => {
    const pod = await client.get<KubeObject>({ ...PODS, namespace }, firstMember(set));
    return controllerOf(pod)?.name === replicaSet.metadata.name;
  });
}

/** Tells the loader to exit, so that the pod can start. Does nothing if an earlier run has already ended the loader. */
export async function releaseLoader(run: DatabaseRun): Promise<void> {
  const { context, target } = run;
  await until(context, 'the loader has ended', async () => {
    const pod = await context.client
      .get<KubeObject>({ ...PODS, namespace: target.namespace }, firstMember(target.set))
      .catch(nullIfMissing);
    const loader = pod?.status.initContainerStatuses?.find((each: { name: string }) => each.name === LOADER);
    if (loader?.state?.running !== undefined) await loaderOf(run).run(['sh', '-c', `: >${LOADED_FILE}`]);
    return true;
  });
}
