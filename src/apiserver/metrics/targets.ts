import { type Core, lookupAll } from '../core.ts';

const SCRAPE = 'prometheus.io/scrape';
const PORT = 'prometheus.io/port';
const PATH = 'prometheus.io/path';

interface Target {
  readonly targets: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * Lists the scrape targets in the format of Prometheus HTTP service discovery. Every node is a target. A pod is a
 * target if it is annotated for scraping. All targets are proxied through this server, so no other port has to be open.
 * `host` is the address that the client connected to.
 */
export function scrapeTargets(core: Core, host: string): string {
  const target = (path: string, labels: Target['labels']): Target => ({
    targets: [host],
    labels: { __scheme__: 'https', __metrics_path__: path, ...labels },
  });
  const nodes = lookupAll(core, 'nodes', '', '').map(({ metadata: { name = '' } }) =>
    target(`/api/v1/nodes/${name}/proxy/metrics`, { job: 'nodes', node: name, instance: name }),
  );
  const pods = lookupAll(core, 'pods', '', '').flatMap(({ metadata, status }) => {
    const { namespace = '', name = '', annotations = {} } = metadata;
    const port = annotations[PORT];
    if (annotations[SCRAPE] !== 'true' || port === undefined || status?.phase !== 'Running') return [];
    const page = (annotations[PATH] ?? '/metrics').replace(/^\/*/, '/');
    const path = `/api/v1/namespaces/${namespace}/pods/${name}:${port}/proxy${page}`;
    return [target(path, { job: 'pods', namespace, pod: name, instance: `${namespace}/${name}` })];
  });
  return JSON.stringify([...nodes, ...pods]);
}
