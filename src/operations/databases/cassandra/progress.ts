// Cassandra records the ranges that a bootstrap or a decommission has streamed, and a later attempt skips them. Once the
// node has been down, or back in the ring, those ranges have writes that were never streamed (CASSANDRA-16290). Cassandra 5
// refuses such a bootstrap instead. No command clears the records, so Perdure deletes their files and restarts the node.
import { parseTime } from '../../../base/time.ts';
import type { Peer, Session } from '../driver.ts';
import { JAVA, shell } from '../shell/script.ts';
import type { Node } from './answers.ts';
import { nodetool } from './client.ts';
import progress from './progress.sh?raw' with { type: 'text' };
import server from './server.sh?raw' with { type: 'text' };

const TABLES = { bootstrap: 'available_ranges_v2', decommission: 'transferred_ranges_v2' };
type Operation = keyof typeof TABLES;

const run = (session: Session, peer: Peer, mode: 'list' | 'forget', operation: Operation): Promise<string> =>
  session.exec(peer, shell([JAVA, server, progress], mode, TABLES[operation]));

async function writeTimes(session: Session, peer: Peer, operation: Operation): Promise<readonly number[]> {
  const printed = await run(session, peer, 'list', operation);
  return (printed.match(/\d+/g) ?? []).map((seconds) => Number(seconds) * 1000);
}

/** The records of the server's earlier runs are always in SSTables, because a start flushes what it has replayed. */
export const hasStoredProgress = async (session: Session, peer: Peer, operation: Operation): Promise<boolean> =>
  (await writeTimes(session, peer, operation)).length > 0;

function startOf({ pod, container }: Peer): number {
  const status = pod.status.containerStatuses?.find(({ name }) => name === container.name);
  return parseTime(status?.state?.running?.startedAt);
}

/** Whether a bootstrap has left records before the container started. This needs no answer from the server. */
export const hasInheritedProgress = async (session: Session, peer: Peer): Promise<boolean> =>
  (await writeTimes(session, peer, 'bootstrap')).some((writtenAt) => writtenAt < startOf(peer));

/** Whether a node that has joined may have resumed an interrupted bootstrap before Perdure could restart it. */
export async function mayHaveSkippedRanges(session: Session, peer: Peer, node: Node): Promise<boolean> {
  const isFirstRun = node.createdAt !== null && node.createdAt >= startOf(peer);
  return node.resumesBootstrap && !isFirstRun && hasStoredProgress(session, peer, 'bootstrap');
}

export const bootstrapStatistics = (session: Session, peer: Peer): Promise<string> =>
  nodetool(session, peer, 'tablestats', `system.${TABLES.bootstrap}`);

/** Starts an orderly shutdown. `nodetool stopdaemon` reports success even when it fails to load the configuration. */
export const forgetAndRestart = (session: Session, peer: Peer, operation: Operation): Promise<string> =>
  run(session, peer, 'forget', operation);

/** Also forgets the records of the present run, which the shutdown would otherwise write. */
export async function restartAfresh(session: Session, peer: Peer, operation: Operation): Promise<void> {
  await nodetool(session, peer, 'flush', 'system', TABLES[operation]);
  await forgetAndRestart(session, peer, operation);
}
