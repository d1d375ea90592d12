import type { Draft, UserInfo } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Core } from '../core.ts';
import type { ServedKind } from '../registry.ts';
import type { Deletion } from '../resources/delete.ts';

interface GroupVersionKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';

/** The attributes of one request in admission. */
export interface Attributes {
  readonly core: Core;
  readonly operation: Operation;
  readonly kind: ServedKind;
  readonly namespace: string;
  readonly name: string;
  readonly subresource: string;
  /** The kind of `object` and `old` if it differs from the resource's kind, such as Scale or Eviction. */
  readonly as?: GroupVersionKind;
  /** The object to be stored; null for a delete. Mutating plugins change it in place. */
  readonly object: Draft | null;
  /** The existing object; null for a create. */
  readonly old: KubeObject | null;
  readonly user: UserInfo;
  readonly dryRun: boolean;
  /** The field manager specified by an update request. */
  readonly fieldManager?: string | undefined;
  /** The options of a delete request. */
  readonly deletion?: Deletion;
  warn(text: string): void;
}

/**
 * An in-process admission hook that runs after all plugins, policies and webhooks. Each method returns null instead of
 * a promise if it finishes synchronously.
 */
export interface Judge {
  /** Changes the object in place. */
  mutate(attributes: Attributes): Promise<void> | null;
  /** Denies the request by rejecting the promise. */
  validate(attributes: Attributes): Promise<void> | null;
}

/** A callback that adds an admitted object's usage to a ResourceQuota's status. `AdmissionPlugin.charge` returns it. */
export type Booking = () => void;

/** An admission plugin. `resources` holds plural names, optionally with `/subresource`; `*` matches every resource. */
export interface AdmissionPlugin {
  readonly name: string;
  readonly resources: readonly string[];
  readonly operations: readonly Operation[];
  /** Mutates the object; may deny the request by throwing a StatusError. */
  admit?(attributes: Attributes): void;
  /** Validates the final object; denies the request by throwing a StatusError. */
  validate?(attributes: Attributes): void;
  /**
   * Checks the object against its ResourceQuotas, once all other admission has passed. Throws a StatusError if a quota
   * would be exceeded. Otherwise returns callbacks that record the usage. The caller must submit the object to the
   * store and then run the callbacks, both in the same event loop turn as this check.
   */
  charge?(attributes: Attributes): readonly Booking[];
}
