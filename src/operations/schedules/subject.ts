import type { Client } from '../../client/client.ts';
import { DEPLOYMENTS, SERVICE_ACCOUNTS } from '../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import type { Labels } from '../../schema/selectors.ts';
import { type BackupSchedule, covers, subjectOf } from '../base/backup-schedule.ts';
import type { StatefulSet } from '../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import { helperLabels, selectorsIn } from '../workload/pods/labels.ts';

/** The workload that a schedule backs up, and the settings that the schedule's Jobs inherit from that workload. */
export interface Subject {
  readonly workload: StatefulSet;
  readonly labels: Labels | undefined;
  readonly pullSecrets: readonly object[] | undefined;
}

/**
 * Reads the workload that a schedule backs up. If the schedule covers several StatefulSets, as for a Helm release, the
 * first is used. Returns undefined if the workload does not exist, or the client may not read it.
 */
export async function readSubject(
  client: Client,
  schedule: BackupSchedule,
  sets: readonly KubeObject[],
): Promise<Subject | undefined> {
  const { namespace = '' } = schedule.metadata;
  const read = (resource: ResourceId, name: string): Promise<KubeObject | null> =>
    client
      .get<KubeObject>({ ...resource, namespace }, name)
      .catch(nullIfMissing)
      .catch(unlessForbidden);
  const { kind, name } = subjectOf(schedule);
  const found =
    kind === 'deploy'
      ? await read(DEPLOYMENTS, name)
      : sets.find((set) => set.metadata.namespace === namespace && covers(schedule, set));
  if (!found) return undefined;
  const workload = found as unknown as StatefulSet;
  const [labels] = helperLabels(workload, await selectorsIn(client, namespace));
  // Listing image pull Secrets on the Job's pod would override those of its ServiceAccount. So copy the workload's pull
  // Secrets only if the ServiceAccount could be read and has none.
  const account = await read(SERVICE_ACCOUNTS, schedule.spec.serviceAccountName);
  const hasNone = account !== null && account.imagePullSecrets === undefined;
  return { workload, labels, pullSecrets: hasNone ? workload.spec.template.spec.imagePullSecrets : undefined };
}
