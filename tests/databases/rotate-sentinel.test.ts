import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SECRETS, STORAGE_CLASSES } from '../../src/client/resources.ts';
import { rotate } from '../../src/operations/index.ts';
import { startCli } from '../rig/cli.ts';
import { type Cluster, imagesFile, kubectl, startCluster } from '../rig/cluster.ts';
import { connect } from '../rig/database.ts';
import { eventually, until } from '../rig/waiting.ts';
import { PASSWORD } from '../troubles/databases/common.ts';
import { REDIS_MEMBERS, REDIS_RELEASE, redisClient } from '../troubles/databases/redis.ts';
import { sentinels } from '../troubles/databases/sentinel.ts';
import { storageClassOf } from '../troubles/manifests.ts';
import { Stage } from '../troubles/stage.ts';

const STRIDE = Number(process.env.PERDURE_KILL_STRIDE ?? 1);
const MARK = 'zq7x';
const pods = (set: string, length: number) => Array.from({ length }, (_, ordinal) => `${set}-${ordinal}`);

/** The writer has an account of its own, because the rotation takes away the one that it would share. */
const WRITER = 'user writer on >writer ~* &* +@all';
const asWriter = (hosts: readonly string[]) =>
  redisClient({ SENTINELS: hosts.join(), LOGIN: 'writer', PASSWORD: 'writer' });
function editScripts({ data }, edit: (script: string, name: string) => string = (script) => script) {
  for (const name of ['redis.sh', 'sentinel.sh'])
    if (data?.[name]) data[name] = edit(data[name].replace(/^requirepass/m, `${WRITER}\n$&`), name);
}

const sidecars = (edit?: Parameters<typeof editScripts>[1]) => ({
  subject: {
    ...REDIS_RELEASE,
    ...REDIS_MEMBERS,
    name: 'redis',
    example: 'redis',
    sets: { redis: 3 },
    adapt: (object) => editScripts(object, edit),
    client: asWriter(pods('redis', 3).map((pod) => `${pod}.redis`)),
  },
  set: 'redis',
  servers: pods('redis', 3),
  monitors: pods('redis', 3),
});

/** Takes only the role from the Sentinels. */
const FROM_KEPT_FILE = `if [ -s /data/redis.conf ]; then
  sed -i /^replicaof/d /data/redis.conf
  [ "$leader" = "$self" ] || echo "replicaof $leader 6379" >> /data/redis.conf
  exec redis-server /data/redis.conf
fi`;

const CASES = Object.entries({
  // The servers' files are written at each start, and the Sentinels keep theirs.
  sidecars: sidecars(),
  // The other way round: a server keeps the file that Sentinel makes it rewrite, and a Sentinel starts afresh.
  'rewritten-files': sidecars((script, name) =>
    name === 'redis.sh'
      ? script.replace(/^cat >/m, (write) => `${FROM_KEPT_FILE}\n${write}`)
      : script
          .replace('[ -s /data/sentinel.conf ] || ', '')
          .replace(/^requirepass/m, 'sentinel myid $(echo "$self" | sha1sum | cut -c 1-40)\n$&'),
  ),
  separate: {
    subject: {
      ...sentinels,
      adapt: (object) => editScripts(object),
      client: asWriter(pods('redis-sentinel', 3).map((pod) => `${pod}.redis-sentinel`)),
    },
    set: 'redis-data',
    servers: pods('redis-data', 2),
    monitors: pods('redis-sentinel', 3),
  },
}).filter(([name]) => process.env.PERDURE_DATABASES?.split(',').includes(name) ?? true);

