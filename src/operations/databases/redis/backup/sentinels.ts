// Which member the Sentinels name as the master. Sentinels announce their master to every server that they watch, so
// this check needs no Sentinel login, and works wherever the Sentinels run.
// https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/
import { isHostOf, type Peer, type Session } from '../../driver.ts';
import { shell } from '../../shell/script.ts';
import { infoOf } from '../info.ts';
import { LOGIN } from '../login.ts';
import HELLOS from './hellos.sh?raw' with { type: 'text' };

/** What hellos.sh printed in a member. */
interface Heard {
  readonly peer: Peer;
  readonly text: string;
}

const HELLO = /^[^,\n]+,\d+,([0-9a-f]{40}),\d+,[^\n]+,([^,\n]+),\d+,(\d+)$/gm;
const TIMEOUT_MS = 15_000;

function memberAt(host: string, heard: readonly Heard[]): string | undefined {
  const servers = heard.map(({ peer, text }) => ({ peer, info: infoOf(text) }));
  const named = servers.find(({ peer, info }) => isHostOf(host, peer) || info.get('announces') === host);
  // The host may be a Service. To find the master behind it, take a replica that is connected to that host, and look
  // for the master with the same replication ID.
  const stream = servers
    .find(({ info }) => info.get('master_host') === host && info.get('master_link_status') === 'up')
    ?.info.get('master_replid');
  const followed = servers.find(({ info }) => info.get('role') === 'master' && info.get('master_replid') === stream);
  return (named ?? followed)?.peer.name;
}

/**
 * Checks that the Sentinels regard `master` as the master. Only announcements from the latest configuration epoch
 * count. The first case that applies decides the result:
 * 1. A majority of the Sentinels names `master`, or there are no Sentinels: an empty result.
 * 2. A Sentinel names another member: a refusal.
 * 3. Anything else: a warning.
 */
export function judgeMaster(master: string, heard: readonly Heard[]): { refusal?: string; warning?: string } {
  const hellos = heard
    .flatMap(({ text }) => [...text.matchAll(HELLO)])
    .map(([, id, host = '', epoch]) => ({ id, member: memberAt(host, heard), epoch: Number(epoch) }));
  const countOf = (some: typeof hellos): number => new Set(some.map(({ id }) => id)).size;
  const all = Math.max(countOf(hellos), ...heard.map(({ text }) => Number(infoOf(text).get('sentinels') ?? 0)));
  const latest = hellos.filter(({ epoch }) => hellos.every((other) => other.epoch <= epoch));
  const agreeing = countOf(latest.filter(({ member }) => member === master));
  if (all === 0 || agreeing * 2 > all) return {};
  const rival = latest.find(({ member }) => member !== undefined && member !== master)?.member;
  return rival === undefined
    ? { warning: `only ${agreeing} of ${all} Sentinels confirm that ${master} is the current master` }
    : {
        refusal: `${master} reports being the master, but Sentinel names ${rival}, so it may lack acknowledged writes`,
      };
}

export async function confirmMaster(session: Session, master: string): Promise<string | undefined> {
  const listen = async (peer: Peer): Promise<Heard> => ({
    peer,
    text: await session
      .exec(peer, shell([...LOGIN, HELLOS]), { timeoutMs: TIMEOUT_MS })
      .catch((error: unknown) => (peer.name === master ? Promise.reject(error) : '')),
  });
  const { refusal, warning } = judgeMaster(master, await Promise.all(session.members.map(listen)));
  if (refusal !== undefined) throw new Error(refusal);
  return warning;
}
