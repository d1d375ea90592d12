// A timer-driven operator. It taints unreachable nodes as out of service, so that their pods start elsewhere, and removes the
// taint when they recover. When run as a script, it uses $KUBECONFIG.
import { readFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';

const NODES = { group: '', version: 'v1', resource: 'nodes' };
const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';

/** Polls every second, and taints a node that is not Ready twice in a row. Returns a function that stops it. */
export function failover(client) {
  const unready = new Set();
  const poll = async () => {
    const { items } = await client.list(NODES);
    for (const { metadata, spec, status } of items) {
      const { name } = metadata;
      const taints = spec.taints ?? [];
      const isReady = status.conditions.some(({ type, status: is }) => type === 'Ready' && is === 'True');
      const tainted = taints.some(({ key }) => key === OUT_OF_SERVICE);
      if (!isReady && unready.has(name) && !tainted) {
        const taint = { key: OUT_OF_SERVICE, value: 'nodeshutdown', effect: 'NoExecute' };
        await client.patch(NODES, name, 'merge', { spec: { taints: [...taints, taint] } });
      } else if (isReady && tainted) {
        await client.patch(NODES, name, 'merge', {
          spec: { taints: taints.filter(({ key }) => key !== OUT_OF_SERVICE) },
        });
      }
      if (isReady) unready.delete(name);
      else unready.add(name);
    }
  };
  const timer = setInterval(() => poll().catch((error) => console.error(error.message)), 1000);
  return () => clearInterval(timer);
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  const { HttpClient, parseKubeconfig } = await import('perdure/client');
  failover(new HttpClient(await parseKubeconfig(readFileSync(process.env.KUBECONFIG, 'utf8'))));
}
