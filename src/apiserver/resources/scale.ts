import { AGE, integer, NAME } from '../../api/shared/columns.ts';
import { statusCount } from '../../api/shared/workload-columns.ts';
import { clone, isRecord } from '../../base/json.ts';
import { rfc3339 } from '../../base/time.ts';
import type { Column, Draft, KindDefinition, ScaleMapping } from '../../schema/kind.ts';
import { serverSideApply } from '../../schema/managed-fields/server-side-apply.ts';
import { validateMetadata } from '../../schema/metadata.ts';
import type { KubeObject, ManagedFieldsEntry } from '../../schema/object.ts';
import { badRequest, internalError, notFound, StatusError } from '../../schema/status.ts';
import { structOf } from '../../schema/structure.ts';
import { BodyKind } from '../body-kind.ts';
import type { Answer, Body, Call } from '../call.ts';
import type { Core } from '../core.ts';
import { objectKey } from '../registry.ts';
import { decodeBody } from './decoding.ts';
import { settleName, settleNamespace } from './metadata.ts';
import type { Patch } from './patch.ts';
import { appliedDraft, configurationOf, patchedDraft } from './patch.ts';
import { fromScaleFields, toScaleFields } from './scale-fields.ts';
import { scaleOf } from './scale-object.ts';
import { type Book, change, checkUid } from './update.ts';
import { validated } from './validate.ts';
import { toServed } from './versions.ts';

export const SCALE = new BodyKind({ group: 'autoscaling', version: 'v1', kind: 'Scale' }, () =>
  structOf('io.k8s.api.autoscaling.v1.Scale'),
);

/** The columns that `kubectl get --subresource=scale` shows. */
const COLUMNS: readonly Column[] = [
  { ...NAME, format: '' },
  integer('Desired', (scale) => scale.spec?.replicas ?? 0),
  statusCount('Available', 'replicas'),
  AGE,
];

function answerOf(object: KubeObject, mapping: ScaleMapping): Answer {
  return { code: 200, object: scaleOf(object, mapping), bytes: null, columns: COLUMNS };
}

function mappingOf(call: Call): ScaleMapping {
  const { scale } = call.kind.definition;
  if (scale === undefined)
    throw new StatusError(404, 'NotFound', 'the server could not find the requested resource', {});
  return scale;
}

/**
 * If a custom resource has no replicas field, its Scale holds this placeholder while a patch is applied. If the
 * placeholder is still there afterwards, the patch did not set the replicas, and the request is rejected.
 */
const UNSET = -(2 ** 31);

const lacksReplicas = (object: KubeObject, { path }: ScaleMapping): boolean =>
  path !== undefined &&
  path.reduce<unknown>((value, key) => (isRecord(value) ? value[key] : undefined), object) === undefined;

const replicasField = ({ path = [] }: ScaleMapping): string => `the spec replicas field ".${path.join('.')}"`;

export function getScale(core: Core, call: Call): Answer {
  const entry = core.store.get<KubeObject>(objectKey(call.kind, call.namespace, call.name));
  if (entry === null) throw notFound(call.kind.subject, call.name);
  const [object, mapping] = [toServed(call.kind, entry.value), mappingOf(call)];
  if (lacksReplicas(object, mapping)) throw internalError(`${replicasField(mapping)} does not exist`);
  return answerOf(object, mapping);
}

const DEFAULT_PATH = ['spec', 'replicas'];

/** Copies the managedFields entries that own the replicas field from the parent object (`live`) to its Scale. */
function withOwners(scale: KubeObject, live: KubeObject, { path = DEFAULT_PATH }: ScaleMapping): KubeObject {
  const managedFields = toScaleFields(live.metadata.managedFields ?? [], path);
  return managedFields.length === 0 ? scale : { ...scale, metadata: { ...scale.metadata, managedFields } };
}

/** Writes a Scale's replicas to the parent object. All other Scale fields are read-only. */
async function writeScale(
  core: Core,
  call: Call,
  make: (scale: KubeObject, live: KubeObject) => Draft,
  book?: Book,
): Promise<Answer> {
  const mapping = mappingOf(call);
  const answer = await change(
    core,
    { ...call, subresource: 'scale' },
    (live) => {
      const unset = lacksReplicas(live, mapping);
      const current = scaleOf(live, unset ? { ...mapping, specReplicas: () => UNSET } : mapping);
      const scale = make(withOwners(current, live, mapping), live);
      if (unset && scale.spec?.replicas === UNSET) throw badRequest(`${replicasField(mapping)} cannot be empty`);
      checkScale(call, scale, live);
      const draft = clone(live) as unknown as Draft;
      if ((scale.metadata.resourceVersion ?? '') !== '')
        draft.metadata.resourceVersion = scale.metadata.resourceVersion;
      mapping.setReplicas(draft, scale.spec?.replicas ?? 0);
      return draft;
    },
    book,
  );
  return { ...answer, ...answerOf(answer.object, mapping), code: answer.code };
}

function checkScale(call: Call, scale: Draft, live: KubeObject): void {
  const replicas: number = scale.spec?.replicas ?? 0;
  validated(
    call.kind,
    call.name,
    (errors) => {
      // For a custom resource, the replica count is validated later, after it has been copied into the parent object.
      if (call.kind.custom !== null) return;
      const { managedFields: _, ...metadata } = scale.metadata;
      validateMetadata({ ...scale, metadata }, { namespaced: call.kind.definition.namespaced }, errors);
      if (replicas < 0) errors.invalid('spec.replicas', replicas, 'must be greater than or equal to 0');
    },
    { group: 'autoscaling', kind: 'Scale' },
  );
  if (call.kind.custom === null) checkUid(call, scale, live);
}

export function updateScale(core: Core, call: Call, body: Body): Promise<Answer> {
  const draft = decodeBody(body, SCALE, call, core.kinds);
  settleNamespace(call, draft);
  settleName(call, draft);
  return writeScale(core, call, (_scale, live) => {
    checkUid(call, draft, live);
    return draft;
  });
}

/** Server-side apply of a Scale. The applier gains ownership of the replicas only. */
function applyScale(core: Core, call: Call, patch: Patch): Promise<Answer> {
  const { path = DEFAULT_PATH } = mappingOf(call);
  const version = 'autoscaling/v1';

  let managed: readonly ManagedFieldsEntry[] = [];
  const make = (scale: KubeObject, live: KubeObject): Draft => {
    const entries = live.metadata.managedFields ?? [];
    const { object, managedFields } = serverSideApply({
      kind: { group: 'autoscaling', version: 'v1', kind: 'Scale' } as KindDefinition,
      struct: SCALE.struct,
      live: scale,
      patch: configurationOf(patch),
      manager: call.manager,
      apiVersion: version,
      subresource: 'scale',
      force: patch.force,
      now: rfc3339(core.clock.now()),
      reset: [],
    });
    managed = fromScaleFields(entries, managedFields, path, call.kind.apiVersion);
    return appliedDraft(call, SCALE, object, patch, false);
  };
  return writeScale(core, call, make, (draft) => {
    draft.metadata.managedFields = managed;
  });
}

export function patchScale(core: Core, call: Call, patch: Patch): Promise<Answer> {
  if (patch.kind === 'apply') return applyScale(core, call, patch);
  return writeScale(core, call, (scale) => patchedDraft(call, SCALE, scale, patch));
}
