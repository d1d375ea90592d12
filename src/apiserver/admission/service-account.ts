import type { Json } from '../../api/shared/json.ts';
import { nameSuffix, type Random } from '../../base/random.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { forbidden } from '../../schema/status.ts';
import { lookup } from '../core.ts';
import { unlistedSecretProblem } from './mountable-secrets.ts';
import type { AdmissionPlugin, Attributes } from './plugin.ts';

const MOUNT_PATH = '/var/run/secrets/kubernetes.io/serviceaccount';
const VOLUME_PREFIX = 'kube-api-access-';
const TOKEN_SECONDS = 3607;
const MIRROR = 'kubernetes.io/config.mirror';

interface Container {
  volumeMounts?: { name: string; mountPath: string; readOnly?: boolean }[];
}

function accountOf(attributes: Attributes, name: string): KubeObject {
  const account = lookup(attributes.core, 'serviceaccounts', '', attributes.namespace, name);
  if (account !== null) return account;
  throw forbidden(
    attributes.kind.subject,
    attributes.name,
    `error looking up service account ${attributes.namespace}/${name}: serviceaccount "${name}" not found`,
  );
}

function wantsToken(pod: Draft, account: KubeObject): boolean {
  return pod.spec.automountServiceAccountToken ?? account.automountServiceAccountToken ?? true;
}

function apiAccessVolume(name: string): object {
  return {
    name,
    projected: {
      sources: [
        { serviceAccountToken: { expirationSeconds: TOKEN_SECONDS, path: 'token' } },
        { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
        {
          downwardAPI: {
            items: [{ path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } }],
          },
        },
      ],
      defaultMode: 420,
    },
  };
}

function mountToken(pod: Draft, random: Random): void {
  const { spec } = pod;
  const missing = [...(spec.initContainers ?? []), ...(spec.containers ?? [])].filter(
    (container: Container) => !(container.volumeMounts ?? []).some((mount) => mount.mountPath === MOUNT_PATH),
  );
  if (missing.length === 0) return;
  const present = (spec.volumes ?? []).find((volume: { name: string }) => volume.name.startsWith(VOLUME_PREFIX));
  const name: string = present?.name ?? VOLUME_PREFIX + nameSuffix(random);
  for (const container of missing) {
    container.volumeMounts = [...(container.volumeMounts ?? []), { name, readOnly: true, mountPath: MOUNT_PATH }];
  }
  if (present === undefined) spec.volumes = [...(spec.volumes ?? []), apiAccessVolume(name)];
}

const SECRET_FIELDS = /^(secret|secretName|secretRef|secretKeyRef|nodePublishSecretRef|imagePullSecrets)$/;
/**
 * Matches the fields to skip when searching a pod spec for references to Secrets. These fields hold maps whose keys the
 * user chooses, so a key such as `secret` in a nodeSelector is not a reference to a Secret.
 */
const FREE_MAPS = /^(metadata|nodeSelector|matchLabels|volumeAttributes|options|limits|requests|overhead)$/;

const namesSecret = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  Object.entries(value).some(([key, inner]) => SECRET_FIELDS.test(key) || (!FREE_MAPS.test(key) && namesSecret(inner)));

/**
 * Checks that a mirror pod refers to no ServiceAccount, Secret or token. Nodes create mirror pods, and could use such a
 * reference to gain access to credentials. Returns null if the pod is allowed, and otherwise text that completes "a
 * mirror pod may not …".
 */
function mirrorProblem({ spec }: Draft): string | null {
  if (spec.serviceAccountName) return 'reference service accounts';
  if (namesSecret(spec)) return 'reference secrets';
  const sources: readonly Json[] = (spec.volumes ?? []).flatMap((volume: Json) => volume.projected?.sources ?? []);
  return sources.some((source) => source.serviceAccountToken) ? 'use ServiceAccountToken volume projections' : null;
}

/** Defaults a pod's ServiceAccount, checks that it exists, and mounts its token. */
export const serviceAccount: AdmissionPlugin = {
  name: 'ServiceAccount',
  resources: ['pods', 'pods/ephemeralcontainers'],
  operations: ['CREATE', 'UPDATE'],
  admit(attributes) {
    if (attributes.operation !== 'CREATE') return;
    const pod = attributes.object!;
    if (pod.metadata.annotations?.[MIRROR] !== undefined) {
      const problem = mirrorProblem(pod);
      if (problem !== null)
        throw forbidden(attributes.kind.subject, attributes.name, `a mirror pod may not ${problem}`);
      return;
    }
    pod.spec ??= {};
    if ((pod.spec.serviceAccountName ?? '') === '') pod.spec.serviceAccountName = 'default';
    pod.spec.serviceAccount = pod.spec.serviceAccountName;
    const account = accountOf(attributes, pod.spec.serviceAccountName);
    if (wantsToken(pod, account)) mountToken(pod, attributes.core.random);
    if ((pod.spec.imagePullSecrets ?? []).length === 0 && (account.imagePullSecrets ?? []).length > 0) {
      pod.spec.imagePullSecrets = account.imagePullSecrets;
    }
  },
  validate(attributes) {
    const { operation, subresource, object } = attributes;
    if (operation !== 'CREATE' && subresource !== 'ephemeralcontainers') return;
    const { serviceAccountName, ephemeralContainers } = object!.spec;
    if (!serviceAccountName) return;
    const added = operation === 'CREATE' ? object!.spec : { ephemeralContainers };
    const problem = unlistedSecretProblem(added, accountOf(attributes, serviceAccountName));
    if (problem !== null) throw forbidden(attributes.kind.subject, attributes.name, problem);
  },
};
