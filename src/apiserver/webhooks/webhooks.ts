import { deepEqual } from '../../base/json.ts';
import { uuid } from '../../base/random.ts';
import { CelError } from '../../schema/cel/index.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { applyJsonPatch } from '../../schema/patch/json-patch.ts';
import { badRequest, forbidden, internalError, StatusError } from '../../schema/status.ts';
import type { Attributes, Judge } from '../admission/plugin.ts';
import { takeScale, withScale } from '../admission/scale-view.ts';
import type { Core } from '../core.ts';
import { Expressions, meets } from '../policies/expressions.ts';
import { decodeSent } from '../resources/decoding.ts';
import { toServed } from '../resources/versions.ts';
import { addressOf } from './address.ts';
import { anyHooks, type Hook, hooksFor, type Match } from './hooks.ts';
import { denied, inVersion, reviewOf, type Verdict, verdictOf } from './review.ts';
import { OnlySimulated, type Post } from './transport.ts';

/**
 * Calls admission webhooks (admissionregistration.k8s.io/v1). `mutate` runs after the built-in mutating plugins.
 * `validate` runs before the object is stored. If there is nothing to call, both return null instead of a promise, so
 * that the caller can skip an `await`.
 */
export class Webhooks {
  /** The in-process admission hook, called after all webhooks have allowed the request. */
  judge: Judge | null = null;
  readonly #post: Post;
  readonly #mutates: boolean;
  readonly #validates: boolean;

  /**
   * `withoutPlugins` lists the disabled admission plugins by their upstream names, such as MutatingAdmissionWebhook.
   */
  constructor(post: Post, withoutPlugins: readonly string[] = []) {
    this.#post = post;
    this.#mutates = !withoutPlugins.includes('MutatingAdmissionWebhook');
    this.#validates = !withoutPlugins.includes('ValidatingAdmissionWebhook');
  }

  /** Posts a body to a non-admission webhook, such as a conversion webhook, and returns the response body. */
  call(core: Core, clientConfig: Hook['clientConfig'], body: string, timeoutSeconds: number): Promise<string> {
    const hook = { name: '', clientConfig, timeoutSeconds, sideEffects: 'None', admissionReviewVersions: [] } as const;
    return this.#post(addressOf(core, hook), body, timeoutSeconds * 1000);
  }

  /**
   * Runs the mutating webhooks and then the in-process hook. The `again` callback reruns the built-in admission plugins
   * on an object that a webhook has changed.
   */
  mutate(attributes: Attributes, again: () => void): Promise<void> | null {
    const pending = this.#mutating(attributes, again);
    const { judge } = this;
    if (judge === null || pending === null) return judge?.mutate(attributes) ?? pending;
    return pending.then(() => judge.mutate(attributes) ?? undefined);
  }

  /** Calls the mutating webhooks in sequence; each sees the changes of the previous ones. */
  #mutating(attributes: Attributes, again: () => void): Promise<void> | null {
    if (!this.#mutates || !anyHooks(attributes.core, 'mutating')) return null;
    const seen = withScale(attributes);
    const matches = hooksFor('mutating', seen);
    if (matches.length === 0) return null;
    return this.#mutate(matches, seen, again).then(() => takeScale(attributes, seen));
  }

