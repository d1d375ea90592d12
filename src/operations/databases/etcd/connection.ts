// Works out how etcdctl can reach a member from inside the member's container. The settings come from the pod spec
// instead of from a script in the container, because the official image has no shell.
import type { Connection } from '../../base/data-policy.ts';
import { commandLine } from '../../base/facts/settings.ts';
import type { Container } from '../../base/observed.ts';
import type { Peer } from '../driver.ts';

const variable = ({ env = [] }: Container, name: string) => env.findLast((each) => each.name === name);
const nameOf = (prefix: string, flag: string): string => `${prefix}_${flag.toUpperCase().replaceAll('-', '_')}`;

/** One of the server's settings, from its flag or its variable. References to other variables are not expanded. */
function settingOf(container: Container, flag: string): string | undefined {
  const given = new RegExp(`(?:^|\\s)--?${flag}[= ]\\s*["']?([^\\s"']+)`).exec(commandLine(container))?.[1];
  return given ?? variable(container, nameOf('ETCD', flag))?.value;
}

const urlsOf = (container: Container, flag: string): readonly string[] => settingOf(container, flag)?.split(',') ?? [];

/**
 * Whether clients must use TLS, in which case Perdure needs the `etcd-secure` profile. False if etcd also serves plain
 * HTTP on a non-loopback address, because the ordinary `etcd` profile can connect there.
 */
export function needsTls(container: Container): boolean {
  const listening = urlsOf(container, 'listen-client-urls');
  const urls = listening.length > 0 ? listening : urlsOf(container, 'advertise-client-urls');
  return urls.some((url) => url.startsWith('https:')) && !urls.some((url) => /^http:\/\/(?!127\.|localhost)/.test(url));
}

/** Whether the container sets a root password, which makes Bitnami's image turn authentication on. */
export const hasRootPassword = (container: Container): boolean =>
  ['ETCD_ROOT_PASSWORD', 'ETCD_ROOT_PASSWORD_FILE'].some((name) => variable(container, name) !== undefined);

function expanded(text: string, { pod, container }: Peer, depth = 0): string {
  const fields: Record<string, string | undefined> = {
    'metadata.name': pod.metadata.name,
    'metadata.namespace': pod.metadata.namespace,
    'status.podIP': pod.status.podIP,
  };
  return text.replace(/\$[({]?(\w+)[)}]?/g, (whole, name: string) => {
    const { value, valueFrom } = variable(container, name) ?? {};
    if (value !== undefined && depth < 4) return expanded(value, { pod, container } as Peer, depth + 1);
    return fields[name === 'HOSTNAME' ? 'metadata.name' : (valueFrom?.fieldRef?.fieldPath ?? '')] ?? whole;
  });
}

/** Whether a flag or an entry of `env` has this setting. Both take precedence over `envFrom`. */
export const isSet = (container: Container, flag: string): boolean =>
  settingOf(container, flag) !== undefined || variable(container, nameOf('ETCD', flag)) !== undefined;

/** One of a member's settings. A reference that the pod spec does not resolve stays as it is. */
export function expandedSetting(member: Peer, flag: string): string | undefined {
  const value = settingOf(member.container, flag);
  if (value !== undefined) return expanded(value, member);
  if (!isSet(member.container, flag)) return undefined;
  const field = expanded(`$${nameOf('ETCD', flag)}`, member);
  return field.includes('$') ? undefined : field;
}

/**
 * The flags for etcdctl. The connection stays inside the pod, so the server's certificate is verified only if the
 * policy names a CA. If the server requires a client certificate, etcdctl presents the server's own certificate.
 */
export function flagsFor(member: Peer, { port, tls }: Connection): readonly string[] {
  const { container, name } = member;
  const setting = (flag: string): string | undefined => expandedSetting(member, flag);
  const urls = (flag: string) => [...(setting(flag) ?? '').matchAll(/(https?):\/\/([^,]+):(\d+)/g)];
  const listening = urls('listen-client-urls');
  const advertised = urls('advertise-client-urls');
  const [, scheme, bound = '0.0.0.0', found = '2379'] =
    listening.find((url) => Number(url[3]) === port) ?? listening[0] ?? [];
  const isSecure = tls === undefined ? (scheme ?? advertised[0]?.[1]) === 'https' : tls.enabled !== false;
  const verifies = isSecure && tls?.caFile !== undefined && tls.insecureSkipVerify !== true;
  // Only the pod's own host name is used. Any other advertised name could be a Service, which routes to any member.
  const ownName = advertised.map((url) => url[2]!).find((host) => host.split('.')[0] === name && !host.includes('$'));
  const local = /^(0\.0\.0\.0|\[::\])$|\$/.test(bound) ? '127.0.0.1' : bound;
  const ownCertificate = setting('trusted-ca-file') ? [setting('cert-file'), setting('key-file')] : [];
  const [cert, key] = tls?.certFile === undefined ? ownCertificate : [tls.certFile, tls.keyFile];
  const flags = {
    endpoints: `${isSecure ? 'https' : 'http'}://${verifies ? (ownName ?? local) : local}:${port ?? found}`,
    ...(isSecure && { cert, key, ...(verifies ? { cacert: tls.caFile } : { 'insecure-skip-tls-verify': 'true' }) }),
    // The default dial timeout of 2 s is too short. It includes the login, for which a busy server must compute a
    // bcrypt hash.
    'dial-timeout': '8s',
    'command-timeout': '8s',
  };
  // Omit the flags that the container already sets as ETCDCTL_ variables. etcdctl exits if an option is set both ways.
  return Object.entries(flags)
    .filter(([flag, value]) => value !== undefined && variable(container, nameOf('ETCDCTL', flag)) === undefined)
    .map(([flag, value]) => `--${flag}=${value}`);
}
