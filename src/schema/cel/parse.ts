import { call, type Entry, ident, list, literal, type Node, qualifiedName } from './ast.ts';
import type { Issue } from './errors.ts';
import { expandMacro } from './macros.ts';
import { type Token, tokensOf } from './tokens.ts';

const RESERVED = new Set(
  'as break const continue else for function if import let loop package namespace return var void while'.split(' '),
);
const CONSTANTS: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ['true', true],
  ['false', false],
  ['null', null],
]);
const RELATIONS = new Set(['==', '!=', '<', '<=', '>', '>=', 'in']);
/**
 * Lists the tokens that can start an expression, for syntax error messages. Callers pass `close` or `question` to add
 * `)` or `?` at positions where those tokens are also valid.
 */
const START = (close = '', question = ''): string =>
  `{'[', '{', '(', ${close}'.', '-', '!', ${question}'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}`;
/** The maximum nesting depth, as upstream. */
const MAX_DEPTH = 250;

/** Aborts parsing after the issue has been recorded. */
class Stop extends Error {}

class Parser {
  readonly #tokens: readonly Token[];
  readonly #issues: Issue[];
  #next = 0;
  #depth = 0;

  constructor(tokens: readonly Token[], issues: Issue[]) {
    this.#tokens = tokens;
    this.#issues = issues;
  }

  whole(): Node {
    const node = this.#expression();
    if (this.#token.kind !== 'end') {
      const what = this.#tokens.length - this.#next > 2 ? 'mismatched' : 'extraneous';
      this.#fail(this.#token.at, `Syntax error: ${what} input '${this.#token.text}' expecting <EOF>`);
    }
    return node;
  }