  async #mutate(matches: readonly Match[], attributes: Attributes, again: () => void): Promise<void> {
    const before = JSON.stringify(attributes.object);
    const seen = new Map<Match, string>();
    for (const match of matches) await this.#mutateBy(match, attributes, seen);
    if (attributes.object === null) return;
    if ([...seen.values()].every((text) => text === before)) return;
    again();
    for (const match of matches) {
      const stale = seen.has(match) && seen.get(match) !== JSON.stringify(attributes.object);
      if (match.hook.reinvocationPolicy === 'IfNeeded' && stale) await this.#mutateBy(match, attributes, seen);
    }
  }

  async #mutateBy(match: Match, attributes: Attributes, seen: Map<Match, string>): Promise<void> {
    const { hook } = match;
    if (!isWanted(match, attributes)) return;
    const verdict = await this.#callWebhook(match, attributes);
    if (verdict !== null && !verdict.allowed) throw denied(hook, verdict.status);
    if (verdict !== null && verdict.patch !== null && attributes.object !== null) {
      patchInPlace(attributes.object, verdict.patch, match, attributes);
    }
    seen.set(match, JSON.stringify(attributes.object));
  }

  validate(attributes: Attributes): Promise<void> | null {
    const pending = this.#validating(attributes);
    const { judge } = this;
    if (judge === null || pending === null) return judge?.validate(attributes) ?? pending;
    return pending.then(() => judge.validate(attributes) ?? undefined);
  }

  /** Calls the validating webhooks concurrently, and reports the first denial in configuration order. */
  #validating(attributes: Attributes): Promise<void> | null {
    if (!this.#validates || !anyHooks(attributes.core, 'validating')) return null;
    const { kind, object, old, as } = attributes;
    if (as !== undefined || attributes.subresource === 'scale') {
      const seen = withScale(attributes);
      const asked = hooksFor('validating', seen);
      return asked.length === 0 ? null : this.#validate(asked, seen);
    }
    // Convert the objects from the storage version to the API version of the request, which is the version that
    // webhooks expect.
    const served = {
      ...attributes,
      object: object === null ? null : (toServed(kind, object as unknown as KubeObject) as unknown as Draft),
      old: old === null ? null : toServed(kind, old),
    };
    const matches = hooksFor('validating', served);
    return matches.length === 0 ? null : this.#validate(matches, served);
  }

  async #validate(matches: readonly Match[], attributes: Attributes): Promise<void> {
    const wanted = matches.filter((match) => isWanted(match, attributes));
    const asked = await Promise.allSettled(wanted.map((match) => this.#callWebhook(match, attributes)));
    for (const [i, outcome] of asked.entries()) {
      if (outcome.status === 'rejected') throw outcome.reason;
      if (outcome.value !== null && !outcome.value.allowed) throw denied(wanted[i]!.hook, outcome.value.status);
    }
  }

  /**
   * Calls one webhook. Returns null if the call fails and the failurePolicy is Ignore. Also returns null if the
   * webhook's pods are simulated.
   */
  async #callWebhook(match: Match, attributes: Attributes): Promise<Verdict | null> {
    const { core, dryRun, warn } = attributes;
    const { hook } = match;
    if (dryRun && hook.sideEffects !== 'None' && hook.sideEffects !== 'NoneOnDryRun') {
      throw badRequest(`admission webhook "${hook.name}" does not support dry run`);
    }
    try {
      const uid = uuid(core.random);
      const body = JSON.stringify(reviewOf(match, attributes, uid));
      const text = await this.#post(addressOf(core, hook), body, (hook.timeoutSeconds ?? 10) * 1000);
      const verdict = verdictOf(text, hook, uid);
      for (const warning of verdict.warnings) warn(warning);
      return verdict;
    } catch (error) {
      if (error instanceof StatusError) throw error;
      // Simulated pods have no process that could answer the call, so allow the request whatever the failurePolicy.
      if (hook.failurePolicy === 'Ignore' || error instanceof OnlySimulated) return null;
      throw calling(hook, error instanceof Error ? error.message : String(error));
    }
  }
}

/** The CEL cost limit for all match conditions of one webhook, in upstream's units. */
const CONDITIONS_LIMIT = 2_500_000;

/**
 * Whether the request meets a webhook's match conditions. If the conditions cannot be evaluated, the webhook's
 * failurePolicy decides: Ignore skips the webhook, and Fail rejects the request.
 */
function isWanted({ hook, kind }: Match, attributes: Attributes): boolean {
  const conditions = hook.matchConditions ?? [];
  if (conditions.length === 0) return true;
  try {
    return meets(conditions, new Expressions(attributes, kind, null, [], CONDITIONS_LIMIT));
  } catch (error) {
    if (!(error instanceof CelError)) throw error;
    if (hook.failurePolicy === 'Ignore') return false;
    throw forbidden(attributes.kind.subject, attributes.name, error.message);
  }
}

const calling = (hook: Hook, why: string): StatusError =>
  internalError(`failed calling webhook "${hook.name}": ${why}`);

function replace(object: Draft, next: Draft): void {
  for (const key of Object.keys(object)) delete object[key];
  Object.assign(object, next);
}

/** Applies a webhook's patch to the object in place, decoding and defaulting the result like a request body. */
function patchInPlace(object: Draft, patch: unknown, { hook, kind }: Match, attributes: Attributes): void {
  let next: Draft;
  if (attributes.as !== undefined) {
    try {
      next = applyJsonPatch(JSON.parse(JSON.stringify(object)), patch) as Draft;
    } catch (error) {
      throw calling(hook, error instanceof Error ? error.message : String(error));
    }
    replace(object, next);
    return;
  }
  try {
    const document = JSON.parse(JSON.stringify(inVersion(object, attributes.kind, kind))) as object;
    const patched = decodeSent(applyJsonPatch(document, patch), kind.body).draft;
    next = inVersion(patched, kind, attributes.kind) as unknown as Draft;
  } catch (error) {
    throw calling(hook, error instanceof Error ? error.message : String(error));
  }
  attributes.kind.definition.defaults?.(next);
  if (deepEqual(next, object)) return;
  replace(object, next);
}
