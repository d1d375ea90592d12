import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, copyFileSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
// @ts-expect-error a tool without types
import { shimSourceHash } from '../../../../tools/shim-sources.mjs';
import { holdShim, installedShim, startShim } from './shim.ts';
import { encodeSteps, type Step } from './steps.ts';

const native = fileURLToPath(new URL('native', import.meta.url));

const valid: Step[] = [
  ['log', '/x', 1, 2],
  ['overlay', '0', '/', '', 0, 'd', ['/a', '/b']],
  ['env', ['A=1', '']],
  ['exec', []],
];

describe('the program beside a container', () => {
  it('is built from its sources, for every processor', () => {
    const built = readdirSync(native).filter((name) => name.startsWith('shim-'));
    expect(built.sort()).toEqual(['shim-arm', 'shim-arm64', 'shim-x64']);
    for (const name of built)
      expect(
        readFileSync(join(native, name)).includes(shimSourceHash()),
        `stale: run tools/build-shim.mjs (${name})`,
      ).toBe(true);
  });

  it.skipIf(installedShim() === null || process.platform !== 'linux')(
    'runs on when another version takes the place of the installation',
    async () => {
      const directory = mkdtempSync(join(tmpdir(), 'perdure-shim-'));
      const installed = join(directory, 'shim');
      copyFileSync(installedShim()!, installed);
      const held = holdShim(installed);
      rmSync(installed);
      const steps: Step[] = [['files', 0], ['fork'], ['init'], ['env', ['PATH=/usr/bin:/bin']], ['exec', ['true']]];
      try {
        expect((await once(startShim(held, steps, directory).child, 'exit'))[0]).toBe(0);
      } finally {
        closeSync(Number(basename(held)));
        rmSync(directory, { recursive: true });
      }
    },
  );

  it.skipIf(installedShim() === null || process.platform !== 'linux')(
    'starts nothing that a later Perdure has given up',
    async () => {
      const directory = mkdtempSync(join(tmpdir(), 'perdure-shim-'));
      const start = async (): Promise<number | null> => {
        const program: Step[] = [
          ['env', ['PATH=/usr/bin:/bin']],
          ['exec', ['sh', '-c', `echo >> ${directory}/ran`]],
        ];
        const { child } = startShim(installedShim()!, [['files', 0], ['fork'], ['init'], ...program], directory);
        return (await once(child, 'exit'))[0];
      };
      try {
        expect(await start()).toBe(0);
        // Who makes this directory first decides.
        expect(await start()).toBe(71);
        expect(readFileSync(join(directory, 'ran'), 'utf8')).toBe('\n');
      } finally {
        rmSync(directory, { recursive: true, force: true });
      }
    },
  );

  it.skipIf(installedShim() === null || process.platform !== 'linux')(
    'hands on no file that was open in whoever started it',
    async () => {
      const directory = mkdtempSync(join(tmpdir(), 'perdure-shim-'));
      const store = openSync(join(directory, 'store'), 'w');
      const stdio = ['ignore', 'ignore', 'ignore', 'pipe', store, ...Array(200).fill('ignore'), store];
      const child = spawn(installedShim()!, ['run'], { cwd: directory, env: {}, stdio });
      // Its own open files, and those of the shim.
      const list = ['sh', '-c', 'ls -l /proc/self/fd /proc/$PPID/fd > seen'];
      (child.stdio[3] as Socket).write(
        encodeSteps([['files', 0], ['fork'], ['init'], ['env', ['PATH=/usr/bin:/bin']], ['exec', list]]),
      );
      try {
        await once(child, 'exit');
        const seen = readFileSync(join(directory, 'seen'), 'utf8');
        expect(seen).toContain(`${directory}/seen`);
        expect(seen).not.toContain(`${directory}/store`);
      } finally {
        closeSync(store);
        rmSync(directory, { recursive: true });
      }
    },
  );

  it('takes no text for more than one word', () => {
    expect(() => encodeSteps([['env', ['A=x\0bind\0/']]])).toThrow(
      'env: "A=x\\u0000bind\\u0000/" contains a NUL character',
    );
  });

  it.skipIf(installedShim() === null || process.platform !== 'linux')('refuses what is no list of steps', () => {
    const judge = (configurations: readonly Buffer[]): string =>
      spawnSync(installedShim()!, ['check'], { input: Buffer.concat(configurations), env: {} }).stdout.toString();
    const good = encodeSteps(valid);
    const framed = (body: Buffer): Buffer => {
      const head = Buffer.alloc(4);
      head.writeUInt32LE(body.length);
      return Buffer.concat([head, body]);
    };
    const body = (...words: string[]): Buffer => framed(Buffer.from(words.map((word) => `${word}\0`).join('')));
    expect(
      judge([good, body('no-such-step'), body('env', '3', 'A'), body('env', '-1'), body('env', 'x'), body('label')]),
    ).toBe('100000');
    // Whatever is changed in a good one, it answers and reads on: the last is good again.
    const changes = fc.array(fc.tuple(fc.nat(good.length - 6), fc.nat(255)), { maxLength: 4 });
    const changed = fc.sample(fc.tuple(changes, fc.integer({ min: 1, max: good.length - 4 })), {
      seed: 7,
      numRuns: 3000,
    });
    const bodies = changed.map(([edits, length]) => {
      const bytes = Buffer.from(good.subarray(4));
      for (const [at, byte] of edits) bytes[at] = byte;
      return framed(bytes.subarray(0, length).fill(0, length - 1));
    });
    expect(judge([...bodies, good])).toMatch(/^[01]{3000}1$/);
  });
});
