// Estimates a snapshot's document counts, which the snapshot API does not report. A document that was written before
// the snapshot began, and has not changed since, is certain to be in the snapshot. Counting such documents therefore
// gives a lower bound.
import type { CountRow } from '../../cluster-backup.ts';
import type { Api } from './api.ts';
import type { Index } from './decide.ts';

interface CopyStats {
  readonly routing: { readonly primary: boolean };
  readonly seq_no?: { readonly max_seq_no: number; readonly local_checkpoint: number };
}

/** The sequence numbers of each open index. */
type Positions = Readonly<Record<string, { readonly uuid: string; readonly shards: Record<string, CopyStats[]> }>>;

export async function positionsOf(api: Api): Promise<Positions> {
  const fields = ['uuid', 'shards.*.routing.primary', 'shards.*.seq_no'].map((field) => `indices.*.${field}`);
  const path = `_stats/docs?level=shards&expand_wildcards=open,hidden&filter_path=${fields}`;
  return (await api.call<{ indices?: Positions }>('GET', path)).indices ?? {};
}

const ofPrimary = (copies: readonly CopyStats[] = []) => copies.find(({ routing }) => routing.primary)?.seq_no;

/**
 * Builds one query per shard, which counts the documents that have not changed since `before` was read. Returns null if
 * nothing was written to the index between `before` and `after`.
 */
export function unchangedQueries(
  before: Positions[string] | undefined,
  after: Positions[string],
): readonly string[] | null {
  if (before?.uuid !== after.uuid) return [];
  const shards = Object.keys({ ...before.shards, ...after.shards }).map((shard) => ({
    shard,
    first: ofPrimary(before.shards[shard])?.local_checkpoint,
    last: ofPrimary(after.shards[shard])?.max_seq_no,
  }));
  if (shards.every(({ first, last }) => first !== undefined && first === last)) return null;
  return shards.map(({ shard, first = -1 }) => `&preference=_shards:${shard}&q=_seq_no:%3C${first + 1}`);
}

/** Runs count queries. A result is null if a shard did not respond. */
async function counts(api: Api, paths: readonly string[]): Promise<readonly (number | null)[]> {
  const responses = await api.getAll<{ count: number; _shards: { total: number; successful: number } }>(paths);
  return responses.map(({ count, _shards }) => (_shards.successful === _shards.total ? count : null));
}

const countPath = (name: string): string => `${encodeURIComponent(name)}/_count?ignore_unavailable=true`;

async function totalsOf(api: Api, names: readonly string[]): Promise<readonly (number | null)[]> {
  await api.call('POST', '_refresh?expand_wildcards=open,hidden');
  return counts(api, names.map(countPath));
}

const unread = (name: string): CountRow => [name, '-', '0', 'unread'];

/**
 * Builds the row that records an index's document count in the source cluster.
 * @param unchanged each shard's number of documents that have not changed since the snapshot began, or undefined if
 * nothing was written to the index in that time
 */
export function sourceRow(
  name: string,
  total: number | null,
  unchanged: readonly (number | null)[] | undefined,
): CountRow {
  if (total === null) return unread(name);
  if (unchanged === undefined) return [name, `${total}`, `${total}`, 'exact'];
  if (!unchanged.every((count) => count !== null)) return unread(name);
  return [name, `${total}`, `${unchanged.reduce((sum, count) => sum + count, 0)}`];
}

export async function countSource(api: Api, names: readonly string[], before: Positions): Promise<readonly CountRow[]> {
  const totals = await totalsOf(api, names);
  const after = await positionsOf(api);
  const rows: CountRow[] = [];
  for (const [position, name] of names.entries()) {
    const [total, now] = [totals[position], after[name]];
    // A closed index cannot be counted.
    if (total !== null && now === undefined) {
      rows.push([name]);
      continue;
    }
    const paths = now && unchangedQueries(before[name], now)?.map((query) => countPath(name) + query);
    rows.push(sourceRow(name, total ?? null, paths && (await counts(api, paths))));
  }
  return rows;
}

export async function countRestored(api: Api, { indices }: Index): Promise<readonly CountRow[]> {
  const names = Object.keys(await api.indices()).filter((name) => Object.hasOwn(indices, name));
  const totals = await totalsOf(api, names);
  return names.map((name, position) => (totals[position] === null ? unread(name) : [name, `${totals[position]}`]));
}
