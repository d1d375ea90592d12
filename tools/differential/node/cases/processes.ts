// Users, capabilities, environment, cgroups and limits.
import { type Case, flagsOf, looking, object, type Part, sees, shell } from '../case.ts';

const status = (field: string): string => `sed -n 's/^${field}:\\s*//p' /proc/self/status`;
const CAPABILITIES = {
  effective: status('CapEff'),
  bounding: status('CapBnd'),
  'no-new-privs': status('NoNewPrivs'),
  seccomp: status('Seccomp'),
};
const IDENTITY = { id: 'id', home: 'echo $HOME' };
const secured = (name: string, securityContext: Part): Case => sees(name, CAPABILITIES, { securityContext });
const cgroup = (file: string): string => `cat /sys/fs/cgroup/${file.split('.')[0]}/${file}`;
const LIMITS = Object.fromEntries(
  ['memory.limit_in_bytes', 'cpu.cfs_quota_us', 'cpu.cfs_period_us', 'cpu.shares'].map((file) => [file, cgroup(file)]),
);
const sysctl = (name: string): string => `cat /proc/sys/${name.replaceAll('.', '/')}`;
const field = (name: string, fieldPath: string): Part => ({ name, valueFrom: { fieldRef: { fieldPath } } });
const OOM_SCORE = { 'oom-score': 'cat /proc/self/oom_score_adj' };
const FILL = 'head -c 40M /dev/zero >';
const evicted = (
  name: string,
  script: string,
  container: Part,
  spec: Part = {},
  others: readonly Part[] = [],
): Case => ({
  name,
  spec: { containers: [shell(`${script}; exec sleep 600`, container), ...others], ...spec },
  // The kubelet removes an evicted pod's containers, sometimes before it has read their status.
  incidental: /^(log|status\.(main|other)\..*)$/,
});
const storage = (limit: string): Part => ({ resources: { limits: { 'ephemeral-storage': limit } } });

