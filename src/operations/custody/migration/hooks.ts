// What a swap does besides exchanging volumes, if its sets are on different sides of a migration.

import type { Context } from '../../base/context.ts';
import { nameOf } from '../../workload/objects.ts';
import { placeOf } from '../custodian.ts';
import { withStates } from '../decide.ts';
import { updateLedger } from '../ledger.ts';
import { isClaimOfAny } from '../swap/bindings.ts';
import type { SwapHooks } from '../swap/hooks.ts';
import { type MigrationSet, replacedIn, volumeNames } from '../volume-sets/set.ts';
import { reportAliases } from './aliases.ts';
import { keyOfObject } from './belongings.ts';
import { keepClaims, stopKeepingClaims } from './keep-claims.ts';
import { freeClaimNames, holdFormerNames } from './placeholders.ts';
import { hasSameLayout, liveRivals, passOnSuccessor } from './sides.ts';
import { closeExternal, departingSet, startSide } from './switch.ts';

async function beforeRelease(context: Context, set: MigrationSet): Promise<void> {
  if (set.phase === 'staged') return;
  const successor = placeOf({ namespace: set.namespace, workload: replacedIn(set) });
  await updateLedger(context, successor, (ledger) => withStates(ledger, volumeNames(set), undefined));
  await reportAliases(context, set);
  await stopKeepingClaims(context, set);
  await passOnSuccessor(context, set);
}

export function migrationHooks(set: MigrationSet): SwapHooks {
  const { own, replaces } = set.migration;
  const replicaSets = replaces.slice(1);
  const hasRival = async (context: Context): Promise<boolean> => (await liveRivals(context, set)).length > 0;
  return {
    // Replica sets go first, and then a primary that has another name.
    others: [...replaces, ...own]
      .reverse()
      .map(({ workload }) => workload)
      .filter((each) => keyOfObject(each) !== keyOfObject(set.workload)),
    ownClaims: (bindings) =>
      bindings
        .filter(({ volume }) => volume !== undefined)
        .map(({ claim }) => nameOf(claim))
        .filter((name) => !isClaimOfAny(replicaSets, name)),
    outgoingSet: (context, fields) => departingSet(context, set, fields),
    fits: (live) => hasSameLayout(set.workload, live),
    hasRival,
    async afterRebind(context, outgoing, mayHaveRival) {
      // A former workload that was recreated meanwhile may share its claim's name with the incoming one.
      const isContested = mayHaveRival && (await hasRival(context));
      if (!(await holdFormerNames(context, outgoing)) || isContested) return false;
      await freeClaimNames(context, set);
      return true;
    },
    async start(context, { outgoing }) {
      const isUndo = outgoing.phase === 'staged';
      if (!isUndo) await keepClaims(context, set);
      await startSide(context, set, outgoing);
    },
    afterScaleBack: (context, { outgoing }) => startSide(context, set, outgoing),
    beforeRelease: (context) => beforeRelease(context, set),
    beforeLeaving: (context) => closeExternal(context, set),
    hasWorkload: own.length > 0,
  };
}
