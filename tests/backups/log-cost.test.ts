// What a log run of an idle PostgreSQL costs on MinIO, on its first day and with 14 days of log in the store.
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { rfc3339 } from '../../src/base/time.ts';
import { describedIn, nameAt } from '../../src/operations/backup/description.ts';
import { chainAfter } from '../../src/operations/backup/history/links.ts';
import { hasPostgres, postgres } from '../rig/backups/postgres.ts';
import { canRun, Site } from '../rig/backups/site.ts';
import { EmulatedCloud, hasEmulator } from '../rig/clouds/cloud.ts';
import { fromConda } from '../rig/images/releases.ts';
import { root } from '../rig/paths.ts';
import { start } from '../rig/process.ts';

const PERIOD_MS = 180_000;
const PIECES_A_DAY = 480;
const PIECES = 14 * PIECES_A_DAY;

/** The descriptions of nightly backups and their log, which leads up to `piece`. */
function* earlierHistory(base, piece) {
  let chain: string | undefined;
  for (let left = PIECES; left > 0; left--) {
    const time = rfc3339(Date.parse(base.status.holdsUntil) - left * PERIOD_MS);
    const to = piece.status.log.from - (left - 1) * 200;
    const log = { ...piece.status.log, from: to - 200, to, marked: to, time };
    const like = ({ metadata, status, ...rest }, name, more) => ({
      ...rest,
      metadata: { ...metadata, name },
      status: { ...status, holdsUntil: time, bytes: 1, log, ...more },
    });
    if (left % PIECES_A_DAY === 0) yield like(base, nameAt('db', time), { endedAt: time });
    const name = piece.metadata.name.replace(/\d+-\w+$/, `${to}-0000`);
    chain = chainAfter(chain, name);
    yield like(piece, name, { chain });
  }
}

describe.skipIf(!canRun || !hasPostgres || !hasEmulator('s3'))('a log run', { timeout: 1_800_000 }, () => {
  const [site, cloud] = [new Site(), new EmulatedCloud('s3')];
  const backup = ['backup', 'sts/db', 's3://backups/shop', '-n', 'shop'];
  beforeAll(async () => {
    await Promise.all([site.start(), cloud.start()]);
    await site.install('shop', postgres('db'));
    Object.assign(site.env, cloud.env);
  });
  afterAll(async () => {
    cloud.stop();
    await site.remove();
  });

  /** Runs it as a schedule's pod does, on Node.js 22. The bytes include the headers, and the piece that it reads back. */
  async function ship(when: string) {
    const cost = { requests: 0, bytes: 0 };
    const stop = cloud.add(async (_, next) => {
      const answer = await next();
      cost.requests++;
      cost.bytes += answer.body.length + JSON.stringify(answer.headers).length;
      return answer;
    });
    const command = [
      fromConda('nodejs=22', 'node'),
      join(root, 'bin/perdure'),
      ...backup,
      '--log',
      '-o',
      'json',
      `--report-file=${site.home}/report`,
    ];
    const env = { ...cloud.env, KUBECONFIG: site.perdure.kubeconfig };
    const { code, stdout, stderr } = await start(['bash', '-c', 'TIMEFORMAT=%U+%S; time "$@"', 'bash', ...command], {
      env,
    }).done.finally(stop);
    expect(code, stderr).toBe(0);
    console.log(JSON.stringify({ when, ...cost, cpuSeconds: stderr.trim().split('\n').at(-1) }));
    return { ...cost, result: JSON.parse(stdout) };
  }

  async function expectCheap(when: string) {
    const { requests, bytes, result } = await ship(when);
    expect.soft(requests).toBeLessThanOrEqual(25);
    expect.soft(bytes).toBeLessThan(100_000);
    return result;
  }

  it('makes at most 25 requests and downloads under 100 kB', async () => {
    const store = await cloud.open('backups/shop');
    const base = await describedIn(store, (await site.run(...backup)).metadata.name);
    const piece = await describedIn(store, (await ship('the first run')).result.metadata.name);
    await expectCheap('on the first day');

    const entries = earlierHistory(base, piece);
    const fill = async () => {
      for (const each of entries)
        for (const [file, text] of [
          ['data', 'x'],
          ['manifests.yaml', 'x'],
          ['backup.yaml', JSON.stringify(each)],
        ])
          await store.replace(each.metadata.name, file, text);
    };
    await Promise.all(Array.from({ length: 16 }, fill));
    // The newest backup is then a day old, which makes the summary as long as it gets.
    await store.remove(base.metadata.name, ['backup.yaml', 'data', 'manifests.yaml']);
    await ship('when the store differs from its summary');
    await expectCheap('after 14 days');
    await site.run(...backup);
    const { windows } = await expectCheap('after the next backup');
    expect(windows).toEqual((await site.run('backup', 'list', 's3://backups/shop')).histories[0].windows);
    expect(Date.parse(windows[0].until) - Date.parse(windows[0].from)).toBeGreaterThan(PIECES * PERIOD_MS);
  });
});
