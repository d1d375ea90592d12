// A restore returns the data that was asked for. If it may return older, fewer or other data, it refuses.
import type { Context } from '../../base/context.ts';
import { shellQuote } from '../../base/text.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { isLater } from '../history/windows.ts';
import { isPartner } from '../joint.ts';
import { piecesOfLog } from '../log-pieces.ts';
import { recoverableFrom } from '../old-formats.ts';
import { isFromFuture } from '../retention.ts';
import type { StoredBackup } from '../stored.ts';
import { leaderChangeIn } from '../stored-log.ts';
import { checkNoVolatileRows } from '../volatile-rows.ts';
import { type Doubts, doubtsAbout } from './find.ts';
import type { Request } from './request.ts';

const LOG_FOLLOWS =
  'a backup that is named in full is restored as it was taken. For the later writes in its log, add --at with a time that "backup list" shows as recoverable';
const NO_DOUBTS: Doubts = { shortfalls: [], alternatives: [], loss: undefined };

function whyTimeIsMissed({ stored: { backup, address }, at, savesLog }: Request, pieces: readonly StoredBackup[]) {
  const { holdsUntil } = backup.status;
  if (pieces.length > 0 || savesLog || !isLater(at, recoverableFrom(backup))) return undefined;
  return `no log reaches ${at}, so the data would end at ${holdsUntil}. For that data: perdure restore ${shellQuote(address)}`;
}

/** @throws OperationError unless the user accepts other data */
export async function checkAskedFor(
  context: Context,
  request: Request,
  pieces: readonly StoredBackup[],
): Promise<void> {
  const { stored, options, isNamed, at, mode, part } = request;
  const { backup, address, store } = stored;
  const { testFailedAt, logTestFailedAt, holdsUntil } = backup.status;
  if (isPartner(backup)) return;
  const missed = whyTimeIsMissed(request, pieces);
  if (missed !== undefined) refuseUnlessAccepted(context, 'other-data', missed);
  const replayed = pieces.map((each) => each.backup);
  const reach = replayed.at(-1)?.status.holdsUntil ?? holdsUntil;
  const { shortfalls, alternatives, loss } = isNamed ? NO_DOUBTS : await doubtsAbout(request, options, reach);
  const change = leaderChangeIn(backup, replayed, at);
  const failure = testFailedAt && `${address} failed its test at ${testFailedAt}`;
  const isMisdated = !isNamed && isFromFuture(backup, context.clock.now());
  const reasons = [
    !isNamed && failure,
    ...shortfalls,
    isMisdated && `${address} is dated in the future, so it may not be the latest backup. To restore another, name it`,
    change?.hasLostWrites && change.text,
    pieces.length > 0 && logTestFailedAt && `the log after ${address} failed its test at ${logTestFailedAt}`,
  ].flatMap((each) => each || []);
  for (const each of alternatives) context.note(each);
  if (change?.hasLostWrites === false) context.note(change.text);
  if (loss !== undefined) context.warn('next-step', loss);
  // A test gives no client its data, and is how a failed backup is cleared.
  if (!mode.servesClients) return reasons.forEach((each) => void context.note(each));
  if (reasons.length > 0) refuseUnlessAccepted(context, 'other-data', reasons.join('; '));
  if (part === undefined) checkNoVolatileRows(context, backup, pieces.length > 0);
  if (isNamed && failure) context.warn('next-step', `${failure}. Check its data before clients connect`);
  const isAlone = isNamed && at === undefined && part === undefined;
  if (isAlone && (await piecesOfLog(store, backup)).length > 0) context.note(LOG_FOLLOWS);
}
