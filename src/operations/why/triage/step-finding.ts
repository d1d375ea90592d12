// Turns a failed step of a probe into a finding.
import { kubectl } from '../../base/commands.ts';
import { type Finding, type Fix, fix, type Severity } from '../../base/finding.ts';
import { reasons } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import type { ProbeStep, Triage } from '../../base/triage.ts';

type Failure = { pods: readonly string[]; target: string; error: string; secret?: string | undefined };

const failures = reasons({
  VolumeUnusable: (p: Failure) => `${listed(p.pods)} cannot use ${p.target}: ${p.error}`,
  DnsFails: (p: Failure) => `${p.target} does not work in ${listed(p.pods)}: ${p.error}`,
  ServiceNotResolved: (p: Failure) => `clients cannot resolve ${p.target}: ${p.error}`,
  ConnectFails: (p: Failure) => `clients cannot connect to ${p.target}: ${p.error}`,
  LoginFails: (p: Failure) =>
    `clients cannot log in to ${p.target}${p.secret === undefined ? '' : `, with the password in Secret ${p.secret}`}: ${p.error}`,
  PeerUnreachable: (p: Failure) => `${listed(p.pods)} cannot connect to ${p.target}: ${p.error}`,
});

const REASONS = {
  volume: failures.VolumeUnusable,
  dns: failures.DnsFails,
  resolve: failures.ServiceNotResolved,
  connect: failures.ConnectFails,
  login: failures.LoginFails,
  peer: failures.PeerUnreachable,
} as const;

/** Each step depends on those before it. */
export const STEP_ORDER = Object.keys(REASONS) as readonly ProbeStep['step'][];

function fixesFor({ step, pod, secret }: ProbeStep, { namespace }: Triage): readonly Fix[] {
  const get = (...args: readonly string[]): string => kubectl(namespace, 'get', ...args);
  if (step === 'volume')
    return [
      fix("find the pod's node, and read its kernel log and its storage driver's", get('pod', pod, '-o', 'wide')),
    ];
  if (step === 'dns' || step === 'resolve')
    return [
      fix('check the DNS server', kubectl('kube-system', 'get', 'pods', '-l', 'k8s-app=kube-dns')),
      fix('check that NetworkPolicies allow port 53', kubectl(namespace, 'describe', 'networkpolicies')),
    ];
  if (step !== 'login')
    return [
      fix(
        'compare the ports of the Services and NetworkPolicies with the address that the server listens on',
        kubectl(namespace, 'describe', 'services,networkpolicies'),
      ),
    ];
  if (secret === undefined) return [];
  return [
    fix(
      'if the Secret has changed, put the old password back, because the database keeps it; perdure rotate changes both',
      kubectl(namespace, 'edit', 'secret', secret),
    ),
  ];
}

/** `steps` are the failures of one step, whose text is masked. Those with the first one's target are reported together. */
export function stepFinding(steps: readonly ProbeStep[], severity: Severity, triage: Triage): Finding {
  const first = steps[0]!;
  const { step, target, message: error = '', secret } = first;
  const pods = [...new Set(steps.filter((each) => each.target === target).map(({ pod }) => pod))];
  const { reason, params, message } = REASONS[step]({ pods, target, error, secret });
  return {
    cause: 'probe-fails',
    severity,
    subject: { kind: 'StatefulSet', namespace: triage.namespace, name: triage.set },
    reason,
    params,
    says: message,
    ways: fixesFor(first, triage),
    because: [],
  };
}
