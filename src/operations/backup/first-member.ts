import type { KubeObject } from '../../schema/object.ts';
import type { DataProfile } from '../data/index.ts';
import { containerFor } from '../data/index.ts';
import type { StatefulSet } from '../why/observed.ts';

const startOf = ({ spec }: StatefulSet): number => spec.ordinals?.start ?? 0;

export const firstMember = (set: StatefulSet): string => `${set.metadata.name}-${startOf(set)}`;

export const loaderName = (set: StatefulSet): string => `${set.metadata.name}-restore`;

/** The claims that the first member of a set will find. */
export function firstClaims(set: StatefulSet): readonly KubeObject[] {
  return (set.spec.volumeClaimTemplates ?? []).map((template) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: `${template.metadata?.name}-${firstMember(set)}`,
      labels: { ...template.metadata?.labels, ...set.spec.selector?.matchLabels },
    },
    spec: template.spec,
  }));
}

/**
 * A pod that holds the volumes of the first member as that will, with its image, user and variables, and runs nothing: to put data
 * there before the database starts.
 */
export function loader(set: StatefulSet, profile: DataProfile): KubeObject {
  const { spec } = set.spec.template;
  const container = containerFor(set, profile)!;
  const templates = (set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata?.name ?? '');
  const mounts = (container.volumeMounts ?? []).filter(({ name }) => templates.includes(name));
  const { name, image, imagePullPolicy, env, envFrom, resources, securityContext } = container;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: loaderName(set) },
    spec: {
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 1,
      securityContext: spec?.securityContext,
      serviceAccountName: spec?.serviceAccountName,
      automountServiceAccountToken: false,
      affinity: { nodeAffinity: spec?.affinity?.nodeAffinity },
      imagePullSecrets: spec?.imagePullSecrets,
      nodeSelector: spec?.nodeSelector,
      tolerations: spec?.tolerations,
      containers: [
        {
          ...{ name, image, imagePullPolicy, env, envFrom, resources, securityContext },
          command: ['sh', '-c', 'trap "exit 0" TERM; while :; do sleep 1; done'],
          volumeMounts: mounts,
        },
      ],
      volumes: templates.map((template) => ({
        name: template,
        persistentVolumeClaim: { claimName: `${template}-${firstMember(set)}` },
      })),
    },
  };
}
