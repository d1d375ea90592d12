import { isAvailable, isReady, isTerminating } from '../../api/shared/pod-state.ts';
import type { Pod } from '../framework/objects.ts';
import { share } from '../framework/share.ts';
import type { Place, Places } from './places.ts';
import { isUpdated } from './pod.ts';
import { type DaemonSet, minReadySecondsOf } from './types.ts';

export interface Observed {
  readonly set: DaemonSet;
  /** Hash of the current template. */
  readonly hash: string;
  readonly places: Places;
  /**
   * Returns how long to wait before a node's failed pod may be deleted and replaced. Returns 0 if the backoff has
   * expired.
   */
  readonly failureWaitMs: (node: string) => number;
}

export interface Plan {
  /** Nodes on which to create a pod. */
  readonly create: readonly string[];
  readonly delete: readonly Pod[];
  /** The pods in `delete` that have failed or succeeded. */
  readonly ended: readonly Pod[];
  readonly requeueAfterMs: number | null;
}

/** Decides the next step for a DaemonSet (upstream: pkg/controller/daemon, updateDaemonSet). */
export function decide(observed: Observed, now: number): Plan {
  const plan = manage(observed, now);
  const idle = plan.create.length === 0 && plan.delete.length === 0;
  if (!idle || observed.set.spec.updateStrategy?.type === 'OnDelete') return plan;
  const { maxSurge, maxUnavailable } = limitsOf(observed);
  return {
    ...plan,
    ...(maxSurge === 0 ? replaced(observed, maxUnavailable, now) : surged(observed, maxSurge, now)),
  };
}

/**
 * Resolves maxSurge and maxUnavailable to pod counts. A percentage refers to the number of nodes that should run a pod,
 * and is rounded up.
 */
function limitsOf({ set, places }: Observed): { readonly maxSurge: number; readonly maxUnavailable: number } {
  const wanted = places.nodes.filter((place) => place.wanted).length;
  const { maxSurge = 0, maxUnavailable = 0 } = set.spec.updateStrategy?.rollingUpdate ?? {};
  const surge = share(maxSurge, wanted, 'up');
  const unavailable = share(maxUnavailable, wanted, 'up');
  return { maxSurge: surge, maxUnavailable: surge === 0 && unavailable === 0 ? 1 : unavailable };
}

const allowsSurge = ({ spec }: DaemonSet): boolean =>
  spec.updateStrategy?.type !== 'OnDelete' && share(spec.updateStrategy?.rollingUpdate?.maxSurge ?? 0, 1, 'up') > 0;

/** Creates missing pods and deletes extra ones, so that each eligible node has one. */
function manage(observed: Observed, now: number): Plan {
  const create: string[] = [];
  const remove: Pod[] = [];
  const ended: Pod[] = [];
  const waits: number[] = [];
  for (const { node, wanted, mayStay, pods } of observed.places.nodes) {
    if (!mayStay) {
      remove.push(...pods.filter((pod) => !isTerminating(pod)));
      continue;
    }
    if (pods.length === 0) {
      if (wanted) create.push(node);
      continue;
    }
    const running: Pod[] = [];
    for (const pod of pods) {
      if (isTerminating(pod)) continue;
      const phase = pod.status?.phase;
      if (phase !== 'Failed' && phase !== 'Succeeded') {
        running.push(pod);
        continue;
      }
      const waitMs = phase === 'Failed' ? observed.failureWaitMs(node) : 0;
      if (waitMs > 0) waits.push(waitMs);
      else ended.push(pod);
    }
    if (!allowsSurge(observed.set)) remove.push(...running.slice(1));
    else if (running.length > 1) remove.push(...beyondSurge(observed, running, now));
    else if (running.length === 0 && wanted) create.push(node);
  }
  return {
    create,
    delete: [...ended, ...remove, ...observed.places.stranded],
    ended,
    requeueAfterMs: waits.length === 0 ? null : Math.min(...waits),
  };
}

