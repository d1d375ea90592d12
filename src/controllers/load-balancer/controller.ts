import { deepEqual } from '../../base/json.ts';
import { keyOf } from '../../client/meta.ts';
import { SERVICES } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import { type Controller, Reconciler } from '../framework/controller.ts';
import type { ControllerOptions } from '../framework/options.ts';
import type { Service } from '../framework/services.ts';

const WORKERS = 5;

interface Ingress {
  readonly ip?: string;
  readonly ipMode?: string;
}

interface BalancedService extends Service {
  readonly spec: Service['spec'] & { readonly loadBalancerClass?: string };
  readonly status?: { readonly loadBalancer?: { readonly ingress?: readonly Ingress[] } };
}

/**
 * Returns the ingress addresses that a Service should have, or null if this controller does not manage them. The
 * cluster IP serves as the load balancer address. That is enough because the host is the only external client, and the
 * host can reach cluster IPs.
 */
function wantedIngress({ metadata, spec }: BalancedService): readonly Ingress[] | null {
  if (metadata.deletionTimestamp !== undefined) return null;
  if (spec.type !== 'LoadBalancer') return [];
  if (spec.loadBalancerClass !== undefined) return null;
  const { clusterIP = '' } = spec;
  return clusterIP === '' || clusterIP === 'None' ? [] : [{ ip: clusterIP, ipMode: 'VIP' }];
}

/** Assigns addresses to LoadBalancer Services, as a cloud provider would (upstream: cloud-provider, controllers/service). */
export function createLoadBalancers({ client, informers, clock, events, hooks }: ControllerOptions): Controller {
  const services = informers.informer<BalancedService>(SERVICES);
  const recorder = events.recorder({ component: 'service-controller' });
  /** The addresses to write, or null if no update is needed. */
  const due = (service: BalancedService): readonly Ingress[] | null => {
    const wanted = wantedIngress(service);
    return wanted === null || deepEqual(wanted, service.status?.loadBalancer?.ingress ?? []) ? null : wanted;
  };
  const reconciler = new Reconciler({
    name: 'load-balancer',
    clock,
    workers: WORKERS,
    informers: [services],
    hooks,
    reconcile: async (key) => {
      const service = services.byKey(key);
      const ingress = service === undefined ? null : due(service);
      if (ingress === null) return undefined;
      const { namespace, name = '', uid, resourceVersion } = service!.metadata;
      const loadBalancer = ingress.length === 0 ? null : { ingress };
      const body = { metadata: { uid, resourceVersion }, status: { loadBalancer } };
      try {
        await client.patch({ ...SERVICES, namespace: namespace! }, name, 'merge', body, 'status');
      } catch (error) {
        if (isStatus(error, 'NotFound')) return undefined;
        throw error;
      }
      if (ingress.length > 0) recorder.event(service!, 'Normal', 'EnsuredLoadBalancer', 'Ensured load balancer');
      return undefined;
    },
  });
  const enqueue = (service: BalancedService): void => {
    if (due(service) !== null) reconciler.queue.add(keyOf(service));
  };
  services.on({ add: enqueue, update: enqueue });
  return reconciler;
}
