import type { Checker, CheckerDefinition } from '../checker.ts';
import {
  annotationOf,
  isMember,
  isOrdered,
  isReady,
  isTerminating,
  isWell,
  OPT_IN_STUCK,
  ordinalsOf,
  podKey,
} from '../facts.ts';
import { updateDelete } from '../update-deletes.ts';

/**
 * Checks the `perdure.dev/stuck-rollout` opt-in. When an unhealthy pod blocks the rollout of an OrderedReady set, the
 * controller may replace pods out of order, but only pods that were never Ready, and only one at a time.
 */
export const NEVER_READY: CheckerDefinition = {
  id: 'O1',
  title: 'a blocked OrderedReady StatefulSet replaces only pods that were never Ready, one at a time',
  create({ history, decisions, evaluated, violated }): Checker {
    return {
      on(entry) {
        const update = updateDelete(decisions, entry);
        if (update === null) return;
        const { decision, name } = update;
        const { set, nowMs } = decision;
        if (annotationOf(set, OPT_IN_STUCK) !== 'replace-never-ready' || !isOrdered(set)) return;
        const names = ordinalsOf(set).map((ordinal) => `${set.metadata.name}-${ordinal}`);
        const inTurn = decision.sometime((pods) =>
          names.every((one) => {
            const pod = pods.get(one);
            return pod !== undefined && isWell(set, pod, nowMs);
          }),
        );
        if (inTurn) return;
        evaluated();
        const key = podKey(set.metadata.namespace ?? '', name);
        const victim = history.now(key);
        // Ignore a delete whose resourceVersion precondition is stale, because the API server rejects it.
        const asSeen = entry.kind === 'call' ? entry.call.options?.preconditions?.resourceVersion : undefined;
        if (asSeen !== undefined && asSeen !== victim?.metadata.resourceVersion) return;
        const lives = history.versions(key).flatMap(({ object }) => object ?? []);
        if (lives.some((state) => state.metadata.uid === victim?.metadata.uid && isReady(state))) {
          violated(`${set.metadata.name} replaced ${name} out of order, which has been Ready before`);
        }
        const alone = decision.sometime((pods) =>
          names.every((one) => {
            const pod = pods.get(one);
            return one === name || pod === undefined || !isMember(set, pod) || !isTerminating(pod);
          }),
        );
        if (!alone) violated(`${set.metadata.name} replaced ${name} out of order while another member was terminating`);
      },
    };
  },
};
