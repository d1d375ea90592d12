// `perdure/operations`. See docs/library.md.
export { type Manifest, readObjects as readManifests } from '../client/manifests/index.ts';
export { type ApplicationOptions, backupApplication } from './backup/application/backup.ts';
export { type BackupOptions, type BackupResult, backup } from './backup/backup.ts';
export { backupLog, type LogOptions } from './backup/backup-log.ts';
export { type StoreOptions, withBackup, withStore } from './backup/claim-store/with-store.ts';
export type { Backup, Consistency, Contents, Inventory, SavedVolume } from './backup/format.ts';
export type { BackupHistory } from './backup/history/histories.ts';
export { type BackupState, type ListedBackup, listBackups, listStore } from './backup/list.ts';
export type { Evidence as RestoreEvidence } from './backup/proof/evidence.ts';
export { type ReleaseVolumesOptions, releaseVolumes } from './backup/release-volumes.ts';
export { CheckFailed } from './backup/restore/check-failed.ts';
export type { Check } from './backup/restore/checks.ts';
export { type ExtractOptions, type ExtractResult, extract } from './backup/restore/extract.ts';
export type { RestoreOptions } from './backup/restore/request.ts';
export { planRestore, type RestorePlan, restore } from './backup/restore/restore.ts';
export type { RestoreResult } from './backup/restore/result.ts';
export type { Query } from './backup/restore/run.ts';
export type { RetentionPlan, RetentionReason, RetentionVerdict } from './backup/retention/decide.ts';
export { planRetention } from './backup/retention/dry-run.ts';
export type { SourceOptions } from './backup/source.ts';
export type { BackupStore, Draft } from './backup/stores/store.ts';
export { type OperationContext, OperationError, type Progress } from './base/context.ts';
export { type HarmKind, isHarm, type WarningKind } from './base/warning.ts';
export type { ChangeOptions, ChangePlan, ChangeResult } from './changes/change.ts';
export { type ListedVolume, listVolumes } from './changes/list-volumes.ts';
export type { MigrateOptions, MigrateResult } from './changes/migrate/options.ts';
export { migrate } from './changes/migrate.ts';
export { type MoveOptions, move } from './changes/move.ts';
export { type RebuildOptions, rebuild } from './changes/rebuild.ts';
export { type RecreateOptions, recreate } from './changes/recreate.ts';
export { type ResizeOptions, resize } from './changes/resize.ts';
export { type RotateOptions, rotate } from './changes/rotate.ts';
export { type SwitchoverOptions, switchover } from './changes/switchover.ts';
export { type UpgradeOptions, type UpgradeResult, upgrade } from './changes/upgrade.ts';
export { useVolumes } from './changes/use-volumes.ts';
export { type CheckOptions, type CheckResult, check, checkManifests } from './check/check.ts';
export type { UseVolumesOptions } from './custody/kept-volumes.ts';
export { type KeptVolumes, listKeptVolumes, type VolumesOptions } from './custody/kept-volumes.ts';
export type { RiskId } from './custody/risks.ts';
export { type ExplainOptions, explain } from './explain.ts';
export type * from './monitor/index.ts';
export { Monitor } from './monitor/index.ts';
export { type OperatorOptions, type ReleaseOptions, releaseSets, runOperator } from './operator/index.ts';
export {
  type ImageSource,
  type InstallOptions,
  installOperator,
  type OperatorStatus,
  operatorStatus,
  type PackageSupplier,
  type UninstallOptions,
  type UninstallPlan,
  type UninstallResult,
  uninstallOperator,
  upgradeOperator,
} from './operator/install/index.ts';
export { type DatabaseRow, explainAll, type Overview } from './overview.ts';
export type { Gate } from './policy/gate-list.ts';
export { type ChangeStore, type ChangeStoreOptions, withChangeStore } from './protect/change-store.ts';
export type { FirstBackup, ProtectOptions, ProtectPlan, ProtectResult } from './protect/options.ts';
export { protect } from './protect/protect.ts';
export { planRecover, type RecoverResult, recover } from './protect/recover.ts';
export type { RecoverOptions } from './protect/recovery-plan.ts';
export { createStandby, type StandbyOptions, type StandbyResult } from './protect/standby/create.ts';
export { type CutOverOptions, type CutOverResult, cutOver } from './protect/standby/cut-over.ts';
export { rehearsePromotion } from './protect/standby/take-over.ts';
export { type ProfileTrial, type TryProfileOptions, tryProfile } from './try-profile.ts';
export type { Chain, Evidence, Finding, Fix, Subject } from './why/index.ts';
export type { Omission } from './workload/survey.ts';
