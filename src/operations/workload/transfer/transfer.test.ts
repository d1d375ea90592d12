import { spawn } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Readable, Writable } from 'node:stream';
import { gunzipSync, gzipSync } from 'node:zlib';
import { describe, expect, it, onTestFinished } from 'vitest';
import { localExec } from '../../../../tests/rig/local-exec.ts';
import { contextOf } from '../../base/context.ts';
import { shell } from '../../databases/shell/script.ts';
import measure from './measure.sh?raw' with { type: 'text' };
import { CommandFailed, transfer } from './transfer.ts';

const sha256 = (bytes: Buffer) => createHash('sha256').update(bytes).digest('hex');
const where = { namespace: 'a', pod: 'b', container: 'c' };

const run = (command: readonly string[], streams = {}, client = localExec(), signal?: AbortSignal) =>
  transfer(contextOf({ client, signal }), { ...where, command }, streams);
function collector() {
  const chunks: Buffer[] = [];
  const write = (chunk: Buffer, _encoding, done) => {
    chunks.push(chunk);
    setImmediate(done);
  };
  return { output: new Writable({ write }), bytes: () => Buffer.concat(chunks) };
}
const isRunning = (pid: number): boolean => {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
};

describe.skipIf(process.platform !== 'linux')('a transfer', () => {
  it('does not quote its script when the container is killed', async () => {
    const exec = ({ command }) => Promise.reject(new Error(`error executing [${command.join(' ')}], exit code 137`));
    await expect(run(['true'], {}, { exec })).rejects.toThrow('error executing [sh], exit code 137');
  });

  it('passes any argument on unchanged', async () => {
    const words = ['', ' a  b ', "it's", '$HOME `x` "y"', 'a\\nb\\', '\\c', '%s', 'two\nlines\n\n', 'é\t*'];
    const { output, bytes } = collector();
    await run(['printf', '%s\\0', ...words], { output });
    expect(bytes().toString().split('\0').slice(0, -1)).toEqual(words);
  });

  it('keeps the command alive until all of its output has arrived', async () => {
    const { output, bytes } = collector();
    const measured = await run(['head', '-c', '5000000', '/dev/urandom'], { output }, localExec({ lose: true }));
    expect(measured).toMatchObject({ bytes: 5_000_000, sha256: sha256(bytes()) });
  });

  it('measures input in the container, also what the command does not read', async () => {
    const data = randomBytes(1_000_000);
    const measured = await run(['head', '-c', '1'], { input: Readable.from([data]) });
    expect(measured).toMatchObject({ bytes: data.length, sha256: sha256(data) });
  });

  it('fails if the input is cut short on the way', async () => {
    const { exec } = localExec();
    const cut = (request, streams) =>
      exec(request, { ...streams, input: streams.input.filter((chunk) => chunk[0] !== 0) });
    const input = Readable.from([Buffer.from('one'), Buffer.alloc(100_000)]);
    await expect(run(['cat'], { input }, { exec: cut })).rejects.toThrow('the transfer was damaged');
  });

  describe('with a filter', () => {
    const plain = Buffer.alloc(3_000_000);
    const source = { bytes: plain.length, sha256: sha256(plain) };
    const zeros = ['head', '-c', String(plain.length), '/dev/zero'];
    const send = (bytes: Buffer) => run(['cat'], { input: Readable.from([bytes]), filter: 'gzip -dc', source });

    it('measures output before and after compression', async () => {
      const { output, bytes } = collector();
      const measured = await run(zeros, { output, filter: 'gzip' }, localExec({ lose: true }));
      expect(measured).toMatchObject({ ...source, wire: { sha256: sha256(bytes()) } });
      expect(gunzipSync(bytes()).equals(plain)).toBe(true);
    });

    it('fails if compressed output changes on the way', async () => {
      const client = localExec({ onSpawn: (child) => child.stdout.prependOnceListener('data', (chunk) => chunk[4]++) });
      await expect(run(zeros, { ...collector(), filter: 'gzip' }, client)).rejects.toThrow('the transfer was damaged');
    });

    it('fails if the compressor fails after it has read everything', async () => {
      await expect(run(zeros, { ...collector(), filter: 'gzip -c - /missing' })).rejects.toThrow('/missing');
    });

    it('compares decompressed input with its source', async () => {
      expect(await send(gzipSync(plain))).toMatchObject(source);
      await expect(send(gzipSync(Buffer.alloc(plain.length, 1)))).rejects.toThrow('not what the source sent');
      await expect(send(gzipSync(plain).subarray(0, -4))).rejects.toThrow('gzip');
    });
  });

  it('measures output without transferring it', async () => {
    expect(await run(['printf', 'a\\nb\\n'])).toEqual({ bytes: 4, lines: 2, sha256: sha256(Buffer.from('a\nb\n')) });
  });

  it('fails with the end of stderr if the command fails, whatever exec reports', async () => {
    const failure = await run(['sh', '-c', 'echo half; printf "no room" >&2; exit 3'], collector()).catch(
      (error) => error,
    );
    expect([failure instanceof CommandFailed, failure.message]).toEqual([true, 'no room']);
  });

  it('ends a command whose client has gone, although its stdout stays open', async () => {
    const cancel = new AbortController();
    let pid = 0;
    const output = new Writable({
      write(chunk: Buffer) {
        pid = Number.parseInt(chunk.toString(), 10);
        cancel.abort(new Error('cancelled'));
      },
    });
    await expect(
      run(['sh', '-c', 'echo $$; exec cat /dev/zero'], { output }, localExec(), cancel.signal),
    ).rejects.toThrow('cancelled');
    await expect.poll(() => isRunning(pid)).toBe(false);
  });

  it('ends a command whose client has gone before the pipeline has started its programs', async () => {
    // As a function, the last `cat` stays a forked shell, which is what it is until its exec.
    const script = `cat() { while read -r line; do echo "$line"; done; }\n${measure}`;
    const child = spawn('sh', ['-c', script, 'sh', 'tag', 'out', 'yes'], { stdio: ['ignore', 'pipe', 'ignore'] });
    child.stdout.pause();
    onTestFinished(() => void child.stdout.destroy());
    await expect.poll(() => child.exitCode, { timeout: 10_000 }).not.toBeNull();
  });
});

it.skipIf(process.platform !== 'linux')(
  'a script that is killed leaves only a process that exits with 0 or 1',
  async () => {
    // Imitates PostgreSQL as process 1: it adopts orphans, and prints how each one ended.
    const reaper = `import ctypes, os, subprocess, sys
ctypes.CDLL(None).prctl(36, 1)
child = subprocess.Popen(sys.argv[1:], stdout=subprocess.PIPE)
child.stdout.read(1); child.kill(); child.wait(); child.stdout.close()
while True:
    try: print(os.waitstatus_to_exitcode(os.wait()[1]))
    except ChildProcessError: break`;
    const child = spawn('python3', ['-c', reaper, ...shell(['dd if=/dev/zero 2>/dev/null | cat; echo more'])]);
    const [printed] = await Promise.all([child.stdout.toArray(), once(child, 'close')]);
    expect(Buffer.concat(printed).toString()).toMatch(/^[01]\n$/);
  },
);
