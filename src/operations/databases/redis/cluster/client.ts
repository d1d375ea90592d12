// Queries and commands for the members of a Redis Cluster.

import { type Unknown, unknown } from '../../../base/fact.ts';
import { unless } from '../../../base/member-facts.ts';
import { shortened } from '../../../base/text.ts';
import { askEach, type Report, type Session } from '../../driver.ts';
import { shell } from '../../shell/script.ts';
import { CONVENTIONS } from '../images.ts';
import { infoOf, modeIn } from '../info.ts';
import { LOGIN } from '../login.ts';
import { cluster as why } from '../reasons.ts';
import { SERVICE } from '../service.ts';
import STORAGE from '../storage.sh?raw' with { type: 'text' };
import WRITES from '../writes.sh?raw' with { type: 'text' };
import COMMANDS from './commands.sh?raw' with { type: 'text' };
import FIND_COPY from './find-copy.sh?raw' with { type: 'text' };
import MOVING_KEYS from './moving-keys.sh?raw' with { type: 'text' };
import { type Node, nodeOf } from './nodes.ts';
import { type Cluster, lagOf } from './verdicts.ts';
import WEIGH from './weigh.sh?raw' with { type: 'text' };

const OBSERVE = `info=$(cli INFO) && printf '%s\\n' "$info" && cli CLUSTER INFO && cli CLUSTER NODES || exit`;

const MAX_REQUERIES = 5;
const BATCH_TIMEOUT_MS = 120_000;

const peerOf = ({ members }: Session, { name }: Node) => members.find((member) => member.name === name)!;
export const run = (session: Session, node: Node, ...words: readonly string[]): Promise<string> =>
  session.exec(peerOf(session, node), shell([...LOGIN, COMMANDS], ...words), { timeoutMs: BATCH_TIMEOUT_MS });

export const movingKeys = (session: Session, node: Node, ...words: readonly string[]): Promise<string> =>
  session.exec(peerOf(session, node), shell([...LOGIN, FIND_COPY, MOVING_KEYS], ...words), {
    timeoutMs: BATCH_TIMEOUT_MS,
  });

export const weigh = (session: Session, node: Node, ...words: readonly (string | number)[]): Promise<string> =>
  session.exec(peerOf(session, node), shell([...LOGIN, WEIGH], ...words.map(String)), { timeoutMs: BATCH_TIMEOUT_MS });

export const statistics = (session: Session, node: Node): Promise<string> =>
  session.exec(peerOf(session, node), shell([...LOGIN, 'cli INFO stats && cli INFO commandstats']));

/** The names of the users, or the server's error. A server without the command can only have those of its files. */
export async function aclUsers(session: Session, node: Node): Promise<readonly string[] | Unknown> {
  const reply = await session.exec(peerOf(session, node), shell([...LOGIN, 'cli ACL USERS']));
  const users: readonly string[] = reply.match(/.+/g) ?? [];
  if (users.includes('default')) return users;
  return reply.includes('ERR unknown command') ? [] : unknown(shortened(reply.trim()));
}

export async function libraryNames(session: Session, node: Node): Promise<readonly string[]> {
  const listed = await session.exec(peerOf(session, node), shell([...LOGIN, 'cli FUNCTION LIST']));
  const names = [...listed.matchAll(/^library_name\n(\w+)\nengine$/gm)].map(([, name = '']) => name);
  if (names.length < node.libraries) throw new Error(`${node.name} does not list its functions: ${shortened(listed)}`);
  return names;
}

export function addressOf(session: Session, node: Node): string {
  const { podIP } = peerOf(session, node).pod.status;
  if (podIP === undefined) throw new Error(`${node.name} has no IP address`);
  return podIP;
}

/**
 * Queries all members, and then polls the lagging replicas to give them time to catch up. Each master is queried only
 * once. Under write load, its replication offset would otherwise be a moving target for the replicas.
 */
export async function survey(session: Session): Promise<Cluster & { readonly others: Record<string, Report> }> {
  const found = new Map<string, Node>();
  const query = (members: Session['members']) =>
    askEach(members, async (member) => {
      const text = await session.exec(
        member,
        shell([...LOGIN, OBSERVE, CONVENTIONS, STORAGE, WRITES, SERVICE, FIND_COPY]),
      );
      const [node, info] = [nodeOf(member, text), infoOf(text)];
      if (node !== null) found.set(member.name, node);
      if (modeIn(info) === 'standalone') return { profile: 'redis' };
      if (info.get('loading') !== '1') return { silent: 'no answer to CLUSTER NODES' };
      return { healthy: unless(why.LoadingDataset({})), recovering: { value: true, why: why.LoadingDataset({}) } };
    });
  const nodes = (): Node[] => session.members.flatMap(({ name }) => found.get(name) ?? []);
  const others = await query(session.members);
  for (let repeat = 0; repeat < MAX_REQUERIES; repeat++) {
    const behind = nodes().filter((node, _, all) => (lagOf(node, all) ?? 0) > session.maxLag);
    if (behind.length === 0) break;
    await session.pause();
    await query(behind.map((node) => peerOf(session, node)));
  }
  return { nodes: nodes(), maxLag: session.maxLag, others };
}
