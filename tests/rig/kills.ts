// A database that was killed or restarted fails the test file, whatever that file asserts.
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { HttpClient } from '../../src/client/http.ts';
import { parseKubeconfig } from '../../src/client/kubeconfig.ts';
import { PODS } from '../../src/client/resources.ts';
import type { Pod } from '../../src/operations/base/observed.ts';

/** PostgreSQL ends all sessions if one of its processes is killed, but its container keeps running. */
export const CRASH_RESTART = /terminated by signal (9|11)\b[\s\S]*all server processes terminated; reinitializing/;
const LOG_LINES = 5000;

const clientOf = async (kubeconfig: string) => new HttpClient(await parseKubeconfig(readFileSync(kubeconfig, 'utf8')));

const containersOf = (pods: readonly Pod[]) =>
  pods
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ kind }) => kind === 'StatefulSet'))
    .flatMap(({ metadata: { namespace = '', name: pod = '' }, status }) =>
      (status?.containerStatuses ?? []).map((each) => ({
        ...each,
        place: { namespace, pod, container: each.name },
        path: `${namespace}/${pod}/${each.name}`,
      })),
    );

/** The containers of StatefulSets whose present or last run ended for lack of memory. */
export const killedIn = (pods: readonly Pod[]): string[] =>
  containersOf(pods)
    .filter(({ state, lastState }) => [state, lastState].some((each) => each?.terminated?.reason === 'OOMKilled'))
    .map(({ path }) => path);

export const restartedIn = (pods: readonly Pod[]): string[] =>
  containersOf(pods).flatMap(({ restartCount, path }) => (restartCount > 0 ? path : []));

/** The members that were killed for their memory, or have had a crash restart in their present run. */
export async function killedServers(kubeconfig: string): Promise<string[]> {
  const client = await clientOf(kubeconfig);
  const { items } = await client.list<Pod>(PODS);
  const running = containersOf(items.filter(({ metadata }) => !metadata.deletionTimestamp)).filter(
    ({ state }) => state?.running,
  );
  // A pod may be deleted meanwhile, or be on a node that a test has turned off.
  const logOf = ({ place }: (typeof running)[number]) =>
    client.logs({ ...place, tailLines: LOG_LINES }).catch(() => '');
  const logs = await Promise.all(running.map((each) => Promise.race([logOf(each), pause(5000, '', { ref: false })])));
  return [...killedIn(items), ...running.flatMap(({ path }, at) => (CRASH_RESTART.test(logs[at]!) ? path : []))];
}

/** Notes every restart of a member's container, also in a pod that is deleted later. The result ends the watch. */
export async function watchRestarts(kubeconfig: string): Promise<() => string[]> {
  const client = await clientOf(kubeconfig);
  const restarted = new Set<string>();
  let resourceVersion = (await client.list<Pod>(PODS)).resourceVersion;
  let failure: Error | null = null;
  const watch = () =>
    client.watch<Pod>(
      PODS,
      { resourceVersion },
      {
        onEvents(events) {
          for (const event of events) {
            resourceVersion = 'object' in event ? event.object.metadata.resourceVersion! : event.resourceVersion;
            for (const path of restartedIn('object' in event ? [event.object] : [])) restarted.add(path);
          }
        },
        onEnd(error) {
          failure = error;
          if (error === null) stop = watch();
        },
      },
    );
  let stop = watch();
  return () => {
    const found = [...restarted, ...(failure ? [`unknown, because the watch failed: ${failure.message}`] : [])];
    stop();
    return found;
  };
}
