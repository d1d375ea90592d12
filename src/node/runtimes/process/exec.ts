import type { ExecSession } from '../../../base/exec-session.ts';
import { DEFAULT_PATH } from '../../images/entries.ts';
import type { ProcessContainer } from './container.ts';
import { DEFAULT_PRIVILEGES, userSteps } from './privileges.ts';
import { sessionOver } from './session.ts';
import { startShim } from './shim.ts';
import type { Step } from './steps.ts';
import type { Support } from './support.ts';

/** Runs an additional command in a container's namespaces and cgroups, as the container's user. */
export function execIn(
  container: ProcessContainer,
  host: {
    readonly support: Support;
    readonly shim: string;
    readonly cgroups: readonly string[];
    readonly ownNetwork: boolean;
  },
  command: readonly string[],
  options: { readonly tty: boolean; readonly stdin: boolean },
): ExecSession {
  const { file, identity } = container;
  const { support, shim, cgroups, ownNetwork } = host;
  if (identity === null || container.state.phase !== 'running') throw new Error('the container is not running');
  const env = new Map(file.environment);
  if (options.tty) env.set('TERM', 'xterm');
  if (!env.has('PATH')) env.set('PATH', DEFAULT_PATH);
  // Enter the network namespace first. Once the process is in the container's user namespace, it no longer has
  // permission to enter the network namespace.
  const namespaces = support.root
    ? ['net', 'uts', 'ipc', 'cgroup', 'pid', 'mnt']
    : [...(ownNetwork ? ['net'] : []), 'user', 'uts', 'ipc', ...(cgroups.length > 0 ? ['cgroup'] : []), 'pid', 'mnt'];
  const steps: Step[] = [
    ['control'],
    ...(options.tty ? [] : [['pipes', file.uid, file.gid, options.stdin ? 1 : 0] as const]),
    ...cgroups.map((directory): Step => ['cgroup', `${directory}/cgroup.procs`]),
    ['fork'],
    ['enter', identity.pid, identity.startTime, namespaces],
    ['grouped'],
    ['init'],
    ...(options.tty ? [['terminal', file.uid, 0] as const] : []),
    ['label', `workingDir ${JSON.stringify(file.workingDir)}`],
    ['chdir', file.workingDir],
    ['label', ''],
    ...userSteps(support, file, file.rights ?? DEFAULT_PRIVILEGES, file.address),
    ['env', [...env].map(([name, value]) => `${name}=${value}`)],
    ['exec', command],
  ];
  const { child, channel } = startShim(shim, steps, '/');
  return sessionOver(channel, { ...options, closed: 137, shim: child });
}
