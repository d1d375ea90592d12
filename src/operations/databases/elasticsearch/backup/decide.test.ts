import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { describe, expect, it } from 'vitest';
import type { ClusterState } from '../state.ts';
import { sourceRow, unchangedQueries } from './count.ts';
import { judgeMembership, planRestore, repositoryRoot, type Snapshot, whyNoSnapshot, whyPartial } from './decide.ts';
import { files } from './files.ts';

const snapshot: Snapshot = { uuid: 'u', state: 'SUCCESS', indices: ['shop'], shards: { total: 2, successful: 2 } };

describe('a snapshot', () => {
  it('needs a path.repo that every node has', () => {
    const node = (repo: string | string[]) => ({ settings: { path: { repo } } });
    expect(repositoryRoot([node(['/a', '/b']), node('/c,/b')])).toBe('/b');
    expect(repositoryRoot([node('/a'), {}])).toBeUndefined();
  });

  it('is refused if the cluster has other nodes', () => {
    const state = { shards: [] } as unknown as ClusterState;
    expect(whyNoSnapshot(state, [])).toBeNull();
    expect(whyNoSnapshot(state, ['manager-0'])).toContain('manager-0');
  });

  it.each([
    [['a', 'a', 'a'], {}],
    [['a', 'a', 'b'], { refusal: expect.stringMatching(/not in the same cluster.* db-2$/) }],
    [['a', 'a', undefined], { warning: expect.stringContaining('db-2 is unknown') }],
    [['a', undefined], { warning: expect.stringContaining('db-1 is unknown') }],
    [['a', '_na_', undefined], { refusal: expect.stringContaining('may have formed a new cluster') }],
  ])('depends on the cluster UUIDs %j', (uuids, verdict) => {
    expect(
      judgeMembership(
        'a',
        uuids.map((uuid, n) => ({ name: `db-${n}`, uuid })),
      ),
    ).toEqual(verdict);
  });

  it.each([
    { state: 'PARTIAL' },
    { shards: { total: 2, successful: 1 } },
    { indices: [] },
  ])('is partial with %j', (change) => {
    expect(whyPartial(snapshot, ['shop'])).toBeNull();
    expect(whyPartial({ ...snapshot, ...change }, ['shop'])).not.toBeNull();
  });

  it('is counted exactly only if no shard was written to', () => {
    const at = (n: number, uuid = 'a') => ({
      uuid,
      shards: { 0: [{ routing: { primary: true }, seq_no: { max_seq_no: n, local_checkpoint: n } }] },
    });
    expect(unchangedQueries(at(4), at(4))).toBeNull();
    expect(unchangedQueries(at(4), at(9))).toEqual(['&preference=_shards:0&q=_seq_no:%3C5']);
    expect(unchangedQueries(at(4), at(4, 'recreated'))).toEqual([]);
  });

  it.for(['tar', 'zip'])('is copied with %s', (format, { skip, onTestFinished }) => {
    skip(spawnSync(format, ['--version']).status !== 0);
    const root = mkdtempSync(`${tmpdir()}/perdure-repository-`);
    onTestFinished(() => rmSync(root, { recursive: true }));
    const run = ([program, ...args]: readonly string[], input = Buffer.of()) => execFileSync(program!, args, { input });
    mkdirSync(`${root}/a/-x`, { recursive: true });
    writeFileSync(`${root}/a/-x/blob`, Buffer.of(0, 255));
    run(files('unpack', `${root}/b`, format), run(files('pack', `${root}/a`, format)));
    run(files('remove', `${root}/a`));
    expect(readFileSync(`${root}/b/-x/blob`)).toEqual(Buffer.of(0, 255));
    expect(readdirSync(root)).toEqual(['b']);
  });
});

describe('a restore', () => {
  it("tells an index of an interrupted run from a client's", () => {
    expect(planRestore({ shop: '1' }, snapshot, { shop: '1' })).toEqual({ is: 'begun' });
    expect(planRestore({ shop: '1' }, snapshot, { shop: '2' })).toEqual({ is: 'blocked', by: ['shop'] });
  });

  it("keeps the new cluster's own data streams, and replaces its feature states", () => {
    const history = '.ds-ilm-history-7-2026.01.01-000001';
    const saved = {
      ...snapshot,
      indices: [history, '.security-7'],
      data_streams: ['ilm-history-7'],
      feature_states: [{ indices: ['.security-7'] }],
    };
    expect(planRestore({}, saved, { '.ds-ilm-history-7-2026.02.02-000001': '1', '.security-7': '1' })).toMatchObject({
      request: { indices: ['*', '-ilm-history-7', `-${history}`], include_global_state: true },
    });
  });

  it("leaves out what OpenSearch's security plugin forbids", () => {
    expect(planRestore({}, { ...snapshot, indices: ['.opendistro_security'] }, {})).toMatchObject({
      request: { indices: ['*', '-.opendistro_security'], include_global_state: false },
    });
  });
});

it('does not count a shard that did not respond as empty', () => {
  expect(sourceRow('a', 9, [4, 3])).toEqual(['a', '9', '7']);
  for (const row of [sourceRow('a', 9, [4, null]), sourceRow('a', null, undefined)]) expect(row[3]).toBe('unread');
});
