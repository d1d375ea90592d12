import { X509Certificate } from 'node:crypto';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { defineKind } from '../generic.ts';
import { CREATED_AT, NAME } from '../shared/columns.ts';
import type { Json } from '../shared/json.ts';
import { keepOld, takeAllButStatus, validateImmutable } from '../shared/transitions.ts';
import { validateApproval } from './approval.ts';
import { validateNameForms } from './names.ts';
import { validateDefinition } from './validation.ts';

const HTTPS_PORT = 443;
const NAME_RULE = 'must be spec.names.plural+"."+spec.group';

function defaults(draft: Draft): void {
  draft.spec ??= {};
  const { spec } = draft;
  spec.names ??= {};
  const { names } = spec;
  const kind: string = names.kind ?? '';
  if ((names.singular ?? '') === '' && kind !== '') names.singular = kind.toLowerCase();
  if ((names.listKind ?? '') === '' && kind !== '') names.listKind = `${kind}List`;
  spec.conversion ??= { strategy: 'None' };
  const { webhook } = spec.conversion;
  if (webhook && !webhook.clientConfig && !webhook.conversionReviewVersions?.length) delete spec.conversion.webhook;
  const service = spec.conversion.webhook?.clientConfig?.service;
  if (service !== undefined && service !== null) service.port ??= HTTPS_PORT;
  if (!draft.status?.storedVersions?.length) rememberStored(draft);
}

/** Adds the current storage version to `status.storedVersions`. */
function rememberStored(draft: Draft): void {
  const stored: string[] = draft.status?.storedVersions ?? [];
  const version = draft.spec.versions?.find((each: Json) => each.storage === true);
  if (version !== undefined && !stored.includes(version.name)) stored.push(version.name);
  if (stored.length > 0) draft.status = { ...draft.status, storedVersions: stored };
}

const established = (object: KubeObject): boolean =>
  (object.status?.conditions ?? []).some((c: Json) => c.type === 'Established' && c.status === 'True');

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0;
  } catch {
    return false;
  }
}

/** Returns the conversion webhook's `caBundle` if it contains no valid certificate. */
function brokenAuthority({ spec }: KubeObject): string | undefined {
  const bundle: string | undefined = spec.conversion?.webhook?.clientConfig?.caBundle;
  const blocks = Buffer.from(bundle ?? '', 'base64')
    .toString()
    .match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g);
  return blocks?.some(isCertificate) ? undefined : bundle;
}

/**
 * Rejects an update to an established CRD if it makes the conversion webhook's caBundle invalid. The check is skipped
 * if the stored caBundle is already invalid, as a placeholder would be.
 */
function validateAuthority(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
  const bundle = brokenAuthority(object);
  if (bundle === undefined || object.spec.conversion.strategy !== 'Webhook' || brokenAuthority(old) !== undefined)
    return;
  const why = 'unable to load root certificates: unable to parse bytes as PEM block';
  errors.invalid('spec.conversion.webhookClientConfig.caBundle', bundle, why);
}

function validateUpdate(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
  validateDefinition(object, errors);
  validateApproval(object, old, errors);
  if (established(old)) {
    validateAuthority(object, old, errors);
    validateImmutable(object.spec.scope, old.spec.scope, 'spec.scope', errors);
    validateImmutable(object.spec.names?.kind, old.spec.names?.kind, 'spec.names.kind', errors);
  }
  validateImmutable(object.spec.group, old.spec.group, 'spec.group', errors);
  validateImmutable(object.spec.names?.plural, old.spec.names?.plural, 'spec.names.plural', errors);
}

export const customResourceDefinition = defineKind({
  group: 'apiextensions.k8s.io',
  version: 'v1',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
  shortNames: ['crd', 'crds'],
  categories: ['api-extensions'],
  namespaced: false,
  anyFinalizers: true,
  returnsDeleted: true,
  metadataOnUpdate: ['change'],
  generation: true,
  unconditionalUpdate: false,
  defaults,
  create: {
    prepare(draft) {
      draft.status = { conditions: null, acceptedNames: { plural: '', kind: '' }, storedVersions: null };
      rememberStored(draft);
    },
    validate(object, errors) {
      const {
        metadata: { name = '' },
        spec,
      } = object;
      if (name !== '' && name !== `${spec.names.plural ?? ''}.${spec.group ?? ''}`)
        errors.invalid('metadata.name', name, NAME_RULE);
      if (object.metadata.generateName)
        errors.invalid('metadata.generateName', object.metadata.generateName, NAME_RULE);
      validateDefinition(object, errors);
      validateApproval(object, null, errors);
    },
  },
  update: {
    prepare(draft, old) {
      takeAllButStatus(draft, old);
      draft.status = { ...draft.status, storedVersions: [...(draft.status?.storedVersions ?? [])] };
      rememberStored(draft);
    },
    validate: validateUpdate,
  },
  status: {
    prepare(draft, old) {
      keepOld(draft, old, 'spec');
      // Refill an empty `storedVersions`, because upstream defaults the field again when it reads the object from
      // storage.
      if (!draft.status?.storedVersions?.length) rememberStored(draft);
    },
    validate: ({ status }, _old, errors) =>
      validateNameForms(status?.acceptedNames ?? {}, 'status.acceptedNames', errors),
  },
  columns: [NAME, CREATED_AT],
});
