import { existsSync, readFileSync } from 'node:fs';
import { type IdRange, isHostRoot, mappedIds } from './host-user.ts';
import type { Step } from './steps.ts';
import { tryOut } from './tasks.ts';

/** Whom an ordinary user may have beside himself in a namespace (subuid(5)), and the programs that put them there. */
export interface OtherUsers {
  readonly users: readonly IdRange[];
  readonly groups: readonly IdRange[];
  readonly mappers: { readonly users: string; readonly groups: string };
}

interface Ids {
  readonly uid: number;
  readonly gid: number;
}

/** What a file in the format of subuid(5) gives to a user, who is named there by name or number. */
export function numbersOf(text: string, name: string | undefined, uid: number): IdRange[] {
  return text
    .split('\n')
    .map((line) => line.split(':'))
    .filter(([owner]) => owner === name || owner === String(uid))
    .map(([, first, count]) => ({ first: Number(first), count: Number(count) }))
    .filter(({ first, count }) => first > 0 && count > 0);
}

/**
 * Lines of a map (user_namespaces(7)): number `own` is whoever Perdure runs as, so that what is on volumes is its own whatever
 * number a container has. Any other number n is the n-th of those given, in all containers alike.
 */
export function linesOf(own: number, self: number, given: readonly IdRange[]): number[][] {
  const lines = [[own, self, 1]];
  let at = 0;
  for (const { first, count } of given) {
    const end = at + count;
    for (const [from, to] of [
      [at, Math.min(own, end)],
      [Math.max(own + 1, at), end],
    ] as const)
      if (from < to) lines.push([from, first + from - at, to - from]);
    at = end;
  }
  return lines;
}

/** As root over all that containers may have left: number n of theirs is n + 1, as 0 is whoever Perdure runs as. */
const linesOfAll = (self: number, given: readonly IdRange[]): number[][] =>
  linesOf(0, self, [{ first: self, count: 1 }, ...given]);

/** The number on this machine of user n of containers that run as somebody else; null: there are not so many. */
export function outside(n: number, given: readonly IdRange[]): number | null {
  let at = 0;
  for (const { first, count } of given) {
    if (n < at + count) return first + n - at;
    at += count;
  }
  return null;
}

/** An owner as a container can have it: whom nobody gave us is root there. */
export const ownerAmong = ({ users, groups }: OtherUsers, [uid, gid]: readonly [number, number]): [number, number] => [
  outside(uid, users) === null ? 0 : uid,
  outside(gid, groups) === null ? 0 : gid,
];

/**
 * Makes a user namespace, and others by their letters, with more than one user in it. We are `as`, or root over everybody's
 * files.
 */
export function enterWithOthers({ users, groups, mappers }: OtherUsers, as: Ids | 'all', kinds = ''): Step[] {
  const [uid, gid] = [process.getuid!(), process.getgid!()];
  const [forUsers, forGroups] =
    as === 'all'
      ? [linesOfAll(uid, users), linesOfAll(gid, groups)]
      : [linesOf(as.uid, uid, users), linesOf(as.gid, gid, groups)];
  return [
    ['mapper', mappers.users, forUsers.flat()],
    ['mapper', mappers.groups, forGroups.flat()],
    ['unshare', `U${kinds}`],
    ['mapped'],
  ];
}

const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');
const programOf = (name: string): string | undefined =>
  ['/usr/bin', '/usr/sbin', '/usr/local/bin', '/bin'].map((folder) => `${folder}/${name}`).find(existsSync);

let found: OtherUsers | null | undefined;

/** Whom this machine gives to the user Perdure runs as; null: nobody, or it is root, who needs no leave. Asked once. */
export function otherUsers(): OtherUsers | null {
  if (found === undefined) {
    found = given();
    // A program without its rights, or a user that the accounts of this machine do not name.
    if (found !== null && tryOut(enterWithOthers(found, 'all')) !== null) found = null;
  }
  return found;
}

/** Root of a user namespace hands on the other IDs of that namespace, and the shim writes the maps. */
function ofOwnNamespace(): OtherUsers | null {
  const [users, groups] = ['uid_map', 'gid_map'].map((file) =>
    mappedIds(textOf(`/proc/self/${file}`))
      .map((range) => (range.first === 0 ? { first: 1, count: range.count - 1 } : range))
      .filter(({ count }) => count > 0),
  );
  return users?.length && groups?.length ? { users, groups, mappers: { users: 'uid_map', groups: 'gid_map' } } : null;
}

function given(): OtherUsers | null {
  const uid = process.getuid?.() ?? 0;
  if (uid === 0) return isHostRoot() ? null : ofOwnNamespace();
  const [users, groups] = [programOf('newuidmap'), programOf('newgidmap')];
  if (users === undefined || groups === undefined) return null;
  const accounts = textOf('/etc/passwd').split('\n');
  const name = accounts.map((line) => line.split(':')).find(([, , id]) => id === String(uid))?.[0];
  const numbers = {
    users: numbersOf(textOf('/etc/subuid'), name, uid),
    groups: numbersOf(textOf('/etc/subgid'), name, uid),
  };
  return numbers.users.length === 0 || numbers.groups.length === 0 ? null : { ...numbers, mappers: { users, groups } };
}