/** Returns a node's excess pods when surge is allowed. A Ready old pod is kept until the new one is available. */
function beyondSurge({ set, hash }: Observed, running: readonly Pod[], now: number): readonly Pod[] {
  const isNew = (pod: Pod): boolean => isUpdated(set, pod, hash);
  const newest = running.find(isNew);
  const old = running.find((pod) => !isNew(pod));
  const others = running.filter((pod) => pod !== newest && pod !== old);
  if (newest === undefined || old === undefined) return others;
  const isReplaced = !isReady(old) || isAvailable(newest, minReadySecondsOf(set), now);
  return isReplaced ? [...others, old] : others;
}

/**
 * Returns the node's updated pod and its outdated pod, ignoring terminating pods. Returns null if the node has more
 * than one pod of either sort.
 */
function pairOn({ set, hash }: Observed, { pods }: Place): { readonly newer?: Pod; readonly older?: Pod } | null {
  const staying = pods.filter((pod) => !isTerminating(pod));
  const [newer, ...moreNew] = staying.filter((pod) => isUpdated(set, pod, hash));
  const [older, ...moreOld] = staying.filter((pod) => !isUpdated(set, pod, hash));
  if (moreNew.length > 0 || moreOld.length > 0) return null;
  return { ...(newer && { newer }), ...(older && { older }) };
}

/** Nodes that take part in an update: those that should run a pod or already have one. */
const concerned = ({ places }: Observed): readonly Place[] =>
  places.nodes.filter(({ wanted, pods }) => wanted || pods.length > 0);

/** Deletes old pods so that they are replaced: unavailable ones immediately, the others within maxUnavailable. */
function replaced(observed: Observed, maxUnavailable: number, now: number): Pick<Plan, 'delete'> {
  const serves = (pod: Pod): boolean => isAvailable(pod, minReadySecondsOf(observed.set), now);
  const free: Pod[] = [];
  const candidates: Pod[] = [];
  let unavailable = 0;
  for (const place of concerned(observed)) {
    const { newer, older } = pairOn(observed, place) ?? {};
    if (older !== undefined && newer === undefined) {
      if (serves(older)) {
        candidates.push(older);
        continue;
      }
      free.push(older);
    }
    if (newer === undefined || older !== undefined || !serves(newer)) unavailable++;
  }
  return { delete: [...free, ...candidates.slice(0, Math.max(0, maxUnavailable - unavailable))] };
}

/** Creates new pods next to old ones, and deletes each old pod once the new one is available. */
function surged(observed: Observed, maxSurge: number, now: number): Pick<Plan, 'create' | 'delete'> {
  const serves = (pod: Pod): boolean => isAvailable(pod, minReadySecondsOf(observed.set), now);
  const [free, candidates]: [string[], string[]] = [[], []];
  const [remove, misplaced]: [Pod[], Pod[]] = [[], []];
  let surge = 0;
  let available = 0;
  for (const place of concerned(observed)) {
    const pair = pairOn(observed, place);
    if (pair === null) {
      surge++;
      continue;
    }
    const { newer, older } = pair;
    const serving = older ?? newer;
    if (serving !== undefined && serves(serving)) available++;
    if (older === undefined) continue;
    if (newer !== undefined) {
      if (serves(newer)) remove.push(older);
      else surge++;
    } else if (place.wanted) (serves(older) ? candidates : free).push(place.node);
    else (serves(older) ? misplaced : remove).push(older);
  }
  // `misplaced` holds the available pods on nodes that should no longer run a pod. Delete these pods only while the
  // DaemonSet has more available pods than it needs.
  const wanted = observed.places.nodes.filter((place) => place.wanted).length;
  return {
    create: [...free, ...candidates.slice(0, Math.max(0, maxSurge - surge))],
    delete: [...remove, ...misplaced.slice(0, Math.max(0, available - wanted))],
  };
}
