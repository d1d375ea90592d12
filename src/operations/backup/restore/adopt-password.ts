// Most databases keep their passwords with their data. A restore brings back data, not access, so the loaded files get
// the passwords that the Secrets have, before any client can connect.
import { Readable } from 'node:stream';
import { deepEqual } from '../../../base/json.ts';
import { keyText, type Sources } from '../../accounts/sources.ts';
import { failedTo } from '../../base/context.ts';
import { standsFor } from '../../databases/account-driver.ts';
import type { Workload } from '../../workload/database.ts';
import { nameOf, typed } from '../../workload/objects.ts';
import { type EarlierPasswords, mayHaveChangedSince } from '../../workload/passwords.ts';
import type { Member } from '../../workload/transfer/member.ts';
import { isWorkload } from '../../workload/workload.ts';
import { type Login, literalLoginsOf, loginsOf, sourcesIn, textIn } from './access/accounts.ts';
import { type ClientLogin, clientLogins } from './access/clients.ts';
import { comparesLogins, confirmLogins, writePresentLogins } from './access/present-logins.ts';
import type { DatabaseRun, Run } from './run.ts';

/** A standby's data comes from another cluster, so the age of a Secret here says nothing about it. */
const mayDifferFromData = async ({ context, target, stored, standby }: Run, secret: string): Promise<boolean> =>
  standby !== undefined || mayHaveChangedSince(context, target.namespace, secret, stored.backup.status.holdsUntil);

/**
 * Whether the Secret is as it was when the data was saved. Its password is then not set: the database may have been
 * given another on purpose, and the one in the Secret must not become valid again.
 */
async function isAsSaved(run: Run, { secret }: Login, password: string) {
  const { target, stored, pieces, standby } = run;
  const { metadata, spec } = stored.backup;
  // A standby has the manifests of its last piece.
  const areOfOneTime = pieces.length === 0 || standby !== undefined;
  if (areOfOneTime && textIn(sourcesIn(stored.manifests), secret) === password) return true;
  const isAtSource = target.namespace === metadata.namespace && nameOf(target.set) === spec.statefulSet;
  if (!isAtSource || !target.keptSecrets.includes(secret.name)) return false;
  return !(await mayDifferFromData(run, secret.name));
}

export const earlierPasswords = (run: Run): EarlierPasswords => ({
  mayDiffer: async (account) => !(await isAsSaved(run, account, account.password)),
  of: ({ secret }) => textIn(sourcesIn(run.stored.manifests), secret),
});

const secretsOf = ({ target }: Run): Sources => sourcesIn([...target.peers, ...target.objects]);

/** The logins of clients, for the accounts that the replaced database has not described. */
async function loginsOfClients({ context, target, found }: Run): Promise<readonly ClientLogin[]> {
  const hasClients = target.mode.servesClients && !target.replacesNothing;
  if (!hasClients || target.oldSecrets || !target.commands?.logins?.write) return [];
  const isDescribed = ({ user }: Login): boolean => found.logins?.accounts.some((each) => each.user === user) === true;
  return (await clientLogins(context, target)).filter((each) => !isDescribed(each));
}

/** The passwords that the pod template has in plain text, and that neither the backup nor the replaced database gave. */
function changedLiterals({ target, stored, found }: DatabaseRun) {
  if (!target.mode.replacesWorkload || found.logins !== undefined) return [];
  const saved = literalLoginsOf({ ...target, set: typed(stored.manifests.find(isWorkload)!) });
  return literalLoginsOf(target).filter((each) => !saved.some((one) => deepEqual(one, each)));
}

export async function adoptPassword(
  run: DatabaseRun,
  loader: Member,
  locations: Readonly<Record<string, string>>,
): Promise<void> {
  const { context, target } = run;
  const command = target.commands.adoptPassword;
  if (command === undefined) return;
  const adopt = (user: string, password: string, origin: string) =>
    loader
      .run(command, locations, { input: Readable.from([Buffer.from(`${user}\n${password}\n`)]) })
      .catch(failedTo(context, `the restored data could not be given the password in ${origin}`));
  await writePresentLogins(run, loader, locations);
  const sources = secretsOf(run);
  const own = loginsOf(target, sources).map((each) => ({ ...each, password: textIn(sources, each.secret) ?? '' }));
  const logins = [...own, ...(await loginsOfClients(run))];
  for (const login of logins.filter((each) => logins.find(({ user }) => user === each.user) === each)) {
    const { user, secret, password } = login;
    if (!/^[^\n]+$/.test(password) || user.includes('\n')) continue;
    const mayDiffer = own.includes(login)
      ? !(await isAsSaved(run, login, password))
      : await mayDifferFromData(run, secret.name);
    if (!mayDiffer) continue;
    await adopt(user, password, keyText(secret));
  }
  for (const { user, password, variable } of changedLiterals(run)) await adopt(user, password, variable);
}

/** Checks the accounts of the running database whose passwords are in no Secret. */
export async function checkOtherAccounts(run: Run, workload: Workload): Promise<void> {
  if (!comparesLogins(run)) return;
  const logins = [
    ...loginsOf(run.target, secretsOf(run)),
    ...literalLoginsOf(run.target),
    ...(await loginsOfClients(run)),
  ];
  await confirmLogins(run, workload, (name) => logins.some(({ user }) => standsFor(user, name)));
}
