import type { Container } from '../base/observed.ts';
import { compact } from '../databases/shell/script.ts';
import script from './survey.sh?raw' with { type: 'text' };
import { type Member, rowsOf } from './transfer/member.ts';

/** A path in the database's container, and the volume that it is on. */
interface Placed {
  readonly name: string;
  readonly path: string;
  readonly volume: string | undefined;
}

/** What a running database says about its storage. */
export interface Survey {
  /** The paths that the profile's `save` command backs up. Each `name` is the path's role, such as `wal`. */
  readonly data: readonly Placed[];
  /** Files that the database reads in addition to the paths in `data`. */
  readonly uses: readonly Placed[];
  /** Files that share a volume with the paths in `data`, but lie outside those paths. */
  readonly others: readonly Placed[];
  readonly missing: readonly Omission[];
  /** The entries of `missing` that make the restored data differ from the source's. */
  readonly altered: readonly string[];
  /** The entries of `missing` that have data which the database would not keep across a crash. */
  readonly volatile: readonly string[];
  /** What would be in `volatile` if it had any data. */
  readonly emptied: readonly string[];
  /** False if `save` reads some data while that data can still change. */
  readonly isConsistent: boolean;
  /** The container's mounts, with symbolic links in their paths resolved. A nested mount comes before its parent. */
  readonly mounts: readonly { readonly name: string; readonly path: string; readonly subPath?: string | undefined }[];
  readonly identity: string | undefined;
  /** The server's user and group, as `UID:GID`. */
  readonly owner?: string | undefined;
  /** The server's settings that a restore needs. */
  readonly settings?: Readonly<Record<string, string>> | undefined;
  /** State that is passed to the profile's `count` command. */
  readonly state: string;
  /** The container has no room for the database's client, so Perdure's own process must stand in for `save`. */
  readonly needsStandIn: boolean;
  /** The estimated size of the backup. */
  readonly bytes: number | undefined;
}

export const isWithin = (path: string, directory: string): boolean => `${path}/`.startsWith(`${directory}/`);

export const stateIn = (rows: readonly (readonly string[])[]): string =>
  rows.find(([kind]) => kind === 'state')?.[1] ?? '';

/** Runs a profile's `survey`, and finds the volume of each path that it names. */
export async function surveyOf(member: Member, command: readonly string[], container: Container): Promise<Survey> {
  const rows = rowsOf(await member.text(command));
  const all = (kind: string): readonly (readonly string[])[] => rows.filter(([first]) => first === kind);
  const lines = async (...args: readonly string[]): Promise<readonly string[]> =>
    (await member.text(['sh', '-c', compact(script), 'sh', ...args])).split('\n').slice(0, -1);

  const mounts = container.volumeMounts ?? [];
  const given = [
    ...mounts.map(({ mountPath }) => mountPath),
    ...[...all('data'), ...all('uses')].map((row) => row[2]!),
  ];
  const wrong = given.find((path) => !path?.startsWith('/'));
  if (wrong !== undefined || given.includes(undefined!))
    throw new Error(`the profile's survey printed "${wrong ?? ''}" where an absolute path is expected`);
  const resolved = new Map((await lines('resolve', ...given)).map((path, index) => [given[index]!, path]));
  const real = (path: string): string => resolved.get(path) ?? path;
  const innermostFirst = mounts
    .map(({ name, mountPath, subPath }) => ({ name, path: real(mountPath), subPath }))
    .sort((a, b) => b.path.length - a.path.length);
  const place = (name: string, path: string): Placed => ({
    name,
    path,
    volume: innermostFirst.find((mount) => isWithin(path, mount.path))?.name,
  });
  const placed = (kind: string): readonly Placed[] =>
    all(kind).map(([, name = '', path = '']) => place(name, real(path)));

  const data = placed('data');
  const others: Placed[] = [];
  for (const mount of innermostFirst) {
    if (!data.some(({ volume }) => volume === mount.name) || data.some(({ path }) => isWithin(mount.path, path)))
      continue;
    const known = [...data, ...innermostFirst].map(({ path }) => path);
    for (const path of await lines('others', mount.path, ...known))
      others.push({ name: path, path, volume: mount.name });
  }
  return {
    data,
    uses: placed('uses'),
    others,
    mounts: innermostFirst,
    altered: all('altered').map(([, name = '']) => name),
    volatile: all('volatile').map(([, name = '']) => name),
    emptied: all('emptied').map(([, name = '']) => name),
    missing: ['altered', 'inconsistent', 'volatile', 'missing']
      .flatMap(all)
      .map(([, name = '', reason = '']) => ({ name, reason })),
    isConsistent: all('inconsistent').length === 0,
    identity: all('identity')[0]?.[1],
    owner: /^\d+:\d+$/.exec(all('owner')[0]?.[1] ?? '')?.[0],
    ...(all('setting').length > 0 && {
      settings: Object.fromEntries(all('setting').map(([, name, value = '']) => [name, value])),
    }),
    state: stateIn(rows),
    needsStandIn: all('stand-in').length > 0,
    bytes: Number(all('bytes')[0]?.[1]) || undefined,
  };
}

export interface Omission {
  readonly name: string;
  readonly reason: string;
}

/** Whether an omission names an unlogged table or sequence. Its data survives a clean stop, but no crash or restore. */
export const isUnlogged = (name: string): boolean => name.startsWith('unlogged ');
