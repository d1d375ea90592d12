// Summarizes the objects that `protect` creates.
import type { ScheduleSpec } from '../operations/base/backup-schedule.ts';
import { counted, listed } from '../operations/base/text.ts';
import { isAccessBinding } from '../operations/operator/install/access.ts';
import type { KubeObject } from '../schema/object.ts';

const ACCESS_KINDS = ['ServiceAccount', 'Role', 'RoleBinding', 'ClusterRole', 'ClusterRoleBinding'];

function retentionText({ count, age }: NonNullable<ScheduleSpec['retention']> = {}): string {
  const kept = [
    ...(count === undefined ? [] : [`the last ${counted(count, 'backup')}`]),
    ...(age === undefined ? [] : [`those needed for the last ${age}`]),
  ];
  return kept.length === 0 ? 'keeps all backups' : `keeps ${listed(kept)}, and deletes older ones`;
}

function scheduleLines(spec: ScheduleSpec): readonly string[] {
  const { store, storeClaim, encryptionKey, backup, log, test, retention, timeZone = 'UTC' } = spec;
  const times = Object.entries({ backup, log, test }).flatMap(([task, at]) => (at ? `${task} "${at.schedule}"` : []));
  const encryption = encryptionKey
    ? `encrypted with the key in Secret ${encryptionKey.secret}`
    : store.startsWith('restic:')
      ? 'encrypted by restic'
      : 'not encrypted by Perdure';
  const isEncrypted = encryptionKey !== undefined || store.startsWith('restic:');
  const secrets = isEncrypted ? "; includes the pods' Secrets" : "; leaves out the values of the pods' Secrets";
  return [
    `store      ${storeClaim === undefined ? store : `pvc:${storeClaim}`}; ${encryption}${backup.withSecrets ? secrets : ''}`,
    `times      ${times.join(', ')} (${timeZone})`,
    `retention  ${retentionText(retention)}`,
  ];
}

function linesOf(object: KubeObject, namespace: string): readonly string[] {
  const { kind, metadata, spec } = object;
  const place = (metadata.namespace ?? namespace) === namespace ? '' : ` in namespace ${metadata.namespace}`;
  const title = `${kind} ${metadata.name}${place}`;
  if (kind === 'BackupSchedule') return [title, ...scheduleLines(spec).map((line) => `  ${line}`)];
  if (kind === 'PersistentVolumeClaim') return [`${title} (${spec.resources.requests.storage})`];
  if (isAccessBinding(object))
    return [`${title}, which lets the operator change workloads and run commands in namespace ${namespace}`];
  if (kind === 'StorageClass') return [`${title}, so that tests leave no volume behind`];
  return [kind === 'Namespace' ? `${title}, for restore tests` : title];
}

/** One line for each object, except that the RBAC objects share one, and a schedule's settings follow it. */
export function objectLines(objects: readonly KubeObject[], namespace: string): readonly string[] {
  const isForJobs = (each: KubeObject): boolean => ACCESS_KINDS.includes(each.kind ?? '') && !isAccessBinding(each);
  const access = ACCESS_KINDS.flatMap((kind) => {
    const { length } = objects.filter((each) => isForJobs(each) && each.kind === kind);
    return length === 0 ? [] : counted(length, kind);
  });
  return [
    ...objects.filter((each) => !isForJobs(each)).flatMap((each) => linesOf(each, namespace)),
    ...(access.length === 0 ? [] : [`${listed(access, ACCESS_KINDS.length)} for the backup Jobs`]),
  ].map((line) => `  ${line}`);
}
