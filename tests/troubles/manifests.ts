import { join } from 'node:path';
import type { Cluster } from '../rig/cluster.ts';
import { readManifests } from '../rig/database.ts';
import { addStartHook, HOOK_SETTINGS } from '../rig/faults.ts';
import { root } from '../rig/paths.ts';
import type { Subject } from './subject.ts';

const CLASS = 'troubles';
/** Without a PodDisruptionBudget, every refusal is the policy's. */
const LEFT_OUT = ['PodDisruptionBudget', 'DataPolicy', 'StorageClass', 'NetworkPolicy', 'Job'];

/** Only a volume with its own file system can be filled, and that needs loop devices. */
export const storageClassOf = ({ storage }: Cluster, fillsDisks: boolean) => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: CLASS },
  volumeBindingMode: 'WaitForFirstConsumer',
  ...(storage ?? { provisioner: 'perdure.dev/local', parameters: fillsDisks ? { enforce: 'loop' } : {} }),
});

function adaptSet({ metadata, spec }, { sets, image, slow }: Subject): void {
  const pod = spec.template.spec;
  spec.replicas = sets[metadata.name] ?? spec.replicas;
  spec.podManagementPolicy = 'Parallel';
  spec.persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete' };
  Object.assign(spec.volumeClaimTemplates[0].spec, {
    storageClassName: CLASS,
    resources: { requests: { storage: '2Gi' } },
  });
  // A move puts two members on one node.
  for (const each of pod.topologySpreadConstraints ?? []) each.whenUnsatisfiable = 'ScheduleAnyway';
  pod.terminationGracePeriodSeconds = slow ? 60 : 30;
  for (const container of [...pod.containers, ...(pod.initContainers ?? [])])
    Object.assign(container, {
      image,
      resources: { requests: { memory: '64Mi' } },
      livenessProbe: undefined,
      startupProbe: undefined,
    });
  // This probe is cheap, and a member in trouble stays Ready, so the policy has to find the trouble itself.
  for (const container of pod.containers)
    container.readinessProbe = {
      tcpSocket: { port: container.ports[0].containerPort },
      periodSeconds: 2,
      timeoutSeconds: 10,
    };
  addStartHook(pod);
}

/** The database's example, with claims that a scale-down deletes and a policy that is in a hurry. */
export function manifestsOf(subject: Subject): object[] {
  const { example, slow } = subject;
  const sets = Object.keys(subject.sets);
  const all =
    typeof example === 'string' ? readManifests(join(root, 'examples', example, `${example}.yaml`)) : example();
  const objects = all.filter(({ kind }) => !LEFT_OUT.includes(kind));
  const policy = {
    apiVersion: 'perdure.dev/v1alpha1',
    kind: 'DataPolicy',
    metadata: { name: sets[0] },
    spec: {
      sets,
      observeSeconds: slow ? 10 : 3,
      idleSeconds: slow ? 600 : 60,
      rollout: { soakSeconds: 0 },
      connection: { timeoutSeconds: slow ? 90 : 10 },
    },
  };
  for (const object of [...objects, policy]) {
    if (object.kind === 'StatefulSet') adaptSet(object, subject);
    if (object.kind === 'PersistentVolumeClaim') object.spec.storageClassName = CLASS;
    subject.adapt?.(object);
  }
  return [HOOK_SETTINGS, ...objects, policy];
}
