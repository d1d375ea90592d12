import { execFile, spawn } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { resources, startCluster } from '../../src/testing/index.ts';
import { BLOCKS, isGuide, isQuick, linesOf, whySkipped } from '../docs/commands.ts';
import { PERDURE_BIN } from '../rig/cli.ts';
import { saved, tar } from '../rig/images/layers.ts';
import { newestKubectl } from '../rig/kubectl.ts';
import { root } from '../rig/paths.ts';
import { has } from '../rig/process.ts';
import { S3, s3Lacks } from '../rig/servers/s3.ts';

const run = promisify(execFile);
const kubectl = newestKubectl();

/** The shell blocks of the guides, as a reader would paste them; objects are applied. tutorials.test.ts runs the tutorials. */
const snippets = BLOCKS.filter(({ page }) => isGuide(page)).flatMap((block) => {
  const { page, language, text } = block;
  if (language === 'sh') return { page, text };
  // A workflow: what its steps run.
  if (/^jobs:/.test(text)) return { page, text: linesOf(block).join('\n') };
  if (language !== 'yaml')
    return linesOf(block)
      .filter(isQuick)
      .map((line) => ({ page, text: line }));
  // A StatefulSet would collide with the one that other pages use, so the server only validates it.
  const flags = /^kind: StatefulSet$/m.test(text) ? ' --dry-run=server -n kube-public' : '';
  return /^apiVersion:/.test(text) ? { page, text: `kubectl apply${flags} -f - <<'YAML'\n${text}YAML` } : [];
});

/** `npm start` comes first here, `npm test` is the suite beside this one, and `install.test.ts` installs. */
const ELSEWHERE = /^npm (start|test|install)\b/;

