import type { Client } from '../client/client.ts';
import type { Connection } from '../client/kubeconfig.ts';
import { CONFIG_MAPS, STATEFUL_SETS } from '../client/resources.ts';
import type { GrowthOptions } from '../operations/growth/controller.ts';
import { RECREATING, wantsGrowth } from '../operations/growth/settings.ts';
import type { KubeObject } from '../schema/object.ts';

const namespace = 'kube-system';

/**
 * Runs the volume growth controller. The controller is loaded when a StatefulSet first needs it, or at once if an
 * earlier run was interrupted while recreating a StatefulSet. Resolves with a function that stops the controller.
 */
export async function followVolumeGrowth(
  options: Omit<GrowthOptions, 'client' | 'namespace'>,
  local: Client,
  connection: Connection,
): Promise<() => void> {
  let started = false;
  let stopped = false;
  let end = (): void => {};
  const load = async (): Promise<void> => {
    const [{ startGrowth }, { HttpClient }] = await Promise.all([
      import('../operations/growth/controller.ts'),
      import('../client/http.ts'),
    ]);
    if (stopped) return;
    // Use an HTTP client rather than `local`, because the controller reaches kubelets and database pods through the API
    // server, as it does on any other cluster.
    const client = new HttpClient(connection);
    const stop = startGrowth({ ...options, client, namespace });
    end = () => {
      stop();
      client.close();
    };
  };
  const start = (): void => {
    if (!started) load().catch((error: unknown) => options.onError?.('', error));
    started = true;
  };
  const add = (set: KubeObject): void => void (wantsGrowth(set) && start());
  options.informers.informer(STATEFUL_SETS).on({ add, update: add });
  const notes = await local.get<KubeObject>({ ...CONFIG_MAPS, namespace }, RECREATING).catch(() => null);
  if (Object.keys(notes?.data ?? {}).length > 0) start();
  return () => {
    stopped = true;
    end();
  };
}
