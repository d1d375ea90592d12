import { unless } from '../../base/member-facts.ts';
import { reasons } from '../../base/reason.ts';
import type { Report } from '../driver.ts';
import { counterOf, epochOf, leads, type Server } from './server.ts';

const why = reasons({
  ZooKeeperNoQuorum: () => 'it is not part of a quorum',
  ZooKeeperNoSession: () => 'it does not complete a client session, so it may have lost its quorum',
  ZooKeeperOtherEnsemble: () => "its configuration has no server in common with the leader's",
  ZooKeeperQuorumGroups: () => 'the ensemble has a hierarchical quorum, which Perdure cannot evaluate',
});

export const isWildcard = (host: string): boolean => /^[[\]0.:]+$/.test(host);

/**
 * Whether two servers belong to different ensembles, because their configurations have no host in common.
 *
 * An ensemble of fewer than three servers always yields false, because a server may list itself as 0.0.0.0. In a
 * healthy pair, A's configuration would then name only B, and B's only A. The two would have no host in common.
 */
function isForeign({ ensemble: own }: Server, { ensemble }: Server): boolean {
  if (own === undefined || ensemble === undefined || ensemble.length < 3) return false;
  return !own.some(({ host }) => !isWildcard(host) && ensemble.some((each) => each.host === host));
}

/**
 * Derives a server's term and log position from its zxid. Nothing is reported if several leaders are serving, because
 * they belong to different ensembles, whose zxids cannot be compared.
 */
function positionOf({ zxid }: Server, leaders: readonly Server[]): Report {
  if (zxid === undefined || leaders.length > 1) return {};
  // After an election, a follower reports a zxid from the former epoch until the new epoch has a transaction. Use the
  // leader's zxid until then, so that the follower does not appear to be a term behind.
  const start = leaders[0]?.zxid;
  const at = start !== undefined && counterOf(start) === 0 && zxid < start ? start : zxid;
  return { term: epochOf(at), received: counterOf(at), applied: counterOf(at) };
}

export function reportOf(server: Server, all: readonly Server[]): Report {
  const { mode, serves, version = null, id = null, directory, hasGroups } = server;
  const isMember = leads(server) || mode === 'follower' || mode === 'observer';
  if (!isMember || !serves)
    return { version, writes: null, healthy: unless((isMember ? why.ZooKeeperNoSession : why.ZooKeeperNoQuorum)({})) };
  const leaders = all.filter((each) => each.serves && leads(each));
  const voters = server.voters ?? leaders[0]?.voters;
  if (voters === undefined)
    return { silent: 'neither /zookeeper/config nor the AdminServer shows how many servers vote' };
  return {
    ...{ id, version, voters, ...positionOf(server, leaders) },
    role: leads(server) ? 'leader' : 'follower',
    learner: mode === 'observer',
    writes: { refusal: null },
    ...(directory !== undefined && { directory }),
    ...(hasGroups && { mayStop: unless(why.ZooKeeperQuorumGroups({})) }),
    ...(leaders.length === 1 && isForeign(server, leaders[0]!) && { healthy: unless(why.ZooKeeperOtherEnsemble({})) }),
  };
}
