import type { Cause } from '../../base/cause.ts';
import { autoscaled } from './autoscaled.ts';
import { blockedAtOrdinal } from './blocked-at-ordinal.ts';
import { budgetBroken } from './budget-broken.ts';
import { budgetEmpty } from './budget-empty.ts';
import { budgetExhausted } from './budget-exhausted.ts';
import { budgetOverlap } from './budget-overlap.ts';
import { budgetUnsynced } from './budget-unsynced.ts';
import { budgetZero } from './budget-zero.ts';
import { cannotFailOver } from './cannot-fail-over.ts';
import { claimBlocksCreation } from './claim-blocks-creation.ts';
import { claimClassMissing } from './claim-class-missing.ts';
import { claimFull } from './claim-full.ts';
import { claimLost } from './claim-lost.ts';
import { claimNamedVolume } from './claim-named-volume.ts';
import { claimNoClass } from './claim-no-class.ts';
import { claimNoVolume } from './claim-no-volume.ts';
import { claimOrphaned } from './claim-orphaned.ts';
import { claimPending } from './claim-pending.ts';
import { claimPlace } from './claim-place.ts';
import { claimProvisioning } from './claim-provisioning.ts';
import { claimRecreated } from './claim-recreated.ts';
import { claimResize } from './claim-resize.ts';
import { claimReused } from './claim-reused.ts';
import { claimTerminating } from './claim-terminating.ts';
import { claimWaitsForConsumer } from './claim-waits-for-consumer.ts';
import { claimsSmaller } from './claims-smaller.ts';
import { claimsUnhealthy } from './claims-unhealthy.ts';
import { condemnedWait } from './condemned-wait.ts';
import { configMissing } from './config-missing.ts';
import { containerNotCreated } from './container-not-created.ts';
import { crashLoop } from './crash-loop.ts';
import { creationRefused } from './creation-refused.ts';
import { cronJobLatestJob, cronJobSkipsRuns, cronJobSuspended } from './cron-job-state.ts';
import { daemonSetPlacement } from './daemon-set-placement.ts';
import { dataLeftBehind } from './data-left-behind.ts';
import { databaseHeld } from './database-held.ts';
import { deploymentRollout } from './deployment-rollout.ts';
import { drainBlocked } from './drain-blocked.ts';
import { drainHeld } from './drain-held.ts';
import { drainLeftovers } from './drain-leftovers.ts';
import { drainStrands } from './drain-strands.ts';
import { evictedRepeatedly } from './evicted-repeatedly.ts';
import { floatingImage } from './floating-image.ts';
import { frozenImage } from './frozen-image.ts';
import { governingService } from './governing-service.ts';
import { heldByPolicy } from './held-by-policy.ts';
import { hostPathDisabled } from './host-path-disabled.ts';
import { imagePull } from './image-pull.ts';
import { initContainer } from './init-container.ts';
import { jobState } from './job-state.ts';
import { livenessKills } from './liveness-kills.ts';
import { logRetained } from './log-retained.ts';
import { mayNotStop } from './may-not-stop.ts';
import { minReady } from './min-ready.ts';
import { missingPod } from './missing-pod.ts';
import { namespaceTerminating } from './namespace-terminating.ts';
import { networkPolicy } from './network-policy.ts';
import { configChanged, nextStartFails } from './next-start.ts';
import { noBudget } from './no-budget.ts';
import { noOperator } from './no-operator.ts';
import { noReadiness } from './no-readiness.ts';
import { nodeFenced } from './node-fenced.ts';
import { nodeLostOfPod } from './node-lost.ts';
import { nodeNotReady } from './node-not-ready.ts';
import { nodeOutOfService } from './node-out-of-service.ts';
import { nodePressure } from './node-pressure.ts';
import { nodeReturned } from './node-returned.ts';
import { notReady } from './not-ready.ts';
import { objectTerminating } from './object-terminating.ts';
import { onDeleteOutdated } from './on-delete-outdated.ts';
import { operatorTogether } from './operator-together.ts';
import { orphanedClaimsOfSet } from './orphaned-claims.ts';
import { outOfMemory } from './out-of-memory.ts';
import { overlappingSelectors } from './overlapping-selectors.ts';
import { parallelCrashLoop } from './parallel-crash-loop.ts';
import { partitionAhead } from './partition-ahead.ts';
import { partitionHolds } from './partition-holds.ts';
import { partitionVoid } from './partition-void.ts';
import { peersUnnamed } from './peers-unnamed.ts';
import { podFailed } from './pod-failed.ts';
import { podFinalizer } from './pod-finalizer.ts';
import { podTerminating } from './pod-terminating.ts';
import { podsRemoved, recreatedRepeatedly } from './pods-removed.ts';
import { postStartHook } from './post-start-hook.ts';
import { prestopOverruns } from './prestop-overruns.ts';
import { priorityClassMissing } from './priority-class-missing.ts';
import { quotaExceeded } from './quota-exceeded.ts';
import { readinessFails } from './readiness-fails.ts';
import { readinessGate } from './readiness-gate.ts';
import { recentRestarts } from './recent-restarts.ts';
import { recreatedClaim } from './recreated-claim.ts';
import { replicasTogether } from './replicas-together.ts';
import { reusedClaim } from './reused-claim.ts';
import { rolloutWaits } from './rollout-waits.ts';
import { runningJob } from './running-job.ts';
import { sandboxFails } from './sandbox-fails.ts';
import { serviceAccountMissing } from './service-account-missing.ts';
import { serviceBroken } from './service-broken.ts';
import { serviceLink } from './service-link.ts';
import { serviceNoAddress } from './service-no-address.ts';
import { servicePort } from './service-port.ts';
import { servicePortUnused } from './service-port-unused.ts';
import { serviceSelectsJobs } from './service-selects-jobs.ts';
import { serviceUnready } from './service-unready.ts';
import { serviceWithoutPods } from './service-without-pods.ts';
import { setTerminating, workloadTerminating } from './set-terminating.ts';
import { squattedName } from './squatted-name.ts';
import { startupKills } from './startup-kills.ts';
import { stateDiffers } from './state-differs.ts';
import { stuckRollout } from './stuck-rollout.ts';
import { stuckRolloutTrap } from './stuck-rollout-trap.ts';
import { unfinishedOperation } from './unfinished-operation.ts';
import { unreadyPods } from './unready-pods.ts';
import { unschedulable } from './unschedulable.ts';
import { unschedulableAffinity } from './unschedulable-affinity.ts';
import { unschedulableClaims } from './unschedulable-claims.ts';
import { unschedulableCordoned } from './unschedulable-cordoned.ts';
import { unschedulablePeers } from './unschedulable-peers.ts';
import { unschedulablePorts } from './unschedulable-ports.ts';
import { unschedulableResources } from './unschedulable-resources.ts';
import { unschedulableSpread } from './unschedulable-spread.ts';
import { unschedulableTaints } from './unschedulable-taints.ts';
import { unschedulableVolume } from './unschedulable-volume.ts';
import { unscheduledSilent } from './unscheduled-silent.ts';
import { volumeAttach } from './volume-attach.ts';
import { volumeFull } from './volume-full.ts';
import { volumeMount } from './volume-mount.ts';
import { workloadCreationRefused } from './workload-creation-refused.ts';
import { workloadPods } from './workload-pods.ts';

