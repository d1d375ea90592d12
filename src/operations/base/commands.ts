import { CHANGING_QUERY } from '../databases/command-lines.ts';
import { shellQuote } from './text.ts';

/**
 * Builds a kubectl command line to suggest to the user. `-n` is left out if there is no namespace, as for
 * cluster-scoped objects. Arguments in capitals are placeholders for the user to fill in.
 */
export function kubectl(namespace: string | undefined, ...args: readonly string[]): string {
  const where = namespace === undefined || namespace === '' ? [] : ['-n', namespace];
  return ['kubectl', ...where, ...args.map(shellQuote)].join(' ');
}

/** Builds the kubectl command that applies a strategic merge patch to a StatefulSet's pod template. */
export function patchTemplate(namespace: string, set: string, podSpec: object): string {
  const patch = JSON.stringify({ spec: { template: { spec: podSpec } } });
  return kubectl(namespace, 'patch', 'sts', set, '-p', patch);
}

export const deletePod = (namespace: string, name: string): string => kubectl(namespace, 'delete', 'pod', name);

export const forceDeletePod = (namespace: string, name: string): string =>
  kubectl(namespace, 'delete', 'pod', name, '--grace-period=0', '--force');

export const logsOf = (namespace: string, pod: string, container: string, previous = false): string =>
  kubectl(namespace, 'logs', pod, '-c', container, ...(previous ? ['--previous'] : []), '--tail=50');

/** Builds a perdure command line with `-n`. Use it for the subcommands that work on any Kubernetes cluster. */
export const perdure = (namespace: string, ...args: readonly string[]): string =>
  ['perdure', ...[...args, '-n', namespace].map(shellQuote)].join(' ');

/** Builds the kubectl command that applies a JSON merge patch to an object. */
export const mergePatch = (namespace: string | undefined, kind: string, name: string, patch: object): string =>
  kubectl(namespace, 'patch', kind, name, '--type=merge', '-p', JSON.stringify(patch));

/** Whether one of the commands that we suggest only inspects the cluster. */
export const isReadOnly = (command: string): boolean =>
  /^kubectl (-n \S+ )?(logs|describe|get|exec) |^perdure volumes -n /.test(command) && !CHANGING_QUERY.test(command);

/** The flags that point a suggested command at the cluster that the user asked about. */
export interface ClusterFlags {
  /** How to invoke kubectl: `kubectl --context prod`. */
  readonly kubectl?: string;
  /** The options for `perdure up`, `down` and `image load`, with a leading space: ` --data-dir DIR`. */
  readonly dataDir?: string;
  /** The options for the other perdure commands, also with a leading space: ` --context prod`. */
  readonly reach?: string;
}

/** Points a suggested command at a cluster. */
export const forCluster = (
  command: string,
  { kubectl: own = 'kubectl', dataDir = '', reach = '' }: ClusterFlags,
): string =>
  command
    .replace(/^kubectl\b/, () => own)
    .replace(/(\| |\$\()kubectl\b/g, (_, before: string) => before + own)
    .replace(/^perdure (?:up|down|image load)\b/, (start) => start + dataDir)
    .replace(/^perdure (?!(?:up|down|image load)\b).*/, (whole) => whole + reach);

/** Builds the `perdure` command line that a user would type. Flags that are false, empty or undefined are left out. */
export function commandLine(
  words: string,
  { namespace }: { readonly namespace: string },
  flags: Readonly<Record<string, string | boolean | undefined>> = {},
): string {
  const given = Object.entries(flags).flatMap(([flag, value]) =>
    value ? [`--${flag}`, ...(value === true ? [] : [shellQuote(value)])] : [],
  );
  return ['perdure', words, ...given, '-n', namespace].join(' ');
}
