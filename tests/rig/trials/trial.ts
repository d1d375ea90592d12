// The trial that every profile passes on its real server. PERDURE_TRIAL=short runs only the start, the facts and the refusal.
// PERDURE_TRIAL=no-policy runs the operations without a DataPolicy, and prints what happened.
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { PROFILES } from '../../../src/operations/databases/index.ts';
import { fingerprintOf } from '../../../tools/profile-fingerprint.mjs';
import { type Cluster, imagesFile, kubectl, startCluster } from '../cluster.ts';
import { readManifests } from '../database.ts';
import type { Excuses } from '../harsh.ts';
import { observationCost } from '../host/cpu.ts';
import { KEPT } from '../images/releases.ts';
import { install } from '../install.ts';
import { root } from '../paths.ts';
import { soon } from '../soon.ts';
import { succeeds } from '../waiting.ts';
import type { WriterClient } from '../writer.ts';
import { writeResult, writeShortResult } from './result.ts';
import { PATIENCE_MS, TrialSet } from './trial-set.ts';

type Hook<T = unknown> = (trial: TrialSet) => Promise<T>;

export interface Trial {
  readonly profile: string;
  /** Names a further trial of the profile, such as one of another version. Only its full form is recorded. */
  readonly variant?: string;
  /** Under src/operations/databases. */
  readonly folder: string;
  /** The DataPolicy's name, and the pods' label `app.kubernetes.io/name`. Default: the profile. */
  readonly name?: string;
  /** The StatefulSet that is drained and scaled. Default: `name`. */
  readonly set?: string;
  /** Entries of an images.yaml; see `imageOf`. The trial is skipped if one is null. */
  readonly images: readonly (object | null)[];
  /** Paths of YAML files. Default: examples/NAME/NAME.yaml. */
  readonly manifests?: readonly string[];
  /** Changes an object of the manifests in place, for example to set a smaller heap. */
  readonly adapt?: (object) => void;
  /** Runs before the manifests are applied: imports images, or creates Secrets. */
  readonly beforeApply?: (cluster: Cluster) => Promise<unknown>;
  readonly excuses?: Excuses;
  /** The `version` fact of every member. */
  readonly version: string;
  /** The rolling update goes to this image. Default: it restarts the members with the same one. */
  readonly upgrade?: { readonly image: string; readonly version: string };
  /** An older tag, which the downgrade barrier must refuse. It need not exist. Omit it if the profile reports no format. */
  readonly olderImage?: string;
  readonly client: WriterClient;
  /** Runs once the set is healthy, before any write: creates topics, indices or queues. */
  readonly prepare?: Hook;
  /** Further assertions on the members' facts. */
  readonly facts?: (members) => void;
  readonly unsafe: {
    /** Makes a state in which a member must not stop, and returns that pod's name once the state holds. */
    readonly make: Hook<string>;
    /** The database's own reason, if it gives verdicts. */
    readonly code?: string;
    /** The engine's reason. Default: `StopUnsafe`. */
    readonly gate?: string;
    readonly undo: Hook;
  };
  /** Runs before the two scale-downs, for example to add a member and give it data. */
  readonly beforeScaleDown?: Hook;
  /** Whether a running drain has moved enough to be taken back. Default: as soon as it has begun. */
  readonly halfway?: Hook<boolean>;
  /** Asserts that the member is a full member again. */
  readonly afterTakeBack?: Hook;
  /** Asserts that the database has forgotten the member. */
  readonly afterScaleDown?: Hook;
  /** Further tests by title, which run last and only in a full trial. The writer has stopped by then. */
  readonly extra?: Readonly<Record<string, Hook>>;
  /** Further entries for `tested` in the result, which `extra` proves. */
  readonly alsoTested?: readonly string[];
}

const MODE = process.env.PERDURE_TRIAL || 'full';
if (!['full', 'short', 'no-policy'].includes(MODE))
  throw new Error(`PERDURE_TRIAL is ${MODE}; use full, short or no-policy`);

/** An entry of images.yaml that runs a release's program, with `fields` such as `env`, `args` or `user`. */
export const imageOf = (match: string, program: string | null, fields: object = {}) =>
  program === null ? null : { match, command: [program], path: [dirname(program)], expose: [KEPT], ...fields };

