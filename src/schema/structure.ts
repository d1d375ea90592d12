import { FACTS } from '../api/generated/facts.ts';
import { fieldOf, type StructSource } from './structure-notation.ts';
import type { FieldInfo, StructInfo } from './types.ts';

/**
 * An index into `FACTS`, from definition name to the offset of its line. `FACTS` is a generated string that describes
 * one API type per line (see structure-notation.ts). A line is parsed when its struct is first requested.
 */
let lines: Map<string, number> | null = null;
const built = new Map<string, StructInfo>();

function index(): Map<string, number> {
  if (lines !== null) return lines;
  lines = new Map();
  for (let start = 0; start < FACTS.length; ) {
    lines.set(FACTS.slice(start, FACTS.indexOf('\t', start)), start);
    const end = FACTS.indexOf('\n', start);
    start = end < 0 ? FACTS.length : end + 1;
  }
  return lines;
}

/** Builds its fields on first use, so that loading one kind does not build every type reachable from it. */
class LazyStruct implements StructInfo {
  readonly name: string;
  readonly go: string;
  readonly atomic: boolean;
  readonly kinds: readonly string[];
  private source: readonly string[] | null;
  private list: readonly FieldInfo[] | null = null;
  private map: ReadonlyMap<string, FieldInfo> | null = null;

  constructor(line: string) {
    const [name, go, flags, kinds, ...fields] = line.split('\t');
    this.name = name!;
    this.go = go!;
    this.atomic = flags === 'a';
    this.kinds = kinds === '' ? [] : kinds!.split(' ');
    this.source = fields;
  }

  get fields(): readonly FieldInfo[] {
    if (this.list === null) {
      this.list = this.source!.map((text) => fieldOf(text, structs));
      this.source = null;
    }
    return this.list;
  }

  get byName(): ReadonlyMap<string, FieldInfo> {
    this.map ??= new Map(this.fields.map((field) => [field.name, field]));
    return this.map;
  }
}

const structs: StructSource = { structOf };

/**
 * Returns the structure of an API type, given its OpenAPI definition name (`io.k8s.api.core.v1.Pod`). It is parsed from
 * `FACTS` on first use, and cached. `FACTS` is generated from Kubernetes v1.36.3. Throws for an unknown name.
 */
export function structOf(definitionName: string): StructInfo {
  const known = built.get(definitionName);
  if (known !== undefined) return known;
  const start = index().get(definitionName);
  if (start === undefined) throw new Error(`no structure named ${definitionName} in the generated facts`);
  const end = FACTS.indexOf('\n', start);
  const struct = new LazyStruct(FACTS.slice(start, end < 0 ? FACTS.length : end));
  built.set(definitionName, struct);
  return struct;
}

/** Adds the structure of a type that is not in `k8s.io/api`. `line` has the same format as a line of `FACTS`. */
export function addStruct(line: string): StructInfo {
  const struct = new LazyStruct(line);
  built.set(struct.name, struct);
  return struct;
}

/** Whether `FACTS` describes a struct with this definition name. */
export function hasStruct(definitionName: string): boolean {
  return index().has(definitionName);
}

/** Every definition name, sorted. */
export function structNames(): readonly string[] {
  return [...index().keys()];
}

export const OBJECT_META = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';
