import type { Difference } from './compare.ts';

type Found = Omit<Difference, 'accepted'>;

export interface Accepted {
  /** The cells of its row in docs/compatibility.md. */
  readonly row: readonly [subject: string, kubelet: string, perdure: string];
  readonly covers: (difference: Found) => boolean;
}

/** Each rule names the values too, so that it does not hide another difference in the same observation. */
const exactly =
  (where: RegExp, kubelet: string | RegExp, perdure: string | RegExp) =>
  (found: Found): boolean => {
    const is = (value: string, wanted: string | RegExp): boolean =>
      typeof wanted === 'string' ? value === wanted : wanted.test(value);
    return where.test(found.where) && is(found.kubelet, kubelet) && is(found.perdure, perdure);
  };
const equalWithout =
  (where: RegExp, part: RegExp) =>
  (found: Found): boolean =>
    where.test(found.where) && found.kubelet.replace(part, '') === found.perdure.replace(part, '');
const anyOf =
  (...rules: readonly Accepted['covers'][]) =>
  (found: Found): boolean =>
    rules.some((rule) => rule(found));

const MKNOD = 1n << 27n;

export const ACCEPTED: readonly Accepted[] = [
  {
    row: [
      '`allowPrivilegeEscalation` not set',
      'setuid binaries work',
      '`no_new_privs` is set, until the field is `true`',
    ],
    covers: exactly(/\/no-new-privs$/, '0', '1'),
  },
  {
    row: ['Default capabilities', 'include `MKNOD`', 'lack `MKNOD`'],
    covers: ({ where, kubelet, perdure }) =>
      /\/(bounding|effective)$/.test(where) &&
      /^[0-9a-f]+$/.test(kubelet + perdure) &&
      (BigInt(`0x${kubelet}`) ^ BigInt(`0x${perdure}`)) === MKNOD,
  },
  { row: ['`seccompProfile`', 'filters system calls', 'has no effect'], covers: exactly(/\/seccomp$/, '2', '0') },
  {
    row: ['Ports below 1024, as a user other than root', 'denied by containerd 1.6', 'allowed, as by containerd 2'],
    covers: exactly(/^low-port\/bind$/, 'Permission denied', 'bound'),
  },
  {
    row: ['Mount flags', 'none on the root and on volumes', '`nodev`, and `nosuid` on volumes in memory'],
    covers: anyOf(
      equalWithout(/\/(mount|flags|tmp)$/, /\|nodev/),
      equalWithout(/^empty-dir-memory\/mount$/, /\|nosuid\|nodev/),
    ),
  },
  {
    row: [
      'Mount table',
      'the devices in `/dev` are files',
      'each device is a mount, and `/sys/fs/cgroup` is listed twice',
    ],
    covers: equalWithout(/^mount-table\//, /\|\/dev\/(full|null|random|tty|urandom|zero)|\|\/sys\/fs\/cgroup/g),
  },
  {
    row: ['Secret, projected and downward API volumes', 'are in memory', 'are on disk, in the data directory'],
    covers: exactly(/^secret\/mount$/, 'tmpfs|ro', 'disk|ro|nodev'),
  },
  {
    row: ['cgroup v1 controllers', 'all, mounted `noexec`', '`cpu`, `cpuacct`, `cpuset` and `memory`'],
    covers: anyOf(
      exactly(/^cgroup-layout\/controllers$/, /pids/, 'cpu|cpuacct|cpuset|memory'),
      equalWithout(/^cgroup-layout\/flags$/, /\|noexec/),
    ),
  },
  {
    row: ['`oom_score_adj`', 'follows the QoS class', "is that of Perdure's process"],
    covers: exactly(/\/oom-score$/, '1000', /^-?\d+$/),
  },
  {
    row: ['`exec` of a command that does not exist', 'is an API error', 'exits with 127'],
    covers: exactly(/^exec\/missing$/, /^"exit 1: .*not found in \$PATH/, /^"exit 127: .*not found in \$PATH/),
  },
  {
    row: ['A pod that the node rejects', 'has no conditions', 'has those of a failed pod'],
    covers: exactly(/^sysctl-unsafe\/status\.conditions$/, '(absent)', /Ready False PodFailed/),
  },
  {
    row: [
      'Messages of start errors and invalid image names',
      'quote containerd, runc and the parser',
      'have the same reason, and are shorter',
    ],
    covers: anyOf(
      equalWithout(
        /^command-not-/,
        /failed to create containerd task: .*container process: |the container could not be set up: |: unknown$/g,
      ),
      equalWithout(/^image-name-invalid\//, /: repository name .*/),
    ),
  },
  {
    row: [
      '`Killing` event after a failed probe, with `restartPolicy: Never`',
      '`Stopping container NAME`',
      'names the probe',
    ],
    covers: exactly(/^startup-probe-fails\/event\.Killing$/, /Stopping container/, /failed startup probe/),
  },
];
