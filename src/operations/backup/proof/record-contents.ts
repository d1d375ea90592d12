import type { Context } from '../../base/context.ts';
import { listed } from '../../base/text.ts';
import { reportPartial } from '../../custody/risks.ts';
import type { Survey } from '../../workload/survey.ts';
import { rowsOf } from '../../workload/transfer/member.ts';
import { CommandFailed } from '../../workload/transfer/transfer.ts';
import type { Contents, Reading } from '../format.ts';
import type { Source } from '../source.ts';
import { contentsOf, countedIn } from './contents.ts';

export const NOT_COUNTED: Contents = { unknown: 'the backup was taken with --no-counts' };

export function surveyedContents(context: Context, survey: Survey | null): Contents {
  const { identity, altered = [] } = survey ?? {};
  const surveyed = {
    ...(identity !== undefined && { identity }),
    ...(altered.length > 0 && { altered: listed(altered) }),
  };
  if (altered.length > 0)
    reportPartial(context, `this backup cannot be verified, because it does not preserve ${surveyed.altered}`);
  return surveyed;
}

export function countedContents(context: Context, rows: readonly (readonly string[])[]): Contents {
  const objects = countedIn(rows);
  const unread = objects.filter((each) => each.unread).map(({ name }) => name);
  if (unread.length > 0)
    reportPartial(
      context,
      `the source could not read ${listed(unread, 8)}. Unless that was only locked or closed to connections, it is corrupt, and so is this backup`,
    );
  return contentsOf(objects);
}

/**
 * Starts recording a summary of the source database's contents. After the copy, call the returned function to get the
 * summary.
 */
export async function recordContents(
  context: Context,
  { commands, member }: Source,
  survey: Survey | null,
  {
    counts = true,
    valueChecksums,
  }: { readonly counts?: boolean | undefined; readonly valueChecksums?: boolean | undefined },
): Promise<() => Promise<Contents>> {
  const surveyed = surveyedContents(context, survey);
  if (!counts) return async () => ({ ...surveyed, ...NOT_COUNTED });
  const unknown = (error: unknown): Contents => {
    if (!(error instanceof CommandFailed)) throw error;
    context.harm(
      'wrong-result',
      `a restore will have nothing to compare with, because the source could not be read: ${error.message}`,
    );
    return { ...surveyed, unknown: 'the source could not be read' };
  };
  const counted = (text: string): Contents => ({ ...surveyed, ...countedContents(context, rowsOf(text)) });
  const announce = (): void =>
    context.report({ kind: 'step', step: 'count', description: 'record what the source holds' });
  const { count, read } = commands.fromLeader;
  if (count !== undefined)
    return () => {
      announce();
      return member
        .text(count, { state: survey?.state ?? '', checksums: valueChecksums ? 'true' : '' })
        .then(counted, unknown);
    };
  announce();
  const before: Reading | Contents = await member.run(read).catch(unknown);
  if (!('sha256' in before)) return async () => before;
  return () => member.run(read).then((after) => ({ ...surveyed, read: [before, after] }), unknown);
}