  get #token(): Token {
    return this.#tokens[this.#next]!;
  }

  #fail(at: number, message: string): never {
    this.#issues.push({ at, message });
    throw new Stop();
  }

  #is(text: string): boolean {
    const { kind, text: found } = this.#token;
    return found === text && kind !== 'literal';
  }

  #take(text: string): Token | null {
    if (!this.#is(text)) return null;
    return this.#tokens[this.#next++]!;
  }

  #need(text: string): Token {
    const { at, text: found } = this.#token;
    return this.#take(text) ?? this.#fail(at, `Syntax error: missing '${text}' at '${found}'`);
  }

  #expression(): Node {
    if (++this.#depth > MAX_DEPTH) this.#fail(this.#token.at, `expression recursion limit exceeded: ${MAX_DEPTH}`);
    const condition = this.#joined('||', () => this.#joined('&&', () => this.#relation()));
    const question = this.#take('?');
    this.#depth--;
    if (question === null) return condition;
    const yes = this.#joined('||', () => this.#joined('&&', () => this.#relation()));
    this.#need(':');
    return call(question.at, '_?_:_', [condition, yes, this.#expression()]);
  }

  /** Parses `a && b && c` into a balanced tree. */
  #joined(sign: '||' | '&&', part: () => Node): Node {
    const parts = [part()];
    const places: number[] = [];
    for (let found = this.#take(sign); found !== null; found = this.#take(sign)) {
      places.push(found.at);
      parts.push(part());
    }
    const join = (from: number, to: number): Node => {
      if (from === to) return parts[from]!;
      const middle = from + Math.floor((to - from + 1) / 2);
      return call(places[middle - 1]!, `_${sign}_`, [join(from, middle - 1), join(middle, to)]);
    };
    return join(0, parts.length - 1);
  }

  #relation(): Node {
    let left = this.#calculation(['+', '-'], () => this.#calculation(['*', '/', '%'], () => this.#unary()));
    while (this.#token.kind !== 'literal' && RELATIONS.has(this.#token.text)) {
      const { at, text } = this.#tokens[this.#next++]!;
      const right = this.#calculation(['+', '-'], () => this.#calculation(['*', '/', '%'], () => this.#unary()));
      left = call(at, text === 'in' ? '@in' : `_${text}_`, [left, right]);
    }
    return left;
  }

  #calculation(signs: readonly string[], part: () => Node): Node {
    let left = part();
    while (this.#token.kind === 'sign' && signs.includes(this.#token.text)) {
      const { at, text } = this.#tokens[this.#next++]!;
      left = call(at, `_${text}_`, [left, part()]);
    }
    return left;
  }

  #unary(): Node {
    const first = this.#token;
    if (first.kind !== 'sign' || (first.text !== '!' && first.text !== '-')) return this.#member();
    let count = 0;
    while (this.#take(first.text) !== null) count++;
    const { value } = this.#token;
    if (first.text === '-' && count === 1 && (typeof value === 'bigint' || typeof value === 'number')) {
      this.#next++;
      return this.#members(literal(first.at, typeof value === 'bigint' ? BigInt.asIntN(64, -value) : -value));
    }
    const operand = this.#member();
    return count % 2 === 0 ? operand : call(first.at, first.text === '!' ? '!_' : '-_', [operand]);
  }

  #member(): Node {
    return this.#members(this.#primary());
  }

  #members(start: Node): Node {
    let node = start;
    for (;;) {
      const dot = this.#take('.');
      if (dot !== null) {
        node = this.#field(node, dot);
        continue;
      }
      const open = this.#take('[');
      if (open !== null) {
        const optional = this.#take('?') !== null;
        const index = this.#expression();
        this.#need(']');
        node = call(open.at, optional ? '_[?_]' : '_[_]', [node, index]);
        continue;
      }
      if (!this.#is('{')) return node;
      const name = qualifiedName(node);
      if (name === null) return node;
      node = { kind: 'struct', at: this.#token.at, name, entries: this.#fields() };
    }
  }

  #field(node: Node, dot: Token): Node {
    const optional = this.#take('?') !== null;
    const { at, kind, text } = this.#token;
    if (kind !== 'name' || CONSTANTS.has(text) || text === 'in') {
      this.#fail(at, `Syntax error: no viable alternative at input '.${kind === 'end' ? '' : text}'`);
    }
    this.#next++;
    if (optional) return call(dot.at, '_?._', [node, literal(at, text)]);
    const open = this.#take('(');
    if (open === null) return { kind: 'select', at: dot.at, operand: node, field: text, test: false };
    const args = this.#list(')');
    return expandMacro(open.at, text, node, args, this.#issues) ?? call(open.at, text, args, node);
  }

  #list(end: string): Node[] {
    const items: Node[] = [];
    if (this.#take(end) !== null) return items;
    do items.push(this.#expression());
    while (this.#take(',') !== null);
    this.#need(end);
    return items;
  }

  #primary(): Node {
    const token = this.#token;
    const { at, kind, text } = token;
    if (kind === 'literal') {
      this.#next++;
      if (token.value === 2n ** 63n) this.#issues.push({ at, message: 'invalid int literal' });
      return literal(at, token.value);
    }
    if (kind === 'name' && CONSTANTS.has(text)) {
      this.#next++;
      return literal(at, CONSTANTS.get(text));
    }
    if (kind === 'name' && text !== 'in') return this.#name(token);
    if (this.#take('(') !== null) {
      const inner = this.#expression();
      this.#need(')');
      return inner;
    }
    if (this.#take('[') !== null) return this.#listLiteral(at);
    if (this.#is('{')) return { kind: 'map', at, entries: this.#entries() };
    if (this.#take('.') !== null && this.#token.kind === 'name') return this.#name(this.#token);
    return this.#fail(at, `Syntax error: mismatched input '${text}' expecting ${this.#wanted()}`);
  }

  /** The tokens expected at the start of an expression at this position. */
  #wanted(): string {
    const [owner, bracket] = [this.#tokens[this.#next - 2], this.#tokens[this.#next - 1]];
    const owned = owner !== undefined && (owner.kind === 'name' || owner.text === ')' || owner.text === ']');
    return START(owned && bracket!.text === '(' ? "')', " : '', owned && bracket!.text === '[' ? "'?', " : '');
  }

  #name({ at, text }: Token): Node {
    this.#next++;
    if (RESERVED.has(text)) this.#issues.push({ at, message: `reserved identifier: ${text}` });
    const open = this.#take('(');
    if (open === null) return ident(at, text);
    const args = this.#list(')');
    return expandMacro(open.at, text, null, args, this.#issues) ?? call(open.at, text, args);
  }

  #listLiteral(at: number): Node {
    const items: Node[] = [];
    const optional: boolean[] = [];
    while (!this.#is(']') && this.#token.kind !== 'end') {
      optional.push(this.#take('?') !== null);
      items.push(this.#expression());
      if (this.#take(',') === null) break;
    }
    this.#need(']');
    return { ...list(at, items), optional };
  }

  #entries(): readonly Entry[] {
    return this.#braces(() => this.#expression());
  }

  #fields(): readonly Entry[] {
    return this.#braces(() => {
      const { at, kind, text } = this.#token;
      if (kind !== 'name') this.#fail(at, `Syntax error: mismatched input '${text}' expecting IDENTIFIER`);
      this.#next++;
      return literal(at, text);
    });
  }

  #braces(key: () => Node): readonly Entry[] {
    const entries: Entry[] = [];
    this.#need('{');
    while (!this.#is('}')) {
      const optional = this.#take('?') !== null;
      const name = key();
      const { at } = this.#need(':');
      entries.push({ at, key: name, value: this.#expression(), optional });
      if (this.#take(',') === null) break;
    }
    this.#need('}');
    return entries;
  }
}

/** Parses an expression. On a syntax error, adds to `issues` and returns null. */
export function parse(text: string, issues: Issue[]): Node | null {
  const tokens = tokensOf(text, issues);
  try {
    const node = new Parser(tokens, issues).whole();
    return issues.length > 0 ? null : node;
  } catch (error) {
    if (error instanceof Stop) return null;
    throw error;
  }
}