/** What a reader fills in, and what is somewhere else on this machine. */
const PLACES: readonly (readonly [RegExp, string])[] = [
  [
    /^perdure up .*?(?= #|$)/gm,
    '$& --detach --port 0 --data-dir ~/another && perdure reset --yes --data-dir ~/another',
  ],
  [/\/backups\/db-\d+t\d+z/g, '$(ls -d ~/backups/db-* | tail -n 1)'],
  [/ \/backups\b/g, ' ~/backups'],
  // The example's database has no log that could reach a time.
  [/--at \S+/g, '--at $(date -u +%FT%TZ) --accept other-data'],
  [/^export AWS_.*/gm, ''],
  [/--context production/g, '--context prod'],
  // These need a backup of the present database, and the newest one of the earlier pages is encrypted or was restored.
  [/^perdure (restore ~\/backups\/db|backup .* --prune-only)$/gm, 'perdure backup sts/db ~/backups\n$&'],
  // A set that is there is never written over.
  [/^perdure restore (?!.*--(?:test|dry-run)).*?(-n \w+)?(?= *#|$)/gm, 'kubectl delete sts/db pvc/data-db-0 $1 && $&'],
];

/** What the pages speak of. */
const DB = (namespace: string): string => `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: ${namespace}}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: db, image: 'example/ledger-store:2.8.1', volumeMounts: [{name: data, mountPath: /var/lib/ledger-store}]}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
`;

const FAST = `
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: fast}
provisioner: perdure.dev/local
volumeBindingMode: WaitForFirstConsumer
`;

describe.skipIf(kubectl === undefined)('commands of the manual', () => {
  const home = mkdtempSync(join(tmpdir(), 'perdure-manual-'));
  const env = {
    ...{ PATH: `${join(home, 'bin')}:${process.env.PATH}`, HOME: home, NO_COLOR: '1', KUBECONFIG: '' },
    CHECKOUT: root,
    npm_config_prefix: join(home, 'global'),
  };
  let s3: S3 | undefined;
  const shell = (text: string): Promise<{ stdout: string; stderr: string }> =>
    run('bash', ['-e', '-o', 'pipefail', '-c', text], { cwd: home, env, timeout: 240_000, maxBuffer: 2 ** 26 });

  beforeAll(async () => {
    mkdirSync(join(home, 'bin'));
    const program = (name: string, text: string): void => {
      writeFileSync(join(home, 'bin', name), `#!/bin/sh\n${text}\n`);
      chmodSync(join(home, 'bin', name), 0o755);
    };
    program('perdure', `exec '${process.execPath}' '${PERDURE_BIN}' "$@"`);
    program('kubectl', `exec '${kubectl!.path}' "$@"`);
    program('docker', `cat '${join(home, 'image.tar')}'`);
    program('sudo', 'exec "$@"');
    // The machine stays as it is.
    for (const name of ['apt', 'usermod']) program(name, 'exit 0');
    program('debootstrap', 'for root; do :; done; mkdir "$root" && echo bookworm > "$root/release"');
    program('go', 'exec "$KUBEBUILDER_ASSETS/kube-apiserver" --help');
    mkdirSync(join(home, 'build'));
    writeFileSync(join(home, 'build/server'), 'a program');
    const layer = tar([{ name: 'app', data: 'a program' }]);
    writeFileSync(join(home, 'image.tar'), saved(['my/app:1'], { layers: [layer] }));
    symlinkSync(join(root, 'examples'), join(home, 'examples'));
    mkdirSync(join(home, 'global/lib/node_modules'), { recursive: true });
    symlinkSync(root, join(home, 'global/lib/node_modules/perdure'));
    mkdirSync(join(home, 'manifests'));
    for (const [from, to] of [
      ['web.yaml', 'manifests/web.yaml'],
      ['lose-zone.yaml', 'lose-zone.yaml'],
    ])
      copyFileSync(join(root, 'examples/what-if', from!), join(home, to!));
    if (s3Lacks === null) s3 = await S3.start();
    Object.assign(env, s3?.env);
    await shell('npm --prefix "$CHECKOUT" start -- --detach --nodes 3');
    writeFileSync(join(home, 'db.yaml'), ['default', 'shop'].map(DB).join('---'));
    writeFileSync(join(home, 'new.yaml'), DB('default').replace('spec:', 'spec:\n  podManagementPolicy: Parallel'));
    writeFileSync(join(home, 'fast.yaml'), FAST);
    await shell(`
      export KUBECONFIG=~/.local/share/perdure/kubeconfig
      kubectl config set-context prod --cluster="$(kubectl config view -o jsonpath='{.contexts[0].context.cluster}')" \\
        --user="$(kubectl config view -o jsonpath='{.contexts[0].context.user}')"
      kubectl create namespace shop
      kubectl -n shop create deployment api --image registry.k8s.io/pause
      kubectl apply -f db.yaml -f fast.yaml`);
  });
  afterAll(async () => {
    s3?.stop();
    await shell('perdure reset --yes').catch(() => undefined);
    rmSync(home, { recursive: true, force: true });
  });

  it.for(snippets)('$page: $text', async ({ page, text }, { skip }) => {
    const reason = whySkipped({ page, text });
    skip(reason !== undefined, reason);
    skip(text.includes('s3://') && s3Lacks !== null, `S3 ${s3Lacks}`);
    skip(text.includes('age-keygen') && !has('age-keygen'), 'age is not installed');
    const lines = PLACES.reduce((all, [what, here]) => all.replace(what, here), text)
      .split('\n')
      .filter((line) => !ELSEWHERE.test(line))
      // Exit code 2 reports a problem in the workload, which is what these examples show.
      .map((line) => (/^perdure (simulate|check) /.test(line) ? `${line} || [ $? = 2 ]` : line));
    await shell(`export KUBECONFIG=~/.local/share/perdure/kubeconfig\n${lines.join('\n')}`);
    // A policy must not hold back the commands of later pages.
    if (text.includes('datapolicy/'))
      await shell('KUBECONFIG=$HOME/.local/share/perdure/kubeconfig kubectl delete datapolicies --all');
    expect(lines.length).toBeGreaterThan(0);
  });

  it.skipIf(!has('python3'))('docs/testing.md: an operator in another program', async () => {
    const body = /^const cluster = await startCluster\(.*listen: true[\s\S]*?(?=^```)/m.exec(
      readFileSync(join(root, 'docs/testing.md'), 'utf8'),
    )![0];
    // The whole work of this operator: a set, and what its user would do when a machine is lost.
    const set = DB('default').replaceAll('db', 'queue');
    writeFileSync(
      join(home, 'queue.yaml'),
      set.slice(0, set.indexOf('  volumeClaimTemplates')).replace(/, volumeMounts: .*\]/, '}]'),
    );
    writeFileSync(
      join(home, 'operator.py'),
      `import subprocess, time
for line in (
    "kubectl apply -f queue.yaml",
    "kubectl wait node/node-2 --for=condition=Ready=Unknown --timeout=1h",
    "kubectl taint node node-2 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute",
):
    subprocess.run(line.split())
time.sleep(600)
`,
    );
    const AsyncFunction = (async () => {}).constructor as new (
      ...all: string[]
    ) => (...all: unknown[]) => Promise<void>;
    const given = {
      startCluster,
      writeFileSync,
      kubeconfig: join(home, 'kubeconfig'),
      process: { env },
      spawn: (program: string, args: string[], options: object) => spawn(program, args, { ...options, cwd: home }),
      PODS: { ...resources.PODS, namespace: 'default' },
    };
    await new AsyncFunction(...Object.keys(given), body)(...Object.values(given));
  });
});
