import { OperationError } from '../../../base/context.ts';
import { listed } from '../../../base/text.ts';
import type { ClusterAccess, SaveAccess, Saved } from '../../cluster-backup.ts';
import { clusterSettings } from './allocation.ts';
import { Api, poll } from './api.ts';
import { countSource, positionsOf } from './count.ts';
import {
  type Index,
  isInternal,
  judgeMembership,
  noRepository,
  REPOSITORY_ANNOTATION,
  SECURITY_INDEX,
  whyNoSnapshot,
  whyPartial,
} from './decide.ts';
import { ARCHIVE, files, scratchOf } from './files.ts';

/** The prefix of the repositories that exist only during a backup. */
const TEMPORARY = 'perdure-temporary-';

/** Where a snapshot is written. */
interface Destination {
  readonly repository: string;
  readonly missing: NonNullable<Saved<Index>['missing']>;
  /**
   * Makes the snapshot part of the backup, and returns its location. Called only once the snapshot is known to be
   * complete.
   */
  keep(): Promise<Index['location']>;
}

async function unregister(api: Api, matches: (name: string) => boolean): Promise<void> {
  for (const name of Object.keys(await api.repositories()).filter(matches))
    await api.call('DELETE', `_snapshot/${name}`).catch(async () => {
      // A repository cannot be removed while a snapshot is running in it. Deleting the snapshot aborts the snapshot.
      await api.call('DELETE', `_snapshot/${name}/*`);
      await api.call('DELETE', `_snapshot/${name}`);
    });
}

async function temporary(access: SaveAccess, api: Api, cluster: string, name: string): Promise<Destination> {
  const root = await api.root();
  if (root === undefined) throw new OperationError(noRepository(Object.keys(await api.repositories())));
  const [repository, scratch, member] = [TEMPORARY + name, scratchOf(root, cluster), api.via.name];
  const location = `${scratch}/${name}`;
  await unregister(api, (each) => each.startsWith(TEMPORARY));
  await access.text(member, files('remove', scratch));
  access.defer(`remove the repository in ${location}`, async (later: ClusterAccess) => {
    await unregister(api, (each) => each === repository);
    await later.text(member, files('remove', location));
    await later.text(member, files('prune', scratch));
  });
  // Unless `shard_path_type` is FIXED, OpenSearch 3 puts index names into file names, which fails outside a UTF-8
  // locale. Elasticsearch ignores the setting.
  const settings = { location, shard_path_type: 'FIXED' };
  await api.call('PUT', `_snapshot/${repository}`, { type: 'fs', settings }).catch((error: Error) => {
    const hint = error.message.includes('repository_') ? '. It must be one writable volume that all members share' : '';
    throw new OperationError(`no repository could be registered in ${root}: ${error.message}${hint}`);
  });
  return {
    repository,
    missing: [],
    async keep() {
      // Unregister the repository first, because its files may be copied only while nothing can write to them.
      await api.call('DELETE', `_snapshot/${repository}`);
      const archive = (await access.text(member, files('format'))).trim();
      await access.save(ARCHIVE, member, files('pack', location, archive));
      return { archive };
    },
  };
}

async function existing(access: SaveAccess, api: Api, repository: string, snapshot: string): Promise<Destination> {
  const found = (await api.repositories())[repository];
  if (found === undefined)
    throw new OperationError(`${REPOSITORY_ANNOTATION} names the repository ${repository}, which is not registered`);
  if ((await api.snapshot(repository, snapshot)) !== undefined)
    throw new OperationError(`repository ${repository} already has a snapshot ${snapshot}`);
  let isKept = false;
  access.defer(`delete snapshot ${snapshot} in ${repository}`, async () => {
    if (!isKept && (await api.snapshot(repository, snapshot)) !== undefined)
      await api.call('DELETE', `_snapshot/${encodeURIComponent(repository)}/${snapshot}`);
  });
  const reason = `they stay in snapshot ${snapshot} of the ${found.type} repository ${repository}, which a restore needs and retention does not delete`;
  return {
    repository,
    missing: [{ name: 'the indices', reason }],
    async keep() {
      isKept = true;
      return { external: { type: found.type, settings: found.settings } };
    },
  };
}

