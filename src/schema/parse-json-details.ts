export type JsonPath = readonly (string | number)[];

/** A number in the body that is not written as a plain integer (`1.0`, `1e3`), with its path. */
export interface NumberForm {
  readonly path: readonly (string | number)[];
  readonly text: string;
}

/** Details that JSON.parse discards: duplicate keys, and numbers written with a fraction or an exponent. */
interface JsonDetails {
  /** The path of each repeated key, in source order. */
  readonly duplicates: readonly JsonPath[];
  readonly forms: readonly NumberForm[];
}

const SPACE = /[ \t\n\r]*/y;
const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/y;
const ATOM = /[-+.0-9A-Za-z]+/y;

/** Walks valid JSON text. Used only when `scanJson` has found duplicate keys or non-integer number forms. */
class DetailReader {
  readonly duplicates: JsonPath[] = [];
  readonly forms: NumberForm[] = [];
  private readonly text: string;
  private position = 0;
  private readonly path: (string | number)[] = [];

  constructor(text: string) {
    this.text = text;
  }

  private take(pattern: RegExp): string {
    pattern.lastIndex = this.position;
    const match = pattern.exec(this.text)?.[0] ?? '';
    this.position += match.length;
    return match;
  }

  private peek(): string {
    this.take(SPACE);
    return this.text[this.position] ?? '';
  }

  value(): void {
    const next = this.peek();
    if (next === '{') this.object();
    else if (next === '[') this.list();
    else if (next === '"') this.take(STRING);
    else {
      const atom = this.take(ATOM);
      if (/^-?\d.*[.eE]/.test(atom)) this.forms.push({ path: [...this.path], text: atom });
    }
  }

  private object(): void {
    const seen = new Set<string>();
    this.position++;
    while (this.peek() !== '}') {
      const key = JSON.parse(this.take(STRING)) as string;
      this.path.push(key);
      if (seen.has(key)) this.duplicates.push([...this.path]);
      seen.add(key);
      this.peek();
      this.position++;
      this.value();
      this.path.pop();
      if (this.peek() === ',') this.position++;
    }
    this.position++;
  }

  private list(): void {
    this.position++;
    for (let i = 0; this.peek() !== ']'; i++) {
      this.path.push(i);
      this.value();
      this.path.pop();
      if (this.peek() === ',') this.position++;
    }
    this.position++;
  }
}

/** Finds the duplicate keys in valid JSON text, and the numbers written with a fraction or an exponent. */
export function jsonDetails(text: string): JsonDetails {
  const reader = new DetailReader(text);
  reader.value();
  return reader;
}
