import { causeForKinds } from '../../base/cause.ts';
import { conditionWith, lacksPods, podControllersOf } from '../../base/facts/workloads.ts';
import type { Subject } from '../../base/subject.ts';
import type { World } from '../../base/world.ts';
import { explainRejection } from '../admission.ts';

/** The API server's latest rejection of a controller's pods, unless a creation has succeeded since. */
function rejectionOf(controller: Subject, world: World): string | undefined {
  const object = world.find(controller)!;
  if (controller.kind === 'ReplicaSet') return conditionWith(object, 'ReplicaFailure', 'True')?.message;
  const events = world.events(controller.kind, controller.namespace, controller.name, object.metadata.uid);
  const failure = events.find((event) => event.reason === 'FailedCreate');
  const isOver = events.some((event) => event.reason === 'SuccessfulCreate' && event.at > (failure?.at ?? 0));
  return isOver || !lacksPods(controller, world)
    ? undefined
    : failure?.message.replace(/^(\(combined from similar events\): )?Error creating: /, '');
}

/** The API server rejects the pods of a workload other than a StatefulSet. */
export const workloadCreationRefused = causeForKinds(['Deployment', 'ReplicaSet', 'DaemonSet', 'Job'], {
  id: 'workload-creation-refused',
  applies(_, world, subject) {
    const [error] = podControllersOf(subject, world).flatMap((controller) => rejectionOf(controller, world) ?? []);
    return error === undefined ? null : explainRejection(error, subject, undefined, world);
  },
});
