import { formatLabels, labelSetMatcher } from '../../../schema/selectors.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import type { Container } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { shellQuote } from '../../base/text.ts';
import { describeFix } from '../fixes.ts';

const RULE = {
  text: 'The DNS names POD.SERVICE.NAMESPACE.svc come from the headless Service in spec.serviceName, which must select the pods. The StatefulSet does not create that Service.',
  source: 'spec.serviceName',
};

/** The Service that gives the members their DNS names is missing, is not headless, or selects other pods. */
export const governingService = cause({
  id: 'governing-service',
  kind: 'StatefulSet',
  applies(set, world) {
    const service = set.spec.serviceName ?? '';
    if (!world.sees('services') || service === '') return null;
    const { name, namespace, start } = setFacts(set, world);
    const names = { service, hostname: `${name}-${start}.${service}.${namespace}.svc` };
    const labels = set.spec.selector?.matchLabels ?? {};
    const found = world.get('Service', namespace, service);
    if (found === undefined) {
      const manifest = JSON.stringify({
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: service },
        spec: { clusterIP: 'None', selector: labels, ports: servicePorts(set.spec.template.spec.containers) },
      });
      const ways = [
        fix('create the Service', `echo ${shellQuote(manifest)} | ${kubectl(namespace, 'apply', '-f', '-')}`),
      ];
      // When checking manifests, the Service may be defined in a file that the user did not pass in.
      if (world.observed.written === true) {
        const says = reason(
          'GoverningServiceNotInManifests',
          names,
          (p) =>
            `Service ${p.service} is not in these manifests; without it, member names such as ${p.hostname} do not resolve`,
        );
        return { severity: 'risk', says, rule: RULE, ways };
      }
      const says = reason(
        'GoverningServiceNotFound',
        names,
        (p) => `Service ${p.service} does not exist, so member names such as ${p.hostname} do not resolve`,
      );
      return { severity: 'warning', says, rule: RULE, ways };
    }
    const { clusterIP, selector } = found.spec;
    // Do not report a Service without a selector as selecting the wrong pods, because its endpoints are managed
    // manually.
    if (selector === undefined || labelSetMatcher(selector).matches(set.spec.template.metadata?.labels)) {
      if (clusterIP === 'None') return null;
      const says = reason(
        'GoverningServiceNotHeadless',
        { ...names, clusterIP },
        (p) =>
          `Service ${p.service} is not headless (clusterIP ${p.clusterIP ?? 'unset'}). CoreDNS resolves member names such as ${p.hostname} anyway, but other DNS servers need not`,
      );
      return { severity: 'note', says, rule: RULE, ways: [] };
    }
    return {
      severity: 'warning',
      says: reason(
        'GoverningServiceSelectsOtherPods',
        { ...names, set: name },
        (p) =>
          `Service ${p.service} does not select the pods of ${p.set}, so its clients cannot reach them, and member names such as ${p.hostname} do not resolve`,
      ),
      rule: RULE,
      ways: [
        describeFix(subjectOf('Service', found)),
        ...(Object.keys(labels).length === 0
          ? []
          : [
              fix(
                "correct the Service's selector",
                kubectl(namespace, 'set', 'selector', 'svc', service, formatLabels(labels)),
              ),
            ]),
      ],
    };
  },
});

/** The containers' ports, or a placeholder if they declare none. */
function servicePorts(containers: readonly Container[]): object[] {
  const found = containers.flatMap((container) => container.ports ?? []);
  if (found.length === 0) return [{ name: 'peer', port: 1 }];
  return found.map(({ name, containerPort }, index) => ({ name: name ?? `port-${index}`, port: containerPort }));
}
