// The user's manifests, rendered from their values.

const IMAGES = { postgresql: 'postgres:16.1', redis: 'redis:7.0.1', mariadb: 'mariadb:10.11.1', files: 'app:1.0.1' };
export const PASSWORDS = { postgresql: 'POSTGRES_PASSWORD', redis: 'REDIS_PASSWORD', mariadb: 'MARIADB_ROOT_PASSWORD' };

export const firstValues = ({ engine, replicas, isEphemeral }) => ({
  image: IMAGES[engine],
  replicas,
  size: '4096Mi',
  storageClass: 'fast',
  label: 'app',
  serviceName: 'db',
  podManagementPolicy: 'OrderedReady',
  isEphemeral,
});

export const claimSpec = ({ storageClass, size }) => ({
  accessModes: ['ReadWriteOnce'],
  storageClassName: storageClass,
  resources: { requests: { storage: size } },
});

export const claimOf = (member, { namesClaim }) => (namesClaim ? 'shared' : `data-${member}`);

/** The claim of a chart whose pod template names it. */
export const namedClaim = (values) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'shared' },
  spec: claimSpec(values),
});

export function statefulSet(name, values, { engine, deletesClaims, namesClaim, failsOver }) {
  const { image, replicas, label, serviceName, podManagementPolicy, isEphemeral } = values;
  const isMain = name === 'db';
  const labels = { [isMain ? label : 'app']: name };
  const secret = { name: PASSWORDS[engine] ?? 'TOKEN', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } };
  const container = {
    name: 'db',
    image,
    args: engine === 'postgresql' ? ['pg_basebackup'] : [],
    env: [
      secret,
      ...(values.layout ? [{ name: 'LAYOUT', value: values.layout }] : []),
      ...(failsOver ? [{ name: 'PGDATA', value: '/data' }] : []),
    ],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
    ...(failsOver && { readinessProbe: { exec: { command: ['pg_isready'] } } }),
  };
  const claim = { metadata: { name: 'data' }, spec: claimSpec(values) };
  const own = namesClaim ? { persistentVolumeClaim: { claimName: 'shared' } } : isEphemeral && { emptyDir: {} };
  const chartLabels = {
    'app.kubernetes.io/name': engine,
    'app.kubernetes.io/instance': 'db',
    'app.kubernetes.io/component': isMain ? 'primary' : 'read',
  };
  const retention = deletesClaims ? 'Delete' : 'Retain';
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name, labels: chartLabels },
    spec: {
      serviceName: isMain ? serviceName : name,
      replicas: isMain ? replicas : 1,
      podManagementPolicy,
      selector: { matchLabels: labels },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: retention, whenScaled: retention },
      volumeClaimTemplates: own ? [] : [claim],
      template: {
        metadata: { labels },
        spec: {
          terminationGracePeriodSeconds: 5,
          containers: [container],
          volumes: own ? [{ name: 'data', ...own }] : [],
        },
      },
    },
  };
}

export const SERVICES = ['clients', 'db', 'db-headless'];

export const service = (name, label) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { clusterIP: 'None', selector: { [label]: 'db' }, ports: [{ port: 5432 }] },
});

/** The values that the user gives to a command. `pick` chooses among its variants. */
export function valuesFor({ command, pick }, values, { engine, changesLayout }) {
  const mebibytes = Number.parseInt(values.size, 10);
  if (command === 'resize') return { ...values, size: `${mebibytes + (pick < 2 ? 256 : -256)}Mi` };
  if (command === 'move') return { ...values, storageClass: values.storageClass === 'fast' ? 'cheap' : 'fast' };
  if (command === 'upgrade') {
    const isMajor = engine === 'postgresql' && pick > 1;
    const raise = (number) => Number(number) + 1;
    return { ...values, image: values.image.replace(isMajor ? /(?<=:)\d+/ : /\d+$/, raise) };
  }
  const relabelled = { ...values, label: values.label === 'app' ? 'name' : 'app' };
  if (command === 'migrate') return relabelled;
  if (command !== 'recreate') return values;
  if (values.isEphemeral) return { ...values, isEphemeral: false };
  if (pick === 0) return relabelled;
  if (pick === 1) return { ...values, serviceName: values.serviceName === 'db' ? 'db-headless' : 'db' };
  const layout = changesLayout && pick > 2 ? `${values.layout ?? 'layout'}+` : values.layout;
  const policy = values.podManagementPolicy === 'Parallel' ? 'OrderedReady' : 'Parallel';
  return { ...values, layout, podManagementPolicy: policy };
}

export const storageClass = (name, { hasNetworkVolumes } = {}) => ({
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name },
  provisioner: 'perdure.dev/local',
  ...(hasNetworkVolumes && { parameters: { scope: 'cluster' } }),
  volumeBindingMode: 'WaitForFirstConsumer',
  allowVolumeExpansion: true,
});
