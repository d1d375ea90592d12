import type { KubeObject } from '../../schema/object.ts';

const variable = (name: string): string => name.toUpperCase().replace(/-/g, '_');

/**
 * Builds the environment variables for one Service with a cluster IP. They include the variables of legacy Docker
 * links, such as `DB_PORT_5432_TCP`. Upstream: makeEnvironmentVariables in pkg/kubelet/kubelet_pods.go.
 */
function serviceVariables(service: KubeObject): [string, string][] {
  const ip = service.spec?.clusterIP;
  const ports: readonly { name?: string; port: number; protocol?: string }[] = service.spec?.ports ?? [];
  if (!ip || ip === 'None' || ports.length === 0) return [];
  const prefix = variable(service.metadata.name ?? '');
  const host = ip.includes(':') ? `[${ip}]` : ip;
  const url = (port: { port: number; protocol?: string }): string =>
    `${(port.protocol ?? 'TCP').toLowerCase()}://${host}:${port.port}`;
  const out: [string, string][] = [
    [`${prefix}_SERVICE_HOST`, ip],
    [`${prefix}_SERVICE_PORT`, String(ports[0]!.port)],
  ];
  for (const port of ports) {
    if (port.name) out.push([`${prefix}_SERVICE_PORT_${variable(port.name)}`, String(port.port)]);
  }
  out.push([`${prefix}_PORT`, url(ports[0]!)]);
  for (const port of ports) {
    const protocol = port.protocol ?? 'TCP';
    const base = `${prefix}_PORT_${port.port}_${protocol.toUpperCase()}`;
    out.push(
      [base, url(port)],
      [`${base}_PROTO`, protocol.toLowerCase()],
      [`${base}_PORT`, String(port.port)],
      [`${base}_ADDR`, ip],
    );
  }
  return out;
}

/**
 * Returns the Service variables for a pod in `namespace`. The Service `default/kubernetes` is always included. The
 * Services of the pod's namespace are included if `links` is true.
 */
export function serviceEnvironment(
  services: (namespace: string) => readonly KubeObject[],
  namespace: string,
  links: boolean,
): [string, string][] {
  const out: [string, string][] = [];
  const api = services('default').find((service) => service.metadata.name === 'kubernetes');
  if (api !== undefined) out.push(...serviceVariables(api));
  if (!links) return out;
  for (const service of services(namespace)) if (service !== api) out.push(...serviceVariables(service));
  return out;
}
