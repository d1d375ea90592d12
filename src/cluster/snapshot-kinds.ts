import { DRIVER } from '../api/shared/attachment.ts';
import { type Clock, sleep } from '../base/clock.ts';
import type { Client, Target } from '../client/client.ts';
import { VOLUME_SNAPSHOT_CLASSES } from '../controllers/framework/snapshots.ts';
import { isStatus } from '../schema/status.ts';

const DEFINITIONS: Target = { group: 'apiextensions.k8s.io', version: 'v1', resource: 'customresourcedefinitions' };
const GROUP = 'snapshot.storage.k8s.io';

type Schema = Readonly<Record<string, unknown>>;
/** Adds the description that `kubectl explain` shows. */
const about = (description: string, schema: Schema): Schema => ({ description, ...schema });
const text: Schema = { type: 'string' };
const flag: Schema = { type: 'boolean' };
const time: Schema = { type: 'string', format: 'date-time' };
const whole: Schema = { type: 'integer', format: 'int64' };
const quantity: Schema = {
  'x-kubernetes-int-or-string': true,
  anyOf: [{ type: 'integer' }, { type: 'string' }],
  pattern:
    '^(\\+|-)?(([0-9]+(\\.[0-9]*)?)|(\\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\\+|-)?(([0-9]+(\\.[0-9]*)?)|(\\.[0-9]+))))?$',
};
const object = (properties: Record<string, Schema>, ...required: string[]): Schema => ({
  type: 'object',
  properties,
  ...(required.length === 0 ? {} : { required }),
});
const fixed = (schema: Schema): Schema => ({
  ...schema,
  'x-kubernetes-validations': [{ rule: 'self == oldSelf', message: 'field is immutable' }],
});
const error = about(
  'Last error; the operation is retried.',
  object({ message: about('Error message.', text), time: about('When the error occurred.', time) }),
);
const policy: Schema = about('`Delete` or `Retain`: whether the snapshot data is deleted with the VolumeSnapshot.', {
  type: 'string',
  enum: ['Delete', 'Retain'],
});
const parameters: Schema = about('Parameters of the driver.', { type: 'object', additionalProperties: text });
const READY = 'Whether the snapshot is ready to be restored.';
const either = (a: string, b: string): Schema => ({ oneOf: [{ required: [a] }, { required: [b] }] });

interface Column {
  readonly name: string;
  readonly type: string;
  readonly jsonPath: string;
}
const column = (name: string, jsonPath: string, type = 'string'): Column => ({ name, type, jsonPath });
const AGE = column('Age', '.metadata.creationTimestamp', 'date');

interface Kind {
  readonly kind: string;
  readonly description: string;
  readonly plural: string;
  readonly shortNames: readonly string[];
  readonly scope: 'Cluster' | 'Namespaced';
  readonly status: boolean;
  readonly columns: readonly Column[];
  readonly schema: Schema;
}

const SNAPSHOT: Kind = {
  kind: 'VolumeSnapshot',
  description:
    'A point-in-time snapshot of a volume. A claim whose dataSource names it is populated with its content. Pods that use the volume are paused while it is taken.',
  plural: 'volumesnapshots',
  shortNames: ['vs'],
  scope: 'Namespaced',
  status: true,
  columns: [
    column('ReadyToUse', '.status.readyToUse', 'boolean'),
    column('SourcePVC', '.spec.source.persistentVolumeClaimName'),
    column('SourceSnapshotContent', '.spec.source.volumeSnapshotContentName'),
    column('RestoreSize', '.status.restoreSize'),
    column('SnapshotClass', '.spec.volumeSnapshotClassName'),
    column('SnapshotContent', '.status.boundVolumeSnapshotContentName'),
    column('CreationTime', '.status.creationTime', 'date'),
    AGE,
  ],
  schema: object(
    {
      spec: about(
        'Source and class of the snapshot.',
        object(
          {
            source: about(
              'Source of the snapshot; set exactly one field. Cannot be changed.',
              fixed({
                ...object({
                  persistentVolumeClaimName: about('A claim in the same namespace to take a new snapshot of.', text),
                  volumeSnapshotContentName: about('An existing VolumeSnapshotContent.', text),
                }),
                ...either('persistentVolumeClaimName', 'volumeSnapshotContentName'),
              }),
            ),
            volumeSnapshotClassName: about('VolumeSnapshotClass it is taken with. Default: the default class.', text),
          },
          'source',
        ),
      ),
      status: about(
        'Observed state of the snapshot.',
        object({
          boundVolumeSnapshotContentName: about('The VolumeSnapshotContent that the snapshot is bound to.', text),
          creationTime: about('When the snapshot was taken.', time),
          error,
          readyToUse: about(READY, flag),
          restoreSize: about('Minimum size of a claim restored from the snapshot.', quantity),
          volumeGroupSnapshotName: about('Group it was taken with.', text),
        }),
      ),
    },
    'spec',
  ),
};

