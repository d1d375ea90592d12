import { evaluate, mongoImage } from '../rig/databases/mongodb.ts';
import { describeScaling } from '../rig/trials/scale-trial.ts';
import { adapterOf } from '../rig/writer.ts';

const HOSTS = [0, 1, 2].map((ordinal) => `mongodb-${ordinal}.mongodb`);
const FULL_MEMBERS =
  'rs.conf().members.filter((m) => m.votes === 1 && m.priority === 1 && !m.hidden).map((m) => m.host.split(".")[0])';

describeScaling({
  profile: 'mongodb',
  images: [mongoImage('7.0.34')],
  client: {
    adapter: adapterOf('mongodb'),
    packages: ['mongodb@6.22.0'],
    env: { URL: `mongodb://root:change-me@${HOSTS}/?replicaSet=rs0` },
  },
  adapt({ kind, spec, data }) {
    if (kind === 'DataPolicy') spec.connection = { timeoutSeconds: 120 };
    // As with most charts, only the first three members join by themselves.
    if (kind === 'ConfigMap')
      data['start.sh'] = data['start.sh'].replace('(until ', '([ "${POD_NAME##*-}" -lt 3 ] || exit; until ');
  },
  sizes: [3, 5],
  members: (t) => evaluate(t.kube, 'mongodb-0', FULL_MEMBERS, `rs0/${HOSTS}`),
  hasQuorum: (t) => t.writer.call('hasQuorum'),
});
