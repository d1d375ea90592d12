// Chooses the hooks with which each kind of volume set is swapped.

import { failedTo } from '../../base/context.ts';
import { nameOf, putObject } from '../../workload/objects.ts';
import { migrationHooks } from '../migration/hooks.ts';
import type { SwapHooks } from '../swap/hooks.ts';
import type { WholeSet } from './set.ts';

const nothing = async (): Promise<void> => {};

/** For a set that replaces other volumes of the same workload. */
const SAME_WORKLOAD: SwapHooks = {
  others: [],
  ownClaims: (bindings) => bindings.map(({ claim }) => nameOf(claim)),
  outgoingSet: async (_, fields, backups) => ({ ...fields, ...backups, kind: 'workload' }),
  fits: () => true,
  hasRival: async () => false,
  afterRebind: async () => true,
  async start(context, { incoming }, manifests) {
    for (const each of manifests)
      await putObject(context, incoming.namespace, each).catch(
        failedTo(context, `${each.kind} ${nameOf(each)} could not be put back`),
      );
  },
  afterScaleBack: nothing,
  beforeRelease: nothing,
  beforeLeaving: nothing,
  hasWorkload: true,
};

export const hooksOf = (set: WholeSet): SwapHooks => (set.kind === 'migration' ? migrationHooks(set) : SAME_WORKLOAD);
