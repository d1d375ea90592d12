import type { KubeObject } from '../../../schema/object.ts';
import type { Pod, Referenced } from '../observed.ts';

/** An object, or one key of it, that a pod uses. */
interface Reference {
  readonly kind: Referenced['kind'];
  readonly name: string;
  readonly key?: string | undefined;
  readonly optional?: boolean | undefined;
}

interface Source {
  readonly name?: string | undefined;
  readonly key?: string;
  readonly items?: readonly { readonly key: string }[];
  readonly optional?: boolean;
}

/** Objects that Kubernetes' controllers create in every namespace. */
const BUILT_IN: readonly string[] = ['ConfigMap/kube-root-ca.crt', 'ServiceAccount/default'];

function referencesIn(kind: Reference['kind'], source: Source | undefined): readonly Reference[] {
  const { name, key, items, optional } = source ?? {};
  if (!name || BUILT_IN.includes(`${kind}/${name}`)) return [];
  return (items?.length ? items : [{ key }]).map((item) => ({ kind, name, key: item.key, optional }));
}

/** Lists the ConfigMaps, Secrets and ServiceAccount that a pod, or a workload's pod template, refers to. */
export function referencesOf({ spec }: KubeObject): readonly Reference[] {
  const podSpec: Partial<Pod['spec']> = spec?.template?.spec ?? spec ?? {};
  const containers = [...(podSpec.initContainers ?? []), ...(podSpec.containers ?? [])];
  const both = (configMap: Source | undefined, secret: Source | undefined): readonly Reference[] => [
    ...referencesIn('ConfigMap', configMap),
    ...referencesIn('Secret', secret),
  ];
  return [
    ...containers.flatMap(({ env = [], envFrom = [] }) => [
      ...env.flatMap(({ valueFrom }) => both(valueFrom?.configMapKeyRef, valueFrom?.secretKeyRef)),
      ...envFrom.flatMap(({ configMapRef, secretRef }) => both(configMapRef, secretRef)),
    ]),
    ...(podSpec.volumes ?? []).flatMap(({ configMap, secret, projected }) => [
      ...both(configMap, secret && { ...secret, name: secret.secretName }),
      ...(projected?.sources ?? []).flatMap((source) => both(source.configMap, source.secret)),
    ]),
    ...referencesIn('ServiceAccount', { name: podSpec.serviceAccountName }),
  ];
}
