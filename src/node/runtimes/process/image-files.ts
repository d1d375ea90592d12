import { readFileSync } from 'node:fs';
import type { ImageEntry } from '../../images/entries.ts';
import type { Identity } from './privileges.ts';

/** A file written into a container's root. */
interface RootFile {
  readonly path: string;
  /** The file mode, in octal. */
  readonly mode: string;
  readonly text: string;
}

/** Builds /etc/passwd and /etc/group from the host's, adding the image's accounts and a name for the container's user. */
function accountFiles(entry: ImageEntry, { uid, gid }: Identity): RootFile[] {
  const accounts = new Map(Object.entries(entry.accounts ?? {}).map(([name, id]) => [name, { uid: id, gid: id }]));
  const known = readFileSync('/etc/passwd', 'utf8')
    .split('\n')
    .some((line) => line.split(':')[2] === String(uid));
  if (!known && ![...accounts.values()].some((account) => account.uid === uid)) accounts.set('container', { uid, gid });
  if (accounts.size === 0) return [];
  const file = (name: 'passwd' | 'group', line: (name: string, uid: number, gid: number) => string): RootFile => {
    const numbers = new Set(
      [...accounts.values()].map((account) => String(name === 'passwd' ? account.uid : account.gid)),
    );
    const kept = readFileSync(`/etc/${name}`, 'utf8')
      .split('\n')
      .filter(
        (one) =>
          one !== '' && !accounts.has(one.split(':')[0]!) && (numbers.has('0') || !numbers.has(one.split(':')[2]!)),
      );
    const added = [...accounts].map(([account, ids]) => line(account, ids.uid, ids.gid));
    return { path: `/etc/${name}`, mode: '644', text: `${[...kept, ...added].join('\n')}\n` };
  };
  return [
    file('passwd', (name, id, group) => `${name}:x:${id}:${group}::/:/bin/sh`),
    file('group', (name, _id, group) => `${name}:x:${group}:`),
  ];
}

/** The files to create in a container that runs a host binary in place of an image: account files and scripts. */
export function filesOf(entry: ImageEntry, identity: Identity): RootFile[] {
  const scripts = Object.entries(entry.files ?? {}).map(([path, text]) => ({ path, mode: '755', text }));
  return [...accountFiles(entry, identity), ...scripts];
}
