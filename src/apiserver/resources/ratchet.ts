import { clone } from '../../base/json.ts';
import type { FieldError } from '../../schema/field-errors.ts';
import { FieldErrors, fieldErrorText } from '../../schema/field-errors.ts';
import type { StrategyContext, UpdateStrategy } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Call } from '../call.ts';
import { decodeRaw } from './decoding.ts';

/**
 * Decodes and defaults the stored object again, because an earlier Perdure release may have stored it with different
 * defaults.
 */
function refreshed({ kind }: Call, old: KubeObject): KubeObject {
  const { draft } = decodeRaw(clone(old), kind.stored.body);
  kind.stored.definition.defaults?.(draft);
  return draft as KubeObject;
}

/**
 * Validates an update, with ratcheting. An earlier Perdure release may have stored values that this release rejects or
 * defaults differently, and such objects must remain updatable. A failed update is therefore validated again, ignoring
 * errors that the stored object already has.
 */
export function validateChange(
  call: Call,
  strategy: UpdateStrategy,
  object: KubeObject,
  old: KubeObject,
  errors: FieldErrors,
  context: StrategyContext,
): void {
  const start = errors.list.length;
  strategy.validate?.(object, old, errors, context);
  if (errors.list.length === start || call.kind.custom !== null) return;
  const first = errors.list.splice(start);
  const stored = refreshed(call, old);
  const [again, inherited] = [new FieldErrors(), new FieldErrors()];
  strategy.validate?.(object, stored, again, context);
  if (call.subresource === 'status') strategy.validate?.(stored, stored, inherited, context);
  else call.kind.stored.definition.create?.validate?.(stored, inherited, context);
  // Ignore the errors that the stored object already has (`inherited`), because an earlier release presumably allowed
  // them. Errors under `status` may have another origin: even this release can store a status that does not match the
  // spec. Ignore those errors only if the request updates the status subresource.
  const own = inherited.list.filter(({ field }) => call.subresource === 'status' || !field.startsWith('status.'));
  const place = ({ kind, field }: FieldError): string => `${kind} ${field}`;
  const [remaining, excused] = [new Set(again.list.map(place)), new Set(own.map(fieldErrorText))];
  errors.list.push(...first.filter((error) => remaining.has(place(error)) && !excused.has(fieldErrorText(error))));
}
