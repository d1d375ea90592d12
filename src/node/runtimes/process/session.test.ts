import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { sessionOver } from './session.ts';
import { installedShim, startShim } from './shim.ts';

/** What a command says that gets more input than its pipe and the program beside it take; nothing it says is read before it has ended. */
async function said(mark: string): Promise<unknown> {
  const { child, channel } = startShim(
    installedShim()!,
    [
      ['control'],
      ['pipes', process.getuid!(), process.getgid!(), 1],
      ['fork'],
      ['init'],
      ['env', ['PATH=/usr/bin:/bin']],
      ['exec', ['sh', '-c', `echo hi; > ${mark}`]],
    ],
    '/',
  );
  const session = sessionOver(channel, { tty: false, stdin: true, closed: 137 });
  session.stdin!.write(Buffer.alloc(1 << 20));
  const state = () => readFileSync(`/proc/${child.pid}/stat`, 'latin1').split(') ')[1]![0];
  while (!existsSync(mark));
  for (let looks = 0; looks < 200 && state() !== 'Z'; looks++);
  return [await text(session.stdout), await session.exit];
}

it.skipIf(installedShim() === null || process.platform !== 'linux')(
  'hands on what a command said that left its input unread',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'perdure-session-'));
    try {
      for (let round = 0; round < 20; round++) expect(await said(join(folder, `${round}`))).toEqual(['hi\n', 0]);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
);

describe.skipIf(installedShim() === null || process.platform !== 'linux')('a command', () => {
  function run(script: string) {
    const folder = mkdtempSync(join(tmpdir(), 'perdure-session-'));
    const { child, channel } = startShim(
      installedShim()!,
      [
        ['control'],
        ['pipes', process.getuid!(), process.getgid!(), 1],
        ['fork'],
        ['init'],
        ['env', ['PATH=/usr/bin:/bin']],
        ['exec', ['sh', '-c', script]],
      ],
      folder,
    );
    const session = sessionOver(channel, { tty: false, stdin: true, closed: 137, shim: child });
    onTestFinished(() => {
      session.kill();
      rmSync(folder, { recursive: true, force: true });
    });
    return { session, channel, wrote: (name: string) => existsSync(join(folder, name)) };
  }

  it.each([1, 2])('waits for a reader of its output %d', async (fd) => {
    const { session, channel, wrote } = run(`head -c 30000000 /dev/zero >&${fd}; > done`);
    await expect.poll(() => channel.isPaused()).toBe(true);
    expect(wrote('done')).toBe(false);
    expect((await buffer(fd === 1 ? session.stdout : session.stderr!)).length).toBe(30_000_000);
    expect(await session.exit).toBe(0);
  });

  it('gets its input while its output waits', async () => {
    const { session, channel, wrote } = run('cat /dev/zero & head -c 3000000 > /dev/null; > read; wait');
    await expect.poll(() => channel.isPaused()).toBe(true);
    session.stdin!.write(Buffer.alloc(3_000_000));
    await expect.poll(() => wrote('read')).toBe(true);
  });

  it('is killed alone when its client leaves; its children see EOF and EPIPE', async () => {
    const { session, channel, wrote } = run(
      `trap '' PIPE; exec 3<&0; (cat <&3; > eof) & (cat /dev/zero || > epipe) & wait; > survived`,
    );
    await expect.poll(() => channel.isPaused()).toBe(true);
    session.kill();
    await expect.poll(() => [wrote('eof'), wrote('epipe')]).toEqual([true, true]);
    expect(wrote('survived')).toBe(false);
  });
});

it('fails an attachment that the shim dropped for being slow', async () => {
  const socket = new PassThrough();
  const session = sessionOver(socket as unknown as Socket, { tty: false, stdin: false, closed: 0 });
  socket.end(Buffer.concat([Buffer.of(0x6f, 0, 0, 16, 0), Buffer.alloc(1 << 20)]));
  session.stdout.resume();
  await expect(session.exit).rejects.toThrow('was detached');
});
