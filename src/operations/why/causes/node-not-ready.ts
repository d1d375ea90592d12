import { failureOf, NODE_FAILURE } from '../../../api/shared/node-failure.ts';
import { SELF_FENCED, SELF_FENCING } from '../../../api/shared/self-fencing.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import {
  isNodeReady,
  isOutOfService,
  isUnreachable,
  nodeStateFor,
  OUT_OF_SERVICE,
  readyCondition,
} from '../../base/facts/node-facts.ts';
import { isTerminating } from '../../base/facts/pod-facts.ts';
import { type Fix, fix, risk } from '../../base/finding.ts';
import type { Node } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { ageText, detail } from '../../base/text.ts';
import { describeFix, SPLIT_BRAIN_RISK } from '../fixes.ts';

/** The node is unreachable, or reports that it is not ready. */
export const nodeNotReady = cause({
  id: 'node-not-ready',
  kind: 'Node',
  applies(node, world) {
    if (isNodeReady(node) || isOutOfService(node)) return null;
    const { name = '' } = node.metadata;
    const pods = world.observed.pods.filter(({ spec }) => spec.nodeName === name);
    // Only some of the node's pods may have been read, so the messages do not quote these counts.
    const params = {
      durationMs: nodeStateFor(node, world),
      pods: pods.length,
      terminating: pods.filter(isTerminating).length,
    };
    if (!isUnreachable(node)) {
      const condition = readyCondition(node);
      return {
        severity: 'blocks',
        says: reason(
          'NodeNotReady',
          { ...params, message: world.quoteInline(condition?.message ?? condition?.reason ?? '') },
          (p) => `the node has been NotReady for ${ageText(p.durationMs)}${detail(p.message)}`,
        ),
        rule: {
          text: 'A node that is not ready accepts no new pods. Its pods are evicted after their tolerationSeconds (5 minutes by default).',
          source: 'taint node.kubernetes.io/not-ready',
        },
        ways: [describeFix(subjectOf('Node', node), 'describe the node')],
      };
    }
    return {
      severity: 'blocks',
      says: reason(
        'NodeUnreachable',
        { ...params, selfFencing: willSelfFence(node) },
        (p) =>
          `the node has been unreachable for ${ageText(p.durationMs)} (Ready is Unknown)${p.selfFencing ? '; self-fencing is enabled' : ''}`,
      ),
      rule: {
        text: 'An unreachable node may be powered off, or partitioned with its containers still running; the control plane cannot tell which. Its pods are deleted after their tolerationSeconds (5 minutes by default), regardless of any PodDisruptionBudget. They stay Terminating until the node returns, is deleted, or is marked out of service.',
        source: `taint node.kubernetes.io/unreachable, KEP-2268 (${OUT_OF_SERVICE})`,
      },
      ways: [...safeFixes(node), ...(isFenced(node) && pods.length === 0 ? [] : poweredOffFixes(name))],
    };
  },
});

const isFenced = (node: Node): boolean => (node.spec.taints ?? []).some(({ key }) => key === SELF_FENCED);
const willSelfFence = (node: Node): boolean => node.metadata.annotations?.[SELF_FENCING] === 'true' && !isFenced(node);

function safeFixes(node: Node): Fix[] {
  const { name = '' } = node.metadata;
  const failure = failureOf(node);
  const watch = kubectl(undefined, 'get', 'node', name, '-w');
  const recovery = 'its kubelet then removes the deleted pods, and their controllers recreate them';
  const back =
    failure === null
      ? fix(`bring the node back; ${recovery}`, watch)
      : fix(
          `end the simulated failure (${failure}); ${recovery}`,
          kubectl(undefined, 'annotate', 'node', name, `${NODE_FAILURE}-`),
        );
  if (!willSelfFence(node)) return [back];
  return [
    fix("wait for self-fencing: the members are replaced 75 s after the last renewal of the node's 40 s Lease", watch),
    back,
  ];
}

/** These fixes rely on the user having verified that the node is off. */
const poweredOffFixes = (name: string): Fix[] => [
  fix(
    'if the node is certainly powered off (check the hypervisor or cloud console), mark it out of service, which removes its pods and detaches its volumes at once; remove the taint when it returns',
    kubectl(undefined, 'taint', 'node', name, `${OUT_OF_SERVICE}=nodeshutdown:NoExecute`),
    SPLIT_BRAIN_RISK,
  ),
  fix(
    'if the node will never return, delete it; its pods are removed after 40 s and its volumes are detached after 6 minutes',
    kubectl(undefined, 'delete', 'node', name),
    risk('local volumes on this node are lost, and if it is still running, two pods write as the same member'),
  ),
];
