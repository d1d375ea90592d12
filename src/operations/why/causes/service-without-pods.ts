import { formatLabels } from '../../../schema/selectors.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { endpointsOf, selectedBy } from '../../base/facts/service-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { describeFix, editCommand } from '../fixes.ts';

/** The Service has no backends: its selector matches no pod, or it has neither a selector nor endpoints. */
export const serviceWithoutPods = cause({
  id: 'service-without-pods',
  kind: 'Service',
  applies(service, world) {
    const { type, selector = {} } = service.spec;
    const subject = subjectOf('Service', service);
    const { namespace } = subject;
    if (type === 'ExternalName' || !world.sees('pods') || selectedBy(service, world).length > 0) return null;
    if (Object.keys(selector).length === 0) {
      if (!world.sees('endpointSlices') || endpointsOf(service, world).all > 0) return null;
      return {
        severity: 'blocks',
        says: reason(
          'NoSelectorOrEndpoints',
          {},
          () => 'the Service has no selector and no endpoints, so connections are refused',
        ),
        rule: {
          text: 'The EndpointSlices of a Service without a selector must be created manually.',
          source: 'spec.selector',
        },
        ways: [describeFix(subject)],
      };
    }
    return {
      severity: 'blocks',
      says: reason(
        'ServiceSelectsNoPods',
        { namespace, selector: formatLabels(selector) },
        (p) => `no pod in namespace ${p.namespace} matches the selector ${p.selector}, so the Service has no endpoints`,
      ),
      rule: {
        text: 'A Service routes to the pods in its namespace that have every label in its selector.',
        source: 'spec.selector',
      },
      ways: [
        fix('compare the selector with the pod labels', kubectl(namespace, 'get', 'pods', '--show-labels')),
        fix('correct the selector', editCommand(subject)),
      ],
    };
  },
});
