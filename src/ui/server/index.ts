import { readdirSync, readFileSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { ClusterFlags } from '../../operations/base/commands.ts';
import type { HistoryStore, OperationContext } from '../../operations/index.ts';
import { Monitor } from '../../operations/monitor/index.ts';
import { isStatus } from '../../schema/status.ts';
import type { ClusterName } from '../protocol.ts';
import { serveUi, type UiServer } from './server.ts';
import { whatIfRunner } from './what-if.ts';

export { historyFile } from './history-file.ts';
export { openBrowser } from './open-browser.ts';

interface UiOptions {
  readonly client: OperationContext['client'];
  readonly port: number;
  readonly cluster: ClusterName & ClusterFlags;
  readonly namespace: string | undefined;
  readonly queryMembers: boolean;
  readonly history: HistoryStore | undefined;
}

/**
 * Whether the user is forbidden to list StatefulSets across all namespaces. Errors other than Forbidden give false, and
 * are left for the page to report.
 */
export const isConfined = (client: UiOptions['client']): Promise<boolean> =>
  client.list(STATEFUL_SETS, { limit: 1 }).then(
    () => false,
    (error) => isStatus(error, 'Forbidden'),
  );

/** Starts `perdure ui`. Works only from a build, because it loads the bundled page and worker from dist/. */
export async function startUi(options: UiOptions): Promise<UiServer> {
  const { client, port, cluster, namespace, queryMembers, history } = options;
  // By default, V8 lets the heap grow to four times the live data (here mostly caches) between garbage collections.
  // Limit that growth to save memory.
  setFlagsFromString('--heap-growing-percent=15');
  const folder = new URL('ui/', import.meta.url);
  const assets = new Map(readdirSync(folder).map((name) => [name, readFileSync(new URL(name, folder))]));
  const worker = new URL('what-if-worker.js', import.meta.url);
  const whatIf = whatIfRunner({ client, queryMembers, flags: cluster, worker });
  const monitor = new Monitor({ namespace, queryMembers, history, flags: cluster }, { client });
  const server = await serveUi({ port, monitor, cluster, assets, whatIf }).catch((error: unknown) => {
    monitor.stop();
    throw error;
  });
  return {
    ...server,
    close() {
      server.close();
      monitor.stop();
    },
  };
}
