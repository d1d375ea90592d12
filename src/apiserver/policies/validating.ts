import { CelError } from '../../schema/cel/index.ts';
import type { KubeObject } from '../../schema/object.ts';
import { StatusError } from '../../schema/status.ts';
import type { AdmissionPlugin, Attributes } from '../admission/plugin.ts';
import { withScale } from '../admission/scale-view.ts';
import { anyPolicies, type Bound, boundPolicies, Misconfigured, type PolicySpec, paramsOf } from './bindings.ts';
import { Expressions, meets } from './expressions.ts';

interface Validation {
  readonly expression: string;
  readonly message?: string;
  readonly messageExpression?: string;
  readonly reason?: string;
}

interface Spec extends PolicySpec {
  readonly validations?: readonly Validation[];
  readonly auditAnnotations?: readonly { readonly key: string; readonly valueExpression: string }[];
}

/** The reason why a policy denies a request. */
interface Refusal {
  readonly message: string;
  readonly reason?: string;
}

const MAX_MESSAGE = 5 * 1024;
const CODES: Readonly<Record<string, number>> = {
  Forbidden: 403,
  Unauthorized: 401,
  RequestEntityTooLarge: 413,
  Invalid: 422,
};

function messageOf({ expression, message = '', messageExpression = '' }: Validation, expressions: Expressions): string {
  if (messageExpression !== '') {
    try {
      const result = expressions.evaluate(messageExpression);
      const text = typeof result === 'string' ? result.trim() : '';
      if (text !== '' && !text.includes('\n') && Buffer.byteLength(text) <= MAX_MESSAGE) return text;
    } catch (error) {
      // If messageExpression fails, fall back to the static message.
      if (!(error instanceof CelError)) throw error;
    }
  }
  return message.trim() === '' ? `failed expression: ${expression.trim()}` : message.trim();
}

/**
 * Returns the denials from `run`. If `run` throws a CelError, that error becomes a denial, unless the policy's
 * failurePolicy is Ignore.
 */
function guarded(spec: Spec, run: () => readonly Refusal[]): readonly Refusal[] {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof CelError)) throw error;
    return spec.failurePolicy === 'Ignore' ? [] : [{ message: error.message }];
  }
}

function judge({ spec, kind }: Bound<Spec>, attributes: Attributes, param: KubeObject | null): readonly Refusal[] {
  const expressions = new Expressions(attributes, kind, param, spec.variables);
  return guarded(spec, () => {
    if (!meets(spec.matchConditions ?? [], expressions)) return [];
    const refusals = (spec.validations ?? []).flatMap((validation) =>
      guarded(spec, () => {
        if (expressions.evaluate(validation.expression) === true) return [];
        return [{ message: messageOf(validation, expressions), reason: validation.reason ?? 'Invalid' }];
      }),
    );
    return [...refusals, ...(spec.auditAnnotations ?? []).flatMap((one) => guarded(spec, () => annotated(one)))];
  });

  /**
   * Evaluates an audit annotation and discards the value, because this server has no audit log. The evaluation is still
   * needed, because an error in it can deny the request.
   */
  function annotated({ valueExpression }: { readonly valueExpression: string }): readonly Refusal[] {
    const value = expressions.evaluate(valueExpression);
    if (value === null || typeof value === 'string') return [];
    const why = 'Return type must be either string or null.';
    throw new CelError(`valueExpression '${valueExpression}' resulted in unsupported return type. ${why}`);
  }
}

function refusalsOf(bound: Bound<Spec>, attributes: Attributes): readonly Refusal[] {
  try {
    return paramsOf(bound, attributes).flatMap((param) => judge(bound, attributes, param));
  } catch (error) {
    if (!(error instanceof Misconfigured)) throw error;
    return bound.spec.failurePolicy === 'Ignore' ? [] : [{ message: `failed to configure binding: ${error.message}` }];
  }
}

function refuse(
  attributes: Attributes,
  { policy, binding }: Bound<Spec>,
  { message, reason = 'Invalid' }: Refusal,
): never {
  const { subject } = attributes.kind;
  const { object } = attributes;
  const name = attributes.name || object?.metadata.name || object?.metadata.generateName || 'Unknown';
  const by = `ValidatingAdmissionPolicy '${policy}' with binding '${binding.metadata.name}'`;
  const resource = subject.group === '' ? subject.resource : `${subject.resource}.${subject.group}`;
  const text = `${by} denied request: ${message}`;
  throw new StatusError(CODES[reason] ?? 422, reason, `${resource} ${JSON.stringify(name)} is forbidden: ${text}`, {
    name,
    ...(subject.group === '' ? {} : { group: subject.group }),
    kind: subject.resource,
    causes: [{ message: text }],
  });
}

/** Evaluates all ValidatingAdmissionPolicies (KEP-3488) and reports the first denial. */
export const validatingPolicies: AdmissionPlugin = {
  name: 'ValidatingAdmissionPolicy',
  resources: ['*'],
  operations: ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'],
  validate(request) {
    if (!anyPolicies('validatingadmissionpolicies', request)) return;
    const attributes = withScale(request);
    let first: readonly [Bound<Spec>, Refusal] | null = null;
    for (const bound of boundPolicies<Spec>('validatingadmissionpolicies', attributes)) {
      const actions: readonly string[] = bound.binding.spec.validationActions ?? [];
      for (const refusal of refusalsOf(bound, attributes)) {
        if (actions.includes('Deny')) first ??= [bound, refusal];
        if (!actions.includes('Warn')) continue;
        const by = `ValidatingAdmissionPolicy '${bound.policy}' with binding '${bound.binding.metadata.name}'`;
        attributes.warn(`Validation failed for ${by}: ${refusal.message}`);
      }
    }
    if (first !== null) refuse(attributes, ...first);
  },
};
