import { cause } from '../../base/cause.ts';
import { kubectl, recreateSet } from '../../base/commands.ts';
import { setOf } from '../../base/facts/owner.ts';
import { containersOf, isReady, unreadyFor } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { ageText } from '../../base/text.ts';

/** A start that needs nobody is over by then. */
const PATIENCE_MS = 5000;

/** Members wait for each other's names before they are Ready, and only Ready ones have names. */
export const peersUnnamed = cause({
  id: 'peers-unnamed',
  kind: 'Pod',
  applies(pod, world) {
    const set = setOf(pod, world);
    if (set === undefined || !isLive(pod, world) || isReady(pod) || unreadyFor(pod, world) < PATIENCE_MS) return null;
    const { members, replicas, ordered, namespace } = setFacts(set, world);
    if (replicas < 2 || members.some((member) => member.pod !== null && isReady(member.pod))) return null;
    if (!containersOf(pod).some(({ status }) => status?.state?.running !== undefined)) return null;
    const service = world.observed.services.find(
      ({ metadata }) => metadata.namespace === namespace && metadata.name === set.spec.serviceName,
    );
    if (service === undefined || service.spec.publishNotReadyAddresses === true || !asksForPeers(pod, set)) return null;
    const { name = '' } = service.metadata;
    const publish = kubectl(namespace, 'patch', 'svc', name, '-p', '{"spec":{"publishNotReadyAddresses":true}}');
    return {
      severity: 'blocks',
      says: `it speaks of its peers by name and has not been Ready for ${ageText(unreadyFor(pod, world))}: service ${name} gives names to Ready members only, and there is none, so each may be waiting for the others`,
      rule: {
        text: 'DNS has the members that are Ready, unless their service publishes the others too.',
        source: 'Service spec.publishNotReadyAddresses',
      },
      ways: [
        fix('let members have their names from the start', publish),
        ...(ordered
          ? [
              fix(
                `if it waits for all ${replicas}: with OrderedReady the next is only made when this one is Ready. Do that, and make the set anew around its pods with podManagementPolicy: Parallel`,
                [publish, ...recreateSet(namespace, set.metadata.name ?? '', 'Parallel')],
              ),
            ]
          : []),
      ],
    };
  },
});

/** Its own words name the service of the members, or a member by its ordinal. */
function asksForPeers(pod: Pod, set: StatefulSet): boolean {
  const said = containersOf(pod).flatMap(({ spec }) => [
    ...(spec.command ?? []),
    ...(spec.args ?? []),
    ...(spec.env ?? []).map(({ value = '' }) => value),
  ]);
  const set_ = (set.metadata.name ?? '').replace(/[.]/g, '\\.');
  const peers = new RegExp(`\\.${set.spec.serviceName}\\b|\\b${set_}-(\\d|\\$|%)`);
  return said.some((text) => peers.test(text));
}
