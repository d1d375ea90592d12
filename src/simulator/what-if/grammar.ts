// Parses the scenarios of `perdure simulate` and `perdure drill`. The two commands share the syntax, but each passes
// its own table of valid steps (a `Grammar`).
import { secondsOrDurationMs } from '../../base/duration.ts';
import { WhatIfError } from './what-if-error.ts';

/** An invalid scenario. The message names the step and the problem. */
export class ScenarioError extends WhatIfError {}

type Fields = Readonly<Record<string, unknown>>;

/**
 * Reads the fields of one step, such as `{ roll: { set: web, image: web:2 } }`. A step may instead have a bare value,
 * which sets its default field: `{ roll: web:2 }` sets `image`.
 */
export class StepReader {
  readonly #fields: Fields;
  readonly #where: string;
  readonly #used = new Set<string>();

  /** `bare` is the default field, or '' if the step takes no bare value. */
  constructor(where: string, value: unknown, bare: string) {
    this.#where = where;
    const plain = typeof value === 'string' || typeof value === 'number';
    if (!plain && (typeof value !== 'object' || value === null || Array.isArray(value)))
      throw new ScenarioError(`${where}: expected ${bare === '' ? 'no value' : `${bare}, or a mapping of fields`}`);
    if (plain && bare === '') throw new ScenarioError(`${where}: takes no value, not "${value}"`);
    this.#fields = plain ? { [bare]: value } : (value as Fields);
  }

  text(name: string): string {
    const value = this.optionalText(name);
    if (value === undefined) throw new ScenarioError(`${this.#where}: "${name}" is missing`);
    return value;
  }

  optionalText(name: string): string | undefined {
    this.#used.add(name);
    const value = this.#fields[name];
    if (typeof value === 'object')
      throw new ScenarioError(`${this.#where}: "${name}" must be a single value, not ${JSON.stringify(value)}`);
    return value === undefined ? undefined : String(value);
  }

  number(name: string): number {
    const value = this.optionalNumber(name);
    if (value === undefined) throw new ScenarioError(`${this.#where}: "${name}" is missing`);
    return value;
  }

  oneOf<T extends string>(name: string, choices: readonly T[], fallback: T): T {
    const text = this.optionalText(name) ?? fallback;
    const known = choices.find((one) => one === text);
    if (known === undefined)
      throw new ScenarioError(`${this.#where}: "${name}" must be one of ${choices.join(', ')}, not ${text}`);
    return known;
  }

  optionalNumber(name: string): number | undefined {
    const text = this.optionalText(name);
    if (text === undefined) return undefined;
    if (!/^\d+$/.test(text))
      throw new ScenarioError(`${this.#where}: "${name}" must be a number, not ${JSON.stringify(text)}`);
    return Number(text);
  }

  duration(name: string, fallbackMs?: number): number {
    const text = this.optionalText(name);
    if (text === undefined && fallbackMs !== undefined) return fallbackMs;
    const ms = secondsOrDurationMs(text ?? '');
    if (Number.isNaN(ms))
      throw new ScenarioError(
        `${this.#where}: "${name}" must be a duration such as 90s or 10m, not ${JSON.stringify(text)}`,
      );
    return ms;
  }

  strings(name: string): Readonly<Record<string, string>> {
    this.#used.add(name);
    const value = this.#fields[name];
    if (typeof value !== 'object' || value === null || Object.keys(value).length === 0)
      throw new ScenarioError(`${this.#where}: "${name}" must be key: value pairs (inline: key=value)`);
    return Object.fromEntries(Object.entries(value).map(([key, text]) => [key, String(text)]));
  }

  reject(message: string): never {
    throw new ScenarioError(`${this.#where}: ${message}`);
  }

