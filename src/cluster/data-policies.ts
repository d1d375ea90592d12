import type { ApiServer } from '../apiserver/server.ts';
import type { Clock } from '../base/clock.ts';
import type { Client } from '../client/client.ts';
import type { EventRecorders } from '../client/events.ts';
import type { InformerFactory } from '../client/informer-factory.ts';
import type { Connection } from '../client/kubeconfig.ts';
import { STATEFUL_SETS } from '../client/resources.ts';
import { BACKUP_SCHEDULES } from '../operations/base/backup-schedule.ts';
import { DATA_POLICIES } from '../operations/base/data-policy.ts';
import { isMarkedForFailover } from '../operations/base/failover.ts';
import { hasDeadCutOver, isReplaced, STANDBYS } from '../operations/base/standby.ts';
import { standbyOf } from '../operations/base/standby-set.ts';
import { watchedJournalOf } from '../operations/base/watched-journal.ts';
import { updateCrds } from '../operations/crds/outdated.ts';
import { followsManifest } from '../operations/growth/settings.ts';
import type { Guard } from '../operations/policy/index.ts';
import { isPartitionManaged } from '../operations/policy/partition.ts';
import type { RecoveryOptions } from '../operations/recovery/controller.ts';
import type { KubeObject } from '../schema/object.ts';
import { judgeWith, withResizing } from './data-guard.ts';

export interface DataPoliciesOptions {
  readonly client: Client;
  readonly informers: InformerFactory;
  readonly clock: Clock;
  readonly events: EventRecorders;
  readonly server: Pick<ApiServer, 'judgeBy' | 'alsoExpose'>;
  /** The API server connection through which the controller reaches database pods, as it does on any other cluster. */
  readonly connection: Connection;
  readonly prometheus?: Readonly<Record<string, string>>;
  readonly onError?: ((controller: string, key: string, error: unknown) => void) | undefined;
}

type Start = (options: RecoveryOptions) => () => void;

/** Loads a controller once an object needs it. Returns a function that stops it. */
function onDemand(
  options: RecoveryOptions,
  needs: (object: KubeObject) => boolean,
  load: () => Promise<Start>,
  resources = [DATA_POLICIES, STATEFUL_SETS],
): () => void {
  let loading: Promise<() => void> | undefined;
  const add = (object: KubeObject): void => {
    if (loading !== undefined || !needs(object)) return;
    loading = load().then((start) => start(options));
    loading.catch((error: unknown) => options.onError?.('', error));
  };
  for (const resource of resources) options.informers.informer(resource).on({ add, update: add });
  return () =>
    void loading?.then(
      (stop) => stop(),
      () => {},
    );
}

const followCommands = (options: RecoveryOptions): (() => void) =>
  onDemand(
    options,
    (object) => watchedJournalOf(object) !== undefined,
    async () => (await import('../operations/recovery/controller.ts')).startRecovery,
  );

const followHolds = (options: RecoveryOptions): (() => void) =>
  onDemand(
    options,
    (object) => isReplaced(object) || hasDeadCutOver(object),
    async () => (await import('../operations/recovery/holds.ts')).startHolds,
    [BACKUP_SCHEDULES, STANDBYS],
  );

const followFailover = (options: RecoveryOptions): (() => void) =>
  onDemand(
    options,
    (object) => object.spec?.failover !== undefined || isMarkedForFailover(object) || standbyOf(object) !== undefined,
    async () => (await import('../operations/recovery/failover/controller.ts')).startFailover,
  );

/**
 * Runs the DataPolicy controller and its admission guard. The guard slows every write, so both are loaded only when the
 * cluster has one of these:
 * - a DataPolicy;
 * - a StatefulSet that has opted in to size changes in its volumeClaimTemplates;
 * - a StatefulSet whose rolling update partition was set by a DataPolicy.
 *
 * Waits until the guard covers the existing policies. Returns a function that stops the controller and the guard.
 */
export async function followDataPolicies(options: DataPoliciesOptions): Promise<() => void> {
  const { client, informers, clock, events, server, connection, prometheus, onError } = options;
  let started = false;
  let stopped = false;
  let end = (): void => {};
  const load = async (): Promise<Guard | null> => {
    const [{ DataPolicies, Guard: Loaded }, { controllerTransport, memberTransport }, { HttpClient }] =
      await Promise.all([
        import('../operations/policy/index.ts'),
        import('../operations/members/index.ts'),
        import('../client/http.ts'),
      ]);
    if (stopped) return null;
    const http = new HttpClient(connection);
    const transport = memberTransport(http, clock);
    const onFailure = (key: string, error: unknown): void => onError?.('data-policy', key, error);
    const common = { client, informers, clock, transport, onError: onFailure };
    const keeper = async () =>
      (await import('../operations/custody/departing-volumes.ts')).volumeKeeper({ client: http, clock });
    const policies = new DataPolicies({
      ...common,
      volumeKeeper: {
        retain: async (...request) => (await keeper()).retain(...request),
        settle: async (...request) => (await keeper()).settle(...request),
      },
      transport: controllerTransport(http, clock),
      events,
      logs: http,
      ports: http,
      prometheus,
      keepClaims: async (left) =>
        (await import('../operations/custody/left-claims.ts')).claimKeeper({ client: http, clock })(left),
    });
    const stopRecovery = followCommands({ client: http, informers, clock, onError: onFailure });
    const stopFailover = followFailover({ client: http, informers, clock, onError: onFailure });
    const stopHolds = followHolds({ client: http, informers, clock, onError: onFailure });
    end = () => {
      stopHolds();
      stopRecovery();
      stopFailover();
      policies.stop();
      http.close();
    };
    server.alsoExpose((text) => policies.writeMetrics(text));
    await policies.start();
    return new Loaded(common);
  };
  const start = (): void => {
    if (started || stopped) return;
    started = true;
    const guard = load().catch((error: unknown) => {
      onError?.('data-policy', '', error);
      return null;
    });
    server.judgeBy(withResizing(judgeWith(guard)));
  };
  await updateCrds(client);
  const [policies, sets] = [informers.informer(DATA_POLICIES), informers.informer(STATEFUL_SETS)];
  await Promise.all([policies.start(), sets.start()]);
  policies.on({ add: start });
  sets.on({
    add: (set) => void ((isPartitionManaged(set) || isMarkedForFailover(set) || followsManifest(set)) && start()),
    update: (set) => void (followsManifest(set) && start()),
  });
  return () => {
    stopped = true;
    // Remove the admission guard, because a cluster shutdown stops pods regardless of their DataPolicies.
    server.judgeBy(null);
    end();
  };
}
