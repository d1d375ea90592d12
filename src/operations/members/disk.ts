// Detects two problems that a database does not report itself: a full disk, and files that are not on a persistent
// volume.

import { isUnknown, unknown } from '../base/fact.ts';
import { mountHolding } from '../base/facts/lasting.ts';
import { type MemberFacts, unless } from '../base/member-facts.ts';
import { reason } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import { configuredIn } from '../databases/directories.ts';
import type { Peer, Report, Session } from '../databases/driver.ts';
import { shell } from '../databases/shell/script.ts';
import DISK from './disk.sh?raw' with { type: 'text' };
import { trouble } from './reasons.ts';
import { type DatabaseAccess, openSession } from './session.ts';

const MIN_FREE_KIB = 1024;

export const diskQuery = (directory: string): readonly string[] => shell([DISK], directory);

export function writesAfter(output: string, directory: string): Report['writes'] {
  const [blocks, inodes] = [...output.matchAll(/ (\d+) +\d+ +(\d+) +(?:\d+%|-) /g)].map(([, total, free]) => ({
    total: Number(total),
    free: Number(free),
  }));
  if (blocks === undefined) return unknown(`df reports nothing for ${directory}`);
  // A file system without a fixed number of inodes reports a total of zero.
  const lacks = blocks.free < MIN_FREE_KIB ? 'space' : inodes?.total && inodes.free === 0 ? 'inodes' : undefined;
  return (
    lacks && {
      refusal: reason('DiskFull', { directory, lacks }, (p) => `the volume of ${p.directory} has no ${p.lacks} left`),
    }
  );
}

function isPersistent(path: string, { container, pod }: Peer): boolean {
  const volume = pod.spec.volumes?.find(({ name }) => name === mountHolding(path, container)?.name);
  return volume !== undefined && !('emptyDir' in volume) && !('ephemeral' in volume);
}

const pathsElsewhere = (output: string): readonly string[] => output.match(/(?<=^elsewhere=)\/.*/gm) ?? [];

type Reports = Readonly<Record<string, Report>>;

/**
 * Checks the leader's disk, and adds the results to the reports:
 * - If the disk is full, the leader is marked as refusing writes.
 * - If a member has data outside its persistent volumes, that member may not stop.
 *
 * Followers replicate the leader's directory layout, so their disks are not read. Instead, the paths found on the
 * leader are compared with each member's own mounts.
 */
export async function withDiskChecked(reports: Reports, session: Session): Promise<Reports> {
  const leader = session.members.find(({ name }) => reports[name]?.role === 'leader');
  const { directory, persistent, writes } = (leader && reports[leader.name]) ?? {};
  if (leader === undefined || !directory?.startsWith('/') || persistent === false) return reports;
  const output = await session.exec(leader, diskQuery(directory)).catch((error: Error) => error);
  const accepts = writes && !isUnknown(writes) && (writes.refusal === null || writes.partial);
  const failed = output instanceof Error;
  const found = failed ? unknown(`df failed: ${output.message}`) : writesAfter(output, directory);
  const paths = failed ? [] : pathsElsewhere(output);
  const checked = session.members.map((peer): [string, Report] => {
    const report = reports[peer.name] ?? {};
    const path = isPersistent(directory, peer) ? paths.find((each) => !isPersistent(each, peer)) : undefined;
    const why = failed
      ? trouble.StorageUnknown({ member: leader.name, error: shortened(output.message) })
      : path && trouble.DataOutsideVolume({ member: peer.name, directory: shortened(path) });
    return [
      peer.name,
      {
        ...report,
        ...(why && report.role != null && { mayStop: unless(why) }),
        ...(peer === leader && accepts && found && { writes: found }),
      },
    ];
  });
  return { ...reports, ...Object.fromEntries(checked) };
}

/** Whether a server has rejected even our query, because it has no free connection. */
export const isLockedOut = ({ role, notices = [] }: MemberFacts): boolean =>
  role === null && notices.some(({ why }) => why.reason === 'ConnectionsExhausted');

async function readConfiguredDirectory(member: MemberFacts, access: DatabaseAccess, named?: string) {
  const session = await openSession(access, 'query');
  const peer = session.members.find(({ name }) => name === member.name)!;
  const { set } = access.sets.find(({ pods }) => pods.includes(peer.pod))!;
  const directory = named ?? configuredIn(peer.container, set)[0];
  if (directory === undefined) return undefined;
  return { peer, directory, output: await session.exec(peer, diskQuery(directory)) };
}

/**
 * Gives a locked-out member its `directory`, which it cannot report. That needs proof that the configured directory is
 * in use, and links to nothing outside the persistent volumes.
 */
export async function withDirectoryFound(member: MemberFacts, access: DatabaseAccess): Promise<MemberFacts> {
  if (!isLockedOut(member)) return member;
  const found = await readConfiguredDirectory(member, access);
  if (found === undefined) return member;
  const { peer, directory, output } = found;
  const isProved = /^in-use$/m.test(output) && pathsElsewhere(output).every((path) => isPersistent(path, peer));
  return isProved ? { ...member, directory } : member;
}

/** Errors with which a server rejects a connection when it has no room for a file. */
const MAY_BE_FULL = /no space left|could not write|quota exceeded/i;

/** Names the volume if a member's error suggests that it is full, and `df` confirms that. */
export async function withFullDiskFound(member: MemberFacts, access: DatabaseAccess): Promise<MemberFacts> {
  if (member.role !== null || !MAY_BE_FULL.test(member.silent ?? '')) return member;
  const named = /no space left in (\/.*)/.exec(member.silent ?? '')?.[1];
  const found = await readConfiguredDirectory(member, access, named);
  const writes = found && writesAfter(found.output, found.directory);
  if (!writes || isUnknown(writes) || writes.refusal === null) return member;
  return { ...member, cannotSave: true, silent: `${writes.refusal.message}: ${member.silent}` };
}
