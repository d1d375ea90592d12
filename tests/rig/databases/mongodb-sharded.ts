// A small sharded MongoDB: a config server, a shard of three members, a shard of one, and a router.
import type { Database } from '../database.ts';
import { addStartHook, HOOK_SETTINGS } from '../faults.ts';
import { install } from '../install.ts';
import { retry, until } from '../waiting.ts';
import { adapterOf } from '../writer.ts';

const [PASSWORD, KEY] = [`it's "$ecret\\`, 'abcdefgh'];
const SIZES = { config: 1, first: 3, second: 1, router: 1 };
/** Only a volume with its own file system can be filled. */
const FILLABLE = {
  ...{ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name: 'fillable' } },
  ...{ provisioner: 'perdure.dev/local', parameters: { enforce: 'loop' }, volumeBindingMode: 'WaitForFirstConsumer' },
};

export const membersOf = (set: string): string[] => Array.from({ length: SIZES[set] }, (_, n) => `${set}-${n}`);
export const hostOf = (db: Database, pod: string) =>
  `${pod}.${pod.slice(0, -2)}.${db.kube.namespace}.svc.cluster.local:27017`;

/** Runs a command on one pod, through the writer. */
export const commandOn = (db: Database, pod: string, command: object, database = 'admin') =>
  db.writer.call('command', hostOf(db, pod), database, command);

export const primaryOf = (db: Database, set: string): Promise<string> =>
  until(`${set} has a primary`, async () => {
    for (const pod of membersOf(set)) if ((await commandOn(db, pod, { hello: 1 })).isWritablePrimary) return pod;
  });

function objectsOf(db: Database, name: string, image: string): object[] {
  const isRouter = name === 'router';
  const server = isRouter
    ? `mongos --configdb config/${hostOf(db, 'config-0')} --setParameter mongosShutdownTimeoutMillisForSignaledShutdown=0`
    : `mongod --${name === 'config' ? 'configsvr' : 'shardsvr'} $(cat /data/db/options 2>/dev/null || echo --replSet ${name}) \
        --dbpath /data/db --oplogSize 100 --setParameter shutdownTimeoutMillisForSignaledShutdown=0`;
  const script = `(umask 077; printf '${KEY.slice(0, 4)}\\n${KEY.slice(4)}\\n' >/key/file)
    exec ${server} --port 27017 --bind_ip_all --keyFile /key/file --quiet --nounixsocket \
      --setParameter enableTestCommands=1 --setParameter diagnosticDataCollectionEnabled=false`;
  const container = {
    ...{ name, image, command: ['sh', '-ec', script] },
    env: [{ name: 'MONGO_INITDB_ROOT_PASSWORD', value: PASSWORD }],
    volumeMounts: [{ name: 'key', mountPath: '/key' }, ...(isRouter ? [] : [{ name: 'data', mountPath: '/data/db' }])],
  };
  const pod = { terminationGracePeriodSeconds: 2, containers: [container], volumes: [{ name: 'key', emptyDir: {} }] };
  if (name === 'first') addStartHook(pod);
  const labels = { app: name };
  const claim = {
    ...(name === 'first' && { storageClassName: FILLABLE.metadata.name }),
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
  };
  const spec = {
    ...{ serviceName: name, replicas: SIZES[name], podManagementPolicy: 'Parallel', selector: { matchLabels: labels } },
    template: { metadata: { labels }, spec: pod },
    volumeClaimTemplates: isRouter ? [] : [{ metadata: { name: 'data' }, spec: claim }],
  };
  return [
    { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec: { clusterIP: 'None', selector: labels } },
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec },
  ];
}

/** Starts and fills the cluster. Only the shard `second` has a user of its own. */
export async function startSharded(db: Database, image: string): Promise<void> {
  const items = [FILLABLE, HOOK_SETTINGS, ...Object.keys(SIZES).flatMap((name) => objectsOf(db, name, image))];
  await install(db.kube, items);
  await db.writer.startIdle({
    adapter: adapterOf('mongodb-sharded'),
    packages: ['mongodb@6.22.0'],
    env: { PASSWORD, KEY },
  });
  for (const name of ['config', 'first', 'second']) {
    const members = membersOf(name).map((pod, _id) => ({ _id, host: hostOf(db, pod) }));
    await retry(`${name} is initiated`, () => commandOn(db, `${name}-0`, { replSetInitiate: { _id: name, members } }));
  }
  for (const name of ['first', 'second'])
    await retry(`${name} is added`, () =>
      commandOn(db, 'router-0', { addShard: `${name}/${hostOf(db, `${name}-0`)}` }),
    );
  for (const pod of ['router-0', 'second-0'])
    await commandOn(db, pod, { createUser: 'root', pwd: PASSWORD, roles: ['root'] });
  await db.writer.call('fill');
}
