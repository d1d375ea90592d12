import { type Core, lookup, lookupAll } from '../core.ts';
import type { Hook } from './hooks.ts';
import { type Address, CallFailed, OnlySimulated } from './transport.ts';

const SERVICE_NAME = 'kubernetes.io/service-name';
const SIMULATED = /^perdure-simulated:/;

/** An EndpointSlice. Empty lists are stored as null. */
interface Slice {
  readonly ports?: readonly { readonly name?: string; readonly port?: number }[] | null;
  readonly endpoints?:
    | readonly {
        readonly addresses: readonly string[];
        readonly conditions?: { readonly ready?: boolean };
        readonly nodeName?: string;
      }[]
    | null;
}

/**
 * Classifies the node that a pod runs on. The server must not connect to a pod on a simulated or unknown node, because
 * the pod's IP may belong to an unrelated host.
 */
function kindOfNode(core: Core, nodeName: string | undefined): 'real' | 'simulated' | 'unknown' {
  if (nodeName === undefined) return 'real';
  const info = lookup(core, 'nodes', '', '', nodeName)?.status?.nodeInfo;
  if (info === undefined) return 'unknown';
  return SIMULATED.test(info.containerRuntimeVersion ?? '') ? 'simulated' : 'real';
}

function endpointsOf(
  core: Core,
  namespace: string,
  name: string,
  portName: string,
): { kind: ReturnType<typeof kindOfNode>; host: string; port: number }[] {
  const slices = lookupAll(core, 'endpointslices', 'discovery.k8s.io', namespace).filter(
    ({ metadata }) => metadata.labels?.[SERVICE_NAME] === name,
  ) as readonly (Slice & object)[];
  return slices.flatMap(({ ports, endpoints }) => {
    const port = ports?.find((one) => (one.name ?? '') === portName)?.port;
    if (port === undefined) return [];
    return (endpoints ?? [])
      .filter(({ conditions }) => conditions?.ready !== false)
      .map(({ addresses, nodeName }) => ({ kind: kindOfNode(core, nodeName), host: addresses[0]!, port }));
  });
}

/**
 * Removes empty segments from a webhook's path. Test frameworks configure URLs such as `https://HOST//PATH`, and a Go
 * server would respond to the double slash with a redirect. Upstream's client also removes empty segments, with Go's
 * `path.Join`.
 */
const joined = (path: string): string =>
  `/${path
    .split('/')
    .filter((part) => part !== '')
    .join('/')}`;

/**
 * Resolves a webhook's current address. Throws CallFailed if its Service has no ready endpoints, or OnlySimulated if
 * all ready endpoints are simulated pods.
 */
export function addressOf(core: Core, { clientConfig, timeoutSeconds = 10 }: Hook): Address {
  const { url, service, caBundle } = clientConfig;
  const authority = caBundle === undefined ? null : Buffer.from(caBundle, 'base64').toString('utf8');
  const at = (origin: string, path: string): string => `${origin}${joined(path)}?timeout=${timeoutSeconds}s`;
  if (service === undefined) {
    const { origin, pathname } = new URL(url ?? '');
    return { url: at(origin, pathname), connect: null, authority };
  }
  const { namespace, name, path = '', port = 443 } = service;
  const called = at(`https://${name}.${namespace}.svc:${port}`, path);
  const fail = (why: string): CallFailed => new CallFailed(`failed to call webhook: Post "${called}": ${why}`);
  const found = lookup(core, 'services', '', namespace, name);
  if (found === null) throw fail(`service "${name}" not found`);
  if (found.spec.type === 'ExternalName')
    return { url: called, connect: { host: found.spec.externalName, port }, authority };
  const ports: readonly { name?: string; port: number }[] = found.spec.ports ?? [];
  const requested = ports.find((one) => one.port === port);
  if (requested === undefined) throw fail(`no service port ${port} found for service "${name}"`);
  const ready = endpointsOf(core, namespace, name, requested.name ?? '');
  const real = ready.filter(({ kind }) => kind === 'real');
  if (real.length > 0) return { url: called, connect: real[Math.floor(core.random.float() * real.length)]!, authority };
  const none = fail(`no endpoints available for service "${name}"`);
  throw ready.some(({ kind }) => kind === 'simulated') ? new OnlySimulated(none.message) : none;
}
