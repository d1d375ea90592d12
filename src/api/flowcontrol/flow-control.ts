import type { FieldErrors } from '../../schema/field-errors.ts';
import type { Draft, KindDefinition } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { defineKind } from '../generic.ts';
import { AGE, NAME, text } from '../shared/columns.ts';
import type { Json } from '../shared/json.ts';
import { takeAllButStatus, takeStatusWithoutMetadata } from '../shared/transitions.ts';
import { validateFlowSchema, validateFlowStatus, validatePriorityLevel } from './validation.ts';

const COMMON = {
  group: 'flowcontrol.apiserver.k8s.io',
  version: 'v1',
  namespaced: false,
  generation: true,
  metadataOnUpdate: ['itself'],
  status: { prepare: takeStatusWithoutMetadata, validate: validateFlowStatus },
  resetFields: { status: [['metadata'], ['spec']] },
} as const;

const strategies = (
  validate: (object: KubeObject, errors: FieldErrors) => void,
): Pick<KindDefinition, 'create' | 'update'> => ({
  create: {
    prepare(draft) {
      draft.status = {};
    },
    validate,
  },
  update: { prepare: takeAllButStatus, validate: (object, _old, errors) => validate(object, errors) },
});

const HAND_SIZE = 8;
const QUEUES = 64;
const QUEUE_LENGTH = 50;
const SHARES = 30;
const PRECEDENCE = 1000;

function defaultLevel(draft: Draft): void {
  const { limited, exempt } = draft.spec ?? {};
  if (exempt !== undefined) {
    exempt.nominalConcurrencyShares ??= 0;
    exempt.lendablePercent ??= 0;
  }
  if (limited === undefined) return;
  limited.nominalConcurrencyShares ??= SHARES;
  limited.lendablePercent ??= 0;
  const queuing = limited.limitResponse?.queuing;
  if (queuing === undefined) return;
  queuing.handSize ||= HAND_SIZE;
  queuing.queues ||= QUEUES;
  queuing.queueLengthLimit ||= QUEUE_LENGTH;
}

const queuing = (object: KubeObject, field: string): string =>
  String(object.spec?.limited?.limitResponse?.queuing?.[field] ?? '<none>');

function missingLevel(object: KubeObject): string {
  const dangling = (object.status?.conditions ?? []).find((condition: Json) => condition.type === 'Dangling');
  return dangling?.status ?? '?';
}

export const flowSchema = defineKind({
  ...COMMON,
  kind: 'FlowSchema',
  plural: 'flowschemas',
  defaults(draft) {
    draft.spec ??= {};
    draft.spec.matchingPrecedence ||= PRECEDENCE;
  },
  ...strategies(validateFlowSchema),
  columns: [
    NAME,
    text('PriorityLevel', (o) => o.spec?.priorityLevelConfiguration?.name ?? ''),
    text('MatchingPrecedence', (o) => o.spec?.matchingPrecedence ?? 0),
    text('DistinguisherMethod', (o) => o.spec?.distinguisherMethod?.type ?? '<none>'),
    AGE,
    text('MissingPL', missingLevel),
  ],
});

export const priorityLevelConfiguration = defineKind({
  ...COMMON,
  kind: 'PriorityLevelConfiguration',
  plural: 'prioritylevelconfigurations',
  defaults: defaultLevel,
  ...strategies(validatePriorityLevel),
  columns: [
    NAME,
    text('Type', (o) => o.spec?.type ?? ''),
    text('NominalConcurrencyShares', (o) => o.spec?.limited?.nominalConcurrencyShares ?? '<none>'),
    text('Queues', (o) => queuing(o, 'queues')),
    text('HandSize', (o) => queuing(o, 'handSize')),
    text('QueueLengthLimit', (o) => queuing(o, 'queueLengthLimit')),
    AGE,
  ],
});
