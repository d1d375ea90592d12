import { fromSecret, ONCE, type Outage, PASSWORD, type Server } from '../../troubles/scene.ts';
import { certificate } from '../server.ts';

const startWith = (options: string) => `${ONCE}
[ $HOSTNAME = db-0 ] || set -- --replicaof db-0.members 6379
exec redis-server --dir /data --appendonly yes --requirepass "$REDIS_PASSWORD" --masterauth "$REDIS_PASSWORD" --repl-diskless-sync-delay 0 ${options} "$@"`;

export const REDIS: Server = {
  image: 'redis:7.4.0',
  port: 6379,
  start: startWith(''),
  env: { REDIS_PASSWORD: fromSecret('db') },
};

export const cli = (command: string) => `REDISCLI_AUTH=${PASSWORD} redis-cli -h db ${command}`;

export const REDIS_OUTAGES: Record<string, Outage> = {
  '9 a NetworkPolicy between the members': {
    says: /NetworkPolicy/,
    async cause(scene) {
      await scene.start({ ...REDIS, replicas: 2, excuses: { network: 'the outage is a NetworkPolicy' } });
      const ingress = [{ from: [{ podSelector: { matchLabels: { client: 'true' } } }], ports: [{ port: 6379 }] }];
      await scene.kube.apply({
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: 'db' },
        spec: { podSelector: { matchLabels: { app: 'db' } }, ingress },
      });
      await scene.restart(':', 'db-1');
      await scene.untilReady('db-1');
    },
  },
  '10 plain text on a TLS port': {
    says: /wrong version number/,
    async cause(scene) {
      const tls =
        '--port 0 --tls-port 6379 --tls-cert-file /tmp/pem --tls-key-file /tmp/pem --tls-ca-cert-file /tmp/pem';
      await scene.start({
        ...REDIS,
        start: `echo "$PEM" >/tmp/pem\n${startWith(`${tls} --tls-auth-clients no`)}`,
        env: { ...REDIS.env, PEM: certificate(90) },
        probe: 'redis-cli --tls --insecure PING',
      });
      await scene.runApplication(cli('PING'), /reset|closed|error/i);
      await scene.untilLogged(this.says);
    },
  },
  '11 writes that reach replicas': {
    says: /READONLY/,
    async cause(scene) {
      await scene.start({ ...REDIS, replicas: 2 });
      await scene.runApplication(`for _ in 1 2; do ${cli('SET key 1')}; done`, this.says);
    },
  },
  '12 a corrupt append-only file': {
    says: /Bad file format/,
    async cause(scene) {
      await scene.start(REDIS);
      await scene.restart('for file in /data/appendonlydir/*.incr.aof; do echo garbage >>$file; done');
      await scene.untilCrashing(this.says);
    },
  },
  '13 an append-only file of another user': {
    says: /Permission denied/,
    async cause(scene) {
      await scene.start(REDIS);
      await scene.restart('chmod 444 /data/appendonlydir/*.incr.aof');
      await scene.untilCrashing(this.says);
    },
  },
};
