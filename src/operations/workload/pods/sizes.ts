// Fits a helper pod into a quota that has no room for a second pod of the member's size.
import { formatQuantity, quantityMilli, quantityOf, quantityOfMilli, quantityValue } from '../../../base/quantity.ts';
import type { KubeObject } from '../../../schema/object.ts';

type Amounts = Readonly<Record<string, string>>;
interface Sized {
  readonly resources?: { readonly requests?: Amounts; readonly limits?: Amounts };
}

const SHARES = [1, 1 / 2, 1 / 4, 1 / 8, 1 / 16, 0];
const LEAST_MILLICORES = 100;
const LEAST_MEBIBYTES = 128;
/** The limits at which shrinking pauses. MySQL needs the first to initialize a volume. */
const MEMORY_FLOORS = [384, 192, LEAST_MEBIBYTES];
const LEAST: Amounts = { cpu: `${LEAST_MILLICORES}m`, memory: `${LEAST_MEBIBYTES}Mi` };
/** With less, the agent could be killed in the middle of a transfer that the API server would have carried. */
export const AGENT_MEBIBYTES = 384;
const FOR_AGENT: Amounts = { cpu: '500m', memory: `${AGENT_MEBIBYTES}Mi` };

function shareOf({ cpu, memory, ...rest }: Amounts, share: number, floor = LEAST_MEBIBYTES): Amounts {
  const scaled = (amount: number, least: number): number => Math.min(amount, Math.max(least, amount * share));
  const mebibytes = memory && Math.floor(scaled(quantityValue(memory) / 2 ** 20, floor));
  return {
    ...rest,
    ...(cpu && { cpu: formatQuantity(quantityOfMilli(Math.floor(scaled(quantityMilli(cpu), LEAST_MILLICORES)))) }),
    ...(mebibytes && { memory: formatQuantity(quantityOf(mebibytes * 2 ** 20, 'BinarySI')) }),
  };
}

function resized(pod: KubeObject, requestShare: number, limitShare: number, floor: number): KubeObject {
  const resize = ({ resources, ...container }: Sized): Sized => {
    // As a last resort, also replace the defaults of a LimitRange.
    const capsMemory = requestShare === 0 && limitShare < 1;
    const defaults = { ...(limitShare === 0 && LEAST), ...(capsMemory && { memory: `${floor}Mi` }) };
    const limits = { ...defaults, ...resources?.limits };
    const requestFloor = requestShare === 0 ? LEAST_MEBIBYTES : floor;
    const requests = shareOf({ ...limits, ...resources?.requests }, requestShare, requestFloor);
    return { ...container, resources: { ...resources, requests, limits: shareOf(limits, limitShare, floor) } };
  };
  const { containers, initContainers, resources: _, ...spec } = pod.spec;
  return {
    ...pod,
    spec: { ...spec, containers: containers.map(resize), initContainers: initContainers?.map(resize) },
  };
}

/**
 * Returns the pod, and then ever smaller variants. Requests shrink before limits do, because a load that exceeds its
 * limit is killed. Each size is also offered with proportional requests, which a LimitRange may demand.
 */
export function bySize(pod: KubeObject): readonly KubeObject[] {
  const downTo = (floor: number): readonly KubeObject[] =>
    SHARES.flatMap((share) => [resized(pod, 0, share, floor), resized(pod, share, share, floor)]);
  const all = [pod, ...MEMORY_FLOORS.flatMap(downTo)];
  return [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
}

function limitedTo(limits: Amounts, pod: KubeObject, quotas: readonly KubeObject[]): KubeObject {
  const isCounted = ([name]: readonly string[]): boolean => quotas.some(({ spec }) => spec?.hard?.[`limits.${name}`]);
  const counted = Object.entries(limits).filter(isCounted);
  if (counted.length === 0) return pod;
  const shrink = ({ resources, ...container }: Sized): Sized => ({
    ...container,
    resources: {
      requests: shareOf({ ...resources?.limits, ...resources?.requests }, 0),
      limits: { ...resources?.limits, ...Object.fromEntries(counted) },
    },
  });
  return { ...pod, spec: { ...pod.spec, containers: pod.spec.containers.map(shrink) } };
}

/** Variants of a pod that leave room for others, and then the pod. They lower only the limits that a quota counts. */
export const leavingRoom = (pod: KubeObject, quotas: readonly KubeObject[]): ReadonlySet<KubeObject> =>
  new Set([limitedTo(FOR_AGENT, pod, quotas), limitedTo(LEAST, pod, quotas), pod]);

/** Changes to a Job's usual limits, largest first. Too little CPU only slows it, so that is given up before memory. */
export const JOB_LIMITS: readonly Amounts[] = [undefined, '512Mi', '384Mi', '256Mi'].flatMap((memory) =>
  [undefined, '500m', '100m'].map((cpu) => ({ ...(cpu && { cpu }), ...(memory && { memory }) })),
);
