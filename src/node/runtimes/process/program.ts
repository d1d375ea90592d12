import { DEFAULT_PATH, type ImageEntry } from '../../images/entries.ts';
import type { ContainerSpec } from '../runtime.ts';
import type { Identity } from './privileges.ts';

/** A container's environment: the image's variables, overridden by the pod's. PATH is always set. */
export function containerEnvironment(
  entry: ImageEntry,
  spec: ContainerSpec,
  extra: readonly (readonly [string, string])[],
): [string, string][] {
  const image: [string, string][] = Object.entries(entry.env ?? {});
  const terminal: [string, string][] = spec.tty ? [['TERM', 'xterm']] : [];
  const env = new Map<string, string>([
    ['HOSTNAME', ''],
    ['HOME', '/root'],
    ...terminal,
    ...image,
    ...extra,
    ...spec.env,
  ]);
  const path = env.get('PATH') ?? DEFAULT_PATH;
  env.set('PATH', [...(entry.path ?? []), path].join(':'));
  return [...env];
}

export function identityOf(spec: ContainerSpec): Identity {
  return { uid: spec.runAsUser ?? spec.image.user, gid: spec.runAsGroup ?? 0, groups: spec.supplementalGroups };
}

/**
 * Builds a container's command line. As in Kubernetes, `command` replaces both the image's ENTRYPOINT and its CMD.
 * `args` alone replaces only the CMD.
 */
export function programOf(entry: ImageEntry, spec: ContainerSpec): string[] {
  if (spec.command.length > 0) return [...spec.command, ...spec.args];
  return [...entry.command, ...(spec.args.length > 0 ? spec.args : (entry.args ?? []))];
}
