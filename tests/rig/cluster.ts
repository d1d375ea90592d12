import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { diskFlags, type Excuses } from './harsh.ts';
import { KEPT } from './images/releases.ts';
import { watchRestarts } from './kills.ts';
import { Kube, newestKubectl } from './kubectl.ts';
import { root } from './paths.ts';
import { Perdure } from './perdure.ts';

export const kubectl = newestKubectl();

export interface Cluster {
  readonly kube: Kube;
  readonly kubeconfig: string;
  /** The Perdure process, whose descendants are the containers. Absent on another control plane. */
  readonly pid?: number;
  /** Absent on another cluster. */
  readonly perdure?: Perdure;
  /** Of Perdure, which can inject faults. */
  readonly dataDir?: string;
  /** Fields of a StorageClass. Default: Perdure's volumes. */
  readonly storage?: object;
  /** Kills Perdure and starts it again, while the pods keep running. */
  crash?(): Promise<unknown>;
  remove(): Promise<void>;
}

export interface ClusterOptions {
  /** An images.yaml. */
  readonly images?: string;
  /** Only `disks` concerns the cluster. */
  readonly excuses?: Excuses;
  /** False gives Perdure's own default: open volumes without a size. */
  readonly hasRealDisks?: boolean;
  /** No test restarts a member's container, so any such restart fails the file. */
  readonly isUndisturbed?: boolean;
  /** Further flags for `perdure up`. */
  readonly flags?: readonly string[];
}

/** Writes an images.yaml with these entries and the writer's image, and returns its path. */
export function imagesFile(name: string, entries: readonly object[]): string {
  const bin = [dirname(process.execPath)];
  const node = { match: 'node', command: [process.execPath], path: bin, expose: [KEPT, ...bin] };
  const path = join(KEPT, `${name}.yaml`);
  mkdirSync(KEPT, { recursive: true });
  writeFileSync(path, JSON.stringify({ images: [...entries, node] }));
  return path;
}

const running = (kubeconfig: string): Cluster => ({
  kube: new Kube(kubectl!, kubeconfig),
  kubeconfig,
  remove: async () => {},
});

/**
 * Three nodes in three zones, on which DataPolicies are carried out. That is a new Perdure, unless the environment names the test
 * bed (`bed.sh run` does), the data directory of a running Perdure, or upstream's binaries.
 */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  const { images } = options;
  const { PERDURE_BED_STATE: bed, PERDURE_RUNNING: dataDir, PERDURE_UPSTREAM: upstream } = process.env;
  if (bed) return { ...running(join(bed, 'admin.conf')), storage: { provisioner: 'bed.test/shared' } };
  if (dataDir) return { ...running(join(dataDir, 'kubeconfig')), dataDir };
  if (upstream)
    return (await import('./upstream/start.ts')).startUpstream(upstream, images === undefined ? {} : { images });
  return startPerdure(options);
}

export async function startPerdure({
  images,
  excuses,
  hasRealDisks = true,
  isUndisturbed = false,
  flags: more = [],
}: ClusterOptions = {}): Promise<Cluster> {
  const perdure = new Perdure();
  const kinds = ['data-policy', 'data-profile'].flatMap((kind) => [
    '-f',
    join(root, `charts/perdure-operator/definitions/${kind}.yaml`),
  ]);
  const disks = hasRealDisks ? diskFlags(excuses) : [];
  const flags = [
    '--nodes',
    '3',
    '--zones',
    'a,b,c',
    ...disks,
    ...kinds,
    ...(images === undefined ? [] : ['--images', images]),
    ...more,
  ];
  await perdure.up(...flags);
  const { kubeconfig } = perdure;
  const restarts = isUndisturbed ? await watchRestarts(kubeconfig) : () => [];
  return {
    kube: new Kube(kubectl!, kubeconfig),
    kubeconfig,
    pid: perdure.state.pid,
    perdure,
    dataDir: perdure.dataDir,
    crash: () => perdure.kill().then(() => perdure.up(...flags)),
    async remove() {
      const restarted = restarts();
      await perdure.remove();
      if (restarted.length > 0) throw new Error(`restarted: ${restarted.join(', ')}`);
    },
  };
}
