// Explains why a command in a pod was killed. A failed restore or migration deletes its pods, so the user cannot look later.

import { EVENTS, PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import type { Pod } from '../../base/observed.ts';
import { whyCannotStop } from './dead-nodes.ts';

/** Matches the error of a command that received SIGKILL or SIGTERM. */
const KILLED = /(exit code|exited with status) (137|143)\b/;

function causesOf({ metadata, status }: Pod, events: readonly KubeObject[]): readonly string[] {
  const ofProbes = events
    .filter(({ involvedObject }) => (involvedObject as { uid?: string }).uid === metadata.uid)
    .flatMap(({ reason, message }) => (reason === 'Killing' && /probe/.test(`${message}`) ? `${message}` : []));
  const ofMemory = (status.containerStatuses ?? [])
    .filter(({ state, lastState }) => (state?.terminated ?? lastState?.terminated)?.reason === 'OOMKilled')
    .map(({ name }) => `Container ${name} ran out of memory`);
  return [...ofProbes, ...ofMemory].map((cause) => `pod/${metadata.name}: ${cause}`);
}

/** If `error` says that a command was killed, adds what is known about the chosen pods to its message. */
export async function explainKill(
  context: Context,
  namespace: string,
  isChosen: (pod: string) => boolean,
  error: unknown,
): Promise<void> {
  if (!(error instanceof Error) || !KILLED.test(error.message)) return;
  // These only add to the error.
  const [pods, events] = await Promise.all(
    [PODS, EVENTS].map((resource) =>
      context.client.list<KubeObject>({ ...resource, namespace }).catch(() => undefined),
    ),
  );
  const own = (pods?.items ?? []).filter(({ metadata }) => isChosen(metadata.name ?? '')) as unknown as readonly Pod[];
  const causes = own.flatMap((pod) => causesOf(pod, events?.items ?? []));
  // A node that cannot be read is not named.
  const ofNode = causes.length === 0 && (await whyCannotStop(context, own).catch(() => undefined));
  if (ofNode) causes.push(ofNode);
  error.message += `\nThe command was killed. ${causes.join('; ') || "Check the container's memory limit and liveness probe"}`;
}