const CONTENT: Kind = {
  kind: 'VolumeSnapshotContent',
  description:
    'The stored snapshot behind a VolumeSnapshot. Created by the controller, or manually for an existing snapshot.',
  plural: 'volumesnapshotcontents',
  shortNames: ['vsc', 'vscs'],
  scope: 'Cluster',
  status: true,
  columns: [
    column('ReadyToUse', '.status.readyToUse', 'boolean'),
    column('RestoreSize', '.status.restoreSize', 'integer'),
    column('DeletionPolicy', '.spec.deletionPolicy'),
    column('Driver', '.spec.driver'),
    column('VolumeSnapshotClass', '.spec.volumeSnapshotClassName'),
    column('VolumeSnapshot', '.spec.volumeSnapshotRef.name'),
    column('VolumeSnapshotNamespace', '.spec.volumeSnapshotRef.namespace'),
    AGE,
  ],
  schema: object(
    {
      spec: about(
        'Source, driver and binding of the snapshot.',
        object(
          {
            deletionPolicy: policy,
            driver: about('Driver that manages the snapshot.', text),
            source: about(
              'Source of the snapshot; set exactly one field. Cannot be changed.',
              fixed({
                ...object({
                  snapshotHandle: about('Driver ID of an existing snapshot.', text),
                  volumeHandle: about('Driver ID of the volume to take a snapshot of.', text),
                }),
                ...either('volumeHandle', 'snapshotHandle'),
              }),
            ),
            sourceVolumeMode: about('volumeMode of the source volume.', text),
            volumeSnapshotClassName: about('VolumeSnapshotClass it was taken with.', text),
            volumeSnapshotRef: about(
              'The VolumeSnapshot that it is bound to or, if created manually, reserved for.',
              object({
                apiVersion: about('Its group and version.', text),
                fieldPath: about('Not used.', text),
                kind: about('VolumeSnapshot.', text),
                name: about('Its name.', text),
                namespace: about('Its namespace.', text),
                resourceVersion: about('Its resource version when it was bound.', text),
                uid: about('Its uid. Empty until it is bound.', text),
              }),
            ),
          },
          'deletionPolicy',
          'driver',
          'source',
          'volumeSnapshotRef',
        ),
      ),
      status: about(
        'Observed state of the snapshot.',
        object({
          creationTime: about('When the snapshot was taken, in nanoseconds since 1970.', whole),
          error,
          readyToUse: about(READY, flag),
          restoreSize: about('Minimum size of a volume restored from the snapshot, in bytes.', {
            ...whole,
            minimum: 0,
          }),
          snapshotHandle: about('Driver ID of the snapshot.', text),
          volumeGroupSnapshotHandle: about('Driver ID of the group snapshot that it belongs to.', text),
        }),
      ),
    },
    'spec',
  ),
};

const CLASS: Kind = {
  kind: 'VolumeSnapshotClass',
  description:
    'How snapshots are taken. The annotation snapshot.storage.kubernetes.io/is-default-class makes it the default for its driver.',
  plural: 'volumesnapshotclasses',
  shortNames: ['vsclass', 'vsclasses'],
  scope: 'Cluster',
  status: false,
  columns: [column('Driver', '.driver'), column('DeletionPolicy', '.deletionPolicy'), AGE],
  schema: object(
    { deletionPolicy: policy, driver: about('Driver that takes the snapshots.', text), parameters },
    'deletionPolicy',
    'driver',
  ),
};

function definition({ kind, description, plural, shortNames, scope, status, columns, schema }: Kind): object {
  const properties = { apiVersion: text, kind: text, metadata: { type: 'object' }, ...(schema.properties as object) };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${plural}.${GROUP}`,
      annotations: { 'api-approved.kubernetes.io': 'https://github.com/kubernetes-csi/external-snapshotter/pull/814' },
    },
    spec: {
      group: GROUP,
      names: { kind, listKind: `${kind}List`, plural, singular: kind.toLowerCase(), shortNames },
      scope,
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          ...(status ? { subresources: { status: {} } } : {}),
          additionalPrinterColumns: columns,
          schema: { openAPIV3Schema: about(description, { ...schema, properties }) },
        },
      ],
    },
  };
}

/** A CRD is served shortly after it is stored, so creating the first object may need retries. */
const ATTEMPTS = 250;
const PAUSE_MS = 20;

async function createUnlessThere(client: Client, target: Target, wanted: object): Promise<void> {
  try {
    await client.create(target, wanted);
  } catch (error) {
    if (!isStatus(error, 'AlreadyExists')) throw error;
  }
}

async function createOnceServed(client: Client, clock: Clock, target: Target, wanted: object): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await createUnlessThere(client, target, wanted);
      return;
    } catch (error) {
      if (!isStatus(error, 'NotFound') || attempt === ATTEMPTS) throw error;
      await sleep(clock, PAUSE_MS);
    }
  }
}

/** Installs the volume snapshot CRDs and a default VolumeSnapshotClass. As upstream, these kinds are not built in. */
export async function ensureSnapshotKinds(client: Client, clock: Clock): Promise<void> {
  for (const kind of [SNAPSHOT, CONTENT, CLASS]) await createUnlessThere(client, DEFINITIONS, definition(kind));
  await createOnceServed(client, clock, VOLUME_SNAPSHOT_CLASSES, {
    apiVersion: `${GROUP}/v1`,
    kind: 'VolumeSnapshotClass',
    metadata: { name: 'standard', annotations: { 'snapshot.storage.kubernetes.io/is-default-class': 'true' } },
    driver: DRIVER,
    deletionPolicy: 'Delete',
  });
}
