/** The user a container runs as, resolved from the image's /etc/passwd and /etc/group. */
interface ImageUser {
  readonly uid: number;
  readonly gid: number;
  readonly groups: readonly number[];
  readonly home: string;
}

/** Returns the text of a file in the image, or null if it does not exist. */
type Read = (path: string) => string | null;

const linesOf = (text: string | null): string[][] => (text ?? '').split('\n').map((line) => line.split(':'));
const isNumber = (text: string | undefined): text is string => /^\d+$/.test(text ?? '');

/**
 * Resolves `userSpec` to a user and its groups. The format is `user[:group]`, and each part is a name or a number.
 * Throws for a name that the image does not define.
 */
export function userOfImage(userSpec: string, read: Read): ImageUser {
  const [user = '', group] = userSpec.split(':');
  const wanted = user === '' ? '0' : user;
  const accounts = linesOf(read('/etc/passwd'));
  // A user name may be numeric. As in container engines, a name match takes precedence over a UID match.
  const account = accounts.find(([name]) => name === wanted) ?? accounts.find(([, , uid]) => uid === wanted);
  if (account === undefined && !isNumber(wanted))
    throw new Error(`unable to find user ${user}: no matching entries in passwd file`);
  const uid = Number(isNumber(account?.[2]) ? account[2] : wanted);
  const groups = linesOf(read('/etc/group'));
  const name = account?.[0];
  const member = groups.filter(([, , , members = '']) => name !== undefined && members.split(',').includes(name));
  const home = account?.[5] || '/';
  const others = member.map(([, , gid]) => Number(gid)).filter(Number.isInteger);
  if (group === undefined || group === '')
    return { uid, gid: isNumber(account?.[3]) ? Number(account[3]) : 0, groups: others, home };
  const found = groups.find(([each]) => each === group)?.[2];
  if (found === undefined && !isNumber(group))
    throw new Error(`unable to find group ${group}: no matching entries in group file`);
  return { uid, gid: Number(found ?? group), groups: [], home };
}
