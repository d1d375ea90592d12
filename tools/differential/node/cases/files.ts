// Mounts, modes and owners.
import { type Case, flagsOf, looking, mountOf, object, type Part, sees, shell, soon, statOf, writes } from '../case.ts';

const USER = { runAsUser: 1000, runAsGroup: 2000 };
const at = (mountPath: string, more: Part = {}): Part => ({ volumeMounts: [{ name: 'v', mountPath, ...more }] });
const volume = (source: Part, securityContext: Part = {}): Part => ({
  volumes: [{ name: 'v', ...source }],
  securityContext,
});
const sizeOf = (path: string): string => `df -k --output=size ${path} | tail -1 | tr -d ' '`;
const DATA = { data: { a: 'one', b: 'two' } };
const SECRET = { stringData: DATA.data };
const PAYLOAD = {
  root: statOf('/v'),
  file: "stat -L -c '%a %u:%g' /v/a",
  link: 'readlink /v/a',
  text: 'cat /v/a',
  write: writes('/v/new'),
  mount: mountOf('/v'),
};

function onClaim(name: string, securityContext: Part, mount: Part = {}): Case {
  const seen = {
    root: statOf('/v'),
    content: statOf('/v/*'),
    write: writes('/v/new'),
    created: statOf('/v/new'),
    flags: flagsOf('/v'),
  };
  const claim = { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '64Mi' } } } };
  return {
    ...sees(name, seen, at('/v', mount), volume({ persistentVolumeClaim: { claimName: name } }, securityContext)),
    // The kubelet may ask for the claim before it is allowed to.
    incidental: /^event\.FailedMount$/,
    objects: [object('PersistentVolumeClaim', name, claim)],
  };
}

const withObject = (kind: string, rest: Part, one: Case): Case => ({ ...one, objects: [object(kind, one.name, rest)] });

