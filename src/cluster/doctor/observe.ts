import { existsSync, mkdtempSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { delegatedCgroup } from '../../node/runtimes/process/cgroup-delegation.ts';
import { canSetLimits } from '../../node/runtimes/process/cgroups.ts';
import { missingForRules, runNft } from '../../node/runtimes/process/firewall.ts';
import { isHostRoot } from '../../node/runtimes/process/host-user.ts';
import { numbersOf, otherUsers } from '../../node/runtimes/process/other-users.ts';
import { removeTreeSync } from '../../node/runtimes/process/others-files.ts';
import { readText } from '../../node/runtimes/process/processes.ts';
import { installedShim } from '../../node/runtimes/process/shim.ts';
import { HELPER_ENVIRONMENT, namespaceFailure, overlayFailure } from '../../node/runtimes/process/support.ts';
import { overlayOptionsIn } from '../../node/runtimes/process/writable-layers.ts';
import { egressRules } from '../egress/rules.ts';
import { hasLoopDevices } from '../faults/availability.ts';
import { hostTool } from '../host-tool.ts';
import { hasSystemd } from '../service/systemd.ts';
import { SYSCTLS } from './checks.ts';
import { firstFreeIdIn, type HostFacts, wildcardPortsIn } from './facts.ts';
import { PACKAGE_MANAGERS, PROGRAMS } from './packages.ts';

const isInstalled = (program: string): boolean =>
  HELPER_ENVIRONMENT.PATH!.split(':').some((directory) => existsSync(join(directory, program)));

const failureOf = (trial: Promise<unknown>): Promise<string | null> =>
  trial.then(
    () => null,
    ({ message }: Error) => message,
  );

function userName(uid: number): string {
  try {
    return userInfo().username;
  } catch {
    return String(uid);
  }
}

/** Tests overlay support in the data directory, or in its nearest existing parent. */
function holdsLayers(dataDir: string, root: boolean): boolean | null {
  let directory = dataDir;
  while (!existsSync(directory)) directory = dirname(directory);
  try {
    const trial = mkdtempSync(join(directory, '.perdure-doctor-'));
    try {
      return overlayOptionsIn(trial, { root, missing: [] }) !== null;
    } finally {
      removeTreeSync(trial);
    }
  } catch {
    return null;
  }
}

/**
 * Tests whether the host can create a bridge and veth pair, NetworkPolicy rules and egress rules. Each test runs in a
 * temporary network namespace.
 */
async function networkTrials(): Promise<Pick<HostFacts, 'networkFailure' | 'policyFailure' | 'egressFailure'>> {
  const links = 'ip link add name pods type bridge && ip link add one type veth peer name other';
  const sample = { gateway: '10.100.0.1', serviceRange: '10.96.0.0/16', hostAddresses: [] };
  const [networkFailure, policyFailure, egressFailure] = await Promise.all([
    failureOf(hostTool('unshare', ['--net', 'sh', '-c', links])),
    missingForRules(null),
    failureOf(runNft(null, egressRules(sample), true)),
  ]);
  return { networkFailure, policyFailure, egressFailure };
}

/**
 * Inspects the host and tests the features that pods need. The only lasting effect is that a test may load kernel
 * modules or enable cgroup controllers.
 */
export async function observeHost(dataDir: string): Promise<HostFacts> {
  const uid = process.getuid?.() ?? -1;
  const user = userName(uid);
  const root = isHostRoot();
  const hasShim = installedShim() !== null;
  const canTry = process.platform === 'linux' && hasShim;
  const failure = canTry ? namespaceFailure(root) : null;
  const overlay = canTry && failure === null ? overlayFailure(root) : null;
  const subIds = ['/etc/subuid', '/etc/subgid'].map((path) => readText(path) ?? '');
  const sysctls = Object.values(SYSCTLS).flatMap((name) => {
    const value = readText(`/proc/sys/${name.replaceAll('.', '/')}`);
    return value === null ? [] : [[name, Number(value)] as const];
  });
  const version = existsSync('/sys/fs/cgroup/cgroup.controllers') ? 2 : existsSync('/sys/fs/cgroup/memory') ? 1 : null;
  const ports = (['tcp', 'udp'] as const).flatMap((protocol) =>
    ['', '6'].flatMap((family) => wildcardPortsIn(readText(`/proc/net/${protocol}${family}`) ?? '', protocol)),
  );
  return {
    ...{ platform: process.platform, architecture: process.arch, hasShim, user },
    privilege: root ? 'root' : uid === 0 ? 'namespace-root' : 'user',
    inContainer: ['/.dockerenv', '/run/.containerenv'].some(existsSync),
    hasSystemd: hasSystemd(),
    isDelegated: delegatedCgroup() !== null,
    packageManager: PACKAGE_MANAGERS.find(isInstalled) ?? null,
    missingPrograms: PROGRAMS.filter((program) => !isInstalled(program)),
    sysctls: Object.fromEntries(sysctls),
    namespaceFailure: failure,
    overlayFailure: overlay,
    ...(canTry && uid === 0
      ? await networkTrials()
      : { networkFailure: null, policyFailure: null, egressFailure: null }),
    cgroups: { version, isWritable: canSetLimits() },
    hasSubordinateIds: canTry && otherUsers() !== null,
    firstFreeId: firstFreeIdIn(subIds.join('\n')),
    isListedInSubIds: subIds.every((text) => numbersOf(text, user, uid).length > 0),
    hasLoopDevices: hasLoopDevices(),
    holdsLayers: canTry && failure === null && overlay === null ? holdsLayers(dataDir, root) : null,
    wildcardPorts: [...new Set(ports)].sort((a, b) => a - b),
  };
}
