import type { KubeObject } from '../../schema/object.ts';
import { pick } from '../backup/stores/job-settings.ts';
import { RUN_NOW_ANNOTATION } from '../base/backup-schedule.ts';
import { marked } from '../base/protect-mark.ts';
import { widened } from '../workload/job-rules.ts';
import { IDENTITY_ANNOTATIONS } from './identity.ts';

/** This annotation on a new BackupSchedule requests a first backup, followed by a restore test. */
export const FIRST_RUN = { [RUN_NOW_ANNOTATION]: 'protect' };

/** This annotation on a BackupSchedule keeps later runs from adding the log. */
export const LOG_DECLINED = { 'perdure.dev/log': 'declined' };

export const hasDeclinedLog = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.['perdure.dev/log'] === 'declined';

/**
 * Builds the manifest for an object that an earlier run of `protect` created. The user may have edited the object since
 * then, so its settings are taken from `live`.
 */
export function manifestOf(wanted: KubeObject, live: KubeObject): KubeObject {
  const { apiVersion, kind, metadata } = wanted;
  if (kind === 'PersistentVolumeClaim') return { ...wanted, spec: { ...wanted.spec, resources: live.spec.resources } };
  if (kind === 'Role' || kind === 'ClusterRole') return { ...wanted, rules: (widened(live, wanted) ?? live).rules };
  const identity = pick(live.metadata.annotations ?? {}, IDENTITY_ANNOTATIONS);
  if (kind === 'ServiceAccount' && Object.keys(identity).length > 0)
    return { ...wanted, metadata: { ...metadata, annotations: identity } };
  if (!['DataPolicy', 'PodDisruptionBudget', 'BackupSchedule'].includes(kind)) return wanted;
  const { name = '', namespace = '' } = metadata;
  const annotations = kind === 'BackupSchedule' && {
    annotations: { ...FIRST_RUN, ...(hasDeclinedLog(live) && LOG_DECLINED) },
  };
  const { log } = wanted.spec;
  return marked({
    apiVersion,
    kind,
    metadata: { name, namespace, ...annotations },
    spec: { ...live.spec, ...(log && { log }) },
  });
}
