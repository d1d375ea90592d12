import type { KubeObject } from '../../../src/schema/object.ts';

/** What a pod saw and what became of it, by the name of each observation. */
export type Report = Readonly<Record<string, string>>;

// biome-ignore lint/suspicious/noExplicitAny: parts of a manifest
export type Part = Record<string, any>;

/** What a case can do to its pod. */
export interface Session {
  readonly name: string;
  /** Its exit status, if that is not 0, and its output. */
  kubectl(...args: string[]): Promise<string>;
  until(condition: (pod: KubeObject) => boolean): Promise<KubeObject>;
}

export interface Case {
  /** Also the name of the pod, and the value of its label `case`. */
  readonly name: string;
  readonly spec: Part;
  readonly metadata?: Part;
  /** Created before the pod. */
  readonly objects?: readonly Part[];
  /** When to look. Default: when the pod has finished. */
  readonly until?: (pod: KubeObject) => boolean;
  /** Further observations. A case that deletes its pod must set a finalizer. */
  readonly act?: (session: Session) => Promise<Report>;
  /** Its log is not made of `name=value` lines. */
  readonly ignoreLog?: true;
  /** Observations that differ between two runs on a real kubelet. */
  readonly incidental?: RegExp;
}

export const IMAGE = 'debian:12';

/** Each observation is a shell command, whose output becomes one line of the log. */
export const observing = (observations: Report): string =>
  Object.entries(observations)
    .map(([name, command]) => `printf '%s=%s\\n' '${name}' "$({ ${command}\n} 2>&1 | tr '\\n\\t' '| ' | sed 's/|$//')"`)
    .join('\n');

/** The kubelet would expand `$(…)` and turn `$$` into `$`. */
export const shell = (script: string, more: Part = {}): Part => ({
  name: 'main',
  image: IMAGE,
  command: ['bash', '-c', script.replaceAll('$', '$$$$')],
  ...more,
});

export const looking = (observations: Report, more: Part = {}): Part => shell(observing(observations), more);

/** A pod with one container that reports what it sees. */
export const sees = (name: string, observations: Report, container: Part = {}, spec: Part = {}): Case => ({
  name,
  spec: { containers: [looking(observations, container)], ...spec },
});

export const object = (kind: string, name: string, rest: Part): Part => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...rest,
});

export const statOf = (paths: string): string => `stat -c '%n %a %u:%g %F' ${paths}`;
/** The file system type and the flags that a program can notice. */
export const mountOf = (path: string): string =>
  `findmnt -n -o FSTYPE -T ${path} | tail -1 | sed -E 's/^(ext4|xfs|btrfs)$/disk/'; ${flagsOf(path)}`;
export const flagsOf = (path: string): string =>
  `findmnt -n -o VFS-OPTIONS -T ${path} | tail -1 | grep -oE '\\b(ro|rw|nosuid|nodev|noexec)\\b'`;
export const writes = (path: string): string => `touch ${path} && echo written`;
/** For what the kubelet or DNS does some time later. */
export const soon = (condition: string): string =>
  `for _ in $(seq 600); do ${condition} && break; sleep 0.25; done >/dev/null 2>&1`;

const main = ({ status }: KubeObject): Part => status?.containerStatuses?.[0] ?? {};
export const isFinished = ({ status }: KubeObject): boolean => ['Succeeded', 'Failed'].includes(status?.phase);
export const isReady = (pod: KubeObject): boolean => main(pod).ready === true;
export const waitsFor =
  (reason: string) =>
  (pod: KubeObject): boolean =>
    main(pod).state?.waiting?.reason === reason;
export const runsAgain = (pod: KubeObject): boolean =>
  main(pod).restartCount > 0 && main(pod).state?.running !== undefined;
