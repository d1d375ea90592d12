import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { endpointsOf, selectedBy } from '../../base/facts/service-facts.ts';
import { fix } from '../../base/finding.ts';

/** A service behind which nobody stands: its selector finds no pod, or it has none and nobody wrote endpoints. */
export const serviceWithoutPods = cause({
  id: 'service-without-pods',
  kind: 'Service',
  applies(service, world) {
    const { spec, metadata } = service;
    const { name = '', namespace = '' } = metadata;
    if (spec.type === 'ExternalName' || !world.sees('pods') || selectedBy(service, world).length > 0) return null;
    const labels = Object.entries(spec.selector ?? {}).map(([key, value]) => `${key}=${value}`);
    if (labels.length === 0) {
      if (endpointsOf(service, world).all > 0) return null;
      return {
        severity: 'blocks',
        says: 'it has no selector, and nobody has written endpoints for it: connections are refused',
        rule: { text: 'Endpoints of a service without selector are made by hand.', source: 'spec.selector' },
        ways: [fix('see the service', kubectl(namespace, 'describe', 'svc', name))],
      };
    }
    return {
      severity: 'blocks',
      says: `no pod in ${namespace} has the labels it selects (${labels.join(',')}): connections are refused, and its name has no address`,
      rule: {
        text: 'A service leads to the pods of its namespace that have all labels of its selector.',
        source: 'spec.selector',
      },
      ways: [
        fix('see which labels the pods have', kubectl(namespace, 'get', 'pods', '--show-labels')),
        fix('then select those', kubectl(namespace, 'edit', 'svc', name)),
      ],
    };
  },
});
