import type { KubeObject } from '../../schema/object.ts';
import type { Call } from '../network/network-client.ts';
import type { CheckerContext, CheckerDefinition } from './checker.ts';
import type { CallEntry } from './decisions.ts';
import { described, isTerminating, keyOfCall } from './facts.ts';
import { ownerOf } from './owners.ts';

/**
 * The resources whose object names are reused. A delete without a UID precondition could hit a newer object of the same
 * name.
 */
const COME_AGAIN: ReadonlySet<string> = new Set([
  'pods',
  'persistentvolumeclaims',
  'persistentvolumes',
  'volumeattachments',
]);

/**
 * Returns an owner of the object that exists and is not terminating, if there is one. The garbage collector must not
 * delete an object that has such an owner.
 */
function livingOwner({ history }: CheckerContext, object: KubeObject): KubeObject | undefined {
  for (const ref of object.metadata.ownerReferences ?? []) {
    const owner = ownerOf(history, object, ref);
    if (owner !== null && owner !== 'unknown' && !isTerminating(owner)) return owner;
  }
  return undefined;
}

/**
 * Checks a delete by the garbage collector. The object must have no living owner. The request must also have UID and
 * resourceVersion preconditions, because the object may have gained an owner since the collector read it.
 */
function collected(context: CheckerContext, { call }: CallEntry, object: KubeObject): void {
  const { uid, resourceVersion } = call.options?.preconditions ?? {};
  if (uid === undefined || resourceVersion === undefined) {
    context.violated(`${described(object)} was collected without a precondition on the evaluated version`);
  } else if (uid === object.metadata.uid && resourceVersion === object.metadata.resourceVersion) {
    const owner = livingOwner(context, object);
    if (owner !== undefined)
      context.violated(`${described(object)} is collected while its owner ${owner.metadata.name} exists`);
  }
}

/** Checks that the server applied a delete to the resourceVersion in its precondition, not to a later one. */
function carriedOut({ history, evaluated, violated }: CheckerContext, call: Call): void {
  const { resourceVersion } = call.options?.preconditions ?? {};
  if (resourceVersion === undefined) return;
  evaluated();
  const versions = history.versions(keyOfCall(call));
  const judged = versions.findIndex(({ revision }) => revision === Number(resourceVersion));
  const next = judged < 0 ? null : (versions[judged + 1]?.object ?? null);
  if (next !== null && !isTerminating(next))
    violated(`${described(next)} was deleted as it was @${resourceVersion}, and had changed since`);
}

export const V7: CheckerDefinition = {
  id: 'V7',
  title: 'controllers, the scheduler and agents delete only the objects that they evaluated',
  create(context) {
    const { history, evaluated, violated } = context;
    return {
      on(entry) {
        if (entry.kind === 'answered' && entry.call.verb === 'delete' && entry.answer.code === 0)
          carriedOut(context, entry.call);
        if (entry.kind !== 'call' || entry.call.verb !== 'delete' || entry.call.program === 'administrator') return;
        const { call } = entry;
        // S13 checks the StatefulSet controller's deletes.
        if (call.part === 'statefulset') return;
        const object = history.now(keyOfCall(call));
        if (object === null) return;
        evaluated();
        if (call.part === 'garbage-collector') collected(context, entry, object);
        else if (COME_AGAIN.has(call.target.resource) && call.options?.preconditions?.uid === undefined) {
          violated(
            `${call.program} ${call.part} deletes ${described(object)} by name only: the name may have been reused`,
          );
        }
      },
    };
  },
};
