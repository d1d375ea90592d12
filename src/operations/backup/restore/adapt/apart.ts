import { type Context, OperationError } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { storesPeers } from '../../../databases/file-copies.ts';
import { withSourceUnreachable } from '../fence/names.ts';
import { readSource } from '../fence/source.ts';
import { type Draft, isMoved } from './draft.ts';

export const PEER_ADDRESSES = "its files may have the addresses of the source's members";

/** Returns the workload with its source's names unresolvable, and that source unless it is gone or is being replaced. */
export async function fenced(context: Context, { backup, choices, manifests, objects, set }: Draft) {
  if (!isMoved(backup, choices)) return { set, source: undefined };
  const { namespace: from } = backup.metadata;
  const { peers = [], sourceIsGone } = choices;
  const source = sourceIsGone ? undefined : await readSource(context, from, peers.length > 0 ? peers : manifests);
  return { set: withSourceUnreachable(set, objects, from, source), source };
}

export function hasPeerAddresses({ backup, choices, commands, profile }: Draft, set: StatefulSet): boolean {
  const isCopyOfFiles = commands === undefined && (backup.status.volumes?.length ?? 0) > 0;
  return isCopyOfFiles && isMoved(backup, choices) && storesPeers(set, profile);
}

/**
 * @param shares what the restored workload would share with its source
 * @param hasWrongAddress whether the user can correct one of them in the manifests
 * @throws OperationError unless there is nothing, or the source is gone
 */
export function checkApart({ backup, choices }: Draft, shares: readonly string[], hasWrongAddress = false): void {
  if (shares.length === 0 || choices.sourceIsGone) return;
  const { metadata, spec } = backup;
  const fix = hasWrongAddress ? "Correct the address in the backup's manifests, or in the Secret. " : '';
  throw new OperationError(
    `a copy of ${metadata.namespace}/${spec.statefulSet} could join or disturb it: ${shares.join('; ')}. Nothing was changed. ${fix}If the source and its state are gone or unreachable, pass --source-is-gone`,
  );
}

export function noteQuiet(context: Context, { move: { quiet } }: Draft): void {
  if (quiet?.toResume) context.note(`scheduled jobs are off in the copy. To turn them on, ${quiet.toResume}`);
}
