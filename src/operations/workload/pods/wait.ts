import { humanDuration, parseTime } from '../../../base/time.ts';
import type { Target } from '../../../client/client.ts';
import type { ExecRequest } from '../../../client/exec.ts';
import { EVENTS, PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError, pause } from '../../base/context.ts';
import type { Pod } from '../../base/observed.ts';
import { nullIfMissing, readOne } from '../../base/reads.ts';
import { explain, observe, type Subject, summary } from '../../why/index.ts';
import { claimIn, podsIn } from './claims.ts';
import { isNodeDown, whyStopUnconfirmed } from './dead-nodes.ts';
import { HelperLost, isLost } from './lost.ts';
import { awaitsContainers, type PodEvent, type PodState, stateOf } from './stuck.ts';

/**
 * Polling starts at a short interval and then slows down. Some callers keep a database member stopped while they wait,
 * so noticing the result early shortens the downtime.
 */
const [FIRST_POLL_MS, POLL_MS] = [25, 500];
/** The timeout for work that the control plane does by itself. */
const SOON_MS = 5 * 60_000;
const MOUNT_POLL_MS = 20_000;
/** A node is looked at once a deletion has taken this much longer than its grace period. */
const OVERDUE_MS = 5000;
/** How long a pod may outlive its grace period if a later step needs its volumes, and if none does. */
const [STUCK_MS, CLEAN_UP_MS] = [3 * 60_000, 60_000];
const LOG_LINES = 5;
/**
 * A pod's claims are created before the pod, so their events can be slightly older than the pod. Events up to this much
 * older are still used to explain the pod's state.
 */
const CLAIMS_FIRST_MS = 5000;

/** Makes `until` stop polling. The `holds` callback throws this error when further waiting cannot help. */
class Hopeless extends OperationError {}

/**
 * Polls until `holds` returns true. A `Hopeless` error ends the wait at once. After any other error the polling
 * continues, and the last such error is included in the timeout message.
 */
export async function until(
  context: Context,
  what: string,
  holds: () => Promise<boolean>,
  withinMs = SOON_MS,
): Promise<void> {
  const end = context.clock.monotonic() + withinMs;
  let last = '';
  for (let pauseMs = FIRST_POLL_MS; ; pauseMs = Math.min(POLL_MS, Math.ceil(pauseMs * 1.5))) {
    const done = await holds().catch((error: Error) => {
      if (error instanceof Hopeless || error instanceof HelperLost) throw error;
      last = ` (${error.message})`;
      return false;
    });
    if (done) return;
    if (context.clock.monotonic() > end)
      throw new OperationError(`timed out after ${humanDuration(withinMs)} waiting until ${what}${last}`);
    await pause(context, pauseMs);
  }
}

/** Only a dead node could confirm that an object is gone. */
class NodeDown extends Hopeless {}

/** The pods that must end before this pod or claim is gone. */
async function podsHolding(context: Context, { resource, namespace = '' }: Target, object: KubeObject) {
  if (resource === 'pods') return [object as unknown as Pod];
  if (resource !== 'persistentvolumeclaims') return [];
  return (await podsIn(context, namespace)).filter((pod) => claimsOf(pod).includes(object.metadata.name ?? ''));
}

const isOverdue = ({ clock }: Context, { metadata }: Pick<KubeObject, 'metadata'>, byMs = OVERDUE_MS): boolean =>
  clock.now() > parseTime(metadata.deletionTimestamp) + byMs;

/**
 * Waits until a deleted object is gone. `patience` returns how long a pod may outlive its grace period.
 * @throws OperationError at once if it waits for a node that is not Ready
 */
