import { cause } from '../../base/cause.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import { selectedBy } from '../../base/facts/service-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { listed } from '../../base/text.ts';
import { editCommand } from '../fixes.ts';

/** A Service's targetPort names a port that no container declares. */
export const servicePort = cause({
  id: 'service-port',
  kind: 'Service',
  applies(service, world) {
    const pods = selectedBy(service, world);
    const declared = new Set(
      pods.flatMap(containersOf).flatMap(({ spec }) => (spec.ports ?? []).map(({ name }) => name)),
    );
    const unresolved = (service.spec.ports ?? []).filter(
      ({ targetPort }) => typeof targetPort === 'string' && !/^\d+$/.test(targetPort) && !declared.has(targetPort),
    );
    if (pods.length === 0 || unresolved.length === 0) return null;
    return {
      severity: 'blocks',
      says: reason(
        'TargetPortNotFound',
        { ports: unresolved.map(({ port, targetPort }) => ({ port, targetPort })) },
        (p) =>
          `no selected pod declares ${listed(p.ports.map((each) => `targetPort ${each.targetPort} (of port ${each.port})`))}`,
      ),
      rule: {
        text: "A named targetPort must match the name of one of the containers' ports.",
        source: 'spec.ports[].targetPort',
      },
      ways: [
        fix(
          "set targetPort to the port's number, or to its name in the container",
          editCommand(subjectOf('Service', service)),
        ),
      ],
    };
  },
});
