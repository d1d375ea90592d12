import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { selectedBy } from '../../base/facts/service-facts.ts';
import { fix } from '../../base/finding.ts';
import { listed } from '../../base/text.ts';

/** A port of the service is named after a port that no container has. */
export const servicePort = cause({
  id: 'service-port',
  kind: 'Service',
  applies(service, world) {
    const pods = selectedBy(service, world);
    const names = new Set(
      pods.flatMap(({ spec }) =>
        [...(spec.initContainers ?? []), ...spec.containers].flatMap(({ ports = [] }) => ports.map(({ name }) => name)),
      ),
    );
    const lost = (service.spec.ports ?? []).filter(
      ({ targetPort }) => typeof targetPort === 'string' && !/^\d+$/.test(targetPort) && !names.has(targetPort),
    );
    if (pods.length === 0 || lost.length === 0) return null;
    const { name = '', namespace = '' } = service.metadata;
    return {
      severity: 'blocks',
      says: `port ${listed(lost.map(({ port }) => String(port)))} leads to a port named ${listed(lost.map(({ targetPort }) => String(targetPort)))}, which no container of its pods has`,
      rule: {
        text: 'A targetPort by name is looked up among the ports that the containers declare.',
        source: 'spec.ports[].targetPort',
      },
      ways: [fix('name the port by its number, or as the containers do', kubectl(namespace, 'edit', 'svc', name))],
    };
  },
});