export function untilGone(
  context: Context,
  target: Target,
  name: string,
  withinMs?: number,
  patience = () => STUCK_MS,
): Promise<void> {
  const began = context.clock.monotonic();
  const isGone = async (): Promise<boolean> => {
    const object = await context.client.get<KubeObject>(target, name).catch(nullIfMissing);
    if (object === null) return true;
    const holding =
      context.interrupt?.aborted || isOverdue(context, object) ? await podsHolding(context, target, object) : [];
    const overdue = holding.filter((pod) => isOverdue(context, pod));
    const why = await whyStopUnconfirmed(context, overdue);
    if (why !== undefined) throw new NodeDown(why);
    const stuck = overdue.find((pod) => isOverdue(context, pod, patience()));
    // The deletion time is the API server's, and this host's clock may be ahead of it.
    const hasWaited = context.clock.monotonic() - began >= patience() / 2;
    if (stuck === undefined || !hasWaited) return false;
    throw new NodeDown(
      `node ${stuck.spec.nodeName} has not stopped ${stuck.metadata.name}. Check that node and its disks`,
    );
  };
  return until(context, `${target.resource}/${name} in ${target.namespace} is gone`, isGone, withinMs);
}

/** Like `untilGone`, for clean-up. What a dead or slow node holds is left for Kubernetes, and after Ctrl-C at once. */
export const untilCleanedUp = (context: Context, target: Target, name: string, withinMs?: number): Promise<void> =>
  untilGone(context, target, name, withinMs, () => (context.interrupt?.aborted ? 0 : CLEAN_UP_MS)).catch(
    (error: unknown) => {
      if (!(error instanceof NodeDown)) throw error;
      context.warn(
        'left-behind',
        `${target.resource}/${name} goes only when its node returns or is deleted: ${error.message}`,
      );
    },
  );

/** Waits for a pod's IP address. */
export async function addressOf(context: Context, namespace: string, name: string): Promise<string> {
  let address = '';
  await until(context, `${name} has an address`, async () => {
    address = (await context.client.get<KubeObject>({ ...PODS, namespace }, name)).status.podIP ?? '';
    return address !== '';
  });
  return address;
}

interface PodWait {
  readonly namespace: string;
  readonly name: string;
  /** The pod's StatefulSet, which is examined if the pod is missing. */
  readonly owner?: string | undefined;
  /** The pod has been created, and nothing replaces it if it is deleted. */
  readonly isHelper?: boolean;
  readonly withinMs: number;
  /** How long the pod may stay blocked, for example as unschedulable, before the wait fails. */
  readonly patienceMs: number;
  holds(pod: Pod): boolean;
}

/** Whether a pod runs this container. Admission may have added others, which can start earlier. */
export const runs =
  (container: string) =>
  ({ status }: Pod): boolean =>
    status.containerStatuses?.some(({ name, state }) => name === container && state?.running !== undefined) ?? false;

const claimsOf = (pod: Pod | null): readonly string[] =>
  (pod?.spec.volumes ?? []).flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);

/**
 * Returns the events about a pod and its unbound claims, or null if events cannot be read. Old events are left out,
 * because they are about objects of the same name from an earlier restore.
 */
async function eventsOf(context: Context, { namespace, name }: PodWait, pod: Pod): Promise<readonly PodEvent[] | null> {
  const list = await context.client.list<KubeObject>({ ...EVENTS, namespace }).catch(() => null);
  if (list === null) return null;
  const subjects = new Map<string, PodEvent['about']>([[name, 'pod']]);
  for (const each of claimsOf(pod)) {
    // A claim that cannot be read may be the cause, so its events count.
    const claim = await claimIn(context, namespace, each).catch(() => null);
    if (claim?.status?.phase !== 'Bound') subjects.set(each, claim?.spec.dataSource ? 'clone' : 'claim');
  }
  const since = parseTime(pod.metadata.creationTimestamp) - CLAIMS_FIRST_MS;
  const isRecent = ({ lastTimestamp, eventTime }: KubeObject): boolean =>
    !(parseTime(String(lastTimestamp ?? eventTime)) < since);
  return list.items.filter(isRecent).flatMap(({ involvedObject, reason, message, count }) => {
    const about = subjects.get((involvedObject as { name: string }).name);
    return about === undefined
      ? []
      : { reason: String(reason), message: String(message), count: Number(count ?? 1), about };
  });
}

/**
 * Explains why a pod is stuck. The text has the cause that `perdure why` finds, the end of the log, and advice for
 * volume problems.
 */
