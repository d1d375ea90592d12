import type { FieldErrors } from '../../schema/field-errors.ts';
import type { Column, Draft, KindDefinition } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { defineKind } from '../generic.ts';
import { AGE, integer, NAME, text } from '../shared/columns.ts';
import { carryGeneration, takeAllButStatus, takeStatusAlone } from '../shared/transitions.ts';
import { defaultMatchResources, paramKindText, paramRefText } from './policy-parts.ts';
import {
  validateBinding,
  validateMutating,
  validateMutatingOperations,
  validateStatus,
  validateValidating,
  validateValidatingBinding,
} from './policy-validation.ts';

const COMMON = {
  group: 'admissionregistration.k8s.io',
  version: 'v1',
  categories: ['api-extensions'],
  namespaced: false,
  generation: true,
  anyFinalizers: true,
  metadataOnUpdate: ['itself'],
  unconditionalUpdate: false,
} as const;

function defaultPolicy(draft: Draft): void {
  draft.spec ??= {};
  draft.spec.failurePolicy ??= 'Fail';
  defaultMatchResources(draft.spec.matchConstraints);
}

type Check = (object: KubeObject, errors: FieldErrors) => void;

const strategies = (validate: Check): Pick<KindDefinition, 'create' | 'update'> => ({
  create: { validate },
  update: {
    prepare: (draft, old) => carryGeneration(draft, old),
    validate: (object, _old, errors) => validate(object, errors),
  },
});

const defaultBinding = (draft: Draft): void => defaultMatchResources(draft.spec?.matchResources);
const bindingColumns: readonly Column[] = [
  NAME,
  text('PolicyName', (o) => o.spec?.policyName ?? ''),
  text('ParamRef', paramRefText),
  AGE,
];

export const validatingAdmissionPolicy = defineKind({
  ...COMMON,
  kind: 'ValidatingAdmissionPolicy',
  plural: 'validatingadmissionpolicies',
  defaults: defaultPolicy,
  create: {
    prepare(draft) {
      draft.status = {};
    },
    validate: validateValidating,
  },
  update: { prepare: takeAllButStatus, validate: (object, _old, errors) => validateValidating(object, errors) },
  status: { prepare: takeStatusAlone, validate: validateStatus },
  resetFields: { status: [['metadata'], ['spec']] },
  columns: [
    NAME,
    integer('Validations', (o) => (o.spec?.validations ?? []).length),
    text('ParamKind', paramKindText),
    AGE,
  ],
});

export const validatingAdmissionPolicyBinding = defineKind({
  ...COMMON,
  kind: 'ValidatingAdmissionPolicyBinding',
  plural: 'validatingadmissionpolicybindings',
  defaults: defaultBinding,
  ...strategies(validateValidatingBinding),
  columns: bindingColumns,
});

export const mutatingAdmissionPolicy = defineKind({
  ...COMMON,
  kind: 'MutatingAdmissionPolicy',
  plural: 'mutatingadmissionpolicies',
  defaults: defaultPolicy,
  ...strategies(validateMutating),
  columns: [NAME, integer('Mutations', (o) => (o.spec?.mutations ?? []).length), text('ParamKind', paramKindText), AGE],
});

export const mutatingAdmissionPolicyBinding = defineKind({
  ...COMMON,
  kind: 'MutatingAdmissionPolicyBinding',
  plural: 'mutatingadmissionpolicybindings',
  defaults: defaultBinding,
  ...strategies((object, errors) => {
    validateBinding(object, errors);
    validateMutatingOperations(object.spec?.matchResources, 'spec.matchResources', errors);
  }),
  columns: bindingColumns,
});
