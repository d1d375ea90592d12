import { cause } from '../../base/cause.ts';
import { lastExit } from '../../base/facts/exits.ts';
import { lastOutput } from '../../base/facts/output.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import type { Container, Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import type { World } from '../../base/world.ts';
import { patchCommand, templateFix } from '../fixes.ts';

/**
 * `isImplicated` searches a crash log for a Service's address, as a sign that the program misread a variable such as
 * `DB_PORT=tcp://10.0.0.1:5432`. But any client may log that address when it cannot connect, so lines that match this
 * pattern are ignored.
 */
const CONNECTION_ERROR = /refused|timed? ?out|unreachable|no route|reset by peer/i;

/**
 * The `NAME_PORT` variable that the kubelet sets for each Service with a cluster IP, unless the container defines that
 * variable.
 */
function linksOf(pod: Pod, { env = [] }: Container, world: World) {
  return world.observed.services.flatMap(({ metadata: { namespace, name = '' }, spec: { clusterIP, ports } }) => {
    const port = ports?.[0];
    if (namespace !== pod.metadata.namespace || !clusterIP || clusterIP === 'None' || port === undefined) return [];
    const variable = `${name.toUpperCase().replaceAll('-', '_')}_PORT`;
    const host = clusterIP.includes(':') ? `[${clusterIP}]` : clusterIP;
    const value = `${(port.protocol ?? 'TCP').toLowerCase()}://${host}:${port.port}`;
    return env.some((each) => each.name === variable) ? [] : [{ service: name, variable, value }];
  });
}

function isImplicated(
  { service, variable, value }: ReturnType<typeof linksOf>[number],
  image: string,
  output: readonly string[],
): boolean {
  const lines = output.filter((line) => !CONNECTION_ERROR.test(line));
  if (lines.some((line) => line.includes(value) || line.split(/\W+/).includes(variable))) return true;
  // Some programs read every variable that starts with their own name, and then complain about a "port" without naming
  // the variable. So also blame a Service that is named like the image, if the log ends with a mention of a port.
  const program = image.replace(/^.*\//, '').replace(/[:@].*$/, '');
  return program.split('-').includes(service) && lines.slice(-3).some((line) => /\bport\b/i.test(line));
}

/**
 * The kubelet's variable for a Service clashes with a setting of the program. For example, a Service named `kafka`
 * produces `KAFKA_PORT=tcp://…`, where the program expects a port number.
 */
export const serviceLink = cause({
  id: 'service-link',
  kind: 'Pod',
  suspect: true,
  applies(pod, world) {
    if (pod.spec.enableServiceLinks === false) return null;
    for (const view of containersOf(pod)) {
      const { spec, status } = view;
      if (status === undefined || status.ready || (lastExit(status)?.exitCode ?? 0) === 0) continue;
      const output = lastOutput(pod, view, world);
      const link = linksOf(pod, spec, world).find((each) => isImplicated(each, spec.image ?? '', output));
      if (link === undefined) continue;
      return {
        severity: 'follows',
        says: reason(
          'ServiceLinkVariable',
          { container: spec.name, ...link },
          (p) =>
            `possible cause: Service ${p.service} sets ${p.variable}=${p.value} in container ${p.container}, whose last output points to it`,
        ),
        rule: {
          text: 'The kubelet sets NAME_PORT=tcp://ADDRESS:PORT and similar variables for every Service in the namespace that has a cluster IP. A program that reads a variable with that name gets a URL instead of a number.',
          source: 'spec.enableServiceLinks',
        },
        ways: templateFix(pod, world, 'set enableServiceLinks: false', (workload) =>
          patchCommand(workload, { enableServiceLinks: false }),
        ),
      };
    }
    return null;
  },
});
