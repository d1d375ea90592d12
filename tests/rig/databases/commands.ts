import { perdure } from '../cli.ts';
import type { Kube } from '../kubectl.ts';

export const psqlIn = async (kube: Kube, pod: string, text: string): Promise<string> =>
  (
    await kube.ok(['exec', '-i', pod, '--', 'psql', '-XAtq', '-U', 'postgres', '-v', 'ON_ERROR_STOP=1'], {
      input: text,
    })
  ).trim();

export interface Saved {
  readonly path: string;
  readonly status: { readonly holdsUntil: string; readonly endedAt: string; readonly log: { readonly term: number } };
  readonly deletedLogPieces?: number;
  readonly warnings: readonly string[];
}

export interface Restored {
  readonly startedAt: string;
  readonly holdsUntil: string;
  readonly rpoSeconds: number;
  readonly rtoSeconds: number;
  readonly rpoFrom: string;
  readonly keptVolumes?: string;
  readonly logPieces: number;
  readonly text: string;
  readonly warnings: readonly string[];
}

const command =
  <T>(name: string) =>
  async ({ kubeconfig, namespace }: Kube, ...args: readonly string[]): Promise<T> =>
    JSON.parse(await perdure(name, ...args, '--kubeconfig', kubeconfig, '-n', namespace, '-o', 'json'));
export const backUp = command<Saved>('backup');
export const restore = command<Restored>('restore');
