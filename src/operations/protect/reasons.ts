import { reasons } from '../base/reason.ts';
import { listed } from '../base/text.ts';

type None = Record<string, never>;

/** The reasons that describe gaps in a StatefulSet's protection. */
export const gap = reasons({
  NoProfile: (p: { advice?: string; why?: string | undefined }) =>
    `no profile matches its images, so there is no DataPolicy, and backups may only copy its volumes; ${p.advice ?? 'if it runs a supported database, add the annotation perdure.dev/data-profile=PROFILE (docs/profiles.md)'}${p.why ? `. That is not added, because ${p.why}` : ''}`,
  FailoverOnRestart: (p: { manager: string }) =>
    `Perdure cannot ask ${p.manager} for a switchover, so writes pause for a failover whenever the leader restarts`,
  UnknownFailoverManager: (p: { manager: string }) =>
    `${p.manager} manages its failover, and Perdure cannot ask it for a switchover. A gated rollout may wait until you move the leader`,
  BackupsWouldFail: (p: { why: string }) => `every backup would fail: ${p.why}`,
  CopiesVolumes: (p: { schedule: string; why?: string }) =>
    `backups only copy the volumes${p.why ? `, because the database's own backup failed: ${p.why.replace(/\.$/, '')}` : ''}. A test compares the files, but does not show that the database starts on them. To use its own backup, remove spec.backup.volumes from BackupSchedule ${p.schedule}`,
  Undone: (_: None) =>
    'the objects that this run created were deleted again. Fix the cause and run this again, or omit --store to set up the rest',
  NotRemoved: (p: { object: string; why: string }) => `${p.object} stays: ${p.why}`,
  OwnedByOperator: (p: { owner: string }) =>
    `${p.owner} controls it, so rollouts and drains are left to that operator. To gate them anyway, pass --gate-owned`,
  MemberNotQueried: (p: { member: string; why: string }) => `${p.member} could not be queried: ${p.why}`,
  PartnersUncovered: (p: { sets: readonly string[] }) =>
    `this database also has ${listed(p.sets)}. List all its StatefulSets in spec.sets of one DataPolicy`,
  SingleMember: (_: None) => 'there is one member, so every restart is downtime, and a lost volume needs a restore',
  NoFailover: (p: { why: string }) => `failover: ${p.why}`,
  NoBackups: (_: None) => 'there are no backups. Pass --store',
  StoreInCluster: (p: { claim: string }) => `the backups are on claim ${p.claim}, and are lost with the namespace`,
  NotEncrypted: (_: None) =>
    "the backups are not encrypted, so they leave out the values of the pods' Secrets. A new schedule gets a key with --key-file",
  NoLogShipping: (p: { why?: string | undefined }) =>
    `writes since the last backup cannot be restored, because the log is not shipped${p.why ? `: ${p.why.replace(/\.$/, '')}` : ''}. Run this again after the change, or pass --no-log to do without the log`,
  LogDeclined: (_: None) =>
    `as you chose, the log is not shipped, so a restore returns to the last backup. To ship it, run this again with --log-schedule '*/3 * * * *'`,
  LogUnproven: (_: None) => 'the restore test is not known to have replayed the log',
  RunHarmed: (p: { task: string; harm: string }) => `the ${p.task} found: ${p.harm}`,
  DeploymentUngated: (_: None) => 'rollouts and drains of a Deployment are not gated',
  NoRestoreTest: (p: { schedule: string }) => `BackupSchedule ${p.schedule} has no restore test`,
  ScheduleSuspended: (p: { schedule: string }) => `BackupSchedule ${p.schedule} is suspended`,
  NoOperator: (p: { why: string }) => `everything, because ${p.why}`,
  RolloutsUngated: (p: { why: string }) => `rollouts are not known to be gated: ${p.why}`,
  DrainsUngated: (p: { why: string }) => `drains, deletes and scale-downs are not known to be gated: ${p.why}`,
  BudgetBlocksDrains: (p: { budget: string; why: string }) => `PodDisruptionBudget ${p.budget} blocks drains: ${p.why}`,
  PolicyBlocksDrains: (p: { members: readonly string[]; why: string }) =>
    `as the database is now, the DataPolicy blocks every drain of ${listed(p.members)}: ${p.why}`,
  MembersCannotMove: (p: { members: readonly string[]; hasPeers: boolean }) =>
    `no other node can use the volumes of ${listed(p.members)}. A drained member stays down until its node is back${p.hasPeers ? ', and blocks the drains of the others' : ''}`,
  OutlivesNamespace: (p: { object: string; why: string }) =>
    `${p.object} will not be deleted with the workload's namespace: ${p.why}`,
  DatabaseUnhealthy: (p: { why: string }) => `the database is not healthy: ${p.why}`,
  HealthUnknown: (p: { why: string }) => `the database is not known to be healthy: ${p.why}`,
  DataChanged: (p: { why: string }) => `the new backup may lack data that earlier ones have: ${p.why}`,
  DeletionDenied: (p: { why: string }) => `${p.why}. Allow deletions, or remove spec.retention from the BackupSchedule`,
  RunFailed: (p: { task: string; error: string }) => `the ${p.task} failed: ${p.error}`,
  BackupUnfinished: (p: { why: string }) => `no backup is known to be good yet: ${p.why}`,
  ApiPortClosed: (p: { why: string }) =>
    `the backup Jobs reach the API server through Service kubernetes, which reported: ${p.why}`,
  EgressLimited: (p: { policies: readonly string[]; label: string }) =>
    `NetworkPolicy ${listed(p.policies)} limits the egress of the backup Jobs. Pods with the label ${p.label} must reach DNS, the store, and the API server's endpoints (usually TCP 443 or 6443)`,
  BackupUnverified: (p: { why: string }) => `the backups are not verified: ${p.why}`,
  LiveCopy: (_: None) =>
    'each backup is a live copy: its files are read while they can change, so they may be torn, and no test can verify them. Add backup hooks or a VolumeSnapshotClass',
  NotSaved: (p: { name: string; why: string }) => `the backup leaves out ${p.name}: ${p.why}`,
  CheckFinding: (p: { check: string; finding: string }) => `${p.finding} (check ${p.check})`,
  NotChecked: (p: { what: string }) => `not checked: ${p.what}`,
});
