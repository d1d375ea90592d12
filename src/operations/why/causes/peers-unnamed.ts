import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { setOf } from '../../base/facts/owner.ts';
import { containersOf, isReady, unreadyFor, wordsOf } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';
import { recreateSet } from '../day-two.ts';

/** How long a pod may be unready before a deadlock is suspected. A startup that needs no peers finishes sooner. */
const STUCK_AFTER_MS = 5000;

/** Members need each other's DNS names to become Ready, but only Ready members have DNS names. */
export const peersUnnamed = cause({
  id: 'peers-unnamed',
  kind: 'Pod',
  applies(pod, world) {
    const set = setOf(pod, world);
    const unreadyMs = unreadyFor(pod, world);
    if (set === undefined || !isLive(pod, world) || isReady(pod) || unreadyMs < STUCK_AFTER_MS) return null;
    const { members, replicas, ordered, namespace } = setFacts(set, world);
    if (replicas < 2 || members.some((member) => member.pod !== null && isReady(member.pod))) return null;
    if (!containersOf(pod).some(({ status }) => status?.state?.running !== undefined)) return null;
    const service = set.spec.serviceName ?? '';
    const found = world.get('Service', namespace, service);
    if (found === undefined || found.spec.publishNotReadyAddresses === true || !refersToPeers(pod, set)) return null;
    const publish = kubectl(namespace, 'patch', 'svc', service, '-p', '{"spec":{"publishNotReadyAddresses":true}}');
    return {
      severity: 'blocks',
      says: reason(
        'PeerNamesNotPublished',
        { service, unreadyMs },
        (p) =>
          `the pod refers to its peers by name and has not been Ready for ${ageText(p.unreadyMs)}; Service ${p.service} publishes only Ready pods and there are none, so the members may be deadlocked`,
      ),
      rule: {
        text: 'A headless Service has DNS records only for Ready pods, unless it sets publishNotReadyAddresses.',
        source: 'Service spec.publishNotReadyAddresses',
      },
      ways: [
        fix('publish the names of members that are not Ready', publish),
        ...(ordered
          ? [
              fix(
                `if the pod waits for all ${replicas} members, also switch to Parallel, because OrderedReady does not create the next pod until this one is Ready`,
                [publish, ...recreateSet(set, { podManagementPolicy: 'Parallel' }, world)],
              ),
            ]
          : []),
      ],
    };
  },
});

/** The pod's command, arguments or variables mention the governing Service, or a member by its ordinal. */
function refersToPeers(pod: Pod, set: StatefulSet): boolean {
  const name = (set.metadata.name ?? '').replace(/[.]/g, '\\.');
  const peers = new RegExp(`\\.${set.spec.serviceName}\\b|\\b${name}-(\\d|\\$|%)`);
  return containersOf(pod).some(({ spec }) => wordsOf(spec).some((text) => peers.test(text)));
}
