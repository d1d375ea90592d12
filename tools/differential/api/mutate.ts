import { isRecord } from '../../../src/base/json.ts';
import type { Endpoint } from './catalog.ts';
import type { Json } from './connection.ts';
import type { Dice } from './dice.ts';
import { applyEdits, type Edit, type Path, valueAt } from './edits.ts';
import { ANY_ITEM, child, type Shape } from './shapes.ts';
import { generate, mapKey, type Quality } from './values.ts';

type FieldPath = readonly string[];

/** Kinds of edit, with their weights. */
const CHANGES: readonly (readonly [number, Quality | 'remove' | 'null' | 'unknown'])[] = [
  [58, 'plausible'],
  [30, 'odd'],
  [6, 'remove'],
  [2, 'null'],
  [2, 'mistyped'],
  [2, 'unknown'],
];

/** Makes edits of one object at any field of its structure. Later edits often return to the fields of earlier ones. */
export class Mutator {
  readonly #dice: Dice;
  readonly #endpoint: Endpoint;
  readonly #recent: FieldPath[] = [];
  /** Told each `Struct.field` that an edit is aimed at. */
  readonly #onField: (field: string) => void;

  constructor(dice: Dice, endpoint: Endpoint, onField: (field: string) => void) {
    this.#dice = dice;
    this.#endpoint = endpoint;
    this.#onField = onField;
  }

  /** One to three edits of a document, mostly at or below `focus`. */
  edits(document: Json, focus: FieldPath = []): Edit[] {
    const count = this.#dice.pick([1, 1, 1, 2, 2, 3]);
    const edits: Edit[] = [];
    while (edits.length < count) edits.push(this.#edit(applyEdits(document, edits), this.#field(document, focus)));
    return edits;
  }

  #field(document: Json, focus: FieldPath): FieldPath {
    const dice = this.#dice;
    const earlier = this.#recent.length > 0 ? dice.pick(this.#recent) : focus;
    const field = dice.weighted<() => FieldPath>([
      [30, () => this.#anyBelow(focus)],
      [25, () => this.#walk(focus)],
      [15, () => this.#walk(focus, document)],
      [15, () => this.#walk(earlier.slice(0, -1))],
      [10, () => (earlier.length > 0 ? earlier : this.#walk([]))],
      [5, () => this.#walk([])],
    ])();
    this.#recent.push(field);
    return field;
  }

  /** Every field is as likely as any other, so that the deep ones are reached. */
  #anyBelow(prefix: FieldPath): FieldPath {
    const { paths } = this.#endpoint;
    const below = prefix.length === 0 ? paths : paths.filter((path) => prefix.every((key, i) => path[i] === key));
    return this.#dice.pick(below.length > 0 ? below : paths);
  }

  /** A random descent, which favours shallow fields. With a document, it keeps to the fields that are set. */
  #walk(start: FieldPath, document?: Json): FieldPath {
    const dice = this.#dice;
    const path = [...start];
    let shape = start.reduce<Shape | undefined>(child, this.#endpoint.shape);
    if (shape === undefined) return this.#anyBelow([]);
    let value = start.reduce((inner, key) => inner?.[key === ANY_ITEM ? 0 : key], document);
    while (shape !== undefined && (path.length === start.length || dice.chance(0.85))) {
      const all: string[] = shape.type === 'struct' ? [...shape.fields.keys()] : 'item' in shape ? [ANY_ITEM] : [];
      // Every kind shares these, so they need fewer visits.
      const keys = all.filter(
        (key) => path.length > 0 || !/^(apiVersion|kind|metadata)$/.test(key) || dice.chance(0.2),
      );
      if (all.length === 0) break;
      const present = keys.filter((key) => value?.[key] !== undefined);
      const key: string = dice.pick([present, keys, all].find((list) => list.length > 0)!);
      path.push(key);
      shape = child(shape, key);
      value = value?.[key === ANY_ITEM ? 0 : key];
    }
    return path;
  }

  #item(shape: Shape, existing: Json, context: string): string | number {
    const dice = this.#dice;
    if (shape.type === 'list') {
      const length = Array.isArray(existing) ? existing.length : 0;
      return dice.chance(0.2) ? length : dice.int(length);
    }
    const keys = isRecord(existing) ? Object.keys(existing) : [];
    if (keys.length > 0 && dice.chance(0.4)) return dice.pick(keys);
    return mapKey(dice, context, dice.chance(0.85) ? 'plausible' : 'odd');
  }

  /** Where the document lacks a parent of the field, the edit sets that parent, with its required fields. */
  #edit(document: Json, field: FieldPath): Edit {
    const dice = this.#dice;
    const path: (string | number)[] = [];
    let shape: Shape = this.#endpoint.shape!;
    let context = '';
    let filled = document;
    let firstMissing: Path | undefined;
    for (const key of field) {
      if (valueAt(filled, path) === undefined) {
        firstMissing ??= [...path];
        const value = shape.type === 'struct' ? generate(dice, shape, context, 'plausible', 2) : undefined;
        if (value !== undefined) filled = applyEdits(filled, [{ path, value }]);
      }
      if (shape.type === 'struct') context = `${shape.name}.${key}`;
      path.push(shape.type === 'struct' ? key : this.#item(shape, valueAt(filled, path), context));
      shape = child(shape, key)!;
    }
    this.#onField(context);
    const edit = this.#change(path, shape, context);
    if (firstMissing === undefined) return edit;
    return { path: firstMissing, value: valueAt(applyEdits(filled, [edit]), firstMissing) };
  }

  #change(path: Path, shape: Shape, context: string): Edit {
    const change = this.#dice.weighted(CHANGES);
    if (change === 'remove') return { path };
    if (change === 'null') return { path, value: null };
    if (change !== 'unknown') return { path, value: generate(this.#dice, shape, context, change) };
    const last = path.findLastIndex((key) => typeof key === 'string');
    const misspelt = this.#dice.chance(0.5) ? 'unknownField' : String(path[last]).toUpperCase();
    return { path: [...path.slice(0, last), misspelt], value: 'a' };
  }
}