export async function startTrial(
  trial: Pick<Trial, 'profile' | 'name' | 'set' | 'manifests' | 'images' | 'adapt' | 'beforeApply' | 'excuses'>,
  flags: readonly string[] = [],
): Promise<TrialSet> {
  const { profile, name = profile, set = name, manifests = [join(root, 'examples', name, `${name}.yaml`)] } = trial;
  const images = imagesFile(`trial-${name}`, trial.images);
  const items = manifests.flatMap(readManifests).filter(({ kind }) => kind !== 'DataPolicy' || MODE !== 'no-policy');
  for (const object of items) {
    if (object.kind === 'DataPolicy')
      object.spec = { ...object.spec, observeSeconds: 2, rollout: { ...object.spec?.rollout, soakSeconds: 2 } };
    trial.adapt?.(object);
  }
  const cluster = await startCluster({ images, excuses: trial.excuses, flags });
  try {
    await trial.beforeApply?.(cluster);
    await install(cluster.kube, items, trial.excuses);
    return await TrialSet.of(cluster, name, set, MODE !== 'no-policy');
  } catch (error) {
    await cluster.remove();
    throw error;
  }
}

const profileOf = ({ profile }: Pick<Trial, 'profile'>) => PROFILES.find(({ name }) => name === profile);

/** Each starts a disruption and returns; the caller waits for the set to settle. */
const operations = (trial: Trial): Record<string, [title: string, run: Hook]> => ({
  rollout: [
    'a rolling update',
    async (t) => {
      for (const { metadata, spec } of await t.sets())
        if (spec.template.metadata.labels['app.kubernetes.io/name'] !== t.db.name) continue;
        else if (trial.upgrade) expect(await t.setImage(trial.upgrade.image, metadata.name)).toEqual([]);
        else await t.kube.ok(['rollout', 'restart', `sts/${metadata.name}`]);
    },
  ],
  drain: [
    'a node drain',
    async (t) => {
      const members = (await t.facts()).members.filter(({ name }) => name.replace(/-\d+$/, '') === t.set);
      const { name } = members.find(({ role }) => role === 'leader') ?? members[0];
      const { spec } = await t.kube.json(['get', 'pod', name]);
      // Volumes stay with their node, so a second member on it could never be evicted.
      const selector = `--pod-selector=statefulset.kubernetes.io/pod-name=${name}`;
      await t.kube
        .ok(['drain', spec.nodeName, selector, '--delete-emptydir-data'], { timeoutMs: PATIENCE_MS })
        .finally(() => t.kube.ok(['uncordon', spec.nodeName]));
      await soon(async () => (await t.db.pods()).map(({ metadata }) => metadata.name)).toContain(name);
    },
  ],
  'scale-down-undo': [
    'a scale-down that is taken back halfway',
    async (t) => {
      await trial.beforeScaleDown?.(t);
      await t.settled();
      const replicas = await t.replicas();
      const [member, pods] = [`${t.set}-${replicas - 1}`, (await t.db.pods()).length];
      await t.scale(replicas - 1);
      let isTooLate = false;
      const isHalfway = async () => {
        if (!t.hasPolicy || !profileOf(trial).driver?.actions?.drain) return (await t.db.pods()).length < pods;
        const { action, message } = await t.db.status();
        isTooLate = (await t.db.pods()).length < pods;
        return (
          isTooLate || (action?.name === 'drain' && ((await trial.halfway?.(t)) ?? true)) || `${member}: ${message}`
        );
      };
      await expect.poll(isHalfway, { timeout: PATIENCE_MS / 2, interval: 250 }).toBe(true);
      expect(isTooLate, `${member} was removed before its drain was seen halfway`).toBe(false);
      await t.scale(replicas);
    },
  ],
  'scale-down': ['a scale-down by one', async (t) => t.scale((await t.replicas()) - 1)],
});

async function reportWithoutPolicy(t: TrialSet, title: string, run: Hook) {
  const completed = await succeeds(run(t));
  const recovered = await succeeds(t.settled(240_000));
  const writable = await succeeds(t.writer.advances(60_000));
  const lost = await t.writer.lost().then(
    ({ length }) => length,
    ({ message }) => `unreadable: ${message}`,
  );
  const totals = await t.writer.totals();
  console.log(`no policy, after ${title}:`, JSON.stringify({ completed, recovered, writable, lost, ...totals }));
}

async function printCost(t: TrialSet, profile: string) {
  if (t.cluster.pid === undefined) return;
  const { idleSeconds = 60 } = profileOf({ profile });
  const { netMs, grossMs } = await observationCost(t.cluster.pid, () => t.facts());
  const percent = (ms: number) => `${(ms / idleSeconds / 10).toFixed(2)} % of a core`;
  console.log(
    `${profile}: one observation of ${(await t.db.pods()).length} members every ${idleSeconds} s costs ${netMs} ms of CPU,`,
    `${percent(netMs)} (${percent(grossMs)} with the servers' idle work and probes meanwhile)`,
  );
}

