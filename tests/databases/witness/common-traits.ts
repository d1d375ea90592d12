import type { Setup } from './setup.ts';

const ODD_STRINGS = [
  ...[
    'yes',
    'no',
    'on',
    'off',
    'y',
    'N',
    'null',
    '~',
    'true',
    '1_000',
    '0777',
    '0o17',
    '0x1f',
    '1e3',
    '.inf',
    '12:30:45',
  ],
  ...[
    '2026-01-15',
    '<<',
    '=',
    '',
    ' padded ',
    '- a',
    'a: b',
    '# c',
    '*d',
    '!e',
    '---\n...\n',
    'tab\t\r\n',
    '\u0085\u2028é😀',
  ],
];

export function runAsNonRoot({ pod, container }: Setup): void {
  pod.securityContext = { runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, fsGroup: 999 };
  container.securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };
}

export function readOnlyRoot(setup: Setup): void {
  runAsNonRoot(setup);
  setup.container.securityContext.readOnlyRootFilesystem = true;
}

/** An init container that runs a script in the database's image, with the database's mounts. */
function initContainer({ pod, container }: Setup, name: string, script: string, more = {}): void {
  const { image, volumeMounts } = container;
  pod.initContainers.push({ name, image, command: ['sh', '-ec', script], volumeMounts, ...more });
}

/** Runs a script as root before each start, as users do whose volumes belong to root. */
export function prepareVolumes(setup: Setup, script: string): void {
  const securityContext = { runAsUser: 0, runAsNonRoot: false };
  initContainer(setup, `prepare-${setup.pod.initContainers.length}`, script, { securityContext });
}

export const userland = {
  busybox(setup: Setup) {
    setup.container.image += '-alpine';
  },
};

export const security = {
  'non-root': runAsNonRoot,
  'read-only-root'(setup: Setup) {
    readOnlyRoot(setup);
    setup.mount('tmp', '/tmp', { emptyDir: {} });
    setup.notSaved.push('volume tmp');
  },
};

export const storage = {
  'existing-claim'(setup: Setup) {
    setup.dataVolume = 'existingClaim';
  },
  'sub-path'(setup: Setup) {
    setup.dataMount.subPath = 'nested/db';
    setup.notSaved.push('subPath');
  },
  'empty-dir'(setup: Setup) {
    setup.dataVolume = 'emptyDir';
    setup.restarted = false;
  },
};

export const extras = {
  'extra-claims'(setup: Setup) {
    setup.claimTemplate('uploads', '/uploads');
    setup.mount('reports', '/reports', setup.existingClaim('reports'));
    initContainer(setup, 'files', 'date >> /uploads/starts; date >> /reports/starts');
    setup.startLogs.push([setup.container.name, '/uploads/starts'], [setup.container.name, '/reports/starts']);
  },
  'sidecar-with-claim'(setup: Setup) {
    const script = 'date >> /audit/starts; trap exit TERM INT; sleep 100000 & wait';
    const sidecar = { name: 'audit', image: setup.container.image, command: ['sh', '-c', script], volumeMounts: [] };
    setup.pod.containers.push(sidecar);
    setup.claimTemplate('audit-trail', '/audit', sidecar);
    setup.startLogs.push(['audit', '/audit/starts']);
  },
  'init-container'(setup: Setup) {
    prepareVolumes(setup, `chown -R 999:999 ${setup.dataMount.mountPath}`);
  },
  'odd-strings'(setup: Setup) {
    for (const [i, value] of ODD_STRINGS.entries()) setup.env(`ODD_${i}`, value);
    const keys = ODD_STRINGS.filter((text) => /^[\w.-]+$/.test(text));
    setup.mountConfigMap('odd', '/odd', Object.fromEntries(keys.map((key, i) => [key, ODD_STRINGS.at(-1 - i)])));
  },
};

export const procedure = {
  encrypted(setup: Setup) {
    setup.encrypted = true;
  },
  'other-namespace'(setup: Setup) {
    setup.moved = true;
  },
  'restore-test'(setup: Setup) {
    setup.tested = true;
  },
};

export const refusals = {
  'no-volume'(setup: Setup) {
    setup.dataVolume = 'none';
    setup.refused = /(not on|on no) .*volume/i;
  },
};
