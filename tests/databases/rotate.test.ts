import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SECRETS, STORAGE_CLASSES } from '../../src/client/resources.ts';
import { rotate } from '../../src/operations/index.ts';
import { startCli } from '../rig/cli.ts';
import { type Cluster, imagesFile, kubectl, startCluster } from '../rig/cluster.ts';
import { connect } from '../rig/database.ts';
import { retry } from '../rig/waiting.ts';
import { PASSWORD } from '../troubles/databases/common.ts';
import { mongodb } from '../troubles/databases/mongodb.ts';
import { mariadb, mysql } from '../troubles/databases/mysql.ts';
import { postgresql } from '../troubles/databases/postgresql.ts';
import { redis } from '../troubles/databases/redis.ts';
import { redisCluster } from '../troubles/databases/redis-cluster.ts';
import { storageClassOf } from '../troubles/manifests.ts';
import { Stage } from '../troubles/stage.ts';

const MARK = 'zq7x';
const AWKWARD = ` ${MARK}'"\\n$(id);\`x\` ü%s&-- \\`;

/** Each logs in to $1 as $2 with the password $3, and prints 42. */
const PSQL = 'PGPASSWORD=$3 psql -XAtw -h "$1" -U "$2" postgres -c "select 42"';
const MYSQL = 'MYSQL_PWD=$3 mysql --no-defaults -h "$1" -u "$2" -Ne "select 42"';
const REDIS = 'REDISCLI_AUTH=$3 $(command -v valkey-cli || echo redis-cli) -h "$1" ECHO 42';
const MONGOSH = 'HOME=/tmp mongosh --quiet --host "$1" -u "$2" -p "$3" admin --eval 42';
const REJECTED = /authentication failed|Access denied|WRONGPASS/i;

const variant = (subject, change) => ({
  ...subject,
  adapt(object) {
    subject.adapt(object);
    change(object, object.spec?.template?.spec);
  },
});

/** Logs every statement, and asks for the superuser's password on the socket too, as Bitnami's image does. */
const strictPostgresql = {
  ...variant(postgresql, (_, pod) => pod?.containers[0].args.push('-clog_statement=all')),
  async prepare(stage: Stage) {
    await postgresql.prepare(stage);
    const script = `sed -i '1i local all postgres md5' "$PGDATA/pg_hba.conf"; psql -U witness postgres -c 'select pg_reload_conf()'`;
    for (const pod of stage.members) {
      await retry(`${pod} has the witness's role`, () => stage.exec(pod, ['psql', '-U', 'witness', '-l']));
      await stage.exec(pod, ['sh', '-c', script]);
    }
  },
};

const logging = (subject) =>
  variant(subject, (_, pod) =>
    pod?.containers[0].args.push('--general-log', '--general-log-file=/var/lib/mysql/queries.log'),
  );

/** An application's account, whose password is a mounted file. */
const withAppAccount = (subject) => ({
  ...variant(logging(subject), ({ kind, stringData }, pod) => {
    if (kind === 'Secret') stringData.app = PASSWORD;
    // The rig's init container shares the mounts, which would call for a restart.
    pod?.initContainers.splice(0);
    pod?.volumes.push({ name: 'app', secret: { secretName: subject.name } });
    pod?.containers[0].volumeMounts.push({ name: 'app', mountPath: '/app' });
    pod?.containers[0].env.push(
      { name: 'MYSQL_USER', value: 'app' },
      { name: 'MYSQL_PASSWORD_FILE', value: '/app/app' },
    );
  }),
  async prepare(stage: Stage) {
    await subject.prepare(stage);
    const client = ['mysql', '--no-defaults', '-uroot', `-p${PASSWORD}`, '-S/tmp/mysql.sock'];
    await stage.exec(stage.members[0], client, `CREATE USER app IDENTIFIED BY '${PASSWORD}'`);
  },
});

