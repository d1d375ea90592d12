import type { FieldErrors } from '../../schema/field-errors.ts';
import { eachItem, limitBytes, optionalOneOf, repeats, requiredName, validateLabelName } from './checks.ts';
import type { Json } from './json.ts';

const REASON = '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?';
const IS_REASON = new RegExp(`^${REASON}$`);
const REASON_RULE = `a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation is '${REASON}')`;

/** Validates a list of metav1.Condition. */
export function validateConditions(conditions: readonly Json[] | undefined, field: string, errors: FieldErrors): void {
  const repeated = repeats();
  eachItem(conditions, field, ({ type, status, observedGeneration, lastTransitionTime, reason, message }, at) => {
    if (repeated(type)) errors.duplicate(`${at}.type`, type);
    validateLabelName(type, `${at}.type`, errors);
    optionalOneOf(status, ['False', 'True', 'Unknown'], `${at}.status`, errors);
    if (observedGeneration < 0)
      errors.invalid(`${at}.observedGeneration`, observedGeneration, 'must be greater than or equal to zero');
    if (!lastTransitionTime) errors.required(`${at}.lastTransitionTime`);
    requiredName(reason, (text) => (IS_REASON.test(text) ? [] : [REASON_RULE]), `${at}.reason`, errors);
    limitBytes(reason, 1024, `${at}.reason`, errors);
    limitBytes(message, 32 * 1024, `${at}.message`, errors);
  });
}
