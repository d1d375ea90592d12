import { cause, type Found } from '../../base/cause.ts';
import { containersOf, isReady } from '../../base/facts/pod-facts.ts';
import { selectedBy, targetPortOf } from '../../base/facts/service-facts.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import type { Pod, Service, StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import type { World } from '../../base/world.ts';
import { dataHealthOf } from '../data-health.ts';
import { servicePort } from './service-port.ts';
import { knownPorts, servicePortUnused } from './service-port-unused.ts';
import { serviceWithoutPods } from './service-without-pods.ts';

const LEADER = /^(primary|leader|master)$/;
const FOLLOWERS = /^(replica|follower|slave|standby|secondary)/;

const matches = ({ spec }: Service, labels: Readonly<Record<string, string>> = {}): boolean =>
  Object.entries(spec.selector ?? {}).every(([key, value]) => labels[key] === value);

/**
 * Whether a Service selects no pod, but seems intended for this StatefulSet. The evidence is that it has the
 * StatefulSet's name or targets one of its ports. Returns false if the Service's selector or name points to another
 * workload.
 */
function isMeantFor(service: Service, set: StatefulSet, pods: readonly Pod[], world: World): boolean {
  const { name = '', namespace } = service.metadata;
  // Skip the governing Service, which the cause `governing-service` covers. Also skip a Service for followers if the
  // StatefulSet has only one pod, because that Service is expected to be empty.
  if (name === set.spec.serviceName) return false;
  const selects = (role: RegExp): boolean =>
    Object.values(service.spec.selector ?? {}).some((value) => role.test(value));
  if (pods.length === 1 && selects(FOLLOWERS)) return false;
  // A Service for the leader is rightly empty while there is none.
  if (selects(LEADER) && dataHealthOf(set, world)?.problems.some(({ why }) => why.reason === 'NoLeader')) return false;
  const ports = [
    ...knownPorts(pods[0]!, world),
    ...containersOf(pods[0]!).flatMap(({ spec }) => (spec.ports ?? []).map((each) => each.name)),
  ];
  if (name !== set.metadata.name && !service.spec.ports?.some((each) => ports.includes(targetPortOf(each))))
    return false;
  if (selectedBy(service, world).length > 0) return false;
  const isNamedAfter = (workload = ''): boolean => `${name}-`.startsWith(`${workload}-`);
  return ![...world.observed.statefulSets, ...world.observed.deployments].some(
    (other) =>
      other !== set &&
      other.metadata.namespace === namespace &&
      (matches(service, other.spec.template.metadata?.labels) ||
        (isNamedAfter(other.metadata.name) && !isNamedAfter(set.metadata.name))),
  );
}

/** The members are Ready, but a Service does not route to them. */
export const serviceBroken = cause({
  id: 'service-broken',
  kind: 'StatefulSet',
  applies(set, world) {
    const pods = setFacts(set, world).members.flatMap(({ pod }) => pod ?? []);
    if (!pods.some(isReady)) return null;
    return world.observed.services
      .filter(
        ({ metadata, spec }) =>
          metadata.namespace === set.metadata.namespace && Object.keys(spec.selector ?? {}).length > 0,
      )
      .filter(
        (service) =>
          pods.some(({ metadata }) => matches(service, metadata.labels)) || isMeantFor(service, set, pods, world),
      )
      .flatMap((service) =>
        [serviceWithoutPods, servicePort, servicePortUnused]
          .flatMap((each) => each.applies(service, world) ?? [])
          .map(
            (found): Found => ({
              ...found,
              severity: found.severity === 'risk' ? 'risk' : 'warning',
              says: reason(
                'ServiceBroken',
                { service: service.metadata.name, cause: { ...found.says } },
                (p) => `Service ${p.service}: ${p.cause.message}`,
              ),
            }),
          ),
      );
  },
});
