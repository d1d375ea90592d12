import { join } from 'node:path';
import { clusterBinding } from '../../../src/operations/operator/install/access.ts';
import { type Cluster, type ClusterOptions, kubectl } from '../cluster.ts';
import { Kube } from '../kubectl.ts';
import { root } from '../paths.ts';
import { startUpstreamCluster, type UpstreamCluster } from './cluster.ts';

export type Upstream = Cluster & UpstreamCluster;

const MANIFESTS = [
  'charts/perdure-operator/definitions/data-policy.yaml',
  'charts/perdure-operator/definitions/data-profile.yaml',
  'examples/operator/operator.yaml',
];

/** Three nodes in three zones under upstream's control plane, which knows nothing of DataPolicies yet. */
export async function startBareUpstream(binaries: string, { images }: ClusterOptions = {}): Promise<Upstream> {
  const cluster = await startUpstreamCluster(binaries, { nodes: 3, zones: ['a', 'b', 'c'], images: images ?? null });
  return { ...cluster, kube: new Kube(kubectl!, cluster.kubeconfig) };
}

/** The same with the operator, installed as its page says, for all namespaces. */
export async function startUpstream(binaries: string, options: ClusterOptions = {}): Promise<Upstream> {
  const cluster = await startBareUpstream(binaries, options);
  const kube = new Kube(kubectl!, cluster.kubeconfig, '');
  try {
    await kube.ok(['apply', ...MANIFESTS.flatMap((file) => ['-f', join(root, file)])]);
    await kube.apply(clusterBinding('perdure'));
    await kube.ok(['-n', 'perdure', 'rollout', 'status', 'deployment/perdure-operator', '--timeout=200s']);
    return cluster;
  } catch (error) {
    const { stdout } = await kube.try(['-n', 'perdure', 'logs', 'deployment/perdure-operator']);
    await cluster.remove();
    throw new Error(`the operator did not start: ${stdout}`, { cause: error });
  }
}
