import { contextOf, failedTo, type OperationContext, OperationError } from '../../base/context.ts';
import { type ApplicationOptions, findApplication } from '../application/backup.ts';
import { type BackupOptions, findWorkload, freeName, newestOf, newestOwn, rulesOf } from '../backup.ts';
import { backupsIn } from '../catalog.ts';
import { type Backup, FORMAT_VERSION } from '../format.ts';
import { byAge } from '../retention.ts';
import { totalsOf } from '../save.ts';
import { openDestination } from '../source.ts';
import { decideRetention, type RetentionPlan } from './decide.ts';
import { candidateOf, clusterTimeOf, readFacts } from './facts.ts';
import { retentionWarnings } from './messages.ts';
import { ownershipOf } from './owner.ts';

/**
 * Predicts what retention would delete after a new backup with these options, assuming that the new backup holds the
 * same data as the latest backup. Changes nothing.
 * @example const { backups } = await planRetention({ namespace: 'shop', name: 'db', store: '/backups', keep: 3 }, { client });
 * @throws OperationError
 */
export async function planRetention(
  options: BackupOptions | (ApplicationOptions & { readonly kind: 'Application' }),
  given: OperationContext,
): Promise<RetentionPlan & { readonly warnings: readonly string[] }> {
  const context = contextOf(given);
  const { namespace, name: statefulSet } = options;
  const rules = rulesOf(options);
  if (rules === undefined) throw new OperationError('without --keep or --keep-for, retention deletes nothing');
  try {
    const { store } = await openDestination(options);
    const isApplication = options.kind === 'Application';
    const subject = await (isApplication ? findApplication(context, options) : findWorkload(context, options));
    const { name, holdsUntil } = await freeName(context, store, statefulSet);
    const backups = (await backupsIn(store, statefulSet)).map(({ backup }) => backup);
    // Model the new backup on the newest good backup. If none is good, use the workload's newest backup anyway: even a
    // backup that failed its restore test shows what a new backup would contain.
    const own = isApplication ? undefined : byAge(backups).find(({ spec }) => spec.uid === subject.uid);
    const latest = (await newestOf(context, store, subject, backups)) ?? (own && (await candidateOf(store, own)));
    const { log, inventory } = latest?.backup.status ?? {};
    const cluster = latest?.backup.spec.cluster;
    const backup: Backup = {
      apiVersion: 'perdure.dev/v1alpha1',
      kind: 'Backup',
      metadata: { name, namespace },
      spec: {
        formatVersion: FORMAT_VERSION,
        statefulSet,
        uid: subject.uid,
        profile: '',
        member: '',
        ...ownershipOf(options.owner),
        ...(cluster && { cluster }),
        ...(isApplication && { method: 'application' }),
      },
      status: {
        holdsUntil,
        position: null,
        version: null,
        format: null,
        readBack: true,
        ...totalsOf([]),
        ...(inventory && { inventory }),
        // Place this imaginary backup after the end of the archived log, where a real new backup would be. Log
        // positions are compared by term first (`isAfter`), so the highest possible term achieves that.
        ...(log && { log: { ...log, term: Number.MAX_SAFE_INTEGER } }),
      },
    };
    const taken = options.pruneOnly
      ? await newestOwn(context, store, subject, options)
      : { backup, workloads: latest?.workloads ?? [], isWhole: true };
    const plan = decideRetention(await readFacts(store, taken, await clusterTimeOf(context)), rules);
    for (const warning of retentionWarnings(plan)) context.warn('guarded', warning);
    return { ...plan, warnings: context.warnings };
  } catch (error) {
    return failedTo(context, `the retention of ${namespace}/${statefulSet} could not be planned`)(error);
  }
}
