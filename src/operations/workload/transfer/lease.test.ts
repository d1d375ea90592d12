import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { betweenHooks } from '../../backup/volumes/session.ts';
import { contextOf } from '../../base/context.ts';
import { beginLease } from './lease.ts';
import { containerAt } from './member.ts';

/** Runs commands on this host. The client's timers never fire, as in a frozen process. */
function scene() {
  const held = mkdtempSync(join(tmpdir(), 'perdure-lease-'));
  onTestFinished(() => rmSync(held, { recursive: true, force: true }));
  const runs = [];
  const exec = ({ command: [program, ...args] }, { input, output, errors }) => {
    const child = spawn(program, args);
    input?.pipe(child.stdin.on('error', () => {}));
    child.stdout.on('data', (chunk) => output?.write(chunk));
    child.stderr.on('data', (chunk) => errors?.write(chunk));
    runs.push({ child, exited: once(child, 'close') });
    return runs.at(-1).exited;
  };
  const context = contextOf({ client: { exec }, clock: { setTimer: () => ({ cancel() {} }) } });
  const member = containerAt(context, {}, async (command) => ({ command, secrets: {} }));
  const undo = ['rmdir', held];
  return { held, runs, context, undo, begin: (seconds) => beginLease(context.clock, member, { undo, seconds }) };
}

describe.skipIf(process.platform !== 'linux')('a lease', () => {
  it('undoes nothing if the client ends it', async () => {
    const { held, runs, begin } = scene();
    await (await begin(600))();
    await runs[0].exited;
    expect(existsSync(held)).toBe(true);
  });

  it('lapses if the client is frozen', async () => {
    const { held, runs, begin } = scene();
    const end = await begin(1);
    await runs[0].exited;
    expect(existsSync(held)).toBe(false);
    await expect(end()).rejects.toThrow('did not respond');
  });

  it('runs the post hook if the connection is lost, and then fails the copy', async () => {
    const { held, runs, context, undo } = scene();
    const hooks = { pre: { command: ['true'] }, post: { command: undo } };
    const copying = betweenHooks({ context, journal: { save() {} } }, { name: 'db-0' }, hooks, async () => {
      runs[0].child.stdin.destroy();
      await runs[0].exited;
      expect(existsSync(held)).toBe(false);
    });
    await expect(copying).rejects.toThrow('db-0 may have run its post hook');
  });
});
