import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { fileCopyRuleFor } from '../../databases/file-copies.ts';
import { containerFor, type DataProfile } from '../../members/index.ts';
import type { MoverOptions } from '../../movers/mover.ts';
import { podsIn, usersOf } from '../../workload/pods/claims.ts';
import { whyExclusive } from '../../workload/pods/exclusive.ts';
import type { Omission } from '../../workload/survey.ts';
import type { Volume } from '../../workload/volumes.ts';
import { runningPods } from '../../workload/workload.ts';
import { type Hooks, hooksFor } from './hooks.ts';
import { type ClaimState, refusalOf } from './method.ts';
import { type Group, type Selected, selectClaims, selectKeptClaims } from './select.ts';
import { snapshotClassFinder } from './snapshots.ts';

export interface VolumeOptions extends MoverOptions {
  /**
   * Whether claims in use are copied from CSI snapshots. Default: `auto`, which uses snapshots if the claim's
   * StorageClass supports them.
   */
  readonly snapshots?: 'auto' | 'require' | 'never' | undefined;
  /**
   * Commands that run in each member before and after its claims are copied. They take precedence over the hooks in the
   * pod's annotations.
   */
  readonly preHook?: readonly string[] | undefined;
  readonly postHook?: readonly string[] | undefined;
}

interface VolumeOrder {
  readonly set: StatefulSet;
  readonly profile: DataProfile | undefined;
  readonly options: VolumeOptions;
  /**
   * Whether this copy serves as the database's backup. False if a database-native backup has the data, or if the copy
   * only preserves files that are about to be replaced.
   */
  readonly isDatabaseBackup: boolean;
  /**
   * The old claims that a restore took out of service and renamed. Maps each claim's present name to the name that the
   * workload used. If the map is given, no other claims are copied.
   */
  readonly keptClaims?: ReadonlyMap<string, string> | undefined;
  isCovered(volume: Volume): boolean;
}

export interface VolumePlan extends VolumeOrder {
  readonly groups: readonly Group[];
  readonly omitted: readonly Omission[];
  readonly snapshotClasses: ReadonlyMap<KubeObject, string | undefined>;
  /** For each claim that only one pod can mount, the reason. */
  readonly exclusive: ReadonlyMap<KubeObject, string | undefined>;
}

/** The claims cannot be copied now, or their copy would not be a backup. */
export class CopyRefused extends OperationError {}

export type Claim = Selected & ClaimState;

/**
 * Determines which of `pods` use each claim of a group, which hooks apply, and in which pod the hooks run.
 * @throws OperationError if the group must not be copied
 */
export function inspect(plan: VolumePlan, group: Group, pods: readonly Pod[]) {
  const { set, profile, options, isDatabaseBackup, snapshotClasses } = plan;
  const claims = group.volumes.map((each): Claim => {
    const { name = '' } = each.claim.metadata;
    const snapshotClass = snapshotClasses.get(each.claim);
    return { ...each, name, users: usersOf(name, pods), whyExclusive: plan.exclusive.get(each.claim), snapshotClass };
  });
  const users = claims.flatMap((claim) => claim.users);
  const running = runningPods(set, users);
  const pod = running.find(({ metadata }) => metadata.name === group.name) ?? running[0];
  const given = { pre: options.preHook, post: options.postHook };
  const hooks: Hooks = pod ? hooksFor(pod, containerFor(set, profile)?.name ?? '', given, profile?.hooks) : {};
  const refusal = refusalOf(claims, {
    rule: isDatabaseBackup ? fileCopyRuleFor(set, profile) : undefined,
    hasPreHook: hooks.pre !== undefined && !hooks.pre.isOptional,
    requiresSnapshot: options.snapshots === 'require',
  });
  if (refusal !== null) throw new CopyRefused(refusal);
  return { claims, pod, hooks };
}

/** Finds the claims to copy. Changes nothing. @throws OperationError if one of them must not be copied */
export async function planVolumes(context: Context, order: VolumeOrder): Promise<VolumePlan> {
  const { set, options, isCovered } = order;
  const { namespace = '' } = set.metadata;
  const listing = context.client
    .list<KubeObject>({ ...PERSISTENT_VOLUME_CLAIMS, namespace })
    .catch((error: unknown) => {
      if (order.isDatabaseBackup || !isStatus(error, 'Forbidden')) throw error;
      return { items: [] };
    });
  const [{ items: claims }, pods] = await Promise.all([listing, podsIn(context, namespace)]);
  const selection = order.keptClaims
    ? selectKeptClaims(set, claims, order.keptClaims)
    : selectClaims({ set, claims, pods, isCovered });
  const selected = selection.groups.flatMap(({ volumes }) => volumes);
  const snapshotClasses = new Map<KubeObject, string | undefined>();
  if (options.snapshots !== 'never' && selected.length > 0) {
    const classOf = await snapshotClassFinder(context);
    for (const { claim } of selected) snapshotClasses.set(claim, await classOf(claim));
  }
  const exclusive = new Map<KubeObject, string | undefined>();
  for (const { claim } of selected) exclusive.set(claim, await whyExclusive(context, claim));
  const plan = { ...order, ...selection, exclusive, snapshotClasses };
  for (const group of plan.groups) inspect(plan, group, pods);
  return plan;
}
