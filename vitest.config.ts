// Choose a suite with `--project NAME`. tests/README.md says what each one covers and needs.
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { plugins } from './tools/vitest-plugins.mjs';

type Settings = NonNullable<TestProjectInlineConfiguration['test']>;

const MINUTE = 60_000;
const timeouts = (test: number, hook: number) => ({ testTimeout: test * MINUTE, hookTimeout: hook * MINUTE });
const atOnce = (count: number) => ({ maxConcurrency: Number(process.env.PERDURE_AT_ONCE ?? count) });
const project = (name: string, include: string[], settings: Settings) => ({
  plugins,
  // Without `css`, Vitest empties the style sheets that reports embed. Projects share transformed modules only if they agree on it.
  test: { name, include, css: true, ...settings },
});

/** The suites that run real programs. Each is a directory of tests/ and a project of the same name. */
const REAL = {
  e2e: { ...timeouts(5, 2), maxWorkers: 1 },
  databases: timeouts(15, 10),
  backups: { ...timeouts(10, 10), ...atOnce(5) },
  // The databases share one cluster, and several run at a time because each mostly waits.
  troubles: { ...timeouts(180, 15), ...atOnce(6), disableConsoleIntercept: true },
  // Chromium, beside real databases.
  page: { ...timeouts(20, 15), ...atOnce(2), maxWorkers: 1, disableConsoleIntercept: true },
  outages: { ...timeouts(60, 15), ...atOnce(3), disableConsoleIntercept: true },
  sequences: { ...timeouts(45, 15), ...atOnce(4), disableConsoleIntercept: true },
  // The servers are installed below TMPDIR, and charts mount their own volumes at /tmp.
  charts: { ...timeouts(30, 15), ...atOnce(2), disableConsoleIntercept: true, env: { TMPDIR: '/var/tmp' } },
  // One file at a time: they power nodes off and remove the operator.
  cluster: { ...timeouts(15, 15), maxWorkers: 1, disableConsoleIntercept: true },
  // The first run compiles Argo CD's libraries.
  gitops: timeouts(2, 60),
  // One VM at a time. Without KVM, everything in it is ten to fifty times slower.
  hosts: {
    ...timeouts(30, 60),
    maxWorkers: 1,
    disableConsoleIntercept: true,
    expect: { poll: { timeout: 10 * MINUTE, interval: 2_000 } },
  },
} satisfies Record<string, Settings>;

/** The parts of those suites that CI runs side by side, as the projects `ci:NAME`. `ci:e2e` is the rest of tests/e2e. */
const CI_PARTS: [name: string, suite: keyof typeof REAL, files: string][] = [
  ['policies', 'e2e', 'data-policies monitoring'],
  ['network', 'e2e', 'egress network-policies'],
  ['volumes', 'e2e', 'backups backup-stores faults snapshots'],
  // Never side by side: a pod with hostPID can read the host's files through a Chromium that runs as root.
  ['ui', 'e2e', 'isolation ui'],
  ['databases', 'databases', 'backup-format-1 connection ledger-store migrate mysql-dump next-start postgresql postgresql-failover postgresql-scripts privileges redis restarts rotate-beside-backup source-budget values witness'],
  ['backups', 'backups', 'volumes schedule protect'],
  ['restores', 'backups', 'in-place isolation snapshot-limits format-3'],
];
/** Only `npm run verify` runs these. */
const E2E_NOT_IN_CI = 'tests/e2e/{clients,drill,drill-kills,images,install,kubectl,labs,machine,other-users,platforms,postgres-drain,recorded,throwaway,user-namespace}.test.ts';
const ciParts = CI_PARTS.map(([name, suite, files]) => {
  const include = files.split(' ').map((file) => `tests/${suite}/${file}.test.ts`);
  return project(`ci:${name}`, include, REAL[suite]);
});

