// Runs `perdure why` as the person who is paged after a command has died, and returns what it advises.
import { explain } from '../../src/operations/index.ts';
import { claimOf } from './chart.ts';
import { commandIn } from './commands.ts';
import { NAMESPACE as namespace } from './database.ts';
import { Process } from './process.ts';

const withCauses = (findings) => findings.flatMap((each) => [each, ...withCauses(each.because)]);

/** The writes on the volumes of the claims that a command line deletes. */
function deletedBy(command, { database }) {
  const [, names = ''] = /^kubectl .*delete pvc (.*)/.exec(command) ?? [];
  return names.split(' ').flatMap((name) => {
    const volume = database.volumes.get(database.object('core/persistentvolumeclaims', name)?.spec.volumeName);
    return volume?.data && !volume.isDoomed ? [volume.data.rows] : [];
  });
}

/** Returns the reason codes for these subjects, and the command lines that end unfinished operations. */
export async function explainAll(scene, subjects) {
  const findings = [];
  for (const subject of subjects) {
    const { result } = await new Process(scene, { command: 'why' }).run((context) =>
      explain({ subject, namespace }, context),
    );
    findings.push(...withCauses(result?.findings ?? []));
  }
  for (const { says, ways } of findings)
    scene.trace?.(
      `  why: ${says}${ways.flatMap(({ commands }) => commands.map((each) => `\n    $ ${each}`)).join('')}`,
    );
  const commandsOf = (some) => some.flatMap(({ ways }) => ways.flatMap(({ commands }) => commands));
  for (const command of commandsOf(findings)) scene.oracle.advised(command, deletedBy(command, scene));
  const advice = commandsOf(findings.filter(({ reason }) => reason === 'OperationUnfinished'));
  return { codes: findings.map(({ reason }) => reason), advice };
}

/** Returns the command that ends the unfinished operation, as `commandIn` does, if `why` gives one. */
export async function askWhy(scene) {
  const { database, oracle } = scene;
  const claim = claimOf('db-0', scene.setup);
  const hasSet = database.object('apps/statefulsets', 'db') !== null;
  const subjects = [hasSet && 'sts/db', database.object('core/persistentvolumeclaims', claim) && `pvc/${claim}`];
  const isUnfinished = () =>
    ['change', 'restore'].some((each) => database.object('core/configmaps', `perdure-${each}-db`));
  const wasUnfinished = isUnfinished();
  const { codes, advice } = await explainAll(scene, subjects.filter(Boolean));
  if (hasSet && wasUnfinished && isUnfinished()) oracle.explained(codes);
  return advice.map((line) => commandIn(line, scene)).find(Boolean);
}
