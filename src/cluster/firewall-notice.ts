import type { Clock } from '../base/clock.ts';
import type { EventBroadcaster } from '../client/events.ts';
import type { InformerFactory } from '../client/informer-factory.ts';
import { NETWORK_POLICIES, NODES } from '../client/resources.ts';
import type { SharedNetwork } from '../node/runtimes/process/shared-network.ts';

/** Delay the check so that it does not slow down the first pod's startup. */
const CHECK_DELAY_MS = 2_000;

/**
 * Warns if the host's firewall seems to drop traffic from pods. Shortly after the first pod starts, this tests whether
 * that pod can reach the API server. If it cannot, a Node event explains how to open the firewall.
 */
export function warnAboutFirewall(
  network: SharedNetwork,
  api: { readonly address: string; readonly port: number },
  parts: { readonly clock: Clock; readonly informers: InformerFactory; readonly events: EventBroadcaster },
): void {
  const { clock, informers, events } = parts;
  const { link } = network;
  let checked = link === null;
  network.onAdd(({ metadata, spec }) => {
    if (checked) return;
    checked = true;
    clock.setTimer(CHECK_DELAY_MS, async () => {
      const reached = await network.reaches(metadata.uid, api.address, api.port);
      // This pod is gone, so repeat the check from the next pod.
      if (reached === null) checked = false;
      if (reached !== false) return;
      // Do not warn if any NetworkPolicy exists, because a policy may be blocking the traffic instead of the firewall.
      const node = informers.informer(NODES).get(undefined, spec.nodeName);
      if (node === undefined || informers.informer(NETWORK_POLICIES).size > 0) return;
      events
        .recorder({ component: 'perdure' })
        .event(
          node,
          'Warning',
          'FirewallDropsPods',
          `the host's firewall drops traffic from pods, so they cannot reach DNS, Services or the API server. Allow incoming traffic on interface ${link}, ` +
            `for example with "ufw allow in on ${link}", "firewall-cmd --zone=trusted --add-interface=${link}" or the nftables rule iifname "${link}" accept`,
        );
    });
  });
}