/** Most functions do not run for long enough in a test to repay their optimization. Only Node.js 20 has this flag. */
const OPTIMIZE_LATER = process.versions.node.startsWith('20.') ? ['--interrupt-budget=1000000'] : [];
const UNIT = {
  ...timeouts(3, 3),
  expect: { poll: { timeout: 30_000 } },
  // Simulated clusters make much short-lived garbage. These flags save about a sixth of their CPU time.
  execArgv: ['--single-threaded-gc', '--min-semi-space-size=64', '--max-semi-space-size=64', '--heap-growing-percent=200', '--no-allocation-site-pretenuring', ...OPTIMIZE_LATER],
};
/** Files that take more than about five seconds. CI runs them, and a plain `npm test` does not. */
const SLOW = [
  'src/cli/{simulate,why}.test.ts',
  'src/operations/{backup/stores/restic-store,changes/volumes/copy,operator/run,policy/unknown}.test.ts',
  'src/simulator/{model/model,what-if/data/simulation,what-if/run}.test.ts',
  'tests/api/bad-input.test.ts',
  'tests/controllers/self-fencing-seeds.test.ts',
  'tests/data/{analysis,guard,monitor,rollout}.test.ts',
  'tests/docs/manual.test.ts',
  'tests/fixes/{nodes,pods,sets}.test.ts',
  'tests/operations/{backup-helper-pods,backup-simulated,changes,direct-transfer,protect-ownership,recover}.test.ts',
  'tests/operations/{rotate,s3-store,stops,succession,volume-swap}.test.ts',
  'tests/packaging/libraries.test.ts',
  'tests/promise/{backup-format-3,backup-mariadb,records}.test.ts',
  'tests/retention/*.test.ts',
  'tests/source/custody-types.test.ts',
  'tests/store/store-crash.test.ts',
  'tests/tooling/{ci,verify}.test.ts',
];
/** Tests that use the host's network, mounts or cgroups, and so run one at a time. */
const MACHINE = [
  'src/{cluster,proxy,node/images,node/runtimes/process}/**/*.test.ts',
  'tests/{node,store}/*.test.ts',
  'tests/promise/surface.test.ts',
];
/** Tests that mock modules or profiles, or change the output or the environment of their process. The others share workers. */
const OWN_PROCESS = [
  'src/operations/{backup/restore/check-members,backup/restore/safety-copy,protect/undo}.test.ts',
  'src/cli/**/*.test.ts',
  'src/store/backends/leave.test.ts',
  'tests/operations/{dead-command,dead-restore,log-measurement,migrate}.test.ts',
  'tests/{packaging/assemble-image,promise/command-line,promise/records-migrations}.test.ts',
];
const NOT_UNIT = [...SLOW, `tests/{${Object.keys(REAL)}}/**`, '**/node_modules/**'];

/** These must pass with every reason's message replaced by its code, except for tests with "wording" in their name. */
const BEHAVIOUR = [
  'src/operations/{check,databases,members,operator,policy}/**/*.test.ts',
  'src/simulator/what-if/data/*.test.ts',
  'src/simulator/run/run-seed.test.ts',
  'tests/{data,fixes,scenarios}/*.test.ts',
  'tests/operations/backup-simulated.test.ts',
  'tests/source/render-codes.test.ts',
];

export default defineConfig({
  test: {
    // What runs without --project.
    project: ['unit:*', 'slow'],
    // Without it, every run spends about ten seconds per project on transforming the source.
    experimental: { fsModuleCache: true },
    maxWorkers: Math.max(2, availableParallelism() - 1),
    projects: [
      project('unit:pure', ['{src,tests,examples}/**/*.test.ts'], {
        ...UNIT,
        exclude: [...NOT_UNIT, ...MACHINE, ...OWN_PROCESS],
        isolate: false,
      }),
      project('unit:process', OWN_PROCESS, { ...UNIT, exclude: [...NOT_UNIT, ...MACHINE] }),
      project('unit:machine', MACHINE, { ...UNIT, exclude: NOT_UNIT, maxWorkers: 1 }),
      // These are CPU-bound, and get only a small share of a core in CI.
      project('slow', SLOW, { ...UNIT, ...timeouts(15, 5) }),
      project('reasons', BEHAVIOUR, {
        ...UNIT,
        isolate: false,
        alias: [{ find: /^\.\/render\.ts$/, replacement: join(import.meta.dirname, 'tests/source/render-codes.ts') }],
        provide: { renderCodes: true },
      }),
      ...Object.entries(REAL).map(([name, settings]) => project(name, [`tests/${name}/**/*.test.ts`], settings)),
      project('bench', ['bench/**/*.test.ts'], { ...timeouts(30, 5), disableConsoleIntercept: true }),
      ...ciParts,
      project('ci:e2e', ['tests/e2e/**/*.test.ts'], { ...REAL.e2e, exclude: [E2E_NOT_IN_CI, ...ciParts.flatMap(({ test }) => test.include)] }),
    ],
  },
});
