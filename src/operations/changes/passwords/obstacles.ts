// Why a rotation must not begin, and what the user should know before it does.

import { posix } from 'node:path';
import type { KubeObject } from '../../../schema/object.ts';
import { ENGINES } from '../../accounts/engines.ts';
import { ACCEPTS, type Report } from '../../accounts/reports.ts';
import {
  holdersOf,
  isSameKey,
  keyText,
  type SecretKey,
  type Sources,
  settingOf,
  valuesIn,
} from '../../accounts/sources.ts';
import { withoutComments } from '../../base/facts/settings.ts';
import type { Pod } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import type { AccountDriver } from '../../databases/account-driver.ts';
import { isOwnerMark } from '../../workload/owners.ts';
import type { Rotation } from './record.ts';

const MAX_BYTES = 256;
/** Matches the label and annotation keys of controllers that manage a Secret without setting an owner reference. */
const SYNCED =
  /^(reconcile\.external-secrets\.io\/|sealedsecrets\.bitnami\.com\/(managed|patch)|secrets-store\.csi\.k8s\.io\/managed|secrets\.hashicorp\.com\/|reflector\..*\/reflects$|replicator\..*\/replicated-)/;

const marksOf = ({ metadata }: KubeObject) => Object.keys({ ...metadata.labels, ...metadata.annotations });

export function whyBadPassword(password: string, { maxBytes = MAX_BYTES }: AccountDriver): string | undefined {
  if (!/^[^\p{Cc}\p{Cs}\uFFFD]+$/u.test(password))
    return 'the new password must be one line of UTF-8 text, without control characters';
  return Buffer.byteLength(password) > maxBytes ? `the new password is longer than ${maxBytes} bytes` : undefined;
}

export function whySecretIsFixed(secret: KubeObject): string | undefined {
  const { name, ownerReferences = [], deletionTimestamp } = secret.metadata;
  if (secret.immutable) return `Secret ${name} is immutable`;
  if (deletionTimestamp) return `Secret ${name} is being deleted`;
  const owner = ownerReferences.find(({ kind }) => kind !== 'StatefulSet');
  const manager = owner ? `${owner.kind} ${owner.name}` : marksOf(secret).find((mark) => SYNCED.test(mark));
  return (
    manager && `Secret ${name} is managed by another controller (${manager}), which would put the old password back`
  );
}

/** Why a pod would break, either while it still has the old password or when it starts with the new password. */
export function whyPodDepends(
  spec: Pod['spec'],
  sources: Sources,
  { secret }: Rotation,
  { logins, conventions }: AccountDriver,
): string | undefined {
  if (logins === undefined) return undefined;
  for (const container of spec.containers) {
    const values = valuesIn(container, spec, sources);
    const names = [...values.keys()]
      .map((name) => name.replace(/_FILE$/, ''))
      .filter((name) => isSameKey(settingOf(values, name)?.secret, secret));
    const internal = names.find((name) => logins.replication.test(name));
    if (internal !== undefined)
      return `replication also uses ${keyText(secret)}, as ${internal}. Give it a separate key first`;
    // An image's scripts may copy the password to its other variables for the same account.
    const aliases = names.flatMap(
      (name) => conventions.find(({ passwords }) => passwords.includes(name))?.passwords ?? name,
    );
    for (const probe of ['readinessProbe', 'livenessProbe'] as const) {
      const command = container[probe]?.exec?.command?.join(' ') ?? '';
      const scripts = [...values].filter(([path]) => path.startsWith('/') && command.includes(posix.basename(path)));
      const text = withoutComments([command, ...scripts.map(([, file]) => file.text)].join('\n'));
      if (logins.client.test(text) && aliases.some((name) => name === logins.clientVariable || text.includes(name)))
        return `the ${probe} of container ${container.name} logs in with the password, so it would fail on all members at once. Use a probe without a login first`;
    }
  }
  return undefined;
}

export function whyExpired(reports: readonly Report[], { user, profile }: Rotation): string | undefined {
  if (!reports.some(({ isExpired }) => isExpired)) return undefined;
  return ENGINES.get(profile)?.explainExpiry?.(user);
}

export function whyServersObject(
  reports: readonly (Report & { readonly name: string })[],
  rotation: Rotation,
  { maxReplicationBytes = MAX_BYTES }: AccountDriver,
): string | undefined {
  for (const { name, accepts, obstacles } of reports) {
    if (accepts === 'unknown')
      return `${name} ${ACCEPTS.unknown}. If the server trusts all clients, make it require a password first`;
    if (accepts !== 'old') return `${name} ${ACCEPTS[accepts]}`;
    if (obstacles.length > 0) return `the password of ${rotation.user} cannot be changed on ${name}: ${obstacles[0]}`;
  }
  if (!reports.some(({ isWritable }) => isWritable)) return 'no member is the leader';
  const followers = reports.filter(({ follows }) => follows).length;
  if (reports.reduce((sum, { replicas }) => sum + replicas, 0) > Math.min(followers, reports.length - 1))
    return `a replica outside ${listed(rotation.sets.map((set) => `sts/${set}`))} logs in as ${rotation.user}, and would be locked out`;
  return followers > 0 && Buffer.byteLength(rotation.new) > maxReplicationBytes
    ? `replicas log in as ${rotation.user}, so the password may have at most ${maxReplicationBytes} bytes`
    : undefined;
}

/**
 * Whether a pod must restart to use the new password. It must if any container is given the password, because the
 * container may read it only at startup.
 *
 * The database's container (`server`) is exempt if its password is in a file that the kubelet updates. The database
 * stores its accounts itself, so it can keep running.
 */
export function needsRestart(
  spec: Pod['spec'],
  server: string | undefined,
  sources: Sources,
  secret: SecretKey,
): boolean {
  return [...spec.containers, ...(spec.initContainers ?? [])].some((container) => {
    const values = valuesIn(container, spec, sources);
    return holdersOf(values, secret).some((name) => container.name !== server || !values.get(name)?.isLive);
  });
}

/** Why the old password would come back by itself. */
export function whySyncReverts(secret: KubeObject): string | undefined {
  const mark = marksOf(secret).find(isOwnerMark);
  return (
    mark &&
    `a GitOps controller manages Secret ${secret.metadata.name} (${mark}), and its next sync would put the old password back, which locks clients out. Suspend it until its source has the new one`
  );
}

export function notesOf(secret: KubeObject, rotation: Rotation, { overlap }: AccountDriver): readonly string[] {
  const { name, annotations = {} } = secret.metadata;
  const release = annotations['meta.helm.sh/release-name'];
  return [
    overlap === 'none' &&
      'this database has one password for each account: open connections stay, but new ones need the new password at once',
    release
      ? `Helm release ${release} manages Secret ${name}. helm rollback puts the old password back, and so does an upgrade whose values have it: update or remove that value`
      : `if a manifest defines Secret ${name}, update it: applying it again puts the old password back`,
    rotation.urls.length > 0 &&
      `the URLs in these keys of the Secret get the new password too: ${rotation.urls.join(', ')}`,
    /[^\w.-]/.test(rotation.new) &&
      "the new password has special characters, which the pods' own scripts and any URL have to quote",
  ].flatMap((note) => note || []);
}
