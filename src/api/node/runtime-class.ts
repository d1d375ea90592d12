import { dns1123Label } from '../../base/names.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { defineKind } from '../generic.ts';
import { eachItem, repeats, requiredName, validateLabels } from '../shared/checks.ts';
import { AGE, NAME, text } from '../shared/columns.ts';
import { validateTolerations } from '../shared/placement.ts';
import { validateResources } from '../shared/resource-requirements.ts';
import { validateImmutable } from '../shared/transitions.ts';

function validate(object: KubeObject, errors: FieldErrors): void {
  requiredName(object.handler, dns1123Label, 'handler', errors);
  validateResources({ limits: object.overhead?.podFixed }, [], 'overhead', errors);
  validateLabels(object.scheduling?.nodeSelector ?? {}, 'scheduling.nodeSelector', errors);
  validateTolerations(object.scheduling?.tolerations ?? [], 'scheduling.tolerations', errors);
  const repeated = repeats();
  eachItem(object.scheduling?.tolerations, 'scheduling.tolerations', (toleration, at) => {
    const { key, operator, value, effect } = toleration;
    if (repeated(JSON.stringify([key, operator, value, effect]))) errors.duplicate(at, toleration);
  });
}

export const runtimeClass = defineKind({
  group: 'node.k8s.io',
  version: 'v1',
  kind: 'RuntimeClass',
  anyFinalizers: true,
  plural: 'runtimeclasses',
  namespaced: false,
  createOnUpdate: true,
  unconditionalUpdate: false,
  create: { validate },
  update: {
    validate(object, old, errors) {
      validate(object, errors);
      validateImmutable(object.handler, old.handler, 'handler', errors);
    },
  },
  columns: [NAME, text('Handler', (o) => o.handler ?? ''), AGE],
});