const APP = { login: MYSQL, user: 'app', key: 'app', restarts: 0 };
const CASES = Object.entries({
  postgresql: { subject: strictPostgresql, login: PSQL, user: 'postgres' },
  redis: { subject: redis, login: REDIS, user: 'default' },
  mariadb: { subject: logging(mariadb), login: MYSQL, user: 'root' },
  mysql: { subject: logging(mysql), login: MYSQL, user: 'root' },
  mongodb: { subject: mongodb, login: MONGOSH, user: 'root' },
  'redis-cluster': { subject: redisCluster, login: REDIS, user: 'default', restarts: 7 },
  'mariadb-app': { subject: withAppAccount(mariadb), ...APP },
  'mysql-app': { subject: withAppAccount(mysql), ...APP },
}).filter(([name]) => process.env.PERDURE_DATABASES?.split(',').includes(name) ?? true);

describe.skipIf(!kubectl || process.getuid() !== 0)('perdure rotate', { timeout: 1_800_000 }, () => {
  let cluster: Cluster;
  let api: Stage['api'];
  beforeAll(async () => {
    const images = CASES.flatMap(([, { subject }]) => subject.install()).filter(Boolean);
    cluster = await startCluster({ images: imagesFile('rotate', images) });
    api = await connect(cluster);
    await api.create(STORAGE_CLASSES, storageClassOf(cluster, false));
  });
  afterAll(() => cluster?.remove());

  /** Loses the response to the first script of each kind that changes the database, and runs the operation again. */
  async function rotateWithLosses(stage: Stage, options: object) {
    const verbs = new Set(['add', 'follow', 'revoke']);
    const client = await connect(cluster);
    client.exec = async (request, streams) => {
      expect(request.command.join()).not.toContain(MARK);
      await api.exec(request, streams);
      if (request.command.some((word) => verbs.delete(word))) throw new Error('lost');
    };
    const onProgress = ({ description, reason }) =>
      (description ?? reason) && console.log(stage.set, description ?? reason);
    const attempt = () =>
      rotate(
        { namespace: stage.kube.namespace, name: stage.set, timeoutMs: 180_000, ...options },
        { client, onProgress },
      ).catch((error) => (error.message.endsWith(': lost') ? attempt() : Promise.reject(error)));
    return attempt();
  }

  async function rotateBack({ set, kube }: Stage, user: string) {
    const flags = ['--user', user, '--password-file', '-', '--timeout=3m', '-o', 'json', '-n', kube.namespace];
    const args = ['rotate', set, ...flags, '--kubeconfig', cluster.kubeconfig];
    const { code, stdout, stderr } = await startCli(args, { input: `${PASSWORD}\n` }).done;
    expect(code, stderr).toBe(0);
    expect(stdout + stderr).not.toMatch(new RegExp(`${MARK}|${PASSWORD}`));
    expect(JSON.parse(stdout).done).toBe(true);
  }

  it.for(CASES)('%s', async ([, { subject, login, user, key = 'password', restarts = 3 }], { onTestFinished }) => {
    const stage = new Stage(cluster, api, subject);
    onTestFinished(() => stage.remove());
    async function expectOnly(password: string, former: string) {
      const { items } = await api.list(stage.in(SECRETS));
      expect(items.map(({ data }) => Buffer.from(data[key], 'base64').toString())).toEqual([password]);
      for (const [index, pod] of stage.members.entries()) {
        const command = ['sh', '-c', `${login} 2>&1 || :`, 'sh', await stage.address(pod), user];
        const from = stage.members.at(index - 1);
        expect(await stage.exec(from, [...command, password])).toBe('42');
        expect(await stage.exec(from, [...command, former])).toMatch(REJECTED);
        expect(await stage.exec(pod, ['sh', '-c', `grep -as ${MARK} /var/lib/mysql/queries.log || :`])).toBe('');
      }
    }
    await stage.install();
    await stage.writer.call('resume', 500);
    const logs = restarts === 0 ? '' : stage.kube.try(['logs', '-f', stage.members[0]], { timeoutMs: 900_000 });
    expect((await rotateWithLosses(stage, { user, password: AWKWARD })).done).toBe(true);
    await expectOnly(AWKWARD, PASSWORD);
    expect(JSON.stringify(await logs)).not.toContain(MARK);

    const before = (await stage.pods()).map(({ metadata }) => metadata.uid);
    await rotateBack(stage, user);
    await expectOnly(PASSWORD, AWKWARD);
    expect((await stage.pods()).filter(({ metadata }) => !before.includes(metadata.uid))).toHaveLength(restarts);
    await stage.writer.call('suspend');
    await stage.healthy();
  });
});
