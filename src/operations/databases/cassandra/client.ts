import { askAny, type Peer, type Session } from '../driver.ts';
import { CREDENTIALS, JAVA, shell } from '../shell/script.ts';
import { type Description, parseActivity, parseDescription, parseNode, parseStatus } from './answers.ts';
import node from './node.sh?raw' with { type: 'text' };
import tool from './nodetool.sh?raw' with { type: 'text' };
import server from './server.sh?raw' with { type: 'text' };
import sstables from './sstables.sh?raw' with { type: 'text' };
import type { Member } from './verdicts.ts';

const run = (session: Session, peer: Peer, seconds: number, args: readonly string[]): Promise<string> =>
  session.exec(peer, shell([CREDENTIALS, JAVA, server, tool], String(seconds), ...args), {
    timeoutMs: (seconds + 30) * 1000,
  });

/** The query timeout allows for nodetool's JVM, which starts slowly on a busy node. */
const QUERY_SECONDS = 30;
const BEGIN_SECONDS = 20;

export async function nodetool(session: Session, peer: Peer, ...words: readonly string[]): Promise<string> {
  const seconds = session.connection.timeoutSeconds ?? QUERY_SECONDS;
  const output = await run(session, peer, seconds, words);
  if (output.trim() === 'running') throw new Error(`nodetool ${words[0]} did not return within ${seconds} s`);
  return output;
}

/**
 * Starts a long operation, such as a decommission, and returns true if it finishes in time. Otherwise nodetool is
 * stopped, and the server continues the operation in the background. Where queries need a longer timeout, so does
 * this, or nodetool would be stopped before it has sent the request.
 */
export const begin = async (session: Session, peer: Peer, ...words: readonly string[]): Promise<boolean> =>
  (await run(session, peer, session.connection.timeoutSeconds ?? BEGIN_SECONDS, words)).trim() !== 'running';

/** Returns the format versions of a member's SSTables, starting with the current version. */
export const sstableVersions = async (session: Session, peer: Peer): Promise<readonly string[]> => [
  ...new Set((await session.exec(peer, shell([JAVA, server, sstables]))).match(/\w+/g)),
];

export async function memberOf(session: Session, peer: Peer): Promise<Member> {
  const [text, status] = await Promise.all([
    session.exec(peer, shell([JAVA, server, node])),
    nodetool(session, peer, 'status').catch((error: Error) => error),
  ]);
  const own = { name: peer.name, ...parseNode(text, peer.pod.status?.podIP ?? '') };
  const ring = status instanceof Error ? [] : parseStatus(status);
  if (ring.some(({ address, state }) => address === own.address && state === 'UN'))
    return { ...own, ring, mode: 'NORMAL' };
  if (!(status instanceof Error)) return { ...own, ring, ...parseActivity(await nodetool(session, peer, 'netstats')) };
  // These errors mean that the node is still starting. JMX accepts connections early, but has nothing to report until
  // the commit log has been replayed.
  if (/not (yet )?initialized|finished starting|InstanceNotFound/i.test(status.message))
    return { ...own, ring, mode: 'STARTING' };
  throw status;
}

export interface Survey {
  readonly members: readonly Member[];
  /** The error of each member that did not respond, keyed by pod name. */
  readonly silent: ReadonlyMap<string, string>;
  readonly description: Description | Error;
}

/** Every member's view of the ring, and one description of the cluster. */
export async function survey(session: Session): Promise<Survey> {
  const silent = new Map<string, string>();
  const ask = (peer: Peer): Promise<Member | []> =>
    memberOf(session, peer).catch((error: Error) => {
      silent.set(peer.name, error.message);
      return [];
    });
  const [description, members] = await Promise.all([
    askAny(session.members, async (peer) => parseDescription(await nodetool(session, peer, 'describecluster'))).catch(
      (error: Error) => error,
    ),
    Promise.all(session.members.map(ask)),
  ]);
  return { members: members.flat(), silent, description };
}
