import type { Column, UserInfo } from '../schema/kind.ts';
import type { KubeObject } from '../schema/object.ts';
import type { NumberForm } from '../schema/parse-json-details.ts';
import type { ServedKind } from './registry.ts';

export type FieldValidation = 'Ignore' | 'Warn' | 'Strict';

/** One write request, independent of the transport. */
export interface Call {
  readonly kind: ServedKind;
  readonly namespace: string;
  readonly name: string;
  /** Empty for the main resource. */
  readonly subresource: string;
  readonly user: UserInfo;
  /** The field manager that is recorded in managedFields: `fieldManager` if set, otherwise the client's default. */
  readonly manager: string;
  /** The field manager, if the request specifies one. */
  readonly fieldManager?: string | undefined;
  readonly dryRun: boolean;
  /** True if this delete is part of a deletecollection request. */
  readonly ofCollection?: true;
  readonly fieldValidation: FieldValidation;
  /** Adds a `Warning` header to the response. */
  warn(text: string): void;
  /**
   * Checks an additional permission that the request needs, such as `create` for an update that creates the object.
   * Throws Forbidden if the permission is denied. If this function is not set, everything is allowed.
   */
  readonly authorize?: (
    verb: string,
    resource: { group: string; resource: string; subresource: string; name: string },
  ) => void;
}

const SELF: UserInfo = { name: 'system:apiserver', groups: ['system:masters', 'system:authenticated'] };

/** A write made by the API server itself. */
export const ownCall = (kind: ServedKind, namespace: string, name: string): Call => ({
  kind,
  namespace,
  name,
  subresource: '',
  user: SELF,
  manager: 'kube-apiserver',
  dryRun: false,
  fieldValidation: 'Ignore',
  warn: () => {},
});

/** The result of a verb. `bytes` is the stored JSON if the object is returned as stored, otherwise null. */
export interface Answer {
  readonly code: number;
  readonly object: KubeObject;
  readonly bytes: Buffer | null;
  /** True if the object is a Status. A Status is never converted to a Table or a PartialObjectMetadata. */
  readonly isStatus?: boolean;
  /** The Table columns, if the object is not of the resource's own kind. */
  readonly columns?: readonly Column[];
}

/** A parsed request body: plain JSON, plus the errors found by strict decoding. */
export interface Body {
  readonly json: unknown;
  /** The strict decoding errors, such as `duplicate field "x"`. */
  readonly strictErrors: readonly string[];
  /** The numbers that the body wrote in a non-canonical form, such as `1.0` for 1, as reported by `parseBody`. */
  readonly forms?: readonly NumberForm[];
}
