// The charts that a database moves through. Each keeps its data in a directory of its own name.
import { claimSpec, PASSWORDS } from '../chart.ts';
import { NAMESPACE } from '../database.ts';

export const CHARTS = ['first', 'second', 'third'];
/** The external server, its Service, and the application's chart once that has no database. */
export const EXTERNAL = 'managed';
export const RELEASE = 'meta.helm.sh/release-name';
const NAMES = { first: 'db', second: 'store', third: 'vault' };
const IMAGES = { postgresql: 'postgres:16.', redis: 'redis:7.0.' };

export const settingOf = ({ containers }, name) => containers[0].env?.find((each) => each.name === name)?.value;
export const chartOf = (workload) => settingOf(workload.spec.template.spec, 'CHART');

export function namesOf(chart, setup) {
  const named = (differs) => NAMES[differs ? chart : 'first'];
  if (chart === EXTERNAL)
    return {
      name: chart,
      kind: 'StatefulSet',
      volume: 'data',
      claim: `data-${chart}-0`,
      service: chart,
      secret: chart,
      label: chart,
    };
  const isDeployment = chart === 'second' ? setup.toDeployment : setup.fromDeployment;
  const name = named(setup.renames);
  const volume = setup.renamesClaim ? `${chart}-data` : 'data';
  const hasOwnClaim = isDeployment || setup.namesClaim;
  return {
    ...{ name, volume, hasOwnClaim, kind: isDeployment ? 'Deployment' : 'StatefulSet' },
    claim: hasOwnClaim ? volume : `${volume}-${name}-0`,
    service: named(setup.renamesService),
    secret: named(setup.renamesSecret),
    label: named(setup.renames || setup.relabels),
    hasReaders: !hasOwnClaim && (chart === 'second' ? setup.getsReaders : setup.hasReaders),
  };
}

/** What `helm template` prints, in the order in which Helm applies it. */
export function render(chart, setup, storageClass = 'fast') {
  const { name, kind, volume, claim, service, secret, label, hasOwnClaim, hasReaders } = namesOf(chart, setup);
  const { engine } = setup;
  const release = chart === EXTERNAL ? chart : 'app';
  const labelsOf = (component) => ({
    'app.kubernetes.io/name': label,
    'app.kubernetes.io/instance': release,
    'app.kubernetes.io/component': component,
  });
  const object = (ofKind, ofName, fields, component = 'primary') => ({
    apiVersion: ofKind === kind ? 'apps/v1' : 'v1',
    kind: ofKind,
    metadata: { name: ofName, labels: { ...labelsOf(component), 'helm.sh/chart': chart } },
    ...fields,
  });
  const storageIn = (ofClass) => claimSpec({ storageClass: ofClass, size: '4096Mi' });
  const part = (component, suffix) => {
    const labels = labelsOf(component);
    const container = {
      name: 'db',
      image: IMAGES[engine] + (setup.changesImage ? CHARTS.indexOf(chart) + 2 : 2),
      args: engine === 'redis' ? ['redis-server', '--dir', `/data/${chart}`] : [suffix ? 'pg_basebackup' : 'postgres'],
      env: [
        { name: PASSWORDS[engine], valueFrom: { secretKeyRef: { name: secret, key: 'password' } } },
        { name: 'CHART', value: chart },
        ...(engine === 'redis' ? [] : [{ name: 'PGDATA', value: `/data/${chart}` }]),
        ...(suffix ? [{ name: 'PRIMARY_HOST', value: service }] : []),
      ],
      volumeMounts: [{ name: volume, mountPath: '/data' }],
    };
    const volumes = hasOwnClaim && { volumes: [{ name: volume, persistentVolumeClaim: { claimName: claim } }] };
    const ofSet = {
      serviceName: service + suffix,
      persistentVolumeClaimRetentionPolicy: { whenDeleted: setup.deletesClaims ? 'Delete' : 'Retain' },
      ...(!hasOwnClaim && {
        volumeClaimTemplates: [{ metadata: { name: volume }, spec: storageIn(suffix ? 'fast' : storageClass) }],
      }),
    };
    const spec = {
      replicas: 1,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { terminationGracePeriodSeconds: 5, containers: [container], ...volumes },
      },
      ...(kind === 'Deployment' ? { strategy: { type: 'Recreate' } } : ofSet),
    };
    return [
      object(
        'Service',
        service + suffix,
        { spec: { selector: labels, ports: [{ port: engine === 'redis' ? 6379 : 5432 }] } },
        component,
      ),
      object(kind, name + suffix, { spec }, component),
    ];
  };
  return [
    object('Secret', secret, { data: { password: btoa('first') } }),
    ...(hasOwnClaim ? [object('PersistentVolumeClaim', claim, { spec: storageIn(storageClass) })] : []),
    ...part('primary', ''),
    ...(hasReaders ? part('read', '-read') : []),
  ];
}

/** An object with the marks that Helm adds as it applies it. */
export const released = ({ metadata, ...object }) => ({
  ...object,
  metadata: {
    ...metadata,
    labels: { ...metadata.labels, 'app.kubernetes.io/managed-by': 'Helm' },
    annotations: { [RELEASE]: 'app', 'meta.helm.sh/release-namespace': NAMESPACE },
  },
});
