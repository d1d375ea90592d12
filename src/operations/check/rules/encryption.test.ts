import { expect, it } from 'vitest';
import { observedInManifests } from '../manifests.ts';
import { survey } from '../survey.ts';
import { storageClass } from '../testing/cases.ts';

const DEFAULT = { name: 'fast', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } };

function reasonsFor(part: object, storageClassName?: string, ...others: readonly object[]) {
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db' },
    spec: {
      selector: { matchLabels: { app: 'db' } },
      template: { metadata: { labels: { app: 'db' } }, spec: { containers: [{ name: 'db', image: 'postgres:17.2' }] } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { storageClassName } }],
    },
  };
  const manifests = [set, storageClass({ parameters: {}, ...part })].map((object) => ({ object, source: 'db.yaml' }));
  const observed = observedInManifests(manifests, 'default');
  const { findings } = survey({ ...observed, claims: others }, 0);
  return findings.filter(({ check }) => check === 'class-unencrypted').map(({ reason }) => reason);
}

it.each([
  ['ebs.csi.aws.com', {}, ['ClassEncryptionUnknown']],
  ['ebs.csi.aws.com', { encrypted: 'false' }, ['ClassEncryptionUnknown']],
  ['ebs.csi.aws.com', { kmsKeyId: 'alias/db' }, ['ClassEncryptionUnknown']],
  ['ebs.csi.aws.com', { encrypted: 'True' }, ['ClassEncryptionUnknown']],
  ['ebs.csi.aws.com', { Encrypted: 'true' }, []],
  ['ebs.csi.eks.amazonaws.com', { type: 'gp3' }, ['ClassEncryptionUnknown']],
  ['diskplugin.csi.alibabacloud.com', {}, ['ClassEncryptionUnknown']],
  ['linodebs.csi.linode.com', { encrypted: 'true' }, ['ClassUnencrypted']],
  ['linodebs.csi.linode.com', { 'linodebs.csi.linode.com/luks-encrypted': 'true' }, []],
  ['storage.csi.upcloud.com', { encryption: 'data-at-rest' }, []],
  ['csi.scaleway.com', {}, ['ClassUnencrypted']],
  ['csi.hetzner.cloud', {}, ['ClassUnencrypted']],
  ['csi.hetzner.cloud', { 'csi.storage.k8s.io/node-publish-secret-name': 'luks' }, []],
  ['pd.csi.storage.gke.io', {}, []],
  ['disk.csi.azure.com', {}, []],
  ['cinder.csi.openstack.org', {}, []],
])('%s with %j', (provisioner, parameters, expected) => {
  expect(reasonsFor({ provisioner, parameters }, 'fast')).toEqual(expected);
});

it('judges the default class for a template that names none', () => {
  expect(reasonsFor({ metadata: DEFAULT })).toEqual(['ClassEncryptionUnknown']);
  expect(reasonsFor({ metadata: DEFAULT }, '')).toEqual([]);
  expect(reasonsFor({})).toEqual([]);
});

it('judges the class that the claims have, whatever the template names', () => {
  const claim = (storageClassName: string) => ({
    metadata: { name: 'data-db-0', namespace: 'default' },
    spec: { storageClassName },
    status: { phase: 'Bound' },
  });
  expect(reasonsFor({}, 'other', claim('fast'))).toEqual(['ClassEncryptionUnknown']);
  expect(reasonsFor({ metadata: DEFAULT }, undefined, claim('other'))).toEqual([]);
});
