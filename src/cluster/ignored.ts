import { defineKind } from '../api/generic.ts';
import { KINDS } from '../api/index.ts';
import { eachContainer } from '../api/shared/each-container.ts';
import type { Json } from '../api/shared/json.ts';
import type { KindDefinition } from '../schema/kind.ts';
import type { KubeObject } from '../schema/object.ts';

type Warning = NonNullable<KindDefinition['ignored']>;

const whole = ({ kind }: KubeObject, why: string): string =>
  `Perdure stores this ${kind} but does not act on it: ${why}`;
const always =
  (why: string): Warning =>
  (object) =>
    whole(object, why);

const fields =
  (find: (spec: Json) => Readonly<Record<string, boolean>>): Warning =>
  ({ kind, spec }) => {
    const names = Object.entries(find(spec)).flatMap(([name, used]) => (used ? [name] : []));
    return names.length === 0
      ? null
      : `Perdure stores these settings of the ${kind} but does not act on them: ${names.join(', ')}`;
  };

function podFields(spec: Json): Record<string, boolean> {
  const containers: Json[] = [];
  eachContainer(spec, '', (container) => containers.push(container));
  const contexts: Json[] = [spec, ...containers].map((each) => each.securityContext ?? {});
  const confines = (name: string): boolean => contexts.some((each) => each[name] && each[name].type !== 'Unconfined');
  const mounts: Json[] = containers.flatMap((container) => container.volumeMounts ?? []);
  return {
    seccompProfile: confines('seccompProfile'),
    appArmorProfile: confines('appArmorProfile'),
    seLinuxOptions: contexts.some((each) => Object.keys(each.seLinuxOptions ?? {}).length > 0),
    hostUsers: spec.hostUsers === false,
    hostIPC: spec.hostIPC === true,
    mountPropagation: mounts.some(({ mountPropagation = 'None' }) => mountPropagation !== 'None'),
    resourceClaims: spec.resourceClaims?.length > 0,
  };
}

/**
 * Warns about an Ingress that no controller will handle. If the Ingress's class exists, a controller is assumed to be
 * installed. If the Ingress names no class, any IngressClass is enough, because some controllers also handle Ingresses
 * without a class.
 */
const ingress: Warning = (object, list) => {
  const name: string | undefined = object.spec?.ingressClassName;
  const classes = list('ingressclasses', 'networking.k8s.io');
  if (classes.some(({ metadata }) => name === undefined || metadata.name === name)) return null;
  const missing = name === undefined ? 'no IngressClass exists' : `IngressClass "${name}" does not exist`;
  return whole(object, `there is no built-in Ingress controller, and ${missing}`);
};

const template = fields((spec) => podFields(spec.template?.spec ?? {}));
const noQueues = always('requests are not queued or limited by it');
const noDevices = always('no devices are allocated for it');

const WARNINGS: Readonly<Record<string, Warning>> = {
  Ingress: ingress,
  FlowSchema: noQueues,
  PriorityLevelConfiguration: noQueues,
  ResourceClaim: noDevices,
  ResourceClaimTemplate: noDevices,
  DeviceClass: noDevices,
  ResourceSlice: always('its devices are not allocated'),
  CSIStorageCapacity: always('the scheduler does not consider storage capacity'),
  ServiceCIDR: always('Services get no addresses from it'),
  RuntimeClass: fields(() => ({ handler: true })),
  Service: fields(({ externalIPs, ports }) => ({
    externalIPs: externalIPs?.length > 0,
    'SCTP ports': (ports ?? []).some(({ protocol }: Json) => protocol === 'SCTP'),
  })),
  Pod: fields(podFields),
  Deployment: template,
  ReplicaSet: template,
  ReplicationController: template,
  StatefulSet: template,
  DaemonSet: template,
  Job: template,
  CronJob: fields((spec) => podFields(spec.jobTemplate.spec.template.spec)),
};

/**
 * The kinds that a cluster serves, with warnings for objects and fields that are stored but ignored. `withoutPolicies`
 * is the reason NetworkPolicies are not enforced, or null if they are.
 */
export function clusterKinds(withoutPolicies: string | null): readonly KindDefinition[] {
  const policies =
    withoutPolicies === null ? undefined : always(`all connections are allowed, because ${withoutPolicies}`);
  return KINDS.map((each) => {
    const ignored = each.kind === 'NetworkPolicy' ? policies : WARNINGS[each.kind];
    return ignored === undefined ? each : defineKind({ ...each, ignored });
  });
}
