import { join } from 'node:path';
import { Kube, kubectls, WANTED } from '../../e2e/support/kubectl.ts';
import { Perdure, root } from '../../e2e/support/perdure.ts';

export const [kubectl] = kubectls(WANTED.slice(-1));

export interface Cluster {
  readonly kube: Kube;
  readonly kubeconfig: string;
  /** The Perdure process, whose descendants are the containers. Absent on another control plane. */
  readonly pid?: number;
  /** Absent on another cluster. */
  readonly perdure?: Perdure;
  remove(): Promise<void>;
}

export interface ClusterOptions {
  /** An images.yaml. */
  readonly images?: string;
}

/** Three nodes in three zones, on which DataPolicies are carried out. */
export async function startCluster({ images }: ClusterOptions = {}): Promise<Cluster> {
  const upstream = process.env.PERDURE_UPSTREAM;
  if (upstream) return (await import('./upstream.ts')).startUpstream(upstream, images === undefined ? {} : { images });
  const perdure = new Perdure();
  const kinds = ['data-policy', 'data-profile'].flatMap((kind) => [
    '-f',
    join(root, 'examples', kind, 'definition.yaml'),
  ]);
  await perdure.up('--nodes', '3', '--zones', 'a,b,c', ...kinds, ...(images === undefined ? [] : ['--images', images]));
  const { kubeconfig } = perdure;
  return {
    kube: new Kube(kubectl!, kubeconfig),
    kubeconfig,
    pid: perdure.state.pid,
    perdure,
    remove: () => perdure.remove(),
  };
}
