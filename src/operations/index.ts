// `perdure/operations`. See docs/library.md.
export { type Manifest, readObjects as readManifests } from '../client/manifests/index.ts';
export { type BackupOptions, type BackupResult, backup } from './backup/backup.ts';
export { backupLog } from './backup/backup-log.ts';
export type { Backup, Contents, Inventory, Omission } from './backup/format.ts';
export { type BackupState, type ListedBackup, listBackups } from './backup/list.ts';
export { type Check, CheckFailed } from './backup/restore/checks.ts';
export type { RestoreOptions } from './backup/restore/plan.ts';
export { planRestore, type RestorePlan, restore } from './backup/restore/restore.ts';
export type { RestoreResult } from './backup/restore/result.ts';
export type { Query } from './backup/restore/run.ts';
export type { SourceOptions } from './backup/source.ts';
export type { BackupStore, Draft } from './backup/stores/store.ts';
export { type OperationContext, OperationError, type Progress } from './base/context.ts';
export { type CheckOptions, type CheckResult, check, checkManifests } from './check/check.ts';
export { type ExplainOptions, explain } from './explain.ts';
export { type OperatorOptions, type ReleaseOptions, releaseSets, runOperator } from './operator/index.ts';
export { type ProfileTrial, type TryProfileOptions, tryProfile } from './try-profile.ts';
export type { Chain, Evidence, Finding } from './why/index.ts';
