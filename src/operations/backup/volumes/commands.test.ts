import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { CommandFailed } from '../../workload/transfer/transfer.ts';
import { isStoreFull } from '../stores/store.ts';
import { archiveCommand, beginSnapshots, omissionsOf, saveArchive } from './commands.ts';

it.each([
  ['655360\t.\n', 640 * 2 ** 20],
  ['', 2 ** 40],
])('estimates the archive of a 1 TiB claim for which du prints %j', async (printed, expected) => {
  const mover = { text: async (command) => (command.includes('used') ? printed : '0 1 1') };
  const { archive } = await saveArchive(mover, 'data', 'data', async (_file, source) => source, 2 ** 40);
  expect(archive.expectedBytes).toBe(expected);
});

it.each([
  ['Save(<data/1a2b>) returned error, retrying after 1s: 507 Insufficient Storage', true],
  ['write /mover/restic-temp-pack-1: no space left on device', false],
])('knows whether "%s" means a full store', async (message, isFull) => {
  const mover = { text: () => Promise.reject(new CommandFailed(message)) };
  expect(await beginSnapshots(mover).catch(isStoreFull)).toBe(isFull);
});

const NAMES = ['lost+found', '.hidden', '-x', 'a b'];
const PATHS = NAMES.flatMap((top) => [top, ...NAMES.map((name) => `${top}/${name}`)]);

it.runIf(process.platform === 'linux').each(PATHS)('either saves the file %s, or reports an omission', async (path) => {
  const home = mkdtempSync(join(tmpdir(), 'perdure-mover-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const file = join(home, 'volumes/data', path);
  for (const each of [dirname(file), join(home, 'mover')]) mkdirSync(each, { recursive: true });
  writeFileSync(file, 'the content');
  const text = async ([program, ...args]) =>
    String(
      execFileSync(
        program,
        args.map((each) => each.replace(/\/(volumes|mover)\//g, `${home}$&`)),
      ),
    );
  const { archive } = await saveArchive({ text }, 'data', 'data', (_file, { command }) => text(command), 1);
  expect(await omissionsOf({ text }, 'data', 'data')).toHaveLength(archive.includes('the content') ? 0 : 1);
});

it.runIf(process.platform === 'linux')('restores the modes of directories on a volume that has the setgid bit', () => {
  const home = mkdtempSync(join(tmpdir(), 'perdure-mover-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const names = ['plain', 'shared', 'ü %s\\\n1'];
  for (const each of ['mover', 'volumes/data', ...names.map((name) => `source/${name}`)])
    mkdirSync(join(home, each), { recursive: true, mode: 0o700 });
  for (const each of ['volumes/data', 'source/shared']) chmodSync(join(home, each), 0o2700);
  const input = execFileSync('tar', ['-C', join(home, 'source'), '-c', '.']);
  // Only a user other than root keeps the volume's own mode.
  const [program, ...args] = archiveCommand('load', 'data').map((each) =>
    each.replace(/\/(volumes|mover)\//g, `${home}$&`).replaceAll('$(id -u)', '1'),
  );
  execFileSync(program, args, { input });
  expect(names.map((name) => statSync(join(home, 'volumes/data', name)).mode & 0o7777)).toEqual([0o700, 0o2700, 0o700]);
});
