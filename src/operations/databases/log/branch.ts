// A server whose volume was rolled back writes other records at positions that the store already has. The store's log
// may therefore be continued only if the server still has the same bytes at its end. Otherwise the next backup begins a
// branch: a log with an ID of its own.
import { parseTime } from '../../../base/time.ts';
import type { LogCommands } from '../backup-profile.ts';
import type { LogLeader, ReadSpan, StoredEnd } from './method.ts';
import { follows, isAfter, type LogSpan, type Mark, spanUntil } from './span.ts';

export const branchAt = ({ database, time }: Mark): string => `${database}_branch${parseTime(time)}`;

/** Adds the digest of the server's log at the end of this span. It is empty if the server no longer has that log. */
export async function withDigest(member: LogLeader, { digest }: LogCommands, span: LogSpan): Promise<LogSpan> {
  const { marked, to } = span;
  return digest === undefined ? span : { ...span, digest: (await member.text(digest, { marked, to })).trim() };
}

/** Whether the server's log at `mark` can be stored with these backups and pieces, which were listed before the mark. */
export async function isSameBranch(
  { member, log, readSpan }: { readonly member: LogLeader; readonly log: LogCommands; readonly readSpan: ReadSpan },
  ends: readonly StoredEnd[],
  mark: Mark,
): Promise<boolean> {
  const now = spanUntil(mark.oldest, mark);
  if (ends.some((each) => isAfter(each, now))) return false;
  const [last] = ends.filter((each) => follows(each, now)).sort((a, b) => b.term - a.term || b.to - a.to);
  // Log that the server has dropped is never continued, so it cannot be mixed with another branch.
  if (last === undefined || last.to < mark.oldest) return true;
  const stored = await readSpan(last.name);
  if (stored === undefined) return false;
  // Only some logs have a digest.
  if (stored.digest === undefined) return true;
  return stored.digest !== '' && (await withDigest(member, log, stored)).digest === stored.digest;
}