async function printState(t: TrialSet) {
  if (t.hasPolicy) console.log(await t.db.message(), (await t.db.timeline()).map(({ says }) => says).slice(-20));
  console.log(JSON.stringify(await t.facts()), await t.kube.ok(['get', 'pods', '-o', 'wide']));
  const selector = `--selector=app.kubernetes.io/name=${t.db.name}`;
  console.log((await t.kube.try(['logs', selector, '--prefix', '--tail=15'])).stdout);
}

/** Defines the tests of one profile. After a full trial without a failure, it writes tests/databases/results/PROFILE.json. */
export function describeTrial(trial: Trial): void {
  const { profile, variant, folder, unsafe } = trial;
  describe.skipIf(!kubectl || trial.images.includes(null))(`profile ${profile} on ${trial.version}`, () => {
    const fingerprint = fingerprintOf(folder);
    const tested: string[] = [];
    let [t, pending, failed, test] = [undefined as TrialSet, 0, false, ''];

    /** Each test builds on the state that the one before it left, so a failure skips the rest. */
    function step(title: string, proves: readonly string[], run: () => Promise<unknown>) {
      pending++;
      it(title, { timeout: 2 * PATIENCE_MS }, async ({ task, skip }) => {
        if (failed) skip();
        failed = true;
        await run().catch(async (error) => {
          await printState(t).catch(console.log);
          throw error;
        });
        [failed, test] = [false, basename(task.file.filepath)];
        pending--;
        tested.push(...proves);
      });
    }
    const expectVersion = async (version: string) =>
      expect(new Set((await t.facts()).members.map((member) => member.version))).toEqual(new Set([version]));

    beforeAll(async () => {
      t = await startTrial(trial);
    });
    afterAll(async () => {
      await t?.cluster.remove();
      if (MODE === 'short' && pending === 0 && !variant) writeShortResult(profile, fingerprint);
      if (MODE !== 'full' || pending > 0) return;
      const versions = [trial.version, ...(trial.upgrade ? [trial.upgrade.version] : [])];
      writeResult(
        { profile, variant, folder, versions, tested: [...tested, ...(trial.alsoTested ?? [])] },
        test,
        fingerprint,
      );
    });

    step('starts, and why shows the facts of its members', ['facts'], async () => {
      await t.settled();
      await trial.prepare?.(t);
      await t.settled();
      const facts = await t.facts();
      expect(facts.profile).toBe(profile);
      await expectVersion(trial.version);
      // Without a policy, `why` shows the members of one StatefulSet.
      if (MODE !== 'no-policy') trial.facts?.(facts.members);
    });

    if (MODE !== 'no-policy')
      step(`refuses an unsafe eviction with ${unsafe.code ?? unsafe.gate}`, ['refusal'], async () => {
        const causes = await t.evict(await unsafe.make(t));
        expect(causes).toEqual(['DataPolicy', unsafe.gate ?? 'StopUnsafe', ...(unsafe.code ? [unsafe.code] : [])]);
        await unsafe.undo(t);
        await t.settled();
      });
    if (MODE === 'short') return;

    // Not earlier: the facts have exact positions, and a lag would hide the profile's own reason for the refusal.
    step('takes writes', [], () => t.writer.start(trial.client));
    const after: Record<string, Hook | undefined> = {
      rollout: () => expectVersion(trial.upgrade?.version ?? trial.version),
      'scale-down-undo': trial.afterTakeBack,
      'scale-down': trial.afterScaleDown,
    };
    for (const [operation, [title, run]] of Object.entries(operations(trial))) {
      if (MODE === 'no-policy') {
        step(`reports what happens in ${title}`, [], () => reportWithoutPolicy(t, title, run));
        continue;
      }
      step(`loses no acknowledged write in ${title}`, [operation], async () => {
        await run(t);
        await t.settled();
        await after[operation]?.(t);
        await t.writer.advances();
        await soon(t.writer.lost, 120_000).toEqual([]);
        console.log(`${profile}, none lost after ${title}:`, JSON.stringify(await t.writer.totals()));
      });
    }
    if (MODE === 'no-policy') return;

    if (trial.olderImage !== undefined)
      step('refuses an image that is older than the data', ['downgrade-barrier'], async () => {
        const hasRun = trial.olderImage.endsWith(`:${trial.version}`);
        const reason = hasRun ? 'ImageFormatMismatch' : 'ImageOlderThanData';
        expect((await t.setImage(trial.olderImage)).slice(0, 2)).toEqual(['DataPolicy', reason]);
      });
    step('prints the CPU cost of an observation', [], async () => {
      await t.writer.stop();
      await soon(() => t.kube.ok(['get', 'pod', 'writer', '--ignore-not-found'])).toBe('');
      await printCost(t, profile);
    });
    for (const [title, run] of Object.entries(trial.extra ?? {})) step(title, [], () => run(t));
  });
}
