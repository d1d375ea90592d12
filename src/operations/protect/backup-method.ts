// Finds what would make every run of a new schedule fail.

import { CopyRefused, planVolumes } from '../backup/volumes/plan.ts';
import { type Context, OperationError, SILENT } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { unlessForbidden } from '../base/reads.ts';
import { hasOwnBackup } from '../databases/profile.ts';
import { NO_SHELL } from '../databases/shell/script.ts';
import { containerFor } from '../members/index.ts';
import { shellImageOf } from '../members/lent-shell/containers.ts';
import { tryShell } from '../members/lent-shell/lend.ts';
import type { Workload } from '../workload/database.ts';
import { isDeployment, referenceTo } from '../workload/workload.ts';
import type { ProtectFacts } from './plan.ts';

export const withoutShellAdvice = (set: StatefulSet): string =>
  `You can also use a variant of the image that has sh, or copy its volumes with "perdure backup ${referenceTo(set)} STORE --volumes only"`;

/** @throws OperationError if the workload forbids lending it a shell */
export function checkMayLend(set: StatefulSet): void {
  try {
    shellImageOf(set);
  } catch (error) {
    throw new OperationError(`the image has no shell, and ${(error as Error).message}\n${withoutShellAdvice(set)}`);
  }
}

/** Whether the database's image was found to have no shell of its own. */
export async function lacksShell(
  context: Context,
  { set, profile, data }: Pick<ProtectFacts, 'set' | 'profile' | 'data'>,
): Promise<boolean> {
  const pod = data?.members.find(
    ({ name }) => isDeployment(set) || name.replace(/-\d+$/, '') === set.metadata.name,
  )?.name;
  if (pod === undefined) return false;
  const place = { namespace: set.metadata.namespace ?? '', pod, container: containerFor(set, profile)?.name ?? '' };
  return tryShell(context, place, []).then(
    () => false,
    ({ message }: Error) => NO_SHELL.test(message),
  );
}

/** Null means only that no obstacle was found. The proof is the first backup. */
export const whyBackupsFail = async (context: Context, workload: Workload): Promise<string | null> =>
  hasOwnBackup(workload.profile) ? null : whyCopiesFail(context, workload);

export async function whyCopiesFail(context: Context, { set, profile }: Workload): Promise<string | null> {
  const { volumeClaimTemplates = [], template } = set.spec;
  try {
    const order = { set, profile, options: {}, isDatabaseBackup: true, isCovered: () => false };
    const { groups } = await planVolumes({ ...context, ...SILENT }, order);
    // The claims of a new workload may not be bound yet.
    const hasClaims =
      volumeClaimTemplates.length > 0 || template.spec.volumes?.some((each) => each.persistentVolumeClaim);
    return groups.length > 0 || hasClaims
      ? null
      : 'it has no PersistentVolumeClaim, and no profile with backup commands';
  } catch (error) {
    return error instanceof CopyRefused ? error.message : unlessForbidden(error);
  }
}
