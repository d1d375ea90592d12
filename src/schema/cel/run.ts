import type { Call, Comprehension, Entry, Node, Overload } from './ast.ts';
import { TYPE_NAMES } from './check.ts';
import { runningCost } from './cost.ts';
import { CelError, noOverload } from './errors.ts';
import { index, optionalIndex } from './functions/operators.ts';
import { type CelType, isDyn } from './types.ts';
import { LiteralMap, MapValue, Optional, TypeValue, typeOfValue } from './values.ts';

/** The state of one evaluation: the variable slots and the cost so far. */
interface Frame {
  readonly slots: unknown[];
  spent: number;
  readonly limit: number;
}

type Step = (frame: Frame) => unknown;

/** Maps variable names to slots during compilation. */
interface Scope {
  readonly slots: ReadonlyMap<string, number>;
  readonly count: { next: number };
}

function charge(frame: Frame, cost: number): void {
  frame.spent += cost;
  if (frame.spent > frame.limit) throw new CelError('operation cancelled: actual cost limit exceeded');
}

function asBool(value: unknown): boolean {
  if (typeof value !== 'boolean') throw noOverload();
  return value;
}

/** Evaluates `&&` and `||`. An error in one operand is ignored if the other determines the result. */
function logical(left: Step, right: Step, decisive: boolean): Step {
  return (frame) => {
    let failure: CelError | null = null;
    for (const side of [left, right]) {
      try {
        if (asBool(side(frame)) === decisive) return decisive;
      } catch (error) {
        if (!(error instanceof CelError)) throw error;
        failure ??= error;
      }
    }
    if (failure !== null) throw failure;
    return !decisive;
  };
}

function fits(type: CelType, value: unknown): boolean {
  if (isDyn(type) || type.kind === 'parameter') return true;
  const found = typeOfValue(value);
  return found.kind === type.kind && (found.kind !== 'object' || found.name === type.name);
}

/**
 * Returns the function that implements a call. If the argument types are known, the overload is chosen now, at compile
 * time. Otherwise each evaluation uses the first overload that accepts the argument values.
 */
function functionOf(node: Call, args: readonly Node[]): (values: readonly unknown[]) => unknown {
  const overloads = node.overloads!;
  const runs = new Set(overloads.map(({ run }) => run));
  const open = args.some(({ type }) => type === undefined || isDyn(type) || type.kind === 'parameter');
  const operator = /^[_@!-]/.test(node.name);
  const [first] = overloads as readonly [Overload];
  if (runs.size === 1 && (operator || !open)) return (values) => first.run(...(values as never[]));
  return (values) => {
    const found = overloads.find((form) => form.args.every((type, i) => fits(type, values[i])));
    if (found === undefined) throw noOverload();
    return found.run(...(values as never[]));
  };
}

class Compiler {
  step(node: Node, scope: Scope): Step {
    switch (node.kind) {
      case 'literal': {
        const { value } = node;
        return () => value;
      }
      case 'ident':
        return this.#name(node.name, scope);
      case 'select':
        return node.qualified === undefined
          ? this.#select(this.step(node.operand, scope), node.field, node.test)
          : this.#name(node.qualified, scope);
      case 'call':
        return this.#call(node, scope);
      case 'list':
        return this.#list(node.items, node.optional, scope);
      case 'map':
      case 'struct':
        return this.#map(node.entries, scope);
      case 'comprehension':
        return this.#comprehension(node, scope);
    }
  }

