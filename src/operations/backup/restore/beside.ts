// Adapts a helper pod, so that it fills new volumes while the workload still runs on the old ones.
import type { NodeTerm } from '../../../api/shared/node-selector.ts';
import { isRecord } from '../../../base/json.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { StatefulSet } from '../../base/observed.ts';

/** The nodes on which a member's new volumes may be placed. */
export interface Site {
  /** Node selectors, each given as its `nodeSelectorTerms`. A node must match every selector. */
  readonly required: readonly (readonly NodeTerm[])[];
  /**
   * True if the member already runs on one of these nodes. Its anti-affinity rules are then known to be met, and its
   * resources are already reserved there.
   */
  readonly isMembersOwn: boolean;
}

export interface Surroundings {
  readonly set: StatefulSet;
  /** The temporary claims, ConfigMaps and Secrets to use instead of the live objects, keyed by `KIND/NAME`. */
  readonly standIns: ReadonlyMap<string, string>;
  /** The claims that the helper pod cannot use, because they stay in service and only one node can mount them. */
  readonly unavailable: readonly string[];
  /** Where each new volume may be placed. The key is the claim's final name, not its temporary name. */
  readonly sites: ReadonlyMap<string, Site>;
  /** The DNS names of the running members. */
  readonly hostnames: readonly string[];
}

const REFERENCES: Readonly<Record<string, string>> = {
  ...{ configMap: 'ConfigMap', configMapRef: 'ConfigMap', configMapKeyRef: 'ConfigMap' },
  ...{ secret: 'Secret', secretRef: 'Secret', secretKeyRef: 'Secret', persistentVolumeClaim: 'PersistentVolumeClaim' },
  imagePullSecrets: 'Secret',
};
const NAMES = ['name', 'secretName', 'claimName'];
const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';

export function withStandIns(value: unknown, standIns: Surroundings['standIns'], kind?: string): unknown {
  if (Array.isArray(value)) return value.map((each) => withStandIns(each, standIns, kind));
  if (!isRecord(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [
      key,
      (NAMES.includes(key) && standIns.get(`${kind}/${each}`)) || withStandIns(each, standIns, REFERENCES[key]),
    ]),
  );
}

const both = (a: readonly NodeTerm[], b: readonly NodeTerm[]): readonly NodeTerm[] =>
  a.flatMap((first) =>
    b.map((second) => ({
      matchExpressions: [...(first.matchExpressions ?? []), ...(second.matchExpressions ?? [])],
      matchFields: [...(first.matchFields ?? []), ...(second.matchFields ?? [])],
    })),
  );

function placementAt({ spec }: KubeObject, { required, isMembersOwn }: Site, set: StatefulSet): object {
  const { nodeAffinity: own, podAntiAffinity: apart, podAffinity } = spec.affinity ?? {};
  const lists = [...required, ...(own?.[REQUIRED] ? [own[REQUIRED].nodeSelectorTerms] : [])];
  const nodeAffinity = { ...own, ...(lists.length > 0 && { [REQUIRED]: { nodeSelectorTerms: lists.reduce(both) } }) };
  if (isMembersOwn) return { affinity: { nodeAffinity }, topologySpreadConstraints: [] };
  const fromMembers = set.spec.template.spec.affinity?.podAntiAffinity?.[REQUIRED] ?? [];
  const podAntiAffinity = { ...apart, [REQUIRED]: [...(apart?.[REQUIRED] ?? []), ...fromMembers] };
  return { affinity: { nodeAffinity, podAffinity, podAntiAffinity } };
}

/**
 * Sets a helper container's CPU and memory requests to zero. The node already runs the member, and may not have room
 * for a second pod of the same size.
 */
const withoutRequests = (container: { readonly resources?: { readonly requests?: object } }): object => ({
  ...container,
  resources: { ...container.resources, requests: { ...container.resources?.requests, cpu: '0', memory: '0' } },
});

/**
 * Returns variants of the helper pod that can run beside the workload, in order of preference:
 * 1. A pod that requests no CPU or memory. It is offered only if the member already runs at the chosen site.
 * 2. A pod with the original requests. It is always offered, because a LimitRange may reject zero requests.
 */
export function besideWorkload(pod: KubeObject, surroundings: Surroundings): readonly KubeObject[] {
  const { set, standIns, unavailable, sites, hostnames } = surroundings;
  const mounted: readonly { name: string; persistentVolumeClaim?: { claimName: string } }[] = pod.spec.volumes ?? [];
  const claimOf = (volume: (typeof mounted)[number]): string => volume.persistentVolumeClaim?.claimName ?? '';
  const site = mounted.map((each) => sites.get(claimOf(each))).find((each) => each !== undefined);
  const volumes = mounted.map((each) =>
    unavailable.includes(claimOf(each)) ? { name: each.name, emptyDir: {} } : each,
  );
  // Resolve the running members' names to loopback, so that they appear to be stopped. Otherwise the init containers
  // would copy from those members or join them.
  const aliases = hostnames.length > 0 && pod.spec.initContainers?.length > 0 ? [{ ip: '127.0.0.1', hostnames }] : [];
  const spec = {
    ...(withStandIns({ ...pod.spec, volumes }, standIns) as KubeObject['spec']),
    ...(site !== undefined && pod.spec.nodeName === undefined && placementAt(pod, site, set)),
    hostAliases: [...(pod.spec.hostAliases ?? []), ...aliases],
  };
  const small = {
    ...spec,
    containers: spec.containers.map(withoutRequests),
    initContainers: spec.initContainers?.map(withoutRequests),
  };
  return [...(site?.isMembersOwn ? [small] : []), spec].map((each) => ({ ...pod, spec: each }));
}
