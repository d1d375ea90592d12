// The rows that a database's own backup lacks, because the database does not keep them across a crash.
import type { Context } from '../base/context.ts';
import { listed, shortened } from '../base/text.ts';
import { reportPartial } from '../custody/risks.ts';
import type { Survey } from '../workload/survey.ts';
import { CommandFailed } from '../workload/transfer/transfer.ts';
import { driverFile } from './description.ts';
import type { BackupStatus } from './format.ts';
import type { Source } from './source.ts';
import type { WriteFile } from './write.ts';

interface Saved extends Pick<BackupStatus, 'volatileRows'> {
  /** The survey, without the omissions that have been saved. */
  readonly survey: Survey | null;
}

/** Saves those rows in a file of their own. If it cannot, the backup is partial. */
export async function saveVolatileRows(
  context: Context,
  { commands, member, survey }: Source & Pick<Saved, 'survey'>,
  write: WriteFile,
): Promise<Saved> {
  if (survey === null || survey.volatile.length === 0) return { survey };
  const leaveOut = (why: string): Saved => {
    const lack = `the backup leaves out ${listed(survey.volatile)}${why}`;
    if (context.accepted?.includes('volatile-data')) context.warn('accepted', lack);
    else reportPartial(context, lack);
    return { survey };
  };
  if (commands.volatile === undefined) return leaveOut('');
  try {
    const volatileRows = await write(driverFile('volatile'), { member, command: commands.volatile.save });
    const missing = survey.missing.filter(({ name }) => !survey.volatile.includes(name));
    return { volatileRows, survey: { ...survey, missing } };
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    return leaveOut(`: ${shortened(error.message)}`);
  }
}
