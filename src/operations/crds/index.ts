// The only source of Perdure's CRDs. `npm run generate:crds` writes the copies in the chart.
import type { KubeObject } from '../../schema/object.ts';
import { BACKUP_SCHEDULE_CRD } from './backup-schedule.ts';
import { DATA_POLICY_CRD } from './data-policy.ts';
import { DATA_PROFILE_CRD } from './data-profile.ts';
import { BACKUP_CRD, RESTORE_CRD } from './records.ts';
import { STANDBY_CRD } from './standby.ts';

/** The CRDs that DataPolicies need. */
export const OPERATOR_CRDS: readonly KubeObject[] = [DATA_POLICY_CRD, DATA_PROFILE_CRD];

export const CRDS: readonly KubeObject[] = [
  ...OPERATOR_CRDS,
  BACKUP_CRD,
  RESTORE_CRD,
  BACKUP_SCHEDULE_CRD,
  STANDBY_CRD,
];
