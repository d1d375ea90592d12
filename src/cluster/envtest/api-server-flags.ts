import { join } from 'node:path';
import type { AllocationRanges } from '../../api/core/service-allocation.ts';
import { parseCidr } from '../../base/ip.ts';
import type { FeatureGates } from '../../schema/kind.ts';
import type { Flags } from './flags.ts';

/** The kube-apiserver flags that Perdure implements. File paths are kept as given. */
export interface ApiServerFlags {
  readonly host: string;
  readonly port: number;
  readonly certificateFile: string;
  readonly keyFile: string;
  /** The CA file for client certificates, or '' to accept none. */
  readonly clientAuthorityFile: string;
  /** The issuer and keys for service account tokens. An empty `signingKeyFile` disables these tokens. */
  readonly issuer: string;
  readonly signingKeyFile: string;
  readonly publicKeyFile: string;
  readonly tokenFile: string;
  readonly etcd: string;
  readonly ranges: AllocationRanges;
  readonly allowAll: boolean;
  readonly withoutPlugins: readonly string[];
  readonly gates: FeatureGates;
  /** The given flags that Perdure ignores, although they have an effect in the real kube-apiserver. */
  readonly ignored: readonly string[];
}

const HONORED_FLAGS: ReadonlySet<string> = new Set([
  'authorization-mode',
  'bind-address',
  'cert-dir',
  'client-ca-file',
  'disable-admission-plugins',
  'etcd-servers',
  'feature-gates',
  'secure-port',
  'service-account-issuer',
  'service-account-key-file',
  'service-account-signing-key-file',
  'service-cluster-ip-range',
  'service-node-port-range',
  'tls-cert-file',
  'tls-private-key-file',
  'token-auth-file',
]);
/** Flags that are ignored silently, because their behavior is already the default or makes no visible difference. */
const NEEDLESS =
  /^(advertise-address|allow-privileged|etcd-prefix|log.*|profiling|v|vmodule|watch-cache.*|max-.*inflight)$/;

function port(flags: Flags): number {
  const text = flags.text('secure-port', '6443');
  const value = Number(text);
  if (Number.isInteger(value) && value > 0 && value < 65536) return value;
  throw new Error(`--secure-port ${text} must be between 1 and 65535, inclusive. It cannot be turned off with 0`);
}

function ranges(flags: Flags): AllocationRanges {
  const [serviceCidr = '10.0.0.0/24'] = flags.list('service-cluster-ip-range');
  if (parseCidr(serviceCidr)?.ip.family !== 'IPv4')
    throw new Error(`--service-cluster-ip-range must be an IPv4 range in CIDR notation, not "${serviceCidr}"`);
  const ports = /^(\d+)-(\d+)$/.exec(flags.text('service-node-port-range', '30000-32767'));
  const [low, high] = [Number(ports?.[1]), Number(ports?.[2])];
  if (!(low > 0 && high >= low && high < 65536))
    throw new Error(`--service-node-port-range must be N1-N2, not "${flags.text('service-node-port-range')}"`);
  return { serviceCidr, nodePorts: [low, high] };
}

function gates(flags: Flags): FeatureGates {
  return Object.fromEntries(
    flags.list('feature-gates').map((part) => {
      const [, name, value] = /^\s*(\w+)=(true|false)\s*$/i.exec(part) ?? [];
      if (name === undefined) throw new Error(`--feature-gates must be NAME=true|false, not "${part}"`);
      return [name, value!.toLowerCase() === 'true'];
    }),
  );
}

/** Parses the flags with kube-apiserver's defaults, except for `--bind-address`. Throws on an invalid value. */
export function apiServerFlags(flags: Flags): ApiServerFlags {
  const directory = flags.text('cert-dir', '/var/run/kubernetes');
  const signingKeyFile = flags.text('service-account-signing-key-file');
  const [etcd] = flags.list('etcd-servers');
  if (etcd === undefined) throw new Error('--etcd-servers must be specified');
  const modes = flags.list('authorization-mode');
  return {
    // Default to loopback. The real kube-apiserver listens on all addresses by default, but that is unsafe for a test
    // server, which might run without authentication.
    host: flags.text('bind-address', '127.0.0.1'),
    port: port(flags),
    certificateFile: flags.text('tls-cert-file', join(directory, 'apiserver.crt')),
    keyFile: flags.text('tls-private-key-file', join(directory, 'apiserver.key')),
    clientAuthorityFile: flags.text('client-ca-file'),
    issuer: flags.list('service-account-issuer')[0] ?? '',
    signingKeyFile,
    publicKeyFile: flags.list('service-account-key-file')[0] ?? signingKeyFile,
    tokenFile: flags.text('token-auth-file'),
    etcd,
    ranges: ranges(flags),
    allowAll: modes.length === 0 || modes.includes('AlwaysAllow'),
    withoutPlugins: flags.list('disable-admission-plugins'),
    gates: gates(flags),
    ignored: flags.names.filter((name) => !HONORED_FLAGS.has(name) && !NEEDLESS.test(name)),
  };
}
