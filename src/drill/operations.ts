// Carries out the drill steps that are ordinary Kubernetes API operations, such as a drain, a rollout or a scale-up.
import { CONTROLLER_REVISIONS, PODS, STATEFUL_SETS } from '../client/resources.ts';
import type { Context } from '../operations/base/context.ts';
import { isOwnedBy } from '../operations/base/facts/owner.ts';
import type { ControllerRevision, StatefulSet } from '../operations/base/observed.ts';
import { containerFor } from '../operations/members/index.ts';
import { drain } from '../testing/drain.ts';
import type { Database } from './database.ts';
import type { OperationStep } from './scenario.ts';
import { after, waitOut } from './wait.ts';

/** The time allowed for deleting a pod. A DataPolicy blocks the deletion of a leader until the switchover is done. */
const DELETE_TIMEOUT_MS = 60_000;

async function previousRevision({ client }: Context, set: StatefulSet): Promise<unknown> {
  const { items } = await client.list<ControllerRevision>({
    ...CONTROLLER_REVISIONS,
    namespace: set.metadata.namespace ?? '',
  });
  const own = items.filter((each) => isOwnedBy(each, set)).toSorted((a, b) => Number(a.revision) - Number(b.revision));
  const previous = own.at(-2);
  if (previous === undefined) throw new Error(`${set.metadata.name} has only one revision`);
  return previous.data;
}

async function patchFor(
  context: Context,
  database: Database,
  set: StatefulSet,
  step: Exclude<OperationStep, { target: unknown }>,
) {
  switch (step.do) {
    case 'roll':
      return {
        spec: {
          template: { spec: { containers: [{ name: containerFor(set, database.profile)?.name, image: step.image }] } },
        },
      };
    case 'restart': {
      const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date(context.clock.now()).toISOString() };
      return { spec: { template: { metadata: { annotations } } } };
    }
    case 'undo':
      return previousRevision(context, set);
    case 'scale':
      return { spec: { replicas: step.replicas } };
    case 'annotate':
      return { metadata: { annotations: step.annotations } };
  }
}

async function deletePod(context: Context, database: Database, name: string, force: boolean): Promise<void> {
  const { namespace, pods } = database;
  const uid = pods.get(namespace, name)?.metadata.uid;
  const refusal = await waitOut(context, { isOver: after(context, DELETE_TIMEOUT_MS), everyMs: 1000 }, () =>
    context.client.delete({ ...PODS, namespace }, name, force ? { gracePeriodSeconds: 0 } : {}).then(
      () => undefined,
      (error: Error) => error,
    ),
  );
  if (refusal !== undefined) throw refusal;
  await waitOut(
    context,
    { isOver: after(context, DELETE_TIMEOUT_MS) },
    () => pods.get(namespace, name)?.metadata.uid === uid || undefined,
  );
}

/** Carries out one step. `targets` are the pods or nodes that it names. Rejects if the cluster refuses the step. */
export async function operate(
  context: Context,
  database: Database,
  step: OperationStep,
  targets: readonly string[],
): Promise<void> {
  const { client, clock } = context;
  if (step.do === 'drain') {
    for (const node of targets)
      await drain(client, clock, node, { force: true, deleteEmptyDirData: true, timeoutMs: step.timeoutMs });
  } else if (step.do === 'delete-pod') {
    await Promise.all(targets.map((pod) => deletePod(context, database, pod, step.force)));
  } else {
    const { namespace, sets } = database;
    for (const set of step.do === 'scale' || step.do === 'annotate' ? sets.slice(0, 1) : sets) {
      const patch = await patchFor(context, database, set, step);
      const { metadata } = await client.patch(
        { ...STATEFUL_SETS, namespace },
        set.metadata.name ?? '',
        'strategic',
        patch,
      );
      const isStale = () =>
        database.sets.some(
          (each) =>
            each.metadata.uid === metadata.uid && Number(each.metadata.generation) < Number(metadata.generation),
        );
      await waitOut(context, { isOver: () => false }, () => isStale() || undefined);
    }
  }
}
