import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { isNodeReady, isOutOfService, nodeStateFor, OUT_OF_SERVICE } from '../../base/facts/node-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';

/** The node has the out-of-service taint. The taint is expected while the node is down, but not once it is Ready. */
export const nodeOutOfService = cause({
  id: 'node-out-of-service',
  kind: 'Node',
  applies(node, world) {
    if (!isOutOfService(node)) return null;
    const back = isNodeReady(node);
    return {
      severity: back ? 'blocks' : 'note',
      says: back
        ? reason(
            'OutOfServiceTaintLeft',
            { readyMs: nodeStateFor(node, world) },
            (p) =>
              `the node has been Ready for ${ageText(p.readyMs)} but is still marked out of service, so it cannot run pods`,
          )
        : reason(
            'NodeOutOfService',
            {},
            () => 'the node is marked out of service: its pods are force deleted and its volumes detached',
          ),
      rule: {
        text: 'The out-of-service taint is added and removed manually. While it is set, the control plane does not wait for the kubelet to stop pods or unmount volumes.',
        source: `KEP-2268 (${OUT_OF_SERVICE})`,
      },
      ways: [
        fix(
          back ? 'remove the taint' : 'remove the taint once the node is repaired and Ready',
          kubectl(undefined, 'taint', 'node', node.metadata.name ?? '', `${OUT_OF_SERVICE}-`),
        ),
      ],
    };
  },
});
