import { cause } from '../../base/cause.ts';
import { isPerdure } from '../../base/facts/node-facts.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { ageText } from '../../base/text.ts';
import { describeFix, restartPerdure } from '../fixes.ts';

/**
 * A Service without an address counts as stuck after this long. Provisioning a cloud load balancer takes a few minutes.
 */
const STUCK_AFTER_MS = 300_000;
const PERDURE_STUCK_AFTER_MS = 3000;

const RULE = {
  text: 'A Service of type LoadBalancer gets its external address from a load balancer controller. Perdure runs one only with --load-balancers.',
  source: 'status.loadBalancer.ingress',
};

/** A Service of type LoadBalancer has no external address. */
export const serviceNoAddress = cause({
  id: 'service-no-address',
  kind: 'Service',
  applies(service, world) {
    const { type, loadBalancerClass } = service.spec;
    if (type !== 'LoadBalancer' || service.status.loadBalancer?.ingress?.length) return null;
    const ageMs = world.age(service);
    const isOurs = isPerdure(world) && loadBalancerClass === undefined;
    return {
      severity: ageMs < (isOurs ? PERDURE_STUCK_AFTER_MS : STUCK_AFTER_MS) ? 'waits' : 'blocks',
      says: reason(
        'LoadBalancerPending',
        { ageMs },
        (p) => `the Service has no external address after ${ageText(p.ageMs)}`,
      ),
      rule: RULE,
      ways: [isOurs ? restartPerdure('--load-balancers') : describeFix(subjectOf('Service', service))],
    };
  },
});
