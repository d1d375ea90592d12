import { etcd } from '../../troubles/databases/etcd.ts';
import { ONCE, type Outage, type Server } from '../../troubles/scene.ts';

export const etcdOf = (replicas: number, options = '', domain = '.members'): Server => ({
  image: etcd.image,
  port: 2379,
  peerPort: 2380,
  replicas,
  start: `${ONCE}
exec etcd --name $HOSTNAME --data-dir /data/db --listen-client-urls http://0.0.0.0:2379 --listen-peer-urls http://0.0.0.0:2380 \\
--advertise-client-urls http://$HOSTNAME.members:2379 --initial-advertise-peer-urls http://$HOSTNAME${domain}:2380 \\
--initial-cluster ${Array.from({ length: replicas }, (_, n) => `db-${n}=http://db-${n}${domain}:2380`)} \\
--heartbeat-interval 300 --election-timeout 3000 ${options}`,
  env: {},
});

export const ETCD_OUTAGES: Record<string, Outage> = {
  '18 a member without its log': {
    says: /tocommit|already been bootstrapped/,
    async cause(scene) {
      await scene.start(etcdOf(3));
      await scene.untilRuns('for n in $(seq 10); do etcdctl put key $n; done');
      await scene.restart('rm -r /data/db', 'db-2');
      await scene.untilCrashing(this.says, 'db-2');
    },
  },
  '19 a peer name that does not resolve': {
    says: /lookup db-/,
    async cause(scene) {
      await scene.start(etcdOf(2, '', ''));
      await scene.untilLogged(this.says, 'db-1', 3);
    },
  },
  '20 a full quota': {
    says: /NOSPACE|quota|space exceeded/,
    async cause(scene) {
      await scene.start(etcdOf(1, '--quota-backend-bytes 1000000'));
      await scene.runApplication('seq 50000 | etcdctl --endpoints db:2379 put key', /^Error: .*space exceeded/);
    },
  },
};
