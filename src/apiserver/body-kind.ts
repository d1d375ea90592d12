import type { StructInfo } from '../schema/types.ts';
import type { CustomKind } from './custom-resources/custom-kind.ts';

/** The kind that a request body is decoded as: the resource's kind, or a subresource's (Scale, Binding, Eviction). */
export class BodyKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  /** Earlier API versions of this kind that clients still send. These versions have the same fields as `version`. */
  readonly earlier: readonly string[];
  /** The decoder of a custom resource; null for built-in kinds. */
  readonly custom: CustomKind | null;
  readonly #structure: () => StructInfo;

  /** The `structure` callback is not called until a request body has to be decoded. This keeps startup fast. */
  constructor(
    {
      group,
      version,
      kind,
      earlier = [],
    }: {
      readonly group: string;
      readonly version: string;
      readonly kind: string;
      readonly earlier?: readonly string[];
    },
    structure: () => StructInfo,
    custom: CustomKind | null = null,
  ) {
    this.group = group;
    this.version = version;
    this.kind = kind;
    this.earlier = earlier;
    this.custom = custom;
    this.#structure = structure;
  }

  get struct(): StructInfo {
    return this.#structure();
  }
}
