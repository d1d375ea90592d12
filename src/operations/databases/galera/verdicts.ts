import { unless } from '../../base/member-facts.ts';
import type { Reason } from '../../base/reason.ts';
import type { Report } from '../driver.ts';
import { mysql } from '../mysql/reasons.ts';
import type { Node } from './node.ts';
import { galera } from './reasons.ts';

/** The others discard whatever the bootstrapped member lacks, so one is named only if every position is known. */
function bootstrapAdvice(nodes: readonly Node[], pods: readonly string[]): Reason {
  const members = pods.filter((pod) => !nodes.some(({ name, seqno }) => name === pod && seqno >= 0));
  const [best] = nodes.toSorted((a, b) => b.seqno - a.seqno || Number(b.safeToBootstrap) - Number(a.safeToBootstrap));
  if (members.length > 0 || best === undefined) return galera.GaleraPositionsUnknown({ members });
  if (nodes.some(({ history }) => history !== best.history)) return galera.GaleraHistoriesDiffer({});
  return galera.GaleraBootstrap({ member: best.name, seqno: best.seqno, isRunning: best.server !== undefined });
}

/** Two members that were both bootstrapped have the same UUID, and may have the same view ID, but then also the same index. */
export function isOneCluster(nodes: readonly Node[]): boolean {
  const primary = nodes.filter(({ server }) => server?.isPrimary);
  const views = new Set(primary.map(({ history, server }) => `${history} ${server?.view} ${server?.size}`));
  return views.size <= 1 && new Set(primary.map(({ server }) => server?.index)).size === primary.length;
}

const stateOf = ({ server }: Node): string =>
  server === undefined ? 'stopped' : server.isPrimary ? server.state : 'non-Primary';

/** `pods` lists all pods that should exist, whether or not they answered. */
export function galeraReports(
  nodes: readonly Node[],
  pods: readonly string[],
  leaving: readonly string[],
): Record<string, Report> {
  const size = nodes.find(({ server }) => server?.isPrimary)?.server?.size;
  const down = size === undefined ? bootstrapAdvice(nodes, pods) : null;
  const trouble = down ?? (isOneCluster(nodes) ? null : galera.GaleraViewsDiffer({}));
  const synced = nodes.filter((each) => stateOf(each) === 'Synced');
  // Every member accepts writes. One is called the leader, so that backups and the leader Service have a single target.
  const leader = synced.find(({ server }) => server?.lockedBy === undefined) ?? synced[0];
  const reportOf = (node: Node): Report => {
    const { server, history } = node;
    const own = {
      identity: server?.isPrimary ? { id: history } : null,
      ...(server && {
        version: server.version,
        format: server.version.replace(/\.\d+$/, ''),
        directory: server.directory,
      }),
    };
    if (trouble !== null) {
      const no = unless(trouble);
      return { ...own, writes: down && { refusal: down }, healthy: no, mayStop: no, mayLeave: no };
    }
    const state = stateOf(node);
    const unsynced = state === 'Synced' ? null : galera.GaleraMemberState({ state });
    const others = synced.filter((each) => each !== node);
    const members = Math.max(pods.length, size ?? 0);
    const needed =
      members === 1 || others.length > members / 2
        ? null
        : galera.GaleraMajority({ remaining: others.length, members });
    const setting = server?.lockedBy;
    return {
      ...own,
      role: node === leader ? 'leader' : server?.isPrimary ? 'follower' : null,
      voters: size ?? null,
      writes: node === leader ? { refusal: setting === undefined ? null : mysql.MysqlReadOnly({ setting }) } : null,
      healthy: unless(unsynced),
      recovering: unsynced !== null && state.startsWith('Join') ? { value: true, why: unsynced } : { value: false },
      // Stopping a donor would abort the state transfer that it serves.
      mayStop: state.startsWith('Donor')
        ? unless(unsynced)
        : { ...unless(needed), ...(needed && { downtimeOnly: synced.length === members }) },
      mayLeave: unless(
        unsynced ?? (others.some(({ name }) => !leaving.includes(name)) ? null : galera.GaleraLastCopy({})),
      ),
    };
  };
  return Object.fromEntries(nodes.map((node) => [node.name, reportOf(node)]));
}
