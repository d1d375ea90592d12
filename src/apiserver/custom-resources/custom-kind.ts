import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { ConversionWebhook } from './conversion.ts';

/** The behaviour that a CRD version has in addition to its KindDefinition. */
export interface CustomKind {
  /** OpenAPI v3 schema of this version. */
  readonly openApiSchema: Readonly<Record<string, unknown>>;
  /**
   * Prunes and defaults an object by the schema. Throws DecodeError for invalid metadata. With `keepNulls`, null values
   * are not dropped, so that validation sees them.
   */
  decode(
    json: Record<string, unknown>,
    keepNulls?: boolean,
  ): { readonly object: Draft; readonly unknown: readonly string[] };
  /** Converts a stored object of any version to this version, applying the current defaults. */
  read(object: KubeObject): KubeObject;
  /** Records that an object was written under the current schema, so that `read` returns the object unchanged. */
  trust(object: KubeObject): void;
  /** The conversion webhook; null if the versions differ only in apiVersion. */
  readonly webhook: ConversionWebhook | null;
  /** Caches the webhook's conversion of a stored object. */
  convert(object: KubeObject, converted: KubeObject): void;
  isConverted(object: KubeObject): boolean;
}
