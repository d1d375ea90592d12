// Backs up a sharded cluster with snapshot reads. MongoDB's procedure for mongodump is not used, because it locks the
// cluster against writes during the copy, and a killed backup would never release the lock.
import type { CountRow, SaveAccess, Saved } from '../../../cluster-backup.ts';
import { askAll } from '../../client.ts';
import { findRouters } from './discover.ts';
import { DUMP_FILE, type Index, partsOf, primaryOf, refusal, setOf } from './layout.ts';
import { DUMP, TAKE_SUMMARY } from './programs.ts';

interface Summary {
  readonly counts: readonly CountRow[];
  /** The collections that do not support snapshot reads, so their current contents were copied instead. */
  readonly live: readonly string[];
  /** The names of the shards at the time of the snapshot. */
  readonly shards: readonly string[];
  readonly logsIn: boolean;
  /** The collections that have a TTL. */
  readonly expiring: readonly string[];
  /** The indexes, TTLs and collections that were left out because they differ between shards. */
  readonly omitted: readonly { readonly name: string; readonly reason: string }[];
}

const NOT_SAVED = {
  name: 'replica set settings, cluster parameters, shard removals, the chunks of time series, your collections in config, and users or data that were created directly on a shard',
  reason: 'the backup reads through mongos, and a restore sets up a new cluster',
};

export async function save(access: SaveAccess): Promise<Saved<Index>> {
  const routers = await findRouters(access);
  const [router] = routers;
  const parts = partsOf(router);
  const session = await access.session();
  const members = session.members.filter(({ name }) => parts.some(({ statefulSet }) => statefulSet === setOf(name)));
  const answers = await askAll({ ...session, members });
  const primaries = parts.map((part) => primaryOf(part, answers));
  const { compatibility, pod: member = '' } = primaries[0]!;
  if (compatibility === undefined || compatibility.targetVersion !== undefined)
    throw refusal('its feature compatibility version is unknown or is being changed');

  const request = { checksums: access.wants.counts, snapshotsCapped: Number.parseInt(compatibility.version, 10) >= 8 };
  const values = { backup: access.name, request: JSON.stringify(request) };
  await access.save(DUMP_FILE, router.pod, DUMP, values).catch(async (error: unknown) => {
    // If a shard fails during the dump, the router reports only a timeout. Check the shards again, so that `primaryOf`
    // can throw an error that names the cause.
    const now = await access
      .session()
      .then(askAll)
      .catch(() => answers);
    for (const part of parts) primaryOf(part, now);
    throw error;
  });
  const { counts, live, shards, logsIn, expiring, omitted }: Summary = JSON.parse(
    await access.text(router.pod, TAKE_SUMMARY, values),
  );
  if (shards.some((name) => !parts.some(({ shard }) => shard === name)))
    throw refusal('a shard was added during the backup');
  return {
    member,
    index: {
      clusterId: router.id,
      compatibility: compatibility.version,
      logsIn,
      expiring,
      parts: parts.map(({ hosts: _, ...part }, at) => ({
        ...part,
        needsUser: logsIn && part.shard !== null && !primaries[at]!.usesKey,
      })),
      routers: routers.map(({ pod }) => setOf(pod)),
    },
    guarantee: `All shards were read at one cluster time${live.length > 0 ? ', except for capped collections' : ''}, so no transaction is split.`,
    isConsistent: live.length === 0,
    counts: access.wants.counts ? counts : undefined,
    missing: [
      ...live.map((name) => ({
        name: `a single point in time for ${name}`,
        reason: 'before MongoDB 8.0, a capped collection has no snapshot reads',
      })),
      ...omitted,
      NOT_SAVED,
    ],
  };
}