async function checkSource(api: Api): Promise<string> {
  const refusal = whyNoSnapshot(api.state, api.outsiders);
  if (refusal !== null) throw new OperationError(refusal);
  const path = '_all/_settings/index.store.snapshot.snapshot_name,index.searchable_snapshot.repository';
  const mounted = Object.keys(await api.call('GET', `${path}?expand_wildcards=all&filter_path=*.settings.index`));
  if (mounted.length > 0)
    throw new OperationError(
      `a snapshot does not have the data of searchable snapshots (${listed(mounted)}). Use the snapshot API directly`,
    );
  if (api.state.uuid === undefined) throw new OperationError('the cluster does not report its UUID');
  return api.state.uuid;
}

async function checkOneCluster(access: SaveAccess, api: Api, cluster: string): Promise<void> {
  const { members, absent } = await access.session();
  if (api.state.nodes.length >= members.length + absent.length) return;
  const answers = await Promise.all(
    members.map(async (each) => ({ name: each.name, uuid: await api.clusterOf(each) })),
  );
  const { refusal, warning } = judgeMembership(cluster, [...answers, ...absent.map((name) => ({ name }))]);
  if (refusal !== undefined) throw new OperationError(refusal);
  if (warning !== undefined) access.warn('next-step', warning);
}

async function omittedFrom(api: Api): Promise<readonly string[]> {
  const repositories = Object.keys(await api.repositories()).filter((name) => !name.startsWith(TEMPORARY));
  const closed = Object.keys(await api.call('GET', '_all/_settings/index.uuid?expand_wildcards=closed,hidden'));
  return [
    ...repositories.map((name) => `the registration of repository ${name}`),
    ...Object.keys((await clusterSettings(api)).transient).map((name) => `the transient setting ${name}`),
    ...closed.map((name) => `the closed state of index ${name}`),
  ];
}

const SECURED = {
  name: 'users, roles, templates, pipelines and cluster settings',
  reason: "OpenSearch's security plugin does not allow restoring them with a password",
};

export async function save(access: SaveAccess, user: string): Promise<Saved<Index>> {
  const api = await Api.of(access, user).catch((error: Error) => {
    throw new OperationError(`no member reports the cluster state: ${error.message}`);
  });
  const cluster = await checkSource(api);
  await checkOneCluster(access, api, cluster);
  const name = access.name.toLowerCase().replace(/[^a-z0-9.-]/g, '-');
  const named = access.set.metadata.annotations?.[REPOSITORY_ANNOTATION];
  const { repository, missing, keep } = await (named
    ? existing(access, api, named, name)
    : temporary(access, api, cluster, name));

  const before = await api.indices();
  const positions = access.wants.counts ? await positionsOf(api) : undefined;
  const request = { expand_wildcards: 'all', include_global_state: true, partial: false };
  await api.call('PUT', `_snapshot/${encodeURIComponent(repository)}/${name}`, request);
  const snapshot = await poll(access, 'the snapshot is complete', async () => {
    // Ask twice. Running and finished snapshots are listed separately, so one request could miss a snapshot as it
    // completes.
    const found = (await api.snapshot(repository, name)) ?? (await api.snapshot(repository, name));
    return found?.state === 'IN_PROGRESS' ? undefined : (found ?? null);
  });
  if (snapshot === null)
    throw new OperationError("the snapshot was deleted, or could not be written. See the master's log");
  const after = await api.indices();
  const refusal = whyPartial(
    snapshot,
    Object.keys(before).filter((each) => before[each] === after[each]),
  );
  if (refusal !== null) throw new OperationError(refusal);

  const names = snapshot.indices.filter((each) => !isInternal(each)).sort();
  const counts = positions && (await countSource(api, names, positions));
  const indices = Object.fromEntries(names.map((each) => [each, before[each] ?? after[each] ?? '']));
  return {
    index: {
      cluster,
      snapshot: { name, uuid: snapshot.uuid },
      indices,
      omitted: await omittedFrom(api),
      location: await keep(),
    },
    member: api.via.name,
    guarantee:
      'Each shard is from one moment during the snapshot, and has every write that was acknowledged before it.',
    isConsistent: true,
    counts,
    missing: [...missing, ...(snapshot.indices.includes(SECURITY_INDEX) ? [SECURED] : [])],
  };
}
