import { execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, fstatSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { contextOf } from '../../base/context.ts';
import { checkRoom, copyLive, finishCopy, isWhollyRead } from './copy.ts';

let home: string;
/** When one side of a copy fails, the other may still be writing. */
const exits: Promise<unknown>[] = [];
const context = contextOf({});
const sh = (script: string) => execFileSync('sh', ['-ec', script], { cwd: home, encoding: 'utf8' });

/** Runs a mover's commands on this host. `beforeSend` runs between the scan and the read. */
function mover(beforeSend = () => {}, user = {}) {
  async function run([program, ...args], _, { input = [], output } = {}) {
    if (['copy', 'send', 'pipe-out'].includes(args[3])) beforeSend();
    const child = spawn(program, args, { ...user, cwd: home, env: { ...process.env, TMPDIR: join(home, 'work') } });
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
  return { name: randomUUID(), run, text: run };
}

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'perdure-copy-'));
  sh(`mkdir work old new new/lost+found; cd old; mkdir -p a/b gone 'sp ace'; chmod 700 a
    for name in same edited a/b/moved gone/file to-directory ./-C 'back\\\\slash' 'new\nline'; do echo one > "$name"; done
    ln edited linked; ln -s same symlink; truncate -s 8M sparse`);
});
afterEach(async () => {
  await Promise.all(exits);
  rmSync(home, { recursive: true });
});

describe.runIf(process.getuid?.() === 0)('a copy by another user than root', () => {
  async function copyBeside(mode) {
    sh(`mkdir old/lost+found; echo rows > old/lost+found/#12; chown -R 999:999 .
      chown 0 old/lost+found new/lost+found; chmod ${mode} old/lost+found new/lost+found`);
    const own = mover(undefined, { uid: 999, gid: 999 });
    const [from, to] = ['old', 'new'].map((side) => ({ mover: own, path: join(home, side) }));
    await finishCopy(context, { claim: 'data', from, to }, true);
    return [sh('cat new/same; ls new/lost+found'), await isWhollyRead(context, 'data', from)];
  }

  it('has what fsck has recovered', async () => expect(await copyBeside(2770)).toEqual(['one\n#12\n', true]));
  it('is not whole beside a lost+found that only root may read', async () =>
    expect(await copyBeside(700)).toEqual(['one\n', false]));
});

describe.each(['one pod', 'two containers', 'two pods'])('a copy in %s', (layout) => {
  const copyWith = (from = mover()) => ({
    claim: 'data',
    from: { mover: from, path: join(home, 'old') },
    to: {
      mover: layout === 'one pod' ? from : { ...mover(), ...(layout === 'two containers' && { name: from.name }) },
      path: join(home, 'new'),
    },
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

  it('follows changes to large files', async () => {
    const copy = copyWith();
    sh('cd old; for name in 1 2 3 4 5 6; do head -c 4400001 /dev/urandom > large$name; done; ln large5 twin5');
    if (process.getuid?.() === 0) sh('chown 1001:1002 old/large*');
    await copyLive(context, copy);
    const opened = openSync(join(home, 'new/large1'), 'r');
    sh(`cd old; edit() { echo edited | dd of=$1 bs=1 seek=$2 conv=notrunc status=none; }
      edit large1 65533; edit large1 4399990; edit large2 4700000; truncate -s 4300000 large3; chmod 600 large4
      cp large5 ../5; mv ../5 large5; edit large5 9; ln large6 twin6`);
    await finishCopy(context, copy, true);
    sh('diff -r --no-dereference -x lost+found old new');
    const attributes = (side) => sh(`cd ${side}; stat -c '%n %a %h %y' large* twin*`);
    expect(attributes('new')).toBe(attributes('old'));
    const isPatchedInPlace = fstatSync(opened).nlink === 1;
    closeSync(opened);
    expect(isPatchedInPlace).toBe(layout !== 'two pods');
  });

  it('drops an attribute that was removed from a directory', async () => {
    const python = (code) => sh(`python3 -c "import os; ${code}"`);
    const copy = copyWith();
    python("os.setxattr('old/a', 'user.gone', b'1'); os.setxattr('old/a', 'user.kept', b'1')");
    await copyLive(context, copy);
    python("os.removexattr('old/a', 'user.gone')");
    await finishCopy(context, copy, true);
    expect(python("print(*[name for name in os.listxattr('new/a') if 'user' in name])")).toBe('user.kept\n');
  });

  it('keeps a hard link whose directory is renamed', async () => {
    const copy = copyWith();
    sh('ln old/same old/a/twin');
    await copyLive(context, copy);
    sh('mv old/a old/c');
    await finishCopy(context, copy, false);
    expect(sh('find new -samefile new/same | sort')).toBe('new/c/twin\nnew/same\n');
  });

  it.runIf(layout === 'one pod').each([
    ['a hard link', 'cp -p new/linked new/copy; mv new/copy new/linked'],
    ['an extended attribute', `python3 -c "import os; os.setxattr('new/same', 'user.a', b'1')"`],
  ])('fails if the copy differs in %s', async (_, change) => {
    const copy = copyWith();
    await finishCopy(context, copy, false);
    sh(change);
    await expect(finishCopy(context, copy, true)).rejects.toThrow('differs');
  });

  it('copies what fsck has recovered', async () => {
    sh('mkdir old/lost+found; echo rows > old/lost+found/#12');
    await finishCopy(context, copyWith(), true);
    expect(sh('cat new/lost+found/#12')).toBe('rows\n');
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
