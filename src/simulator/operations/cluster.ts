import { DRIVER } from '../../api/shared/attachment.ts';
import type { Target } from '../../client/client.ts';
import { CRON_JOBS, STORAGE_CLASSES } from '../../client/resources.ts';
import { targetOf } from '../../client/target-of.ts';
import { ensureSnapshotKinds } from '../../cluster/snapshot-kinds.ts';
import { VOLUME_SNAPSHOT_CLASSES } from '../../controllers/framework/snapshots.ts';
import { DATA_POLICY_CRD } from '../../operations/crds/data-policy.ts';
import { DATA_PROFILE_CRD } from '../../operations/crds/data-profile.ts';
import { DIALECTS, type Dialect, GROWING_ETCD } from '../database/dialects.ts';
import type { World } from '../world/world.ts';
import { servePolicies } from './data.ts';
import { cronJob } from './job-manifests.ts';
import { NAMESPACE } from './lookup.ts';
import { makeStatelessNamespace } from './workloads.ts';

/** StorageClass for zonal volumes, which are attached to the node that uses them. */
export const ZONAL = 'zonal';
/** StorageClass for volumes that every node can access, with Immediate binding. */
export const ANYWHERE = 'anywhere';
/** VolumeSnapshotClass with deletionPolicy Retain. */
export const KEPT = 'kept';
/** PriorityClass for pods that preempt StatefulSet pods. */
export const URGENT = 'urgent';

const PRIORITY_CLASSES: Target = { group: 'scheduling.k8s.io', version: 'v1', resource: 'priorityclasses' };

/**
 * Optional features that a simulated run exercises in addition to StatefulSets and faults. The run's random seed
 * selects them. Each theme slows the run down, so no seed enables all of them.
 */
export interface Themes {
  /** Snapshots are taken and restored. */
  readonly snapshots: boolean;
  /** High-priority pods preempt StatefulSet pods. */
  readonly preemption: boolean;
  /** Nodes fence themselves. */
  readonly selfFencing: boolean;
  /** Deployments and DaemonSets run alongside the StatefulSets. */
  readonly workloads: boolean;
  /** Jobs and CronJobs run alongside the StatefulSets. */
  readonly jobs: boolean;
  /** If set, the run simulates this type of database under a DataPolicy, instead of the usual StatefulSets. */
  readonly database: Dialect | null;
  /**
   * Like `database`, but the database is sharded. Its members report whether they may stop, and its DataProfile has
   * long-running actions, such as draining a member.
   */
  readonly sharded: boolean;
}

const THEMES = 4;
/** One in this many seeds has the `workloads` theme, and no other theme. */
const WORKLOADS_EVERY = 8;

/** One in this many seeds has a database, and no other theme. */
const DATABASE_EVERY = 16;

/** Every other database with voters has its members added by its policy. */
function dialectOf(turn: number): Dialect {
  const dialect = DIALECTS[turn % DIALECTS.length]!;
  return dialect.votes && Math.floor(turn / DIALECTS.length) % 4 >= 2 ? GROWING_ETCD : dialect;
}

/** Assigns themes to seeds in rotation. */
export function themesOf(seed: number): Themes {
  const turn = Math.floor(seed) % THEMES;
  const alone = { snapshots: false, preemption: false, selfFencing: false, workloads: false, jobs: false };
  if (Math.floor(seed) % DATABASE_EVERY === 9)
    return { ...alone, database: dialectOf(Math.floor(seed / DATABASE_EVERY)), sharded: false };
  if (Math.floor(seed) % DATABASE_EVERY === 14) return { ...alone, database: null, sharded: true };
  return {
    snapshots: turn === 1,
    preemption: turn === 2,
    selfFencing: turn === 3,
    workloads: Math.floor(seed) % WORKLOADS_EVERY === 4,
    jobs: Math.floor(seed) % WORKLOADS_EVERY === 0,
    database: null,
    sharded: false,
  };
}

const storageClass = (name: string, scope: string, volumeBindingMode: string): object => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name },
  provisioner: 'perdure.dev/local',
  parameters: { scope },
  reclaimPolicy: 'Delete',
  allowVolumeExpansion: true,
  volumeBindingMode,
});

/** Performs the administrator's initial cluster setup. */
export async function setUpCluster(world: World, themes: Themes): Promise<void> {
  const { snapshots, preemption, workloads, jobs, database, sharded } = themes;
  const { client, clock } = world;
  await client.create(STORAGE_CLASSES, storageClass(ZONAL, 'zone', 'WaitForFirstConsumer'));
  await client.create(STORAGE_CLASSES, storageClass(ANYWHERE, 'cluster', 'Immediate'));
  if (database !== null) await servePolicies(world);
  if (sharded) for (const crd of [DATA_POLICY_CRD, DATA_PROFILE_CRD]) await client.create(targetOf(crd)!, crd);
  if (workloads) await makeStatelessNamespace(client);
  if (snapshots) {
    await ensureSnapshotKinds(client, clock);
    await client.create(VOLUME_SNAPSHOT_CLASSES, {
      apiVersion: 'snapshot.storage.k8s.io/v1',
      kind: 'VolumeSnapshotClass',
      metadata: { name: KEPT },
      driver: DRIVER,
      deletionPolicy: 'Retain',
    });
  }
  if (jobs) await client.create({ ...CRON_JOBS, namespace: NAMESPACE }, cronJob('tick', 'Forbid'));
  if (preemption) {
    const urgent = {
      apiVersion: 'scheduling.k8s.io/v1',
      kind: 'PriorityClass',
      metadata: { name: URGENT },
      value: 1000,
    };
    await client.create(PRIORITY_CLASSES, urgent);
  }
}
