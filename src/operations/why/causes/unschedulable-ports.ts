import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { setOf } from '../../base/facts/owner.ts';
import { nodesText, refusedBy } from '../../base/facts/pod-gates.ts';
import { fix } from '../../base/finding.ts';
import { listed } from '../../base/text.ts';
import { changedTemplate } from '../changed-template.ts';

/** Host ports are taken. */
export const unschedulablePorts = cause({
  id: 'unschedulable-ports',
  kind: 'Pod',
  applies(pod, world) {
    const refused = refusedBy(pod, /free ports for the requested pod ports/);
    if (refused === null) return null;
    const ports = pod.spec.containers.flatMap(({ ports: own = [] }) =>
      own.flatMap(({ hostPort }) => (hostPort === undefined ? [] : [String(hostPort)])),
    );
    const set = setOf(pod, world);
    return {
      severity: 'blocks',
      says: `no node takes it: on ${nodesText(refused)} host port ${listed(ports) || 'asked for'} is taken`,
      rule: {
        text: 'A host port can be had once per node and protocol, so at most one member fits on each node.',
        source: 'spec.containers[].ports[].hostPort',
      },
      ways: [
        fix('add a node', kubectl(undefined, 'get', 'nodes')),
        ...(set === undefined
          ? []
          : [
              changedTemplate(
                pod,
                set,
                'or do without the host port',
                kubectl(pod.metadata.namespace, 'edit', 'sts', set.metadata.name ?? ''),
              ),
            ]),
      ],
    };
  },
});
