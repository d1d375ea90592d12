// Adds a member to etcd as a learner, and promotes it once it has caught up.
// https://etcd.io/docs/v3.6/op-guide/runtime-configuration/#add-a-new-member-as-learner
import type { Container } from '../../base/observed.ts';
import type { Reason } from '../../base/reason.ts';
import { joinSettingsName } from '../../base/scale-up.ts';
import type { Peer, Session } from '../driver.ts';
import {
  blockedBy,
  joining,
  peerNamed,
  type ScaleUpAction,
  type ScaleUpDriver,
  type ScaleUpStep,
  setOfMember,
  waitingFor,
} from '../scale-up-driver.ts';
import type { Entry } from './client.ts';
import { expandedSetting, isSet } from './connection.ts';
import type { Membership, Progress } from './membership.ts';
import { ETCD_REASONS as WHY } from './reasons.ts';

const initialCluster = (list: string) => ({ ETCD_INITIAL_CLUSTER_STATE: 'existing', ETCD_INITIAL_CLUSTER: list });

/**
 * The list is empty except during a join. With the real one, a voter that had lost its volume would start under its
 * old ID, and vote with an empty log.
 */
const IDLE = initialCluster('');
const DONE: ScaleUpStep = { done: true };
/** The task state that marks a learner as ours. */
const ADDING = 'adding';

function whyIgnored(container: Container, set: string): Reason | null {
  const configMap = joinSettingsName(set);
  const isLast = container.envFrom?.at(-1)?.configMapRef?.name === configMap;
  const isOverridden = ['initial-cluster', 'initial-cluster-state', 'config-file'].some((flag) =>
    isSet(container, flag),
  );
  return isLast && !isOverridden ? null : WHY.EtcdJoinSettingsIgnored({ configMap });
}

interface Survey {
  readonly leader: Peer;
  /** The leader's commit index, read before any other position. */
  readonly committed: number;
  readonly entries: readonly Entry[];
  /** By pod name, for those that respond. */
  readonly progress: ReadonlyMap<string, Progress>;
}

async function survey(session: Session, membership: Membership): Promise<Survey> {
  const answers = await Promise.allSettled(session.members.map((member) => membership.progress(session, member)));
  const found = session.members.flatMap((peer, index) => {
    const answer = answers[index]!;
    return answer.status === 'fulfilled' ? { peer, ...answer.value } : [];
  });
  const [leader, second] = found.filter(({ leads }) => leads);
  if (leader === undefined || second !== undefined) throw new Error('the members do not report exactly one leader');
  const entries = await membership.list(session, leader.peer);
  if (!entries.some(({ id }) => id === leader.id)) throw new Error('the member list lacks the leader');
  const progress = new Map(found.map(({ peer, ...rest }) => [peer.name, rest]));
  return { leader: leader.peer, committed: leader.received, entries, progress };
}

/** The entries that no pod other than this member's answers for. */
const unclaimed = (member: string, { entries, progress }: Survey): readonly Entry[] =>
  entries.filter((entry) => ![...progress].some(([pod, { id }]) => pod !== member && id === entry.id));

const hostsOf = ({ peerUrls }: Entry): readonly string[] => peerUrls.map((url) => /\/\/([^.:/]+)/.exec(url)?.[1] ?? '');

function entryOf(member: string, found: Survey, urls: readonly string[] = []): Entry | undefined {
  const id = found.progress.get(member)?.id;
  return unclaimed(member, found).find(
    (entry) =>
      entry.id === id ||
      entry.name === member ||
      hostsOf(entry).includes(member) ||
      entry.peerUrls.some((url) => urls.includes(url)),
  );
}

/** What a learner must be started with: every member of the list, under any name, and itself under its own. */
const listFor = (name: string, own: Entry, entries: readonly Entry[]): string =>
  entries
    .flatMap((entry) => entry.peerUrls.map((url) => `${entry === own ? name : entry.name || `m${entry.id}`}=${url}`))
    .join();

function identityOf(peer: Peer | undefined): { readonly name: string; readonly urls: readonly string[] } | undefined {
  const [name, urls] = ['name', 'initial-advertise-peer-urls'].map((flag) => peer && expandedSetting(peer, flag));
  return name && urls && !`${name}${urls}`.includes('$') ? { name, urls: urls.split(',') } : undefined;
}

export function scaleUpBy(membership: Membership): ScaleUpDriver {
  const counts: ScaleUpDriver['counts'] = async (session, member) => {
    const found = await survey(session, membership);
    if (entryOf(member, found) !== undefined) return true;
    const setName = setOfMember(member);
    const unknown = unclaimed(member, found).find(
      (entry) => !hostsOf(entry).some((host) => setOfMember(host) === setName),
    );
    if (unknown !== undefined) throw new Error(`the member at ${unknown.peerUrls.join()} could be ${member}`);
    return false;
  };

  const join: ScaleUpAction = async (session, { member, state }) => {
    const peer = peerNamed(session, member);
    if (peer === undefined) return waitingFor(joining.NewMemberNotRunning({ member }));
    const [found, identity] = [await survey(session, membership), identityOf(peer)];
    const entry = entryOf(member, found, identity?.urls);
    if (entry !== undefined && state !== ADDING)
      return entry.name === '' ? waitingFor(WHY.EtcdNotStarted({ member })) : DONE;
    if (entry?.isLearner === false) return { ...DONE, settings: IDLE };
    const ignored = whyIgnored(peer.container, setOfMember(member));
    if (ignored !== null) return blockedBy(ignored);
    if (identity === undefined) return blockedBy(WHY.EtcdPeerUrlUnknown({ member }));
    if (entry === undefined) {
      const adding = waitingFor(joining.AddingWithoutVote({ member }));
      if (state !== ADDING) return { ...adding, state: ADDING, settings: IDLE };
      await membership.addLearner(session, found.leader, identity.urls);
      return adding;
    }
    const settings = initialCluster(listFor(identity.name, entry, found.entries));
    const own = await membership.progress(session, peer).catch((error: Error) => error);
    // A learner refuses logins, so it may not tell its progress. It has a name once it has started.
    const hasStarted = own instanceof Error ? entry.name !== '' : own.id === entry.id;
    if (!hasStarted) return { ...waitingFor(WHY.EtcdNotStarted({ member })), settings };
    const catchingUp = waitingFor(joining.NewMemberCatchingUp({ member }));
    if (!(own instanceof Error) && own.applied + session.maxLag < found.committed) return catchingUp;
    return membership.promote(session, found.leader, entry.id).then(
      () => ({ ...waitingFor(joining.GivingVote({ member })), settings: IDLE }),
      (error: Error) => (/in sync with leader/.test(error.message) ? catchingUp : Promise.reject(error)),
    );
  };

  const cancelJoin: ScaleUpAction = async (session, { member, state }) => {
    if (state !== ADDING) return DONE;
    const found = await survey(session, membership);
    const entry = entryOf(member, found, identityOf(peerNamed(session, member))?.urls);
    // A voter leaves with the scale-down.
    if (entry?.isLearner !== true) return { ...DONE, settings: IDLE };
    await membership.remove(session, found.leader, entry.id);
    return { ...waitingFor(joining.WithdrawingMember({ member })), settings: IDLE };
  };

  return { counts, join, cancelJoin, settings: { idle: IDLE, whyIgnored } };
}
