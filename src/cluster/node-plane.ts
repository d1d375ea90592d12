import type { Client } from '../client/client.ts';
import type { EventBroadcaster } from '../client/events.ts';
import type { InformerFactory } from '../client/informer-factory.ts';
import type { VolumeBackend } from '../controllers/framework/volume-backend.ts';
import { createDns, type Dns } from '../dns/dns.ts';
import { type AgentManager, createAgentManager } from '../node/agent-manager.ts';
import { Relays } from '../proxy/adapters/relays.ts';
import type { Parts } from './api-server.ts';
import type { Faults } from './faults/fault.ts';
import { FaultPlane } from './faults/fault-plane.ts';
import { warnAboutFirewall } from './firewall-notice.ts';
import { enforcePolicies } from './network-policies.ts';
import { startOwnNodes } from './own-nodes.ts';
import { proxyServices } from './services.ts';
import { simulatedVolumeBackend, volumeDirectories } from './volume-directories.ts';

interface Api {
  readonly client: Client;
  readonly informers: InformerFactory;
  readonly events: EventBroadcaster;
}

interface NodePlane {
  readonly dns: Dns;
  readonly manager: AgentManager;
  readonly volumes: VolumeBackend;
  /** The fault injection API, which can be used once the nodes are running. */
  readonly faults: Faults;
  /** Syncs the informer caches without starting any node. */
  follow(): Promise<void>;
  /**
   * Starts the nodes. `port` is the API server's port. Returns a function that stops the nodes, DNS and the Service
   * proxy, giving each pod at most `longestGraceMs` to terminate.
   */
  run(port: number): Promise<(longestGraceMs: number) => Promise<void>>;
}

/**
 * Creates the data plane: node agents, volumes, DNS and the Service proxy. These components are ordinary API clients,
 * so they work with any API server.
 */
export function makeNodePlane(parts: Omit<Parts, 'made'>, { client, informers, events }: Api): NodePlane {
  const { options, directory, clock, random, network, addresses } = parts;
  // Create the volume directories even with `options.ephemeral`. That option keeps only the API objects in memory, and
  // real pods still need real directories.
  const directories =
    options.runtime === 'process'
      ? volumeDirectories(directory.ensure('volumes'), {
          hold: (volume) => manager.pauseUsers(volume),
          loopByDefault: options.loopVolumes,
          layout: options.volumeLayout,
        })
      : null;
  const volumes: VolumeBackend = directories ?? simulatedVolumeBackend;
  const dns = createDns({ informers });
  const manager = createAgentManager({
    ...{ client, informers, clock, random, events },
    names: dns.zone,
    growFileSystem: volumes.growFileSystem,
    leaseMs: options.nodeLeaseMs,
    ...(options.simulateNodes === null ? {} : { simulateNodes: options.simulateNodes }),
  });
  const relays = new Relays();
  const faults = new FaultPlane();
  return {
    dns,
    manager,
    volumes,
    faults,
    async follow() {
      await dns.start();
      await manager.start();
    },
    async run(port) {
      const address = addresses.node;
      const policies = network === null ? null : await enforcePolicies(network, informers, parts);
      const egress =
        options.egress && network?.pods.mode === 'namespaces'
          ? await (await import('./egress/egress.ts')).openEgress(network, directory.path, (error) =>
              parts.onError?.('egress', 'relay', error),
            )
          : null;
      if (network !== null) warnAboutFirewall(network.pods, { address, port }, { clock, informers, events });
      const real = network &&
        directories && { network: network.pods, volumes: directories, relays, api: { address, port } };
      const onError = (error: unknown): void => parts.onError?.('faults', '', error);
      await faults.open({ directory, clock, client, informers, manager, real, onError });
      const failures = await startOwnNodes({
        ...{ options, directory, manager, client, informers, clock, random, dns, network, address, events },
        cutPower: real === null ? null : (node) => faults.cutPower(node),
        stage: async (volume) => volumes.stage?.(volume),
        tell: parts.tell ?? (() => undefined),
        ...(parts.onError === undefined ? {} : { onError: parts.onError }),
      });
      faults.attach(failures);
      void policies?.adopt(network?.left ?? []);
      const proxy =
        network && proxyServices({ options, port, network, addresses, informers, clock, events, policies, relays });
      return async (longestGraceMs) => {
        await faults.close();
        failures?.stop();
        await manager.haltPods(longestGraceMs);
        await Promise.all([proxy?.stop(), egress?.stop()]);
        policies?.stop();
        await manager.stop();
        if (options.runtime === 'process') await (await import('./release-volumes.ts')).releaseVolumes(directory);
        await dns.stop();
      };
    },
  };
}
