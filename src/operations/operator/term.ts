import { deepEqual } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import { compactSource } from '../../client/compact-source.ts';
import type { PodExec } from '../../client/exec.ts';
import { Informer } from '../../client/informer.ts';
import { InformerFactory } from '../../client/informer-factory.ts';
import { keyOf } from '../../client/meta.ts';
import { hasPorts } from '../../client/port-forward.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import { BACKUP_SCHEDULES } from '../base/backup-schedule.ts';
import type { DataPolicy } from '../base/data-policy.ts';
import { STANDBYS } from '../base/standby.ts';
import { volumeKeeper } from '../custody/departing-volumes.ts';
import { claimKeeper } from '../custody/left-claims.ts';
import { startGrowth } from '../growth/controller.ts';
import { withKeptShells } from '../members/kept-shells.ts';
import { DATA_POLICIES, DataPolicies, type DataPoliciesOptions } from '../policy/index.ts';
import { mayHoldRemovals } from '../policy/orphaned.ts';
import { setKeysOf } from '../policy/policy-index.ts';
import { startRecovery } from '../recovery/controller.ts';
import { startFailover } from '../recovery/failover/controller.ts';
import { startHolds } from '../recovery/holds.ts';
import { checkCaches } from './cache-check.ts';
import {
  missingConfigurations,
  ONLY_OURS,
  readValidating,
  VALIDATING,
  webhooksOf,
  writeWebhooks,
} from './configuration.ts';
import { withFailClosed } from './fail-closed.ts';
import { limitHeapGrowth } from './heap.ts';
import { ownAccess } from './own-access.ts';
import { reachOf } from './reach.ts';
import { resync } from './resync.ts';
import { type Schedules, startSchedules } from './schedules.ts';
import { scopeOf, without } from './scope.ts';

const RESYNC_MS = 60_000;
/** Up to this many policies, an exec for each query costs too little to justify a shell that stays in each member. */
const FEW_POLICIES = 50;

interface TermOptions extends Omit<DataPoliciesOptions, 'informers'> {
  readonly client: Client & PodExec;
  /** The operator's own namespace. */
  readonly namespace: string;
  readonly onError: (key: string, error: unknown) => void;
  readonly servesWebhook: boolean;
  readonly jobImage?: string | undefined;
  readonly jobPackage?: string | undefined;
  /** Called when the watches have stopped delivering events. */
  readonly onStale: (reason: string) => void;
}

/** Starts the controllers that only the Lease holder runs, with fresh watches. */
export function startTerm(options: TermOptions): Pick<DataPolicies, 'stop' | 'writeMetrics'> {
  const { client, clock, servesWebhook, onError, onStale } = options;
  const informers = new InformerFactory(compactSource(client), clock);
  void limitHeapGrowth(client);
  const hasMany = (): boolean => informers.informer(DATA_POLICIES).size > FEW_POLICIES;
  const queryTransport = withKeptShells(options.transport, client, clock, hasMany);
  const policies = new DataPolicies({
    ...options,
    informers,
    queryTransport,
    keepClaims: claimKeeper({ client, clock }),
    volumeKeeper: volumeKeeper({ client, clock }),
    ports: hasPorts(client) ? client : undefined,
  });
  policies.start().catch((error: unknown) => onError('controller', error));
  const schedules = startSchedules({ ...options, informers });
  const stopGrowth = startGrowth({ ...options, informers });
  const stopRecovery = startRecovery({ client, clock, informers, onError });
  const stopFailover = startFailover({ client, clock, informers, onError });
  const stopHolds = startHolds({ client, clock, informers, onError });
  const stopChecks = checkCaches({ client, clock, informers, onStale });
  const stopFailClosed = servesWebhook ? keepFailClosed(options, informers, policies, schedules) : undefined;
  return {
    writeMetrics(text) {
      policies.writeMetrics(text);
      schedules.writeMetrics(text);
    },
    stop() {
      stopChecks();
      stopFailClosed?.();
      policies.stop();
      queryTransport.close();
      schedules.stop();
      stopGrowth();
      stopRecovery();
      stopFailover();
      stopHolds();
      informers.stop();
    },
  };
}

function keepFailClosed(
  { client, clock, onError }: TermOptions,
  informers: InformerFactory,
  policies: DataPolicies,
  schedules: Schedules,
) {
  const configurations = new Informer(client, clock, VALIDATING, ONLY_OURS);
  void configurations.start();
  const cache = informers.informer<DataPolicy>(DATA_POLICIES);
  const users = [cache, informers.informer(BACKUP_SCHEDULES), informers.informer(STANDBYS)];
  const deniedAmong = ownAccess(client, clock);
  const statefulSets = informers.informer(STATEFUL_SETS);
  const stop = resync({
    clock,
    informers: [configurations, ...users],
    everyMs: RESYNC_MS,
    onError: (error) => onError('webhook', error),
    async pass() {
      const missing = await missingConfigurations(client);
      const configuration = await readValidating(client).catch((error: unknown) => {
        if (missing.length > 0) policies.setReach(reachOf(null, missing));
        throw error;
      });
      // If this watch stalls, `checkCaches` ends the term.
      await Promise.all([cache.start(), statefulSets.start()]);
      const shrinking = statefulSets.list().filter(mayHoldRemovals).map(keyOf);
      const sets = [...new Set([...cache.list().flatMap(setKeysOf), ...shrinking])];
      const denied = await deniedAmong(users.flatMap((each) => each.list().map(({ metadata }) => metadata.namespace!)));
      policies.setReach(reachOf(configuration, missing, denied));
      schedules.setScope(without(scopeOf(configuration), denied));
      const webhooks = withFailClosed(configuration, sets);
      if (!deepEqual(webhooks, webhooksOf(configuration)))
        policies.setReach(reachOf(await writeWebhooks(client, VALIDATING, configuration, webhooks), missing, denied));
    },
  });
  return (): void => {
    stop();
    configurations.stop();
  };
}
