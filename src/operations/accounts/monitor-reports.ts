// Parses and judges the output of a failover manager's `inspect` script, such as Sentinel's.
import { ACCEPTS, parseReport, type Report } from './reports.ts';

/** The password of a stored login. `other` is a third one of the account, and `foreign` is that of another account. */
type Login = 'old' | 'new' | 'other' | 'foreign';

export interface MonitorReport {
  readonly name: string;
  readonly id: string;
  /** Which passwords it accepts itself. Undefined if it has no password, or one that is not being rotated. */
  readonly accepts: Report['accepts'] | undefined;
  /** How it logs in to the other monitors. */
  readonly peers: Login;
  /** `id` is that of the leader's process, as the monitor last saw it. */
  readonly leaders: readonly {
    readonly name: string;
    readonly login: Login;
    readonly hasQuorum: boolean;
    readonly id: string;
  }[];
  readonly obstacles: readonly string[];
}

type Server = Pick<Report, 'id' | 'monitors'> & { readonly name: string };

export function parseMonitorReport(name: string, text: string): MonitorReport {
  const { accepts, id = '', obstacles } = parseReport(text)!;
  const rows = text.split('\n').map((line) => line.split(' '));
  const leaders = rows
    .filter(([kind]) => kind === 'master')
    .map(([, name = '', login, quorum, id = '']) => ({ name, login: login as Login, hasQuorum: quorum === 'yes', id }));
  const isExempt = accepts === 'neither' || rows.some(([kind]) => kind === 'open');
  const peers = (rows.find(([kind]) => kind === 'peers')?.[1] ?? 'other') as Login;
  return { name, id, accepts: isExempt ? undefined : accepts, peers, leaders, obstacles };
}

/** Why a rotation must not begin. A monitor that is left with the old password takes every restarted server for dead. */
export function whyMonitorsObject(monitors: readonly MonitorReport[], servers: readonly Server[]): string | undefined {
  for (const { name, monitors: seen } of servers) {
    const stranger = seen.find((start) => !monitors.some(({ id }) => id.startsWith(start)));
    if (stranger !== undefined)
      return `a Sentinel whose ID starts with ${stranger} monitors ${name}, and would be locked out. It is neither a sidecar, nor in a StatefulSet of this namespace that is given the same Secret key`;
  }
  for (const { name, accepts, leaders, obstacles } of monitors) {
    if (obstacles.length > 0) return `the password cannot be changed in ${name}: ${obstacles[0]}`;
    if (accepts === 'unknown') return `${name} ${ACCEPTS.unknown}`;
    for (const { name: leader, login, id } of leaders) {
      const isOurs = servers.some((each) => each.id === id);
      if (!isOurs && login === 'old')
        return `${name} uses the same password for ${leader}, which is another database or has just restarted`;
      if (isOurs && login === 'other') return `${name} logs in to ${leader} with another password than the Secret's`;
    }
  }
  return undefined;
}

/** Why a monitor is not known to work with the new password alone. Its connections show that it can log in. */
export function whyNotFollowing(monitor: MonitorReport, servers: readonly Server[]): string | undefined {
  const { name, id, accepts, peers, leaders } = monitor;
  if (leaders.some(({ login }) => login === 'old') || (accepts !== undefined && peers === 'old'))
    return `${name} still logs in with the old password`;
  const ours = leaders.filter(({ login }) => login === 'new');
  const unwatched = servers.find(({ monitors }) => !monitors.some((start) => id.startsWith(start)));
  if (ours.length > 0 && unwatched !== undefined) return `${name} is not logged in to ${unwatched.name}`;
  return ours.every(({ hasQuorum }) => hasQuorum) ? undefined : `${name} reaches too few of its peers for a failover`;
}
