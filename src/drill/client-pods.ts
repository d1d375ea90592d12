import type { Container, Pod } from '../operations/base/observed.ts';

const CLIENT_NAME = 'perdure-drill-client';
const LABEL = 'app.kubernetes.io/name';

/**
 * The command that keeps a client pod running, so that the drill can start database clients in it through exec. This
 * shell is PID 1, so it also reaps the database clients that outlive their exec session.
 */
const IDLE = ['sh', '-c', 'trap exit TERM; while :; do sleep 3600 & wait; done'];

export const isClientPod = ({ metadata }: Pod): boolean =>
  metadata.ownerReferences?.some(({ kind, name }) => kind === 'DaemonSet' && name === CLIENT_NAME) === true;

/**
 * Builds a DaemonSet that runs one idle client pod on each node. The pods get a member's image, variables, Secrets and
 * ConfigMaps, but not the member's labels or data. A DaemonSet is used because its pods stay through drains and node
 * failures.
 */
export function clientDaemonSet(
  member: Pod,
  { image, env = [], envFrom, securityContext, volumeMounts = [] }: Container,
  {
    idle = IDLE,
    labels,
  }: { readonly idle?: readonly string[] | undefined; readonly labels: Readonly<Record<string, string>> },
) {
  const isSettings = (name: string): boolean =>
    member.spec.volumes?.some(
      (volume) => volume.name === name && (volume.secret ?? volume.configMap ?? volume.projected) !== undefined,
    ) === true && !name.startsWith('kube-api-access-');
  const mounts = volumeMounts.filter(({ name }) => isSettings(name));
  const podLabels = { [LABEL]: CLIENT_NAME, ...labels };
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: CLIENT_NAME, namespace: member.metadata.namespace ?? '' },
    spec: {
      selector: { matchLabels: podLabels },
      template: {
        metadata: { labels: podLabels },
        spec: {
          terminationGracePeriodSeconds: 0,
          automountServiceAccountToken: false,
          enableServiceLinks: false,
          tolerations: [{ operator: 'Exists' }],
          imagePullSecrets: member.spec.imagePullSecrets,
          securityContext: member.spec.securityContext,
          containers: [
            {
              ...{ name: 'client', image, imagePullPolicy: 'IfNotPresent', command: idle, envFrom },
              // Drop ETCDCTL_ENDPOINTS: the drill passes --endpoints, and etcdctl rejects a flag that is also set as a
              // variable. Drop resourceFieldRefs, because they may name containers that this pod lacks.
              env: env.filter(({ name, valueFrom }) => name !== 'ETCDCTL_ENDPOINTS' && !valueFrom?.resourceFieldRef),
              securityContext: { ...securityContext, readOnlyRootFilesystem: false },
              volumeMounts: mounts,
            },
          ],
          volumes: member.spec.volumes?.filter((volume) => mounts.some(({ name }) => name === volume.name)),
        },
      },
    },
  };
}