export const PROCESSES: readonly Case[] = [
  sees('user-default', IDENTITY),
  sees('user-unknown', IDENTITY, { securityContext: { runAsUser: 1234 } }),
  sees('user-of-image', IDENTITY, { securityContext: { runAsUser: 33 } }),
  sees(
    'user-groups',
    IDENTITY,
    {},
    { securityContext: { runAsUser: 33, runAsGroup: 5, fsGroup: 7, supplementalGroups: [9, 8] } },
  ),
  secured('capabilities-default', {}),
  secured('capabilities-dropped', {
    capabilities: { drop: ['ALL'], add: ['NET_BIND_SERVICE'] },
    allowPrivilegeEscalation: false,
  }),
  secured('capabilities-of-user', { runAsUser: 1000, capabilities: { add: ['IPC_LOCK'] } }),
  secured('seccomp-default', { seccompProfile: { type: 'RuntimeDefault' } }),
  sees(
    'low-port',
    { bind: `perl -MIO::Socket -e 'print IO::Socket::INET->new(LocalPort => 80, Listen => 1) ? "bound" : $!'` },
    { securityContext: { runAsUser: 1000 } },
  ),
  sees('process-table', {
    pid: 'echo $$',
    others: "cat /proc/[0-9]*/comm | grep -cvE '^(bash|cat|grep|tr|sed)$'",
    descriptors: 'ls /proc/1/fd | head -3',
    stdin: 'readlink /proc/1/fd/0',
    stdout: 'stat -L -c %F /proc/1/fd/1',
  }),
  sees('process-table-shared', { first: '[ $$ = 1 ] && echo yes || echo no' }, {}, { shareProcessNamespace: true }),
  sees('signals', { ignored: "sed -n 's/^SigIgn:\\s*//p' /proc/self/status", blocked: status('SigBlk') }),
  sees('resource-limits', {
    files: 'ulimit -Sn; ulimit -Hn',
    locked: 'ulimit -l',
    core: 'ulimit -c',
    stack: 'ulimit -s',
  }),
  sees('environment', { names: 'compgen -e | sort', hostname: 'echo $HOSTNAME', path: 'echo $PATH' }),
  {
    ...sees(
      'environment-sources',
      { values: 'echo "$NAME $P_a $B $ESCAPED $UNKNOWN $MEMORY $IP"' },
      {
        resources: { limits: { memory: '64Mi' } },
        envFrom: [{ prefix: 'P_', configMapRef: { name: 'environment' } }],
        env: [
          field('NAME', 'metadata.name'),
          field('IP', 'status.podIP'),
          { name: 'B', value: '$(P_a)-$(NAME)' },
          { name: 'ESCAPED', value: '$$(NAME)' },
          { name: 'UNKNOWN', value: '$(NONE)' },
          { name: 'MEMORY', valueFrom: { resourceFieldRef: { resource: 'limits.memory', divisor: '1Mi' } } },
        ],
      },
    ),
    objects: [object('ConfigMap', 'environment', { data: { a: 'one' } })],
  },
  sees(
    'sysctls',
    {
      range: sysctl('net.ipv4.ip_local_port_range'),
      keepalive: sysctl('net.ipv4.tcp_keepalive_time'),
      forced: sysctl('kernel.shm_rmid_forced'),
      write: 'echo 1 >/proc/sys/net/core/somaxconn',
    },
    {},
    {
      securityContext: {
        sysctls: [
          { name: 'net.ipv4.ip_local_port_range', value: '2000 3000' },
          { name: 'net.ipv4.tcp_keepalive_time', value: '60' },
          { name: 'kernel.shm_rmid_forced', value: '1' },
        ],
      },
    },
  ),
  sees(
    'sysctl-unsafe',
    {},
    { command: ['true'] },
    { securityContext: { sysctls: [{ name: 'net.core.somaxconn', value: '1024' }] } },
  ),
  sees('cgroup-layout', {
    controllers: 'ls /sys/fs/cgroup',
    flags: flagsOf('/sys/fs/cgroup/memory'),
    usage: `[ $(${cgroup('cpuacct.usage')}) -lt 60000000000 ] && echo own`,
    cpus: `[ -n "$(${cgroup('cpuset.cpus')})" ] && echo listed`,
  }),
  sees('cgroup-best-effort', { ...LIMITS, ...OOM_SCORE }),
  sees('cgroup-burstable', LIMITS, {
    resources: { requests: { cpu: '50m', memory: '32Mi' }, limits: { cpu: '1500m', memory: '128Mi' } },
  }),
  sees(
    'cgroup-guaranteed',
    { ...LIMITS, swap: cgroup('memory.memsw.limit_in_bytes') },
    { resources: { limits: { cpu: '200m', memory: '64Mi' } } },
  ),
  sees(
    'cgroup-pod-level',
    { memory: LIMITS['memory.limit_in_bytes']!, cpu: LIMITS['cpu.cfs_quota_us']! },
    {},
    { resources: { limits: { cpu: '300m', memory: '80Mi' } } },
  ),
  {
    name: 'out-of-memory',
    spec: { containers: [shell('exec perl -e \'$x = "a" x 2e8\'', { resources: { limits: { memory: '32Mi' } } })] },
  },
  {
    name: 'out-of-memory-in-child',
    spec: {
      containers: [
        looking(
          { child: '{ perl -e \'$x = "a" x 2e8\'; echo $?; sleep 2; } 2>/dev/null' },
          { resources: { limits: { memory: '32Mi' } } },
        ),
      ],
    },
  },
  sees(
    'file-is-not-memory',
    { write: 'dd if=/dev/zero of=/tmp/x bs=1M count=120 oflag=dsync status=none && echo written' },
    { resources: { limits: { memory: '64Mi' } } },
  ),
  evicted('storage-limit', `${FILL}/tmp/x`, storage('16Mi')),
  evicted(
    'storage-limit-by-volume',
    `${FILL}/v/x`,
    { ...storage('16Mi'), volumeMounts: [{ name: 'v', mountPath: '/v' }] },
    { volumes: [{ name: 'v', emptyDir: {} }] },
  ),
  evicted(
    'empty-dir-limit',
    `${FILL}/v/x`,
    { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
    { volumes: [{ name: 'v', emptyDir: { sizeLimit: '16Mi' } }] },
  ),
  evicted('storage-limit-of-container', `${FILL}/var/x`, storage('16Mi'), {}, [
    shell('exec sleep 600', { name: 'other', ...storage('200Mi') }),
  ]),
  sees('storage-sparse-file', { write: 'truncate -s 1G /tmp/x && sleep 45 && echo survived' }, storage('16Mi')),
];
