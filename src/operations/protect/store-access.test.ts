// From the options of `protect` to the pod of the schedule's Job.
import { expect, it } from 'vitest';
import { IMAGES } from '../base/images.ts';
import { jobFor } from '../schedules/job.ts';
import { backupObjects } from './backup-objects.ts';
import { grantsFor } from './identity.ts';
import { manifestOf } from './manifests.ts';
import { accessFields, checkIdentity } from './store-access.ts';

const ROLE = 'arn:aws:iam::000000000000:role/backups';
const CLIENT = '00000000-0000-0000-0000-000000000001';
const PASSWORD = { RESTIC_PASSWORD: 'p' };

function planned(options: object, entries = {}, settings = {}, isStock = true) {
  const order = { namespace: 'shop', name: 'db', ...options };
  const objects = backupObjects(
    { set: { metadata: {}, spec: { template: { spec: { containers: [] } } } }, namedClaims: [] },
    'db',
    {
      ...order,
      access: accessFields(order, entries, settings),
    },
  );
  const schedule = objects.at(-1);
  const job = jobFor(schedule, 'backup', { job: 'j', dueAt: 't' }, 'image', undefined, isStock ? 'package' : undefined);
  const { metadata, spec } = job.spec.template;
  const env = Object.fromEntries(spec.containers[0].env.map(({ name, value }) => [name, value]));
  const files = spec.containers[0].volumeMounts.flatMap(({ name, mountPath }) => {
    const { secret, configMap } = spec.volumes.find((each) => each.name === name);
    const source = secret ? `secret/${secret.secretName}` : `configmap/${configMap?.name}`;
    return (secret ?? configMap)?.items.map(({ key, path }) => [`${mountPath}/${path}`, `${source}/${key}`]) ?? [];
  });
  return {
    schedule,
    env,
    labels: metadata.labels,
    lender: spec.initContainers?.[0].image,
    accounts: objects.filter(({ kind }) => kind === 'ServiceAccount'),
    grants: grantsFor(schedule, order.identity).join('\n'),
    fileOf: (variable: string) => Object.fromEntries(files)[env[variable]],
  };
}

it('names the trust policy and the add-on that EKS Pod Identity needs', () => {
  expect(planned({ store: 's3://b' }).grants).toMatch(
    /pods\.eks\.amazonaws\.com.*sts:TagSession.*eks-pod-identity-agent/,
  );
});

it.each([
  ['s3://b', 'AWS_CA_BUNDLE'],
  ['az://c', 'PERDURE_CA_BUNDLE'],
  ['gs://b', 'PERDURE_CA_BUNDLE'],
  ['restic:s3:host/b', 'RESTIC_CACERT'],
])('mounts the CA of %s as %s', (store, variable) => {
  expect(planned({ store, storeCa: 'secret/tls' }, PASSWORD).fileOf(variable)).toBe('secret/tls/ca.crt');
  expect(planned({ store, storeCa: 'configmap/ca/pem' }, PASSWORD).fileOf(variable)).toBe('configmap/ca/pem');
});

it('mounts a key from the Secret, and leaves a path alone', () => {
  const entries = { GOOGLE_APPLICATION_CREDENTIALS: '{}', PERDURE_CA_BUNDLE: '/etc/ca.pem' };
  const { fileOf, env } = planned({ store: 'gs://b', credentialsSecret: 'gcs' }, entries);
  expect(fileOf('GOOGLE_APPLICATION_CREDENTIALS')).toBe('secret/gcs/GOOGLE_APPLICATION_CREDENTIALS');
  expect(env.PERDURE_CA_BUNDLE).toBeUndefined();
});

it('uses an IAM role, keeps it in the manifests of a later run, and does not replace another', () => {
  const { accounts, grants } = planned({ store: 's3://b/shop', identity: ROLE });
  expect(accounts).toMatchObject([{ metadata: { annotations: { 'eks.amazonaws.com/role-arn': ROLE } } }]);
  expect(grants).toMatch(/bucket b;.* b\/shop\/\*.*system:serviceaccount:shop:perdure-backup-db/s);
  const [plain] = planned({ store: 's3://b/shop' }).accounts;
  expect(manifestOf(plain, accounts[0])).toEqual(accounts[0]);
  expect(() => checkIdentity(accounts[0], plain)).toThrow('kubectl annotate');
});

it('uses an Azure workload identity', () => {
  expect(planned({ store: 'az://c/shop', identity: CLIENT }, {}, { AZURE_STORAGE_ACCOUNT: 'a' })).toMatchObject({
    accounts: [{ metadata: { annotations: { 'azure.workload.identity/client-id': CLIENT } } }],
    labels: { 'azure.workload.identity/use': 'true' },
    env: { AZURE_STORAGE_ACCOUNT: 'a' },
    grants: expect.stringContaining('Contributor on container c,'),
  });
});

it("allows GKE's metadata service only with --identity, and gives the movers of tests an account", () => {
  expect(planned({ store: 'gs://b' }).env.PERDURE_INSTANCE_CREDENTIALS).toBeUndefined();
  const { env, accounts, grants } = planned({ store: 'restic:gs:b:/shop', identity: 'pod' }, PASSWORD);
  expect(env).toMatchObject({
    PERDURE_INSTANCE_CREDENTIALS: 'true',
    PERDURE_MOVER_SERVICE_ACCOUNT: 'perdure-backup-db',
  });
  expect(accounts).toHaveLength(2);
  for (const { metadata } of accounts) expect(grants).toContain(`/ns/${metadata.namespace}/sa/${metadata.name}`);
});

it.each([
  [{}, true, IMAGES.restic],
  [{}, false, undefined],
  [{ resticImage: 'mirror/restic:1' }, false, 'mirror/restic:1'],
  [{ store: 's3://b' }, true, undefined],
])('with %j and a stock image %s, gets restic from %s', (options, isStock, image) => {
  const { lender, env } = planned({ store: 'restic:s3:host/b', ...options }, PASSWORD, {}, isStock);
  expect([lender, env.PERDURE_RESTIC_IMAGE, 'PERDURE_RESTIC' in env]).toEqual([image, image, image !== undefined]);
});

it.each([
  [{ store: 'az://c', identity: ROLE }, 'client ID'],
  [{ store: 'az://c', identity: CLIENT }, 'AZURE_STORAGE_ACCOUNT'],
  [{ store: 'pvc:a', identity: 'pod' }, '--identity needs'],
  [{ store: 's3://b', storeCa: './ca.pem' }, 'secret/NAME'],
  [{ store: 's3://b', resticImage: 'a' }, 'needs a restic store'],
  [{ store: 'restic:s3:host/b' }, 'RESTIC_PASSWORD'],
])('refuses %j', (options, message) => {
  expect(() => planned(options)).toThrow(message);
});
