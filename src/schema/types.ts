/**
 * The interfaces that describe the structure of an API type: field names and order, omitempty, protobuf numbers, merge
 * keys and list types. The data itself is in `src/api/generated/`. See structure-notation.ts for its format.
 */
export type Scalar =
  | 'string'
  | 'bytes' // base64 string on the wire
  | 'boolean'
  | 'int32'
  | 'int64'
  | 'float64'
  | 'quantity'
  | 'intOrString'
  | 'time' // RFC 3339, seconds
  | 'microTime' // RFC 3339, microseconds
  | 'duration'
  | 'any'; // RawExtension, JSON, FieldsV1: kept as it is

export type TypeRef =
  | { readonly kind: 'scalar'; readonly scalar: Scalar; readonly go: string }
  | { readonly kind: 'struct'; readonly struct: StructInfo }
  | {
      readonly kind: 'list';
      readonly element: TypeRef;
      readonly listType: 'atomic' | 'map' | 'set';
      readonly mapKeys: readonly string[];
      readonly go: string;
      /** True if the list's elements are Go pointers, in which case a null element stays null. */
      readonly pointers: boolean;
      /** True for a named Go slice type, such as `ExtraValue`, which protobuf wraps in a separate message. */
      readonly wrapped: boolean;
    }
  | {
      readonly kind: 'map';
      readonly value: TypeRef;
      readonly mapType: 'granular' | 'atomic';
      readonly go: string;
      /**
       * True if the value has no schema, so that `map` is only a guess. A value that turns out not to be a map is
       * treated as a leaf.
       */
      readonly deduced?: true;
    };

export interface FieldInfo {
  /** JSON name. */
  readonly name: string;
  /** Go field name (in some decoding errors). */
  readonly go: string;
  readonly type: TypeRef;
  /** Omitted from JSON when zero (Go `omitempty`/`omitzero`); otherwise the zero value is written. */
  readonly omitEmpty: boolean;
  /** Whether the Go field is a pointer, in which case an explicit zero value is kept. */
  readonly pointer: boolean;
  /** Protobuf field number, 0 when the field has none. */
  readonly number: number;
  /**
   * The protobuf field numbers of the embedded Go structs that contain this field, outermost first. An embedded struct,
   * such as `VolumeSource` in `Volume`, is a nested message in protobuf, whereas JSON inlines its fields.
   */
  readonly embedded: readonly number[];
  /** Go names of the embedded structs around the field (decoding errors name them). */
  readonly embeddedGo: readonly string[];
  /** Strategic merge patch strategies: subset of merge, retainKeys, replace. */
  readonly patchStrategy: readonly string[];
  readonly patchMergeKey: string | null;
  /** Listed as required in OpenAPI. */
  readonly required: boolean;
  /** The schema's default value. It fills in a missing list-map key, such as the protocol TCP of a port. */
  readonly default?: unknown;
}

export interface StructInfo {
  /** OpenAPI definition name: `io.k8s.api.core.v1.Pod`. */
  readonly name: string;
  /** Go name as errors print it: `v1.Pod`. */
  readonly go: string;
  /** In Go order; embedded structs are flattened. */
  readonly fields: readonly FieldInfo[];
  readonly byName: ReadonlyMap<string, FieldInfo>;
  /**
   * The type of the fields that the struct does not declare. If this property is absent, undeclared fields are not
   * allowed. Only custom kinds set it.
   */
  readonly others?: TypeRef;
  /** `x-kubernetes-map-type: atomic` on the struct itself. */
  readonly atomic: boolean;
  /** The kinds that this struct represents, as `group/version/Kind` (`/v1/Pod`); empty for nested types. */
  readonly kinds: readonly string[];
}