describe.skipIf(!kubectl || process.getuid() !== 0)('perdure rotate with Sentinel', { timeout: 7_200_000 }, () => {
  let cluster: Cluster;
  let api: Stage['api'];
  beforeAll(async () => {
    cluster = await startCluster({ images: imagesFile('rotate-sentinel', REDIS_RELEASE.install()) });
    api = await connect(cluster);
    await api.create(STORAGE_CLASSES, storageClassOf(cluster, false));
  });
  afterAll(() => cluster?.remove());

  describe.for(CASES)('%s', ([name, { subject, set, servers, monitors }]) => {
    let stage: Stage;
    let current = PASSWORD;
    const redis = (pod: string, port: number, password: string, ...words: readonly string[]) =>
      stage.exec(pod, ['sh', '-c', 'REDISCLI_AUTH=$0 redis-cli "$@" 2>&1 || :', password, '-p', `${port}`, ...words]);
    const described = async (pod: string) => {
      const words = (await redis(pod, 26379, current, 'SENTINEL', 'MASTER', 'main')).split('\n');
      return Object.fromEntries(words.flatMap((word, index) => (index % 2 ? [] : [[word, words[index + 1]]])));
    };
    const epoch = async () => Number((await described(monitors[0]))['config-epoch']);
    const master = async () => (await described(monitors[0])).ip.split('.')[0];

    async function expectOnly(password: string) {
      const former = current;
      current = password;
      const { items } = await api.list(stage.in(SECRETS));
      expect(items.map(({ data }) => Buffer.from(data.password, 'base64').toString())).toEqual([password]);
      for (const [pod, port] of [...servers.map((pod) => [pod, 6379]), ...monitors.map((pod) => [pod, 26379])]) {
        expect(await redis(pod, port, password, 'PING'), `${pod}:${port}`).toBe('PONG');
        for (const other of new Set([former, PASSWORD].filter((each) => each !== password)))
          expect(await redis(pod, port, other, 'PING'), `${pod}:${port}`).toContain('WRONGPASS');
      }
      for (const pod of servers)
        expect(await redis(pod, 6379, password, 'CONFIG', 'GET', 'masterauth')).toContain(password);
      await stage.healthy();
    }

    async function perdure(password: string, flags: readonly string[] = [], killAfter?: number) {
      const where = ['-n', stage.kube.namespace, '--kubeconfig', cluster.kubeconfig];
      const args = ['rotate', `sts/${set}`, '--password-file=-', '--timeout=4m', '--yes', ...flags, ...where];
      const kill = killAfter
        ? { preload: 'tests/rig/kill-after-write.mjs', env: { KILL_AFTER_WRITE: `${killAfter}` } }
        : {};
      const result = await startCli(args, { input: `${password}\n`, ...kill }).done;
      console.log(name, ...flags, killAfter ?? '', `\n${result.output}`);
      expect(result.output).not.toContain(MARK);
      return result;
    }

    beforeAll(async () => {
      stage = new Stage(cluster, api, subject);
      await stage.install();
      await stage.writer.call('resume', 200);
    });
    afterAll(() => stage?.remove());

    it('refuses a password that Sentinel could not read back', async () => {
      expect((await perdure(`${MARK} b`)).stderr).toMatch(/nothing was changed: with Sentinel/);
    });

    it('rotates with one planned switchover, although the response to each kind of script is lost once', async () => {
      const password = `${MARK}$(id);%s&#1`;
      const before = await epoch();
      const lost = new Set<string>();
      const client = await connect(cluster);
      client.exec = async (request, streams) => {
        expect(request.command.join()).not.toContain(MARK);
        await api.exec(request, streams);
        const verb = request.command.find((word) => ['add', 'follow', 'persist', 'revoke'].includes(word));
        const kind = `${verb} ${request.command.join().includes('FLUSHCONFIG')}`;
        if (verb === undefined || lost.has(kind)) return;
        lost.add(kind);
        throw new Error('lost');
      };
      const onProgress = ({ description, reason }) =>
        (description ?? reason) && console.log(name, description ?? reason);
      const attempt = () =>
        rotate(
          { namespace: stage.kube.namespace, name: set, timeoutMs: 240_000, password },
          { client, onProgress },
        ).catch((error) => (error.message.endsWith(': lost') ? attempt() : Promise.reject(error)));
      expect((await attempt()).done).toBe(true);
      expect([...lost]).toEqual(expect.arrayContaining(['add false', 'add true', 'follow true', 'revoke true']));
      await expectOnly(password);
      expect(await epoch()).toBe(before + 1);
    });

    it('keeps only the new password when every pod restarts again', async () => {
      for (const pod of new Set([...servers, ...monitors])) {
        const { uid } = (await stage.pod(pod)).metadata;
        const isUnguarded = name === 'separate' && pod === (await master());
        if (isUnguarded) await stage.writer.call('suspend');
        await until(
          `${pod} is replaced`,
          async () => (await stage.pod(pod)).metadata.uid !== uid || !(await stage.evict(pod)),
        );
        await stage.healthy();
        if (isUnguarded) await stage.writer.call('resume', 200);
      }
      await expectOnly(current);
    });

    it('fails over afterwards', async () => {
      const former = await master();
      // Replication is asynchronous, so an unplanned failover may lose the latest writes.
      await stage.writer.call('suspend');
      await stage.healthy();
      await eventually(async () => {
        for (const pod of monitors)
          expect(await redis(pod, 26379, current, 'SENTINEL', 'REPLICAS', 'main')).not.toMatch(/s_down|disconnected/);
      });
      await stage.faults.pause(former);
      const witness = monitors.find((pod) => pod !== former);
      await until('another member is the master', async () => !(await described(witness)).ip.startsWith(former));
      await stage.faults.heal();
      await until('it follows', async () => (await redis(former, 6379, current, 'ROLE')).includes('connected'));
      await expectOnly(current);
      await stage.writer.call('resume', 200);
    });

    it('pauses without a failover while both passwords work, and goes back', async () => {
      const [before, next] = [await epoch(), `${MARK}-unwanted`];
      await until('the rotation has paused', async () => (await perdure(next, ['--keep-old'])).code === 0);
      for (const pod of monitors)
        for (const password of [current, next]) expect(await redis(pod, 26379, password, 'PING')).toBe('PONG');
      await stage.healthy();
      expect(await epoch()).toBe(before);
      const wanted = current;
      const { code, stderr } = await perdure(wanted);
      expect(code, stderr).toBe(0);
      current = next;
      await expectOnly(wanted);
    });

    it.runIf(name !== 'rewritten-files')('is finished by a second run after a kill at each write', async () => {
      for (let write = STRIDE; ; write += STRIDE) {
        const password = `${MARK}-${write}`;
        const killed = await perdure(password, [], write);
        await stage.writable('after the kill');
        const { code, stderr } = killed.signal === null ? killed : await perdure(password);
        expect(code, stderr).toBe(0);
        await expectOnly(password);
        if (killed.signal === null) return;
      }
    });
  });
});
