import { closeSync, openSync } from 'node:fs';
import type { FaultKind, NotRun } from './fault.ts';
import type { FaultHost } from './host.ts';
import { canThrottle } from './throttle.ts';

/** The host properties that determine which faults are possible. */
export interface HostFacts {
  readonly realPods: boolean;
  readonly root: boolean;
  readonly namespaces: boolean;
  /** Why nftables rules for bridges cannot be used, or null. */
  readonly withoutRules: string | null;
  readonly loopDevices: boolean;
  readonly taps: boolean;
  readonly throttling: boolean;
}

/**
 * Tests a device by opening it, because a device node can exist without its driver. The open either loads the kernel
 * module or fails.
 */
function canOpen(device: string): boolean {
  try {
    closeSync(openSync(device, 'r+'));
    return true;
  } catch {
    return false;
  }
}

export const hasLoopDevices = (): boolean => canOpen('/dev/loop-control');

export function factsOf({ real }: FaultHost, withoutRules: string | null): HostFacts {
  return {
    realPods: real !== null,
    root: process.getuid?.() === 0,
    namespaces: real?.network.mode === 'namespaces',
    withoutRules,
    loopDevices: hasLoopDevices(),
    taps: canOpen('/dev/net/tun'),
    throttling: canThrottle(),
  };
}

type Need = (facts: HostFacts) => NotRun | null;

const unless = (isMet: boolean, code: NotRun['code'], message: string): NotRun | null =>
  isMet ? null : { code, message };

const realPods: Need = (facts) => unless(facts.realPods, 'NeedsRealPods', 'needs real pods (--runtime process)');
const root: Need = (facts) => unless(facts.root, 'NeedsRoot', 'needs root');
const namespaces: Need = (facts) =>
  unless(facts.namespaces, 'NeedsNetworkNamespaces', 'needs a network namespace for each pod (--network namespace)');
const rules: Need = ({ withoutRules }) => unless(withoutRules === null, 'HostUnsupported', withoutRules ?? '');
const loops: Need = (facts) => unless(facts.loopDevices, 'HostUnsupported', 'needs loop devices (/dev/loop-control)');
const taps: Need = (facts) => unless(facts.taps, 'HostUnsupported', 'needs tap devices (/dev/net/tun)');
const throttling: Need = (facts) =>
  unless(facts.throttling, 'HostUnsupported', 'needs the blkio or io cgroup controller');

const NEEDS: Readonly<Record<FaultKind, readonly Need[]>> = {
  'power-off': [realPods, root, namespaces, rules],
  'cut-off': [],
  partition: [realPods, root, namespaces, rules],
  kill: [realPods],
  pause: [realPods],
  'disk-full': [realPods, root, loops],
  'disk-slow': [realPods, root, loops, throttling],
  'disk-stall': [realPods, root, loops],
  'packet-loss': [realPods, root, namespaces, rules],
  delay: [realPods, root, namespaces, taps],
};

/** Returns the first requirement of a fault that the host does not meet, or null. */
export const whyNot = (kind: FaultKind, facts: HostFacts): NotRun | null =>
  NEEDS[kind].map((need) => need(facts)).find((reason) => reason !== null) ?? null;
