// A restore brings back the accounts of its backup, so the database may lose both passwords of an unfinished rotation.
import type { Run } from '../change.ts';
import { whyExpired } from './obstacles.ts';
import { orNone } from './overwritten.ts';
import { refuseIf } from './preflight.ts';
import type { Rotation } from './record.ts';
import { inspect } from './servers.ts';

/**
 * Whether a new rotation may take the place of the one in `record`. It may if every member is known to reject both of
 * its passwords, or if it has changed nothing and the user wants a different password.
 * @throws OperationError if the account has expired, because its logins then prove nothing
 */
export async function isObsolete(
  run: Run,
  record: Rotation,
  inSecret: string,
  wanted: string | undefined,
): Promise<boolean> {
  const answerTo = async (old: string, next: string) => {
    const servers = await inspect(run, { ...record, old, new: next }).catch(orNone);
    refuseIf(whyExpired(servers, record));
    const answers = new Set(servers.map(({ accepts }) => accepts));
    return answers.size > 1 ? 'mixed' : [...answers][0];
  };
  const isOther = (each: string | undefined): each is string => ![undefined, record.old, record.new].includes(each);
  const answer = await answerTo(record.old, record.new);
  if (answer === 'neither') return true;
  if (answer === 'old') return inSecret === record.old && !record.isRecovery && isOther(wanted);
  // The scripts may need the administrator's present password to run at all.
  for (const actual of new Set([inSecret, wanted].filter(isOther)))
    if ((await answerTo(actual, record.old)) === 'old' && (await answerTo(actual, record.new)) === 'old') return true;
  return false;
}
