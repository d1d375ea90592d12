// Restarts the workloads that read the password, so that none of their pods keeps the old one.
import { parseTime } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { listed } from '../../base/text.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { permissions } from '../../workload/permissions.ts';
import { NO_WORK, type Run, type Work } from '../change.ts';
import { waitUntil } from '../wait.ts';
import { type Consumer, KINDS } from './clients.ts';
import { type Rotation, readRecord } from './record.ts';

const RESTARTED_AT = 'kubectl.kubernetes.io/restartedAt';

const named = (some: readonly Consumer[]): string =>
  listed(
    some.map(({ kind, name }) => `${kind}/${name}`),
    some.length,
  );

/** Whether a change of the pod template replaces the pods. */
const rollsOut = ({ kind, object: { spec } }: Consumer): boolean =>
  ['deployment', 'sts', 'daemonset'].includes(kind) && !spec.paused && spec.updateStrategy?.type !== 'OnDelete';

/** Whether it may have a running pod that started before the Secret was updated. Each Job of a CronJob reads it again. */
function mayHaveOldPods({ kind, object: { metadata, spec, status = {} } }: Consumer, publishedAt?: string): boolean {
  const since = spec.template?.metadata?.annotations?.[RESTARTED_AT] ?? metadata.creationTimestamp;
  const isNewer = publishedAt !== undefined && parseTime(since) > parseTime(publishedAt);
  if (kind === 'pod') return !isNewer && !['Succeeded', 'Failed'].includes(status.phase);
  if (kind === 'job') return !isNewer && status.active > 0;
  return kind !== 'cronjob' && (spec.replicas !== 0 || status.replicas > 0);
}

const availableIn = ({ status = {} }: KubeObject): number => status.availableReplicas ?? status.numberAvailable ?? 0;

/** Whether all pods are new, and as many are available as `before`. A workload that was broken need not recover. */
export function hasRestarted(now: KubeObject, before: KubeObject): boolean {
  const { metadata, spec, status = {} } = now;
  const wanted = spec.replicas ?? status.desiredNumberScheduled;
  const counts = [
    status.replicas ?? status.currentNumberScheduled,
    status.updatedReplicas ?? status.updatedNumberScheduled,
  ];
  const isReplaced = status.observedGeneration === metadata.generation && counts.every((count = 0) => count === wanted);
  return isReplaced && availableIn(now) >= Math.min(wanted, availableIn(before));
}

/** Works like `kubectl rollout restart`, but with the rotation's timestamp, so a rerun is a no-op. */
async function restart(run: Run, { secret }: Rotation, consumers: readonly Consumer[]): Promise<void> {
  const { client } = run.context;
  const targetOf = ({ kind }: Consumer) => ({ ...KINDS[kind], namespace: run.options.namespace });
  const annotations = { [RESTARTED_AT]: (await readRecord(run, secret))?.published?.at };
  for (const each of consumers)
    await client.patch(targetOf(each), each.name, 'merge', { spec: { template: { metadata: { annotations } } } });
  for (const each of consumers)
    await waitUntil(run, `${named([each])} has restarted`, async () => {
      const now = await client.get<KubeObject>(targetOf(each), each.name);
      return hasRestarted(now, each.object) ? null : `${named([each])} is rolling out`;
    });
}

export interface ClientOptions {
  readonly restartClients?: boolean | undefined;
  readonly keepOld?: boolean | undefined;
}

/** @throws OperationError if a client would keep a password that this run revokes */
export function planClients(
  run: Run,
  rotation: Rotation,
  consumers: readonly Consumer[],
  { restartClients = true, keepOld }: ClientOptions,
): Work {
  const running = consumers.filter((each) => mayHaveOldPods(each, rotation.published?.at));
  const restarted = running.filter((each) => restartClients && rollsOut(each));
  const left = running.filter((each) => !restarted.includes(each));
  if (left.length > 0 && !keepOld)
    refuseUnlessAccepted(
      run.context,
      'locked-accounts',
      `the command does not restart ${named(left)}, whose pods would keep the old password and be locked out. Stop them first, or wait until they have ended`,
    );
  if (restarted.length === 0) return NO_WORK;
  const description = `restart ${named(restarted)}`;
  return {
    steps: [{ name: 'restart-clients', description, run: (within) => restart(within, rotation, restarted) }],
    needs: [...new Set(restarted.map(({ kind }) => KINDS[kind]))].flatMap((resource) =>
      permissions({ ...resource, namespace: run.options.namespace }, 'get', 'patch'),
    ),
  };
}
