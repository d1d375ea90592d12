// A database that the kernel has killed for its memory fails the test file, whatever that file asserts.
import { readFileSync } from 'node:fs';
import { HttpClient } from '../../src/client/http.ts';
import { parseKubeconfig } from '../../src/client/kubeconfig.ts';
import { PODS } from '../../src/client/resources.ts';
import type { Pod } from '../../src/operations/base/observed.ts';

/** The containers of StatefulSets whose present or last run ended for lack of memory. */
export const killedIn = (pods: readonly Pod[]): string[] =>
  pods
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ kind }) => kind === 'StatefulSet'))
    .flatMap(({ metadata, status }) =>
      (status?.containerStatuses ?? [])
        .filter(({ state, lastState }) => [state, lastState].some((each) => each?.terminated?.reason === 'OOMKilled'))
        .map(({ name }) => `${metadata.namespace}/${metadata.name}/${name}`),
    );

export async function killedServers(kubeconfig: string): Promise<string[]> {
  const client = new HttpClient(await parseKubeconfig(readFileSync(kubeconfig, 'utf8')));
  return killedIn((await client.list<Pod>(PODS)).items);
}
