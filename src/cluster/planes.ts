import type { ApiServer } from '../apiserver/server.ts';
import type { Client } from '../client/client.ts';
import { EventBroadcaster } from '../client/events.ts';
import { InformerFactory } from '../client/informer-factory.ts';
import { LocalClient } from '../client/local.ts';
import type { Dns } from '../dns/dns.ts';
import type { AgentManager } from '../node/agent-manager.ts';
import { createScheduler } from '../scheduler/scheduler.ts';
import { MASTERS, type Parts } from './api-server.ts';
import { followBackupSchedules } from './backup-schedules.ts';
import { serverCatalog } from './catalog.ts';
import { type ControllersOptions, makeControllers } from './controllers.ts';
import { followDataPolicies } from './data-policies.ts';
import type { Faults } from './faults/fault.ts';
import { callFaults, FAULTS_PATH } from './faults/protocol.ts';
import { makeNodePlane } from './node-plane.ts';
import { followVolumeGrowth } from './volume-growth.ts';

export interface Planes {
  readonly dns: Dns;
  readonly manager: AgentManager;
  readonly faults: Faults;
  /** Stops everything. Pod grace periods are capped at `longestGraceMs`. */
  stop(longestGraceMs?: number): Promise<void>;
}

/** The credentials and signing functions that components need to use the API server. */
export interface Access extends Pick<ControllersOptions, 'rootCa' | 'keys'> {
  readonly administratorToken: string;
}

/** Starts the controllers, scheduler, DNS and node agents against a running API server. */
export async function startPlanes(
  parts: Omit<Parts, 'made'>,
  server: ApiServer,
  port: number,
  { administratorToken, ...keys }: Access,
  bindManager: (manager: AgentManager) => void,
): Promise<Planes> {
  const { options, clock, random, network, addresses } = parts;
  const as = (name: string, manager: string): Client =>
    new LocalClient(server.resources, { name, groups: MASTERS }, manager);
  const controllerClient = as('system:kube-controller-manager', 'kube-controller-manager');
  const informers = new InformerFactory(controllerClient, clock);
  const catalog = serverCatalog(
    () => server.core.kinds.all().map((kind) => kind.definition),
    (listener) => server.core.kinds.onChange(listener),
  );
  const events = new EventBroadcaster(controllerClient, clock);
  const nodes = makeNodePlane(parts, { client: as('system:node', 'kubelet'), informers, events });
  const { dns, manager, volumes, faults } = nodes;
  const controllers = makeControllers({
    client: controllerClient,
    informers,
    clock,
    random,
    events,
    gates: options.gates,
    catalog,
    readExtension: (path) => server.readExtension(path, { name: 'system:kube-controller-manager', groups: MASTERS }),
    volumes,
    ...keys,
    nodeMonitorGraceMs: options.nodeMonitorGraceMs,
    provisionerAliases: options.provisionerAliases,
    loadBalancers: options.loadBalancers,
    ...(parts.onError === undefined ? {} : { hooks: { error: parts.onError } }),
  });
  if (network !== null) server.alsoExpose((text) => dns.metrics.write(text));
  bindManager(manager);
  const scheduler = createScheduler({
    client: as('system:kube-scheduler', 'kube-scheduler'),
    informers,
    clock,
    random,
    recorder: events.recorder({ component: 'default-scheduler' }),
  });
  const connection = {
    server: `https://${addresses.local}:${port}`,
    certificateAuthority: keys.rootCa,
    token: administratorToken,
    namespace: 'default',
  };
  // Start the DataPolicy admission guard before the controllers, so that none of them can delete a pod unchecked.
  const endDataPolicies = await followDataPolicies({
    client: as('system:perdure-data-policy', 'perdure'),
    informers,
    clock,
    events,
    server,
    connection,
    prometheus: options.prometheus,
    onError: parts.onError,
  });
  const endSchedules = followBackupSchedules(
    {
      ...{ client: as('system:perdure-backup-schedule', 'perdure'), informers, clock, events },
      onError: (key, error) => parts.onError?.('backup-schedule', key, error),
    },
    server,
  );
  const endGrowth = await followVolumeGrowth(
    { informers, clock, random, events, onError: (key, error) => parts.onError?.('volume-growth', key, error) },
    controllerClient,
    connection,
  );
  await nodes.follow();
  await Promise.all([...controllers.map((controller) => controller.start()), scheduler.start()]);
  const stopNodes = await nodes.run(port);
  server.alsoServe(FAULTS_PATH, (request) => callFaults(faults, request));
  return {
    dns,
    manager,
    faults,
    async stop(longestGraceMs = options.shutdownGraceMs) {
      scheduler.stop();
      for (const controller of controllers) controller.stop();
      endDataPolicies();
      endSchedules();
      endGrowth();
      await stopNodes(longestGraceMs);
      events.stop();
      informers.stop();
    },
  };
}