/**
 * The causes that are evaluated for every object that `why` visits: the object it was asked about, and each object that
 * a finding points to. They run in this order, and findings of equal severity keep this order.
 */
export const CAUSES: readonly Cause[] = [
  ...unfinishedOperation,
  setTerminating,
  evictedRepeatedly,
  stuckRolloutTrap,
  stuckRollout,
  blockedAtOrdinal,
  rolloutWaits,
  condemnedWait,
  squattedName,
  claimBlocksCreation,
  quotaExceeded,
  serviceAccountMissing,
  priorityClassMissing,
  parallelCrashLoop,
  unreadyPods,
  mayNotStop,
  recreatedClaim,
  governingService,
  overlappingSelectors,
  replicasTogether,
  noOperator,
  cannotFailOver,
  operatorTogether,
  heldByPolicy,
  partitionHolds,
  partitionAhead,
  partitionVoid,
  onDeleteOutdated,
  runningJob,
  reusedClaim,
  databaseHeld,
  orphanedClaimsOfSet,
  ...dataLeftBehind,
  floatingImage,
  frozenImage,
  noReadiness,
  noBudget,
  creationRefused,
  missingPod,
  ...workloadTerminating,
  ...workloadCreationRefused,
  ...workloadPods,
  deploymentRollout,
  daemonSetPlacement,
  jobState,
  cronJobLatestJob,
  cronJobSkipsRuns,
  cronJobSuspended,
  nodeLostOfPod,
  podTerminating,
  podFinalizer,
  podFailed,
  unscheduledSilent,
  unschedulableVolume,
  unschedulableClaims,
  unschedulableResources,
  unschedulableTaints,
  unschedulableCordoned,
  unschedulableAffinity,
  unschedulablePeers,
  unschedulableSpread,
  unschedulablePorts,
  imagePull,
  configMissing,
  volumeAttach,
  hostPathDisabled,
  volumeMount,
  volumeFull,
  sandboxFails,
  containerNotCreated,
  postStartHook,
  initContainer,
  outOfMemory,
  livenessKills,
  startupKills,
  crashLoop,
  peersUnnamed,
  readinessFails,
  readinessGate,
  minReady,
  prestopOverruns,
  unschedulable,
  notReady,
  serviceLink,
  networkPolicy,
  claimTerminating,
  claimLost,
  claimNoClass,
  claimClassMissing,
  claimNamedVolume,
  claimNoVolume,
  claimWaitsForConsumer,
  claimProvisioning,
  claimPlace,
  logRetained,
  claimFull,
  claimResize,
  claimRecreated,
  claimReused,
  claimOrphaned,
  claimPending,
  nodeNotReady,
  nodeOutOfService,
  nodeFenced,
  nodeReturned,
  nodePressure,
  drainHeld,
  drainBlocked,
  drainStrands,
  drainLeftovers,
  budgetUnsynced,
  budgetZero,
  budgetExhausted,
  budgetOverlap,
  budgetEmpty,
  serviceWithoutPods,
  serviceUnready,
  servicePort,
  servicePortUnused,
  serviceNoAddress,
  serviceSelectsJobs,
  ...objectTerminating,
  namespaceTerminating,
];

/**
 * The causes that are evaluated only for the object that `why` was asked about, after `CAUSES`. These causes examine
 * related objects and past events, so they need a live cluster instead of manifests.
 */
export const SUBJECT_CAUSES: readonly Cause[] = [
  recreatedRepeatedly,
  ...podsRemoved,
  ...claimsUnhealthy,
  ...claimsSmaller,
  ...budgetBroken,
  ...recentRestarts,
  ...stateDiffers,
  serviceBroken,
  ...nextStartFails,
  ...configChanged,
  autoscaled,
];
