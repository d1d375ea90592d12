import { OperationError } from '../../../base/context.ts';
import { listed, shortened } from '../../../base/text.ts';
import type { RestoreAccess } from '../../cluster-backup.ts';
import { STATE_PATHS, stateOf } from '../state.ts';
import { INDEX_RESTRICTIONS, overrideRestrictions, resetRestrictions } from './allocation.ts';
import { Api, poll } from './api.ts';
import { type Index, planRestore, type Repository, restoreProgress } from './decide.ts';
import { ARCHIVE, files, scratchOf } from './files.ts';

type Access = RestoreAccess<Index>;

const REPOSITORY = 'perdure-restore';
const FORMING_MS = 10 * 60_000;

/** Waits until the members are one cluster, and checks that the cluster has no other nodes. */
async function ownCluster(access: Access, user: string): Promise<Api> {
  let api!: Api;
  const hasFormed = async (): Promise<boolean> => {
    api = await Api.of(access, user);
    // Listing the repositories serves as a readiness check, because the request fails until the cluster has recovered
    // its state.
    await api.repositories();
    return api.state.nodes.length >= access.members.length;
  };
  await access.until('the members have formed a cluster', hasFormed, FORMING_MS);
  if (api.outsiders.length > 0 || api.state.uuid === access.index.cluster)
    throw new OperationError(
      'the members have joined another cluster, so nothing was restored. That cluster may be moving shards to them: exclude them from allocation before you delete them. Check discovery.seed_hosts',
    );
  return api;
}

/** Returns the repository that has the snapshot, and the directory to remove afterwards. */
async function provide(access: Access, api: Api): Promise<{ repository: Repository; scratch?: string }> {
  const stored = access.index.location;
  if ('external' in stored) return { repository: stored.external };
  const root = await api.root();
  if (root === undefined) throw new OperationError('the members have no path.repo in common');
  const scratch = scratchOf(root, `restore-${access.token}`);
  // With a shared volume, unpacking the repository once is enough. But a restore test replaces an NFS volume with an
  // emptyDir in each pod, so unpack it in every member that does not see the files yet.
  for (const member of access.members)
    if ((await access.text(member, files('unpacked', scratch))) === '')
      await access.feed(ARCHIVE, member, files('unpack', scratch, stored.archive));
  return { repository: { type: 'fs', settings: { location: scratch } }, scratch };
}

async function begin({ index, note }: Access, api: Api): Promise<void> {
  const { name, uuid } = index.snapshot;
  const snapshot = await api.snapshot(REPOSITORY, name);
  if (snapshot?.uuid !== uuid) throw new OperationError(`the repository does not have snapshot ${name}`);
  const plan = planRestore(index.indices, snapshot, await api.indices());
  if (plan.is === 'begun') return;
  if (plan.is === 'blocked')
    throw new OperationError(
      `a client has created ${listed(plan.by)} in the new cluster. Stop the clients, delete those indices, and restore again`,
    );
  if (plan.skipped.length > 0) note(`the new cluster keeps its own: ${listed(plan.skipped, 10)}`);
  await overrideRestrictions(api);
  await api.call('POST', `_snapshot/${REPOSITORY}/${name}/_restore`, {
    ...plan.request,
    ignore_index_settings: INDEX_RESTRICTIONS,
  });
}

interface Explanation {
  readonly can_allocate?: string;
  readonly node_allocation_decisions?: readonly { readonly deciders?: readonly { readonly explanation: string }[] }[];
}

/**
 * Returns undefined while the restore is in progress, and null once all primary shards have started. If a primary shard
 * can never start, returns the reason.
 */
async function outcome(api: Api): Promise<string | null | undefined> {
  const state = stateOf(await api.getAll(STATE_PATHS));
  const { pending, stuck } = restoreProgress(state);
  if (stuck === undefined) return pending === 0 ? null : undefined;
  const { index, shard } = stuck;
  const found = await api.call<Explanation>('POST', '_cluster/allocation/explain', { index, shard, primary: true });
  if (!found.can_allocate?.startsWith('no')) return undefined;
  const reason = found.node_allocation_decisions?.[0]?.deciders?.[0]?.explanation ?? found.can_allocate;
  return `shard ${shard} of ${index} cannot be restored: ${shortened(reason, 600)}`;
}

export async function restore(access: Access, user: string): Promise<void> {
  const api = await ownCluster(access, user);
  const { repository, scratch } = await provide(access, api);
  // Register the repository as read-only, because writes from a second cluster would corrupt it.
  const settings = { ...repository.settings, readonly: true };
  if ((await api.repositories())[REPOSITORY] === undefined)
    await api.call('PUT', `_snapshot/${REPOSITORY}?verify=false`, { type: repository.type, settings });
  await begin(access, api);
  const failure = await poll(access, 'the shards are restored', () => outcome(api));
  await resetRestrictions(api, access.note);
  if (failure !== null) throw new OperationError(failure);
  const { omitted = [] } = access.index;
  if (!access.isTest && omitted.length > 0)
    access.warn('next-step', `a snapshot does not restore: ${listed(omitted, 20)}`);
  await poll(access, 'the repository is released', () => api.call('DELETE', `_snapshot/${REPOSITORY}`));
  if (scratch !== undefined) for (const member of access.members) await access.text(member, files('remove', scratch));
}
