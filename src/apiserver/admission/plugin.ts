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

/** One write on its way through admission. */
export interface Attributes {
  readonly core: Core;
  readonly operation: Operation;
  readonly kind: ServedKind;
  readonly namespace: string;
  readonly name: string;
  readonly subresource: string;
  /** What `object` and `old` are, where they are not of the kind of the resource: a Scale, an Eviction. */
  readonly as?: GroupVersionKind;
  /** The object to be stored; null for a delete. Mutating plugins change it in place. */
  readonly object: Draft | null;
  /** The object as it is; null for a create. */
  readonly old: KubeObject | null;
  readonly user: UserInfo;
  readonly dryRun: boolean;
  /** The field manager that an update names. */
  readonly fieldManager?: string | undefined;
  /** What a delete asks for. */
  readonly deletion?: Deletion;
  warn(text: string): void;
}

/** Admission within this process, after all plugins, policies and webhooks. Both methods return null when there is nothing to wait for. */
export interface Judge {
  /** Changes the object in place. */
  mutate(attributes: Attributes): Promise<void> | null;
  /** Refuses by rejecting. */
  validate(attributes: Attributes): Promise<void> | null;
}

/** Writes down what a stored object takes of a budget. */
export type Booking = () => void;

/** An admission plugin. `resources` are plurals, with `/subresource` where it is about one; `*` is every resource. */
export interface AdmissionPlugin {
  readonly name: string;
  readonly resources: readonly string[];
  readonly operations: readonly Operation[];
  /** Changes the object; may refuse by throwing a StatusError. */
  admit?(attributes: Attributes): void;
  /** Judges the final object; refuses by throwing a StatusError. */
  validate?(attributes: Attributes): void;
  /**
   * Judges what is about to be stored by what is left of a budget, after everybody else has agreed; refuses by throwing a
   * StatusError. Answers what books it, to be called in the same turn, once the store has taken the object.
   */
  charge?(attributes: Attributes): readonly Booking[];
}
