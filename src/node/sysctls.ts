import type { PodView } from './runtimes/runtime.ts';

/** The safe sysctls, which the kubelet allows by default, with the namespace of each (pkg/kubelet/sysctl/safe_sysctls.go). */
const SAFE: Readonly<Record<string, 'ipc' | 'net'>> = {
  'kernel.shm_rmid_forced': 'ipc',
  'net.ipv4.ip_local_port_range': 'net',
  'net.ipv4.ip_local_reserved_ports': 'net',
  'net.ipv4.ip_unprivileged_port_start': 'net',
  'net.ipv4.ping_group_range': 'net',
  'net.ipv4.tcp_fin_timeout': 'net',
  'net.ipv4.tcp_keepalive_intvl': 'net',
  'net.ipv4.tcp_keepalive_probes': 'net',
  'net.ipv4.tcp_keepalive_time': 'net',
  'net.ipv4.tcp_rmem': 'net',
  'net.ipv4.tcp_syncookies': 'net',
  'net.ipv4.tcp_wmem': 'net',
};

export interface Sysctl {
  /** The name in dotted form. */
  readonly name: string;
  readonly value: string;
}

/**
 * Converts a sysctl name to its dot-separated form. As in sysctl(8), the input may use slashes as separators. Dots and
 * slashes are then swapped: `net/ipv4/conf/eth0.1/forwarding` becomes `net.ipv4.conf.eth0/1.forwarding`.
 */
function dotted(name: string): string {
  const first = /[./]/.exec(name)?.[0];
  return first === '/' ? name.replace(/[./]/g, (one) => (one === '/' ? '.' : '/')) : name;
}

export function sysctlsOf(pod: PodView): Sysctl[] {
  const given: readonly Sysctl[] = pod.spec?.securityContext?.sysctls ?? [];
  return given.map(({ name, value }) => ({ name: dotted(name), value }));
}

/** Returns why the pod's sysctls are rejected, or null if they are allowed. */
export function forbiddenSysctl(pod: PodView): string | null {
  for (const { name } of sysctlsOf(pod)) {
    const namespace = Object.hasOwn(SAFE, name) ? SAFE[name] : undefined;
    if (namespace === undefined) return `forbidden sysctl: "${name}" not allowlisted`;
    if (pod.spec[namespace === 'net' ? 'hostNetwork' : 'hostIPC'] === true)
      return `forbidden sysctl: "${name}" not allowed with host ${namespace} enabled`;
  }
  return null;
}
