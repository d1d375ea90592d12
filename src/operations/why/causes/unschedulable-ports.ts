import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { refusedBy } from '../../base/facts/pod-gates.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { addPerdureNode, editCommand, templateFix } from '../fixes.ts';
import { unschedulableText } from '../messages.ts';

/** The pod's host ports are in use. */
export const unschedulablePorts = cause({
  id: 'unschedulable-ports',
  kind: 'Pod',
  applies(pod, world) {
    const refused = refusedBy(pod, /free ports for the requested pod ports/);
    if (refused === null) return null;
    const ports = pod.spec.containers
      .flatMap((container) => container.ports ?? [])
      .flatMap(({ hostPort }) => hostPort ?? []);
    return {
      severity: 'blocks',
      says: reason(
        'HostPortInUse',
        { ...refused, ports },
        (p) =>
          `${unschedulableText(p, 'has', 'have')} a host port conflict${p.ports.length === 0 ? '' : ` (port ${listed(p.ports.map(String))})`}`,
      ),
      rule: {
        text: 'Only one pod per node can use a given host port and protocol, so at most one member fits on each node.',
        source: 'spec.containers[].ports[].hostPort',
      },
      ways: [
        fix('add a node', kubectl(undefined, 'get', 'nodes')),
        ...addPerdureNode(world),
        ...templateFix(pod, world, 'remove hostPort', editCommand),
      ],
    };
  },
});
