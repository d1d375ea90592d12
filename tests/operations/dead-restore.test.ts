// What the operator and the user can do after a restore in place has died.
import { expect, it } from 'vitest';
import { contextOf } from '../../src/operations/base/context.ts';
import { setName } from '../../src/operations/custody/volume-sets/set.ts';
import { setsIn } from '../../src/operations/custody/volume-sets/store.ts';
import { restore, useVolumes } from '../../src/operations/index.ts';
import { backUp } from '../sequences/commands.ts';
import { recoverDead } from '../sequences/operator.ts';
import { Process } from '../sequences/process.ts';
import { SILENCE_MS } from '../sequences/run.ts';
import { Scene } from '../sequences/scene.ts';

const namespace = 'default';

/** Kills a restore after a write, and runs `test` once its lock has expired. `pauses` has the seconds of each pause of writes. */
async function afterKill(setup, write: RegExp, test, { overwrite = false } = {}) {
  const scene = await Scene.start(2, setup);
  const { database, containers } = scene;
  const report = database.report.bind(database);
  const answer = containers.answer.bind(containers);
  const pauses: number[] = [];
  containers.answer = (pod, command, ...rest) => {
    if (command.join().includes('CLIENT UNPAUSE); else')) pauses.push(Number(command.at(-1)));
    return answer(pod, command, ...rest);
  };
  const run = (command, operation, afterWrite = undefined) =>
    new Process(scene, { command }, afterWrite).run(operation);
  const play = async () => {
    await scene.install();
    await run('backup', backUp(scene));
    if (setup.engine === 'redis') database.report = (server) => ({ ...report(server), persistent: false });
    const options = { namespace, backup: { store: scene.store, name: 'db' }, inPlace: true, overwrite };
    const kill = (_, process, written) => void (write.test(written) && process.kill());
    expect((await run('restore', (context) => restore(options, context), kill)).status).toBe('killed');
    await scene.pass(SILENCE_MS);
    await test({ scene, run, pauses });
  };
  await scene.world.clock.settle(play()).finally(() => scene.stop());
}

const REDIS = { engine: 'redis', replicas: 1 };

it('starts the other members if the restore dies as soon as it has created the workload', () =>
  afterKill({ engine: 'postgresql', replicas: 2 }, /create statefulsets/, async ({ scene, run }) => {
    await run('restore', recoverDead('db'));
    expect(await scene.until(() => scene.database.servers.size === 2, 60_000)).toBe(true);
    expect(await scene.until(() => scene.database.whyNotWhole() === null, 60_000)).toBe(true);
  }));

it.for([
  ['before it has recorded the swap', /create configmaps\/perdure-volumes-db-\w+-new/, false],
  ['after it has recorded the swap', /create configmaps\/perdure-volumes-db-\w+-old/, false],
  ['before it overwrites', /create configmaps\/perdure-restore/, true],
] as const)('ends any pause of writes if the restore dies %s', ([, write, overwrite]) =>
  afterKill(
    REDIS,
    write,
    async ({ run, pauses }) => {
      expect((await run('restore', recoverDead('db'))).result).toEqual({ needsUser: false });
      expect(pauses).toEqual([0]);
    },
    { overwrite },
  ));

it('returns to volumes that lack what was in memory only if the user accepts that', () =>
  afterKill(REDIS, /delete statefulsets/, async ({ scene, run }) => {
    const name = setName((await setsIn(contextOf(scene.world), namespace)).find(({ id }) => id.endsWith('-old')));
    const use = (accept) => run('use', (context) => useVolumes({ namespace, name, accept }, context));
    expect((await use([])).status).not.toBe('completed');
    expect(scene.database.object('apps/statefulsets', 'db')).toBeNull();
    expect((await use(['volatile-data'])).status).toBe('completed');
  }));