  /** Returns the step without its undefined fields. Throws if the input has a field that was never read. */
  done<T extends object>(step: T): T {
    const unknown = Object.keys(this.#fields).filter((name) => !this.#used.has(name));
    if (unknown.length > 0)
      throw new ScenarioError(
        `${this.#where}: unknown field "${unknown[0]}"; valid fields are ${[...this.#used].join(', ')}`,
      );
    return Object.fromEntries(Object.entries(step).filter(([, value]) => value !== undefined)) as T;
  }
}

/** Maps each step name to its default field ('' if it takes no bare value) and its parser. */
export type Grammar<Step> = Readonly<Record<string, readonly [bare: string, read: (reader: StepReader) => Step]>>;

interface Named {
  readonly do: string;
}

export interface Steps<Step> {
  readonly name: string;
  readonly steps: readonly Step[];
}

const namesIn = (grammar: Grammar<Named>): string => Object.keys(grammar).join(', ');

function entryOf<Step extends Named>(grammar: Grammar<Step>, name: string, where: string) {
  const known = Object.hasOwn(grammar, name) ? grammar[name] : undefined;
  if (known === undefined)
    throw new ScenarioError(`${where}: unknown step "${name}"; valid steps are ${namesIn(grammar)}`);
  return known;
}

function readStep<Step extends Named>(grammar: Grammar<Step>, value: unknown, where: string): Step {
  const entries = typeof value === 'string' ? [[value, {}] as const] : Object.entries((value ?? {}) as Fields);
  const [entry] = entries;
  if (entry === undefined || entries.length !== 1)
    throw new ScenarioError(`${where}: a step must be one of ${namesIn(grammar)}`);
  const [name, fields] = entry;
  const [bare, read] = entryOf(grammar, name, where);
  const reader = new StepReader(`${where} ${name}`, fields ?? {}, bare);
  return reader.done(read(reader));
}

function withoutStart<Step extends Named>(steps: readonly Step[], source: string): readonly Step[] {
  const rest = steps[0]?.do === 'start' ? steps.slice(1) : steps;
  if (rest.some((step) => step.do === 'start'))
    throw new ScenarioError(`${source}: "start" can only be the first step`);
  return rest;
}

/** Reads `{ name?, steps: […] }`. Throws ScenarioError. */
export function stepsOfDocument<Step extends Named>(
  grammar: Grammar<Step>,
  value: unknown,
  source: string,
): Steps<Step> {
  const document = value as { name?: unknown; steps?: unknown } | null;
  if (typeof document !== 'object' || document === null || !Array.isArray(document.steps)) {
    throw new ScenarioError(`${source}: a scenario must have a list of "steps"`);
  }
  const steps = document.steps.map((step, index) => readStep(grammar, step, `${source}: step ${index + 1}`));
  return { name: typeof document.name === 'string' ? document.name : source, steps: withoutStart(steps, source) };
}

/** Converts one inline step to the fields of its YAML form. */
function fieldsOfWords(
  grammar: Grammar<Named>,
  [name = '', ...rest]: readonly string[],
  where: string,
): Readonly<Record<string, unknown>> {
  const [bare] = entryOf(grammar, name, where);
  const fields: Record<string, unknown> = {};
  const annotations: Record<string, string> = {};
  for (const word of rest) {
    const at = word.indexOf('=');
    const [key, value] = at < 0 ? [bare, word] : [word.slice(0, at), word.slice(at + 1)];
    if (at < 0 && bare === '') throw new ScenarioError(`${where}: "${name}" takes no value, not "${word}"`);
    if (name === 'annotate' && at >= 0 && key !== 'set') annotations[key] = value;
    else if (fields[key] !== undefined)
      throw new ScenarioError(`${where}: ${key} is given twice, as "${fields[key]}" and "${value}"`);
    else fields[key] = value;
  }
  return name === 'annotate' ? { ...fields, annotations } : fields;
}

/**
 * Parses an inline scenario, such as `roll web:2 set=web then undo`. Each step has a name, optionally followed by a
 * bare value and `field=value` pairs. Returns null if the text does not start with a step name. Throws ScenarioError.
 */
export function stepsOfWords<Step extends Named>(grammar: Grammar<Step>, words: string): Steps<Step> | null {
  const parts = words.split(/\s+then\s+|\s*;\s*/).map((part) => part.trim().split(/\s+/));
  if (!Object.hasOwn(grammar, parts[0]?.[0] ?? '')) return null;
  const steps = parts.map((part, index) => {
    const where = `--scenario: step ${index + 1}`;
    return readStep(grammar, { [part[0] ?? '']: fieldsOfWords(grammar, part, where) }, where);
  });
  return { name: words, steps: withoutStart(steps, '--scenario') };
}
