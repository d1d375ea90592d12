// A database on a full disk reports itself writable until the write that fails.
import { isUnknown, unknown } from '../base/fact.ts';
import { reason } from '../base/reason.ts';
import type { Report, Session } from '../databases/driver.ts';
import { shell } from '../databases/shell/script.ts';

const MIN_FREE_KIB = 1024;
const DF = 'df -Pk -- "$1" && df -Pi -- "$1"';

function writesAfter(output: string, directory: string): Report['writes'] {
  const [blocks, inodes] = [...output.matchAll(/ (\d+) +\d+ +(\d+) +(?:\d+%|-) /g)].map(([, total, free]) => ({
    total: Number(total),
    free: Number(free),
  }));
  if (blocks === undefined) return unknown(`df reports nothing for ${directory}`);
  // A file system without a fixed number of inodes reports none.
  const lacks = blocks.free < MIN_FREE_KIB ? 'space' : inodes?.total && inodes.free === 0 ? 'inodes' : undefined;
  return (
    lacks && {
      refusal: reason('DiskFull', { directory, lacks }, (p) => `the volume of ${p.directory} has no ${p.lacks} left`),
    }
  );
}

/** Checks the data directory of each leader that accepts writes by its own account. */
export async function withDiskChecked(
  reports: Readonly<Record<string, Report>>,
  session: Session,
): Promise<Readonly<Record<string, Report>>> {
  const checks = session.members.map(async (peer): Promise<[string, Report][]> => {
    const report = reports[peer.name];
    const { role, directory, persistent, writes } = report ?? {};
    if (role !== 'leader' || !directory?.startsWith('/') || persistent === false) return [];
    if (!writes || isUnknown(writes) || (writes.refusal !== null && !writes.partial)) return [];
    const found = await session.exec(peer, shell([DF], directory)).then(
      (output) => writesAfter(output, directory),
      ({ message }: Error) => unknown(`df failed: ${message}`),
    );
    return [[peer.name, { ...report, writes: found ?? writes }]];
  });
  return { ...reports, ...Object.fromEntries((await Promise.all(checks)).flat()) };
}
