// From inside a member, tries its volumes, DNS and its peers.
import { deniedDns } from '../../base/facts/network-policies.ts';
import { claimOfVolume } from '../../base/facts/pod-facts.ts';
import type { ProbeStep } from '../../base/triage.ts';
import type { World } from '../../base/world.ts';
import { ATTEMPT_TIMEOUT_MS } from '../../databases/client-driver.ts';
import type { Peer, Session } from '../../databases/driver.ts';
import { shell } from '../../databases/shell/script.ts';
import SCRIPT from './member.sh?raw' with { type: 'text' };
import { endpointOf, policiesText } from './routes.ts';

export type Result = Pick<ProbeStep, 'outcome' | 'message'>;
type Probe = `${'name' | 'port' | 'volume'}:${string}`;

/** Every cluster has this name. */
const KNOWN_NAME = 'kubernetes.default.svc';

export const notTried = (message: string): Result => ({ outcome: 'not-tried', message });

/** Runs the probes of member.sh with one exec, and returns a function that gives the result of each. It never rejects. */
export async function runProbes(
  session: Session,
  member: Peer,
  probes: readonly Probe[],
): Promise<(probe: Probe) => Result> {
  try {
    const command = shell([SCRIPT], ...probes);
    const lines = (await session.exec(member, command, { bare: true, timeoutMs: ATTEMPT_TIMEOUT_MS })).split('\n');
    return (probe) => {
      const line = lines.find((each) => each.startsWith(`${probe} `))?.slice(probe.length + 1) ?? '';
      const [, outcome, message = ''] = /^(passed|failed|not-tried) ?(.*)/.exec(line) ?? [];
      if (outcome === 'passed') return { outcome };
      return outcome === 'failed' ? { outcome, message } : notTried(message || 'the probe gave no result');
    };
  } catch (error) {
    return () => notTried((error as Error).message);
  }
}

/** The claims that the database's container may write to. */
const mountsOf = ({ pod, container }: Peer): readonly { readonly claim: string; readonly path: string }[] =>
  (container.volumeMounts ?? []).flatMap(({ name, mountPath, readOnly }) => {
    const volume = pod.spec.volumes?.find((each) => each.name === name);
    const claim = volume && claimOfVolume(pod, volume);
    const isWritable = !readOnly && !volume?.persistentVolumeClaim?.readOnly;
    return claim !== undefined && isWritable ? [{ claim, path: mountPath.replace(/(?<=.)\/$/, '') }] : [];
  });

export interface MemberResults {
  readonly steps: readonly ProbeStep[];
  /** Whether a Service's name resolves. */
  resolved(host: string): Result;
}

/** `hosts` are the names of Services that must have an address. `mayLead` is false for a known follower. */
export async function probeMember(
  session: Session,
  member: Peer,
  { hosts, mayLead }: { readonly hosts: readonly string[]; readonly mayLead: boolean },
  world: World,
): Promise<MemberResults> {
  const mounts = mountsOf(member);
  const names = [...hosts, KNOWN_NAME].map((host): Probe => `name:${host}`);
  const resultOf = await runProbes(session, member, [...names, ...mounts.map(({ path }): Probe => `volume:${path}`)]);
  const pod = member.name;
  const volumes = mounts.map(
    ({ claim, path }): ProbeStep => ({
      step: 'volume',
      pod,
      target: `claim ${claim} at ${path}`,
      ...resultOf(`volume:${path}`),
      affects: mayLead ? 'all' : 'some',
    }),
  );
  const isOnLoopback = member.pod.status.podIP?.startsWith('127.');
  const answer =
    names.map(resultOf).find(({ outcome }) => outcome === 'passed') ??
    (isOnLoopback ? notTried('a cluster in loopback mode may have no DNS') : resultOf(`name:${KNOWN_NAME}`));
  // A database that connects to nothing needs no DNS, and its clients may still have it.
  const denial = answer.outcome === 'failed' ? deniedDns(world.observed.networkPolicies, endpointOf(member.pod)) : null;
  const dns: ProbeStep = {
    step: 'dns',
    pod,
    target: 'cluster DNS',
    ...answer,
    ...(denial && { message: `${answer.message}; ${policiesText(denial.policies)} denies DNS` }),
    affects: denial === null ? 'all' : 'unknown',
  };
  return {
    steps: [...volumes, dns],
    resolved: (host) => (answer.outcome === 'passed' ? resultOf(`name:${host}`) : notTried(`${pod} has no DNS`)),
  };
}