export const FILES: readonly Case[] = [
  sees('root-file-system', {
    mount: mountOf('/'),
    modes: statOf('/ /tmp /var/tmp /run /root'),
    tmp: mountOf('/tmp'),
    umask: 'umask',
    cwd: 'pwd',
  }),
  sees('mount-table', { points: "findmnt -rn -o TARGET | grep -v '^/sys/fs/cgroup/' | sort" }),
  sees(
    'read-only-root',
    {
      root: writes('/x'),
      tmp: writes('/tmp/x'),
      shm: writes('/dev/shm/x'),
      dev: writes('/dev/x'),
      hosts: 'echo >>/etc/hosts && echo written',
      resolver: 'echo >>/etc/resolv.conf && echo written',
    },
    { securityContext: { readOnlyRootFilesystem: true } },
  ),
  sees('devices', {
    names: 'ls /dev',
    modes: statOf('/dev /dev/null /dev/tty /dev/pts /dev/mqueue /dev/termination-log'),
    size: sizeOf('/dev'),
    mount: mountOf('/dev'),
  }),
  sees('proc-and-sys', {
    proc: mountOf('/proc'),
    sys: mountOf('/sys'),
    sysctls: flagsOf('/proc/sys'),
    keys: 'wc -c </proc/keys',
    firmware: 'ls /sys/firmware',
  }),
  sees('etc-files', {
    modes: statOf('/etc/hosts /etc/hostname /etc/resolv.conf'),
    hostname: 'cat /etc/hostname',
    hosts: 'cat /etc/hosts',
  }),
  sees('shm', {
    size: sizeOf('/dev/shm'),
    mode: statOf('/dev/shm'),
    mount: mountOf('/dev/shm'),
    full: 'head -c 70M /dev/zero >/dev/shm/x',
  }),
  {
    name: 'shm-of-pod',
    spec: {
      initContainers: [shell('echo kept >/dev/shm/x; ipcmk -M 4096 >/dev/null', { name: 'first' })],
      containers: [looking({ file: 'cat /dev/shm/x', segments: 'ipcs -m | grep -c ^0x' })],
    },
  },
  sees(
    'shm-as-volume',
    { size: sizeOf('/dev/shm'), mode: statOf('/dev/shm') },
    at('/dev/shm'),
    volume({ emptyDir: { medium: 'Memory', sizeLimit: '200Mi' } }),
  ),
  sees(
    'empty-dir',
    { root: statOf('/v'), mount: mountOf('/v'), run: 'cp /bin/true /v/ && /v/true && echo ran' },
    at('/v'),
    volume({ emptyDir: {} }),
  ),
  sees(
    'empty-dir-group',
    { root: statOf('/v'), write: writes('/v/new'), created: statOf('/v/new') },
    at('/v'),
    volume({ emptyDir: {} }, { ...USER, fsGroup: 3000 }),
  ),
  sees(
    'empty-dir-memory',
    { root: statOf('/v'), size: sizeOf('/v'), mount: mountOf('/v'), full: 'head -c 9M /dev/zero >/v/x' },
    at('/v'),
    volume({ emptyDir: { medium: 'Memory', sizeLimit: '8Mi' } }),
  ),
  sees(
    'empty-dir-memory-limit',
    { size: sizeOf('/v') },
    { ...at('/v'), resources: { limits: { memory: '96Mi' } } },
    volume({ emptyDir: { medium: 'Memory' } }),
  ),
  sees('mount-point-created', { parents: statOf('/a /a/b') }, at('/a/b/c'), volume({ emptyDir: {} }, USER)),
  sees(
    'working-directory',
    { cwd: 'pwd', created: statOf('/new /new/dir') },
    { workingDir: '/new/dir' },
    { securityContext: USER },
  ),
  onClaim('claim-as-root', {}),
  onClaim('claim-as-user', USER),
  onClaim('claim-with-group', { ...USER, fsGroup: 3000 }),
  onClaim('claim-sub-path', { ...USER, fsGroup: 3000 }, { subPath: 'a/b' }),
  onClaim('claim-sub-path-as-user', USER, { subPath: 'data' }),
  onClaim('claim-read-only', {}, { readOnly: true }),
  withObject('ConfigMap', DATA, sees('config-map', PAYLOAD, at('/v'), volume({ configMap: { name: 'config-map' } }))),
  withObject(
    'ConfigMap',
    DATA,
    sees(
      'config-map-group',
      PAYLOAD,
      at('/v'),
      volume({ configMap: { name: 'config-map-group', defaultMode: 0o400 } }, { ...USER, fsGroup: 3000 }),
    ),
  ),
  withObject(
    'ConfigMap',
    DATA,
    sees(
      'config-map-items',
      { tree: "cd /v/..data; find . -printf '%p %m\\n' | sort", names: 'ls /v' },
      at('/v'),
      volume({ configMap: { name: 'config-map-items', items: [{ key: 'a', path: 'x/y', mode: 0o755 }] } }),
    ),
  ),
  withObject(
    'ConfigMap',
    DATA,
    sees(
      'config-map-sub-path',
      { file: statOf('/etc/a'), write: 'echo >/etc/a' },
      at('/etc/a', { subPath: 'a' }),
      volume({ configMap: { name: 'config-map-sub-path' } }),
    ),
  ),
  withObject('Secret', SECRET, sees('secret', PAYLOAD, at('/v'), volume({ secret: { secretName: 'secret' } }))),
  withObject(
    'Secret',
    SECRET,
    sees(
      'secret-as-user',
      { file: PAYLOAD.file, text: PAYLOAD.text },
      at('/v'),
      volume({ secret: { secretName: 'secret-as-user', defaultMode: 0o600 } }, USER),
    ),
  ),
  sees('optional-source', { names: 'ls /v' }, at('/v'), volume({ configMap: { name: 'none', optional: true } })),
  ...[{}, USER, { ...USER, fsGroup: 3000 }].map((securityContext, index) =>
    sees(
      `token-${['as-root', 'as-user', 'with-group'][index]}`,
      { files: "cd /var/run/secrets/kubernetes.io/serviceaccount; stat -L -c '%n %a %u:%g' *" },
      {},
      { securityContext },
    ),
  ),
  sees(
    'downward-api',
    { labels: 'cat /v/labels', limit: 'cat /v/limit' },
    { ...at('/v'), resources: { limits: { cpu: '250m' } } },
    volume({
      downwardAPI: {
        items: [
          { path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } },
          { path: 'limit', resourceFieldRef: { containerName: 'main', resource: 'limits.cpu' } },
        ],
      },
    }),
  ),
  {
    name: 'layer-is-private',
    spec: {
      volumes: [{ name: 'v', emptyDir: {} }],
      containers: [
        looking({ other: `${soon('[ -e /v/done ]')}; ls /tmp` }, at('/v')),
        shell('touch /tmp/x /v/done', { name: 'other', ...at('/v') }),
      ],
    },
  },
];
