import type { ApiServer } from '../apiserver/server.ts';
import type { Clock } from '../base/clock.ts';
import type { Client } from '../client/client.ts';
import type { EventRecorders } from '../client/events.ts';
import type { InformerFactory } from '../client/informer-factory.ts';
import type { Connection } from '../client/kubeconfig.ts';
import type { ResourceCatalog } from '../controllers/framework/catalog.ts';
import type { Guard } from '../operations/policy/index.ts';
import { judgeWith } from './data-guard.ts';
import { ensurePolicyViewRole } from './data-policy-role.ts';

const RESOURCE = { group: 'perdure.dev', resource: 'datapolicies' };

export interface DataPoliciesOptions {
  readonly client: Client;
  readonly informers: InformerFactory;
  readonly clock: Clock;
  readonly catalog: ResourceCatalog;
  readonly events: EventRecorders;
  readonly server: Pick<ApiServer, 'judgeBy'>;
  /** How members are reached: over the API, as on any other cluster. */
  readonly connection: Connection;
  readonly onError?: ((controller: string, key: string, error: unknown) => void) | undefined;
}

/** Carries out DataPolicies from the moment their kind is served; before that nothing of it is loaded. Returns what ends it. */
export function followDataPolicies(options: DataPoliciesOptions): () => void {
  const { client, informers, clock, catalog, events, server, connection, onError } = options;
  let stopped = false;
  let end = (): void => {};
  const begin = async (): Promise<Guard | null> => {
    const [{ DataPolicies, Guard: Loaded }, { memberTransport }, { HttpClient }] = await Promise.all([
      import('../operations/policy/index.ts'),
      import('../operations/members/index.ts'),
      import('../client/http.ts'),
    ]);
    if (stopped) return null;
    const http = new HttpClient(connection);
    const door = memberTransport(http, clock);
    const onFailure = (key: string, error: unknown): void => onError?.('data-policy', key, error);
    const common = { client, informers, clock, door, onError: onFailure };
    const policies = new DataPolicies({ ...common, events });
    end = () => {
      policies.stop();
      http.close();
    };
    ensurePolicyViewRole(client).catch((error: unknown) => onFailure('ClusterRole', error));
    await policies.start();
    return new Loaded(common);
  };
  const follow = (): void => {
    const served = catalog
      .list()
      .some(({ group, resource }) => group === RESOURCE.group && resource === RESOURCE.resource);
    if (!served) return;
    deaf();
    const guard = begin().catch((error: unknown) => {
      onError?.('data-policy', '', error);
      return null;
    });
    server.judgeBy(judgeWith(guard));
  };
  const deaf = catalog.onChange(follow);
  follow();
  return () => {
    stopped = true;
    deaf();
    // Who ends pods at a stop of Perdure asks nobody.
    server.judgeBy(null);
    end();
  };
}
