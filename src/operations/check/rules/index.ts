import type { Check } from '../rule.ts';
import {
  backupBesideData,
  backupHidesFailure,
  backupLate,
  backupNotKept,
  noBackup,
  restoredUnprotected,
  restoreUntested,
} from './backup.ts';
import { budgetShared, budgetsApart, budgetTooWide } from './budgets.ts';
import {
  classBindsEarly,
  classDriverRemoved,
  classFixedSize,
  classGone,
  classUnnamed,
  reclaimDelete,
} from './classes.ts';
import { classUnencrypted } from './encryption.ts';
import { unknownField } from './fields.ts';
import { IMAGE_CHECKS } from './images.ts';
import { claimsDiffer, clusterOneZone, imagesDiffer, noNodeToReturnTo, restartsOften, volumeOnNode } from './live.ts';
import {
  membersApart,
  membersUnnamed,
  oneMember,
  parallelLeader,
  roleUnlabelled,
  twoVoters,
  waitsForItself,
} from './members.ts';
import { networkPolicyBlocks } from './network.ts';
import {
  livenessHasty,
  livenessOfCluster,
  livenessOfLeader,
  peersNeedNames,
  probePort,
  probeTimeout,
  readinessNeedsPeers,
} from './probes.ts';
import { policyCannotWork, versionUnknown, votersLeft } from './reported.ts';
import { heapTooLarge, noMemoryRequest, quantityUnit } from './resources.ts';
import { configFixed, durabilityOff, envOrder, openToAll, passwordWritten, startScriptSkipped } from './settings.ts';
import { noSpread, onePlace, spreadOfOthers } from './spread.ts';
import {
  configKeyMissing,
  nameTooLong,
  passwordMissing,
  readOnlyRoot,
  startsAsRoot,
  volumeNotWritable,
} from './startup.ts';
import { graceShort, graceZero, signalLost } from './stopping.ts';
import {
  claimsGoWithSet,
  claimUnmounted,
  dataBesideMount,
  dataNotKept,
  dataOnMountPoint,
  hostPathData,
  sharedClaim,
} from './storage.ts';
import { argumentRemoved, imageMoves, noUndo, rolloutTooWide, shellRemoved, updatesByHand } from './updates.ts';

/** All checks. Findings of equal severity are reported in this order. */
export const CHECKS: readonly Check[] = [
  dataNotKept,
  dataBesideMount,
  sharedClaim,
  readOnlyRoot,
  quantityUnit,
  passwordMissing,
  nameTooLong,
  unknownField,
  networkPolicyBlocks,
  volumeNotWritable,
  startsAsRoot,
  configKeyMissing,
  twoVoters,
  membersApart,
  waitsForItself,
  envOrder,
  livenessOfCluster,
  readinessNeedsPeers,
  peersNeedNames,
  probePort,
  heapTooLarge,
  argumentRemoved,
  startScriptSkipped,
  shellRemoved,
  graceZero,
  spreadOfOthers,
  backupHidesFailure,
  backupNotKept,
  backupLate,
  restoredUnprotected,
  imagesDiffer,
  ...IMAGE_CHECKS,
  votersLeft,
  durabilityOff,
  policyCannotWork,
  versionUnknown,
  roleUnlabelled,
  dataOnMountPoint,
  hostPathData,
  claimUnmounted,
  reclaimDelete,
  classBindsEarly,
  classDriverRemoved,
  classUnencrypted,
  claimsGoWithSet,
  parallelLeader,
  membersUnnamed,
  livenessHasty,
  probeTimeout,
  noMemoryRequest,
  rolloutTooWide,
  noUndo,
  passwordWritten,
  openToAll,
  graceShort,
  signalLost,
  noSpread,
  onePlace,
  budgetTooWide,
  budgetShared,
  backupBesideData,
  restartsOften,
  budgetsApart,
  livenessOfLeader,
  noNodeToReturnTo,
  claimsDiffer,
  classGone,
  classFixedSize,
  classUnnamed,
  oneMember,
  imageMoves,
  updatesByHand,
  configFixed,
  noBackup,
  restoreUntested,
  clusterOneZone,
  volumeOnNode,
];
