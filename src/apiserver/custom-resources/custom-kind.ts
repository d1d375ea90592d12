import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { ConversionWebhook } from './conversion.ts';

/** What a version of a CustomResourceDefinition adds to its KindDefinition. */
export interface CustomKind {
  /** OpenAPI v3 schema of this version. */
  readonly openApiSchema: Readonly<Record<string, unknown>>;
  /** Prunes by the schema and fills its defaults. Throws DecodeError for broken metadata. `keepNulls` leaves nulls to validation. */
  decode(
    json: Record<string, unknown>,
    keepNulls?: boolean,
  ): { readonly object: Draft; readonly unknown: readonly string[] };
  /** A stored object as this version shows it: of whatever version it was stored in, and with defaults of today. */
  read(object: KubeObject): KubeObject;
  /** Notes that an object was written under the schema of today: there is nothing to do to show it. */
  trust(object: KubeObject): void;
  /** Who turns versions into each other, where more than their name differs. */
  readonly webhook: ConversionWebhook | null;
  /** Notes what the webhook made of a stored object. */
  convert(object: KubeObject, converted: KubeObject): void;
  isConverted(object: KubeObject): boolean;
}
