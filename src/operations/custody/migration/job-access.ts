// `protect` lets a schedule's Jobs enter only the workload's pods, and read only its Secrets. After a migration they need
// those of the new workload. The former names stay, for the way back.

import { ROLES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type BackupSchedule, backupAccountOf } from '../../base/backup-schedule.ts';
import type { Context } from '../../base/context.ts';
import { nullIfMissing } from '../../base/reads.ts';
import {
  hasSeveralClaims,
  isForMovers,
  jobRules,
  memberNames,
  type Rule,
  scheduleRules,
  widened,
} from '../../workload/job-rules.ts';
import { namesNeeded } from '../../workload/references.ts';
import { isDeployment } from '../../workload/workload.ts';
import type { Part } from '../volume-sets/set.ts';

interface Role extends KubeObject {
  readonly rules?: readonly Rule[];
}

const READ_SECRETS: Rule = { apiGroups: [''], resources: ['secrets'], verbs: ['get'] };

/** The Jobs' Role as the new workloads need it, or undefined if it covers them already. */
function roleFor(role: Role, parts: readonly Part[]): KubeObject | undefined {
  const sets = parts.map(({ workload }) => workload);
  const intoPods = (role.rules ?? [])
    .filter(({ resources = [] }) => resources.length > 0 && resources.every((each) => each.startsWith('pods/')))
    .map(({ resourceNames: _, ...rule }) => rule);
  const distinct = new Map(intoPods.map((rule) => [JSON.stringify(rule), rule]));
  const movers = sets.some(hasSeveralClaims);
  const forMovers = movers ? scheduleRules().filter(isForMovers) : [];
  const rules = jobRules([READ_SECRETS, ...distinct.values(), ...forMovers], {
    secrets: [...namesNeeded(sets[0]!).secrets].sort(),
    pods: sets.some(isDeployment) ? undefined : sets.flatMap(memberNames),
    movers,
  });
  return widened(role, { ...role, rules });
}

/** Extends the Role that `protect` has created for this schedule, if there is one. */
export async function extendJobRole(
  { client }: Context,
  { metadata: { namespace = '' }, spec: { serviceAccountName = '' } }: BackupSchedule,
  parts: readonly Part[],
  dryRun: boolean,
): Promise<void> {
  if (parts.length === 0 || !serviceAccountName.startsWith(backupAccountOf(''))) return;
  const roles = { ...ROLES, namespace };
  const live = await client.get<Role>(roles, serviceAccountName).catch(nullIfMissing);
  const wanted = live && roleFor(live, parts);
  if (wanted) await client.update(roles, wanted, undefined, { dryRun });
}
