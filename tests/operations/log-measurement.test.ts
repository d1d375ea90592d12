// A log run stores its piece before it measures the source, and does not repeat a measurement that has failed.
import { expect, it, onTestFinished } from 'vitest';
import { findBackup } from '../../src/operations/backup/restore/find.ts';
import { logAfter } from '../../src/operations/backup/stored-log.ts';
import { pause } from '../../src/operations/base/context.ts';
import { backup, backupLog } from '../../src/operations/index.ts';
import { keyFileWith } from '../rig/backups/keys.ts';
import { peek } from '../sequences/containers.ts';
import { NAMESPACE as namespace } from '../sequences/database.ts';
import { Process } from '../sequences/process.ts';
import { Scene } from '../sequences/scene.ts';

/** What happens when a run measures. */
interface Trouble {
  readonly isKilled?: boolean;
  readonly isStalled?: boolean;
  readonly counts?: string;
  /** How long the survey before each piece takes. */
  readonly surveyMs?: number;
  /** The size that the survey finds. */
  readonly bytes?: number;
}

/** Runs `play` beside a small database that has a backup. */
async function withDatabase(keyFile: string | undefined, play): Promise<void> {
  const scene = await Scene.start(1, { engine: 'postgresql', replicas: 1, hasLog: true });
  onTestFinished(() => scene.stop());
  const { store, containers, database, world } = scene;
  const options = { namespace, name: 'db', store, keyFile };
  const answer = containers.profileCommand.bind(containers);
  const exec = containers.exec.bind(containers);
  const begin = store.begin.bind(store);
  async function run(operation, { isKilled, isStalled, counts, surveyMs, bytes }: Trouble = {}) {
    const process = new Process(scene, { command: 'log' });
    let isCounted = false;
    containers.profileCommand = (pod, words, ...rest) => {
      isCounted ||= words[0] === 'count';
      if (isCounted && isKilled) process.kill();
      if (bytes && words[0] === 'survey') return `${answer(pod, words, ...rest)}\nbytes\t${bytes}\n`;
      return (isCounted && counts) || answer(pod, words, ...rest);
    };
    containers.exec = async (target, streams, ...rest) => {
      const isSurvey = `${target.command} ${streams?.input?.readableLength ? peek(streams.input) : ''}`.includes(
        'survey',
      );
      if (surveyMs && isSurvey) await pause({ clock: world.clock, signal: streams.signal }, surveyMs);
      return exec(target, streams, ...rest);
    };
    store.begin = async (name) => {
      const draft = await begin(name);
      const finish = async (text: string): Promise<void> => {
        await draft.finish(text);
        if (isStalled) process.hang = { place: 'member' };
      };
      return { ...draft, finish };
    };
    database.write();
    await scene.pass(2000);
    return { ...(await process.run((context) => operation(options, context))), isCounted };
  }
  async function pieces() {
    const { stored } = await findBackup({ backup: { store, name: 'db' }, namespace, keyFile }, world);
    return (await logAfter(stored, keyFile)).map(({ backup: { status } }) => status);
  }
  await world.clock.settle(
    scene
      .install()
      .then(() => run(backup))
      .then(() => play({ run, pieces, store })),
  );
}

it.each([undefined, keyFileWith(0)])('gives a restore the measurement of the last piece, with the key %s', (keyFile) =>
  withDatabase(keyFile, async ({ run, pieces, store }) => {
    for (const _ of [1, 2]) expect(await run(backupLog)).toMatchObject({ isCounted: true, result: { warnings: [] } });
    expect(await pieces()).toMatchObject([{}, { contents: { objects: [{ name: 'rows' }] } }]);
    const [path, text] = [...store.files].findLast(([each]) => each.endsWith('measurement'));
    expect(String(text).includes('"rows"')).toBe(keyFile === undefined);
    store.files.set(path, text.subarray(1));
    expect((await pieces()).map(({ contents }) => contents)).toEqual([undefined, undefined]);
  }));

it('has stored its piece if it is killed while it measures, and then leaves the source alone', () =>
  withDatabase(undefined, async ({ run, pieces }) => {
    await run(backupLog, { isKilled: true });
    expect(await pieces()).toHaveLength(1);
    expect(await run(backupLog)).toMatchObject({ status: 'completed', isCounted: false });
  }));

it.each([
  ['stalls', { isStalled: true }, 'it took more than 20 s'],
  ['meets a lock', { counts: 'rows\t-\t0\tunread\n' }, '1 table could not be read'],
])('says so if the measurement %s, and tries again only after a backup', (_, trouble, why) =>
  withDatabase(undefined, async ({ run, pieces }) => {
    expect((await run(backupLog, trouble)).result.warnings).toEqual([expect.stringContaining(why)]);
    expect(await pieces()).toHaveLength(1);
    for (const _ of [1, 2]) expect(await run(backupLog)).toMatchObject({ status: 'completed', isCounted: false });
    await run(backup);
    expect(await run(backupLog)).toMatchObject({ isCounted: true });
  }));

it.each([
  [true, 30_000],
  [undefined, 5500],
])('stores a piece first if a measurement is slow to begin; asked for: %s', (measure, surveyMs) =>
  withDatabase(undefined, async ({ run, pieces }) => {
    const measured = (options, context) => backupLog({ ...options, measure }, context);
    expect((await run(measured, { surveyMs })).result.warnings).toEqual([]);
    expect((await pieces()).map(({ contents }) => contents?.objectCount)).toEqual([undefined, 1]);
  }));

it('measures a database that has just outgrown the limit only if it is asked to', () =>
  withDatabase(undefined, async ({ run }) => {
    const bytes = 257 * 2 ** 20;
    expect(await run(backupLog, { bytes: 2 ** 20 })).toMatchObject({ isCounted: true });
    expect(await run(backupLog, { bytes })).toMatchObject({ isCounted: false, result: { warnings: [] } });
    const asked = (options, context) => backupLog({ ...options, measure: true }, context);
    expect(await run(asked, { bytes })).toMatchObject({ isCounted: true });
  }));
