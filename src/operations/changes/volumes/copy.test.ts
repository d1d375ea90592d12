import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { contextOf } from '../../base/context.ts';
import { checkRoom, copyLive, finishCopy } from './copy.ts';

let home: string;
/** When one side of a copy fails, the other may still be writing. */
const exits: Promise<unknown>[] = [];
const context = contextOf({});
const sh = (script: string) => execFileSync('sh', ['-ec', script], { cwd: home, encoding: 'utf8' });

/** Runs a mover's commands on this host. `beforeSend` runs between the scan and the read. */
function mover(beforeSend = () => {}) {
  async function run([program, ...args], _, { input = [], output } = {}) {
    if (['copy', 'send'].includes(args[3])) beforeSend();
    const child = spawn(program, args, { env: { ...process.env, TMPDIR: join(home, 'work') } });
    exits.push(once(child, 'close'));
    Readable.from(input)
      .on('error', () => child.stdin.destroy())
      .pipe(child.stdin.on('error', () => {}));
    if (output) child.stdout.pipe(output, { end: false });
    const [printed, errors, [status]] = await Promise.all([
      output ?? text(child.stdout),
      text(child.stderr),
      once(child, 'close'),
    ]);
    if (status !== 0) throw new Error(errors);
    return printed;
  }
  return { run, text: run };
}

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'perdure-copy-'));
  sh(`mkdir work old new new/lost+found; cd old; mkdir -p a/b gone 'sp ace'; chmod 700 a
    for name in same edited a/b/moved gone/file to-directory ./-C 'back\\\\slash' 'new\nline'; do echo one > "$name"; done
    ln edited linked; ln -s same symlink; truncate -s 64M sparse`);
});
afterEach(async () => {
  await Promise.all(exits);
  rmSync(home, { recursive: true });
});

describe.each(['one pod', 'two pods'])('a copy in %s', (layout) => {
  const copyWith = (from = mover()) => ({
    claim: 'data',
    from: { mover: from, path: join(home, 'old') },
    to: { mover: layout === 'one pod' ? from : mover(), path: join(home, 'new') },
  });

  it('follows every kind of change, and sends no file twice', async () => {
    const copy = copyWith(mover(() => sh('rm -f old/gone/file')));
    await copyLive(context, copy);
    const unchanged = sh('stat -c "%i %z" new/same');
    sh(`cd old; touch -r edited ../time; echo two > edited; touch -r ../time edited
      mv a c; rm -r gone to-directory 'new\nline' symlink; mkdir to-directory; echo file > gone; ln -s c symlink; chmod 600 ./-C`);
    await finishCopy(context, copy, true);
    expect(sh('diff -r --no-dereference old new || :')).toBe('Only in new: lost+found\n');
    expect(sh('stat -c "%i %z" new/same')).toBe(unchanged);
    expect(sh('stat -c %h new/linked; stat -c %b new/sparse; stat -c %a new/c')).toBe('2\n0\n700\n');
  });

  it('fails if the source changes during the last pass', async () => {
    await expect(finishCopy(context, copyWith(mover(() => sh('rm old/same'))), false)).rejects.toThrow('same');
  });

  it('fails if the copy differs', async () => {
    const copy = copyWith();
    await finishCopy(context, copy, false);
    sh('echo two > new/same; touch -r old/same new/same');
    await expect(finishCopy(context, copy, true)).rejects.toThrow('differs');
    sh('rm new/same');
    await expect(finishCopy(context, copy, false)).rejects.toThrow('differs');
  });

  it('needs room for the blocks in use', async () => {
    await checkRoom(copyWith(), 2 ** 20);
    await expect(checkRoom(copyWith(), 1000)).rejects.toThrow('would fill');
  });
});