  #name(name: string, { slots }: Scope): Step {
    const slot = slots.get(name);
    if (slot === undefined) {
      const type = TYPE_NAMES.has(name) ? new TypeValue(name) : null;
      return () => type;
    }
    return (frame) => {
      charge(frame, 1);
      const value = frame.slots[slot];
      if (value instanceof Failure) throw value.error;
      return value;
    };
  }

  #select(operand: Step, field: string, test: boolean): Step {
    return (frame) => {
      const value = operand(frame);
      if (!test) charge(frame, 1);
      if (value instanceof Optional) {
        const found = optionalIndex(value, field);
        return test ? found.present : found;
      }
      if (!(value instanceof MapValue)) throw noOverload();
      return test ? value.get(field) !== undefined : index(value, field);
    };
  }

  #call(node: Call, scope: Scope): Step {
    const parts = node.target === null || node.global === true ? node.args : [node.target, ...node.args];
    const steps = parts.map((part) => this.step(part, scope));
    const [first, second, third] = steps as [Step, Step, Step];
    switch (node.name) {
      case '_&&_':
        return logical(first, second, false);
      case '_||_':
        return logical(first, second, true);
      case '_?_:_':
        return (frame) => (asBool(first(frame)) ? second(frame) : third(frame));
      case '_?._':
        return (frame) => {
          const value = first(frame);
          charge(frame, 1);
          return optionalIndex(value, (node.args[1] as { value: unknown }).value);
        };
      case '@not_strictly_false':
        return notFalse(first);
    }
    const run = functionOf(node, parts);
    const cost = runningCost(node.name);
    return (frame) => {
      const values = steps.map((step) => step(frame));
      charge(frame, cost === null ? 1 : cost(values));
      return run(values);
    };
  }

  #list(items: readonly Node[], optional: readonly boolean[], scope: Scope): Step {
    const steps = items.map((item) => this.step(item, scope));
    return (frame) => {
      charge(frame, 10);
      const out: unknown[] = [];
      for (const [i, step] of steps.entries()) {
        const value = step(frame);
        if (optional[i] !== true) out.push(value);
        else if ((value as Optional).present) out.push((value as Optional).value);
      }
      return out;
    };
  }

  #map(entries: readonly Entry[], scope: Scope): Step {
    const steps = entries.map(({ key, value, optional }) => ({
      key: this.step(key, scope),
      value: this.step(value, scope),
      optional,
    }));
    return (frame) => {
      charge(frame, 30);
      const out = new LiteralMap();
      for (const { key, value, optional } of steps) {
        const [name, found] = [key(frame), value(frame)];
        if (!optional) out.set(name, found);
        else if ((found as Optional).present) out.set(name, (found as Optional).value);
      }
      return out;
    };
  }

  #comprehension(node: Comprehension, scope: Scope): Step {
    const range = this.step(node.range, scope);
    const start = this.step(node.start, scope);
    const accumulator = scope.count.next++;
    const outer: Scope = { ...scope, slots: new Map([...scope.slots, [node.accumulator, accumulator]]) };
    const result = this.step(node.result, outer);
    if (node.variable === '#unused') {
      return (frame) => {
        frame.slots[accumulator] = start(frame);
        return result(frame);
      };
    }
    const [first, second] = [scope.count.next++, scope.count.next++];
    const names: [string, number][] = [[node.variable, first]];
    if (node.second !== null) names.push([node.second, second]);
    const inner: Scope = { ...scope, slots: new Map([...outer.slots, ...names]) };
    const condition = this.step(node.condition, inner);
    const plain = this.#accumulate(node, inner, accumulator) ?? this.step(node.step, inner);
    // In `all` and `exists`, an error in one iteration does not end the loop, because a later iteration can still
    // determine the result. Other macros fail on the first error.
    const step: Step = node.condition.kind === 'literal' ? plain : (frame) => attempt(plain, frame);
    return (frame) => {
      const values = range(frame);
      const before = frame.slots[accumulator];
      let carried = start(frame);
      for (const [key, value] of entriesOf(values, node.second !== null)) {
        frame.slots[first] = key;
        frame.slots[second] = value;
        frame.slots[accumulator] = carried;
        if (condition(frame) !== true) break;
        charge(frame, 1);
        carried = step(frame);
      }
      frame.slots[accumulator] = carried;
      if (carried instanceof Failure) throw carried.error;
      const made = result(frame);
      frame.slots[accumulator] = before;
      return made;
    };
  }

  /**
   * Compiles the loop step of `map` or `filter` so that it appends to the accumulator instead of copying the list. This
   * is safe because the accumulator is not shared. Returns null if the loop does not build a list.
   */
  #accumulate({ step: whole }: Comprehension, scope: Scope, slot: number): Step | null {
    const filtered = whole.kind === 'call' && whole.name === '_?_:_';
    const add = filtered ? whole.args[1]! : whole;
    if (add.kind !== 'call' || add.name !== '_+_' || add.args[1]!.kind !== 'list') return null;
    const filter = filtered ? this.step(whole.args[0]!, scope) : null;
    const item = this.step(add.args[1]!.items[0]!, scope);
    return (frame) => {
      const out = frame.slots[slot] as unknown[];
      if (filter === null || asBool(filter(frame))) out.push(item(frame));
      return out;
    };
  }
}

/**
 * Wraps the error of a failed loop iteration. The loop stores it in the accumulator instead of throwing, because in
 * `all` and `exists` a later iteration may still determine the result.
 */
class Failure {
  readonly error: CelError;
  constructor(error: CelError) {
    this.error = error;
  }
}

function attempt(step: Step, frame: Frame): unknown {
  try {
    return step(frame);
  } catch (error) {
    if (error instanceof CelError) return new Failure(error);
    throw error;
  }
}

function notFalse(step: Step): Step {
  return (frame) => {
    try {
      return step(frame) !== false;
    } catch (error) {
      if (error instanceof CelError) return true;
      throw error;
    }
  };
}

function* entriesOf(values: unknown, pairs: boolean): Iterable<readonly [unknown, unknown]> {
  if (Array.isArray(values)) {
    for (let i = 0; i < values.length; i++) yield pairs ? [BigInt(i), values[i]] : [values[i], undefined];
  } else if (values instanceof MapValue) {
    for (const key of values.keys()) yield [key, pairs ? values.get(key) : undefined];
  } else throw noOverload();
}

/** An expression ready to run. */
export interface Program {
  /** Evaluates the expression; throws CelError. `spent` is called with the cost, even on failure. */
  run(values: readonly unknown[], limit: number, spent?: (cost: number) => void): unknown;
}

/** Compiles a checked expression to closures. `run` takes the variable values in the order of `names`. */
export function program(node: Node, names: readonly string[]): Program {
  const slots = new Map(names.map((name, i) => [name, i]));
  const step = new Compiler().step(node, { slots, count: { next: names.length } });
  return {
    run(values, limit, spent) {
      const frame: Frame = { slots: [...values], spent: 0, limit };
      try {
        return step(frame);
      } finally {
        spent?.(frame.spent);
      }
    },
  };
}
