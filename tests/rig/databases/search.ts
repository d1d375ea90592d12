// What the trials of Elasticsearch and OpenSearch share.
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { KEPT } from '../images/releases.ts';
import { soon } from '../soon.ts';
import { imageOf, type Trial } from '../trials/trial.ts';
import type { TrialSet } from '../trials/trial-set.ts';

const ENABLE = 'cluster.routing.allocation.enable';
const EXCLUDE = 'cluster.routing.allocation.exclude._id';
/** Settings of the user, which the profile changes and must restore. */
const OWN_SETTINGS = { [ENABLE]: 'all', [EXCLUDE]: 'another-node' };

/** An entry of images.yaml for the release in `home`. */
export function searchImage(match: string, name: string, home: string | null, javaHome: string | null) {
  if (home === null || javaHome === null) return null;
  const entrypoint = join(KEPT, 'search-entrypoint.sh');
  mkdirSync(KEPT, { recursive: true });
  copyFileSync(join(import.meta.dirname, '../images/search-entrypoint.sh'), entrypoint);
  spawnSync('cc', [
    '-shared',
    '-fPIC',
    '-o',
    join(KEPT, 'open-files.so'),
    join(import.meta.dirname, '../images/open-files.c'),
  ]);
  const env = { ES_JAVA_HOME: javaHome, OPENSEARCH_JAVA_HOME: javaHome };
  return imageOf(match, '/bin/bash', { command: ['/bin/bash', entrypoint, name, home], env });
}

/** `set` has the data nodes, and `curl` is the start of a command that reaches the node in `pod`. */
export function searchTrial(set: string, curl: string, pod = `${set}-0`) {
  const api = async (t: TrialSet, method: string, path: string, body?: object) =>
    JSON.parse(
      await t.sh(
        pod,
        `${curl}/'${path}' -sS --fail-with-body -X ${method} -H Content-Type:application/json ${body ? '-d @-' : ''}`,
        JSON.stringify(body ?? ''),
      ),
    );
  const copies = (t: TrialSet, index: string) => api(t, 'GET', `_cat/shards/${index}?format=json&h=node,state`);
  const green = (t: TrialSet) =>
    soon(() => api(t, 'GET', '_cluster/health')).toMatchObject({ status: 'green', relocating_shards: 0 });
  const onLast = async (t: TrialSet) =>
    (await copies(t, 'numbers')).filter(({ node }) => node?.startsWith(`${set}-2`)).length;
  async function expectNothingLeftBehind(t: TrialSet) {
    expect((await api(t, 'GET', '_cluster/settings?flat_settings=true')).persistent).toMatchObject(OWN_SETTINGS);
    const { metadata } = await api(t, 'GET', '_cluster/state/metadata?filter_path=metadata.cluster_coordination');
    expect(metadata.cluster_coordination.voting_config_exclusions).toEqual([]);
  }

  const trial = {
    folder: 'elasticsearch',
    set,
    async prepare(t) {
      await api(t, 'PUT', '_cluster/settings', { persistent: OWN_SETTINGS });
      const settings = { number_of_shards: 6, number_of_replicas: 1, max_result_window: 100_000 };
      await api(t, 'PUT', 'numbers', { settings });
      await green(t);
    },
    facts(members) {
      expect(members.flatMap(({ role }) => role ?? []).sort()).toEqual(['follower', 'follower', 'leader']);
      expect(members.every(({ mayStop }) => mayStop.value)).toBe(true);
    },
    unsafe: {
      code: 'OnlyStartedCopy',
      async make(t) {
        await api(t, 'PUT', 'pinned', { settings: { 'index.routing.allocation.require._name': `${set}-1` } });
        await soon(() => copies(t, 'pinned')).toContainEqual({ node: `${set}-1`, state: 'STARTED' });
        return `${set}-1`;
      },
      undo: (t) => api(t, 'DELETE', 'pinned'),
    },
    async beforeScaleDown(t) {
      await green(t);
      // One shard at a time, so that there is a halfway.
      await api(t, 'PUT', '_cluster/settings', {
        persistent: { 'cluster.routing.allocation.node_concurrent_recoveries': 1 },
      });
    },
    halfway: async (t) => (await onLast(t)) < 4,
    async afterTakeBack(t) {
      await expectNothingLeftBehind(t);
      await soon(() => onLast(t)).toBeGreaterThan(2);
      await green(t);
    },
    async afterScaleDown(t) {
      await expectNothingLeftBehind(t);
      expect((await api(t, 'GET', '_cluster/health')).status).toBe('green');
    },
    extra: {
      async 'holds a scale-down that would leave no node for a replica'(t) {
        await t.scale(1);
        await soon(async () => (await t.db.status()).action).toMatchObject({
          blocked: true,
          progress: { reason: 'ShardCannotMove' },
        });
        await t.scale(2);
        await t.settled();
        await expectNothingLeftBehind(t);
      },
    },
  } satisfies Partial<Trial>;
  return { trial, api, expectNothingLeftBehind };
}
