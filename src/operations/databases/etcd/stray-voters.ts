// Finds voters that etcd still counts after their pod was scaled away, as by a scale-up from 0 to fewer members.
import type { Report } from '../driver.ts';
import { type Entry, hex } from './client.ts';
import { ETCD_REASONS as WHY } from './reasons.ts';

const hostsOf = ({ peerUrls }: Entry): readonly string[] =>
  peerUrls.flatMap((url) => /\/\/([^:/]+)/.exec(url)?.[1] ?? []);
const withoutOrdinal = (name: string): string => name.replace(/^([^.]+-)\d+(?=\.|$)/, '$1');

/** The pod of the leader's StatefulSet that an entry stands for. Undefined if its server runs somewhere else. */
function podOf(entry: Entry, leader: string, own: Entry): string | undefined {
  const ownHost = hostsOf(own).find((host) => host.split('.')[0] === leader);
  // Peer URLs with pod IPs do not show where a member runs, so its name has to.
  const [model, candidates] = ownHost === undefined ? [leader, [entry.name]] : [ownHost, hostsOf(entry)];
  return candidates.find((each) => withoutOrdinal(each) === withoutOrdinal(model))?.split('.')[0];
}

/** The leader's notices. `pods` are the names of the members that run, or that should. */
export function strayVoters(leader: string, id: string, entries: readonly Entry[], pods: readonly string[]): Report {
  const own = entries.find((each) => each.id === id);
  const notices = entries.flatMap((entry) => {
    const member = own && !entry.isLearner ? podOf(entry, leader, own) : undefined;
    if (member === undefined || pods.includes(member)) return [];
    return { severity: 'warning' as const, why: WHY.EtcdVoterWithoutPod({ member, id: hex(entry.id) }) };
  });
  return notices.length === 0 ? {} : { notices };
}
