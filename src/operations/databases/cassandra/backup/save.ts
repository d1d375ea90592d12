import { OperationError } from '../../../base/context.ts';
import type { SaveAccess, Saved } from '../../cluster-backup.ts';
import type { Member } from '../verdicts.ts';
import { LAYOUT, nodetool, snapshot } from './commands.ts';
import {
  comparedTables,
  type Index,
  identityIn,
  objectName,
  type SavedNode,
  tablesIn,
  valuesOf,
  whySeedsUnsafe,
  whyUnrestorable,
} from './decide.ts';
import { wholeRing } from './ring.ts';

const TEMPORARY = 'perdure-temporary-';
const NOT_LOADED = "Cassandra has not loaded this SSTable, which may be corrupt. See the node's log";

interface Source {
  readonly name: string;
  readonly directories: readonly string[];
}

async function prepare(access: SaveAccess, { name, address }: Member, tag: string): Promise<Source> {
  const layout = await access.text(name, LAYOUT);
  const refusal = whySeedsUnsafe(layout, address, [access.set, ...access.partners]);
  if (refusal !== null) throw new OperationError(refusal);
  const directories = valuesOf(layout, 'directory');
  await access.text(name, snapshot('remove', `${TEMPORARY}*`, directories));
  access.defer(`remove snapshot ${tag} on ${name}`, (later) => later.text(name, snapshot('remove', tag, directories)));
  for (const directory of directories) await access.lease(name, snapshot('remove', tag, directories), directory);
  await access.text(name, snapshot('begin', tag, directories));
  return { name, directories };
}

/**
 * Runs `work` on every node. If one call fails, this function waits for the others before it throws. Otherwise a slow
 * node could create its snapshot after the clean-up has run, and that snapshot would be left behind.
 */
async function onEach<T>(
  sources: readonly Source[],
  work: (source: Source, position: number) => Promise<T>,
): Promise<T[]> {
  return (await Promise.allSettled(sources.map(work))).map((result, position) => {
    if (result.status === 'fulfilled') return result.value;
    throw new OperationError(`${sources[position]!.name} could not be saved: ${result.reason.message}`, {
      cause: result.reason,
    });
  });
}

export async function save(access: SaveAccess): Promise<Saved<Index>> {
  const { members, version } = await wholeRing(access);
  const tag = TEMPORARY + access.name.replace(/[^\w-]/g, '-');
  const sources: Source[] = [];
  for (const member of members) sources.push(await prepare(access, member, tag));
  const list = ({ name, directories }: Source): Promise<string> =>
    access.text(name, snapshot('list', tag, directories));

  access.progress('taking a snapshot on every node');
  const listings = await onEach(sources, async (source) => {
    await access.text(source.name, nodetool('snapshot', '-t', tag));
    return list(source);
  });
  if ((await wholeRing(access)).version !== version)
    throw new OperationError('the schema or the ring changed during the snapshots. Run the backup again');

  const nodes = await onEach(sources, async (source, position): Promise<SavedNode> => {
    const { name, directories } = source;
    const tables = tablesIn(listings[position]!);
    const refusal = whyUnrestorable(tables);
    if (refusal !== null) throw new Error(refusal);
    const identity = identityIn(await access.text(name, nodetool('info', '--tokens')));
    const files = directories.map((_, number) => `node-${position}.${number}.tar`);
    for (const [number, directory] of directories.entries())
      await access.save(files[number]!, name, snapshot('pack', tag, [directory]));
    if ((await list(source)) !== listings[position]) throw new Error('its snapshot was cleared during the copy');
    return { ...identity, files, tables };
  });
  const skipped = (
    await onEach(sources, async ({ name, directories }) => {
      const files = await access.text(name, snapshot('skipped', tag, directories));
      return (files.match(/.+/g) ?? []).map((file) => `${file} on ${name}`);
    })
  ).flat();
  const { namespace = '', name: set = '' } = access.set.metadata;
  return {
    index: { namespace, set, nodes },
    member: members[0]!.name,
    guarantee:
      'each table of each node is from one moment after the backup began; hints are not saved, so replicas may differ until a repair',
    isConsistent: true,
    missing: skipped.map((name) => ({ name, reason: NOT_LOADED, altered: true })),
    counts: nodes.flatMap((node, position) => comparedTables(node).map((table) => [objectName(table, position)])),
  };
}
