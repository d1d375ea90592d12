import { existsSync, readFileSync } from 'node:fs';
import { type IdRange, isHostRoot, mappedIds } from './host-user.ts';
import type { Step } from './steps.ts';
import { tryOut } from './tasks.ts';

/** The subordinate IDs that an unprivileged user can map in a namespace (subuid(5)), and the binaries that map them. */
export interface OtherUsers {
  readonly users: readonly IdRange[];
  readonly groups: readonly IdRange[];
  readonly mappers: { readonly users: string; readonly groups: string };
}

interface Ids {
  readonly uid: number;
  readonly gid: number;
}

/** Parses a user's ranges from a subuid(5) file, which lists users by name or UID. */
export function numbersOf(text: string, name: string | undefined, uid: number): IdRange[] {
  return text
    .split('\n')
    .map((line) => line.split(':'))
    .filter(([owner]) => owner === name || owner === String(uid))
    .map(([, first, count]) => ({ first: Number(first), count: Number(count) }))
    .filter(({ first, count }) => first > 0 && count > 0);
}

/**
 * Builds the lines of a UID or GID map (user_namespaces(7)).
 * - `own` is the ID that the container runs as. It maps to `self`, Perdure's ID on the host, so the container always
 *   owns its volumes.
 * - Any other ID n maps to the subordinate ID at index n. That is the same host ID for every container.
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

/**
 * Builds an ID map that covers every ID that containers can use. ID 0 is reserved for Perdure's user, which shifts the
 * rest by one: container ID n appears as n + 1.
 */
const linesOfAll = (self: number, given: readonly IdRange[]): number[][] =>
  linesOf(0, self, [{ first: self, count: 1 }, ...given]);

/**
 * Returns the subordinate host ID that container ID `n` maps to, or null if there are too few subordinate IDs. The
 * result does not apply to the ID that a container runs as, which maps to Perdure's own (see `linesOf`).
 */
export function outside(n: number, given: readonly IdRange[]): number | null {
  let at = 0;
  for (const { first, count } of given) {
    if (n < at + count) return first + n - at;
    at += count;
  }
  return null;
}

/** Returns the UID and GID to give a file in a container. An ID that is too high to be mapped becomes 0 (root). */
export const ownerAmong = ({ users, groups }: OtherUsers, [uid, gid]: readonly [number, number]): [number, number] => [
  outside(uid, users) === null ? 0 : uid,
  outside(gid, groups) === null ? 0 : gid,
];

/**
 * Returns the steps that create a user namespace with subordinate IDs.
 * @param as the UID and GID to run as. Pass 'all' to run as the namespace's root, with access to the files of every
 * container user.
 * @param kinds one letter for each additional namespace to create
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

/**
 * The subordinate IDs of Perdure's user. Null if there are none, or if Perdure runs as the host's root user, which
 * needs none. The result is cached.
 */
export function otherUsers(): OtherUsers | null {
  if (found === undefined) {
    found = given();
    // Mapping can still fail: newuidmap may lack its privileges, or the user may be missing from the host's accounts.
    if (found !== null && tryOut(enterWithOthers(found, 'all')) !== null) found = null;
  }
  return found;
}

/**
 * Finds the IDs for containers when Perdure runs as root of a user namespace. All IDs of that namespace except 0 are
 * available, and the shim writes the ID maps itself instead of running newuidmap.
 */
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