async function explained(
  context: Context,
  wait: Pick<PodWait, 'namespace' | 'name' | 'owner'>,
  pod: Pod | null,
  { reason, container }: PodState,
) {
  const { client, clock } = context;
  const { namespace, name, owner } = wait;
  const subject: Subject =
    pod === null && owner !== undefined
      ? { kind: 'StatefulSet', namespace, name: owner }
      : { kind: 'Pod', namespace, name };
  // These reads only add detail, so one that fails is left out.
  const chain = await observe(client, subject)
    .then((observed) => explain(subject, observed, clock.now()))
    .catch(() => null);
  const lines = [`${namespace}/${name} does not start: ${reason}`];
  if (chain !== null && chain.findings.length > 0) lines.push(`Cause: ${summary(chain)}`);
  // The failure is reported with whatever details can be read.
  const log =
    container && (await client.logs?.({ namespace, pod: name, container, tailLines: LOG_LINES }).catch(() => ''));
  if (log?.trim())
    lines.push(
      'The end of its log:',
      ...log
        .trimEnd()
        .split('\n')
        .map((line) => `  ${line}`),
    );
  for (const claim of claimsOf(pod)) {
    const found = await claimIn(context, namespace, claim).catch(() => null);
    if (found?.status?.phase !== 'Pending') continue;
    const kind = found.spec.storageClassName ? `of class ${found.spec.storageClassName}` : 'without a class';
    lines.push(`Claim ${claim} ${kind} has no volume. To use another class, pass --storage-class NAME.`);
  }
  return lines.join('\n');
}

/** A pod without a readiness probe is Ready between its crashes. @throws OperationError with its log, if it is crashing */
export async function checkNotCrashing(
  context: Context,
  { namespace, pod: name, container = '' }: Omit<ExecRequest, 'command'>,
): Promise<void> {
  // If the pod cannot be read, the caller's own error stands.
  const pod = await readOne(context.client, 'Pod', namespace, name).catch(() => null);
  if (!pod?.status.containerStatuses?.some((each) => each.name === container && each.restartCount > 1)) return;
  const found = { state: 'failed', reason: `container ${container} is in a crash loop`, container } as const;
  throw new OperationError(await explained(context, { namespace, name }, pod, found));
}

/** Waits for a pod, and gives up early, with the cause, if it crashes or stays blocked. */
export async function untilPod(context: Context, wait: PodWait): Promise<void> {
  const { client, clock } = context;
  const { namespace, name, withinMs, patienceMs } = wait;
  const began = clock.monotonic();
  let unblockedAt = began;
  let told = '';
  let readAt = began;
  let events: readonly PodEvent[] | null = [];
  const look = async (): Promise<boolean> => {
    const pod = await readOne(client, 'Pod', namespace, name).catch(nullIfMissing);
    if (wait.isHelper && isLost(pod)) throw new HelperLost(name);
    if (pod !== null && wait.holds(pod)) return true;
    const now = clock.monotonic();
    if (pod !== null && now - began > OVERDUE_MS && (await isNodeDown(context, pod))) {
      if (wait.isHelper) throw new HelperLost(name, undefined, pod.spec.nodeName);
      context.warn('next-step', `${name} cannot start while its node ${pod.spec.nodeName} is down or unreachable`);
    }
    const isLate = now - unblockedAt > patienceMs;
    // Only events distinguish a failing mount from a slow start, so read them now and then while that is open.
    const isMounting = pod !== null && awaitsContainers(pod);
    if (pod !== null && (isLate || (isMounting && now - readAt > MOUNT_POLL_MS)))
      [events, readAt] = [await eventsOf(context, wait, pod), now];
    else if (!isMounting) events = [];
    // Allow a blocked pod more time if events cannot be read. Without them, a volume that is being provisioned slowly
    // looks the same as one that will never be provisioned.
    const isDue = isLate && (events !== null || now - unblockedAt > SOON_MS);
    const found = stateOf(pod, events ?? []);
    if (found.state === 'starting') unblockedAt = now;
    if (found.state === 'failed' || (found.state === 'blocked' && isDue) || now - began > withinMs)
      throw new Hopeless(await explained(context, wait, pod, found));
    if (found.reason !== told) context.report({ kind: 'waiting', reason: found.reason });
    told = found.reason;
    return false;
  };
  await until(context, `pod ${namespace}/${name} has started`, look, withinMs + SOON_MS);
}
