import type { Draft, UserInfo } from '../../schema/kind.ts';
import type { Attributes, Operation } from '../admission/plugin.ts';
import type { Core } from '../core.ts';
import type { ServedKind } from '../registry.ts';
import { anyHooks } from '../webhooks/hooks.ts';
import { anyPolicies } from './bindings.ts';
import { mutatingPolicies } from './mutating.ts';
import { validatingPolicies } from './validating.ts';

/** A subresource request that acts on a resource but is not stored itself: an eviction, a binding or a connection. */
export interface Action {
  readonly kind: ServedKind;
  readonly namespace: string;
  readonly name: string;
  readonly subresource: string;
  readonly user: UserInfo;
  readonly dryRun: boolean;
  warn(text: string): void;
}

/**
 * Runs admission policies and webhooks for an action. `object` is the request's payload, such as the Eviction, and `as`
 * is its kind. Admission may mutate `object`. Returns null instead of a promise if no policy or webhook is configured.
 */
export function admitAction(
  core: Core,
  action: Action,
  operation: Operation,
  as: NonNullable<Attributes['as']>,
  object: Draft,
): Promise<void> | null {
  const { kind, namespace, name, subresource, user, dryRun } = action;
  const attributes: Attributes = {
    ...{ core, operation, kind, namespace, name, subresource, user, dryRun, object, old: null },
    as: { group: as.group, version: as.version, kind: as.kind },
    warn: (text) => action.warn(text),
  };
  const requested =
    anyPolicies('mutatingadmissionpolicies', attributes) ||
    anyPolicies('validatingadmissionpolicies', attributes) ||
    anyHooks(core, 'mutating') ||
    anyHooks(core, 'validating') ||
    core.webhooks.judge !== null;
  return requested ? admit(attributes) : null;
}

async function admit(attributes: Attributes): Promise<void> {
  const { webhooks } = attributes.core;
  if (attributes.operation !== 'CONNECT') mutatingPolicies.admit!(attributes);
  await webhooks.mutate(attributes, () => {});
  validatingPolicies.validate!(attributes);
  await webhooks.validate(attributes);
}
