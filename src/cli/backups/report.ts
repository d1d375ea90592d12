import type { OutputFormat } from '../output.ts';

/** What a command has to say beside its result: at once for people, and as `warnings` in its JSON. */
export class Report {
  readonly #isJson: boolean;
  readonly #warnings: string[] = [];

  constructor(format: OutputFormat | undefined) {
    this.#isJson = format === 'json';
  }

  readonly warn = (text: string): void => {
    this.#warnings.push(text);
    process.stderr.write(`! ${text}\n`);
  };

  end(fields: object, lines: readonly string[]): void {
    process.stdout.write(
      `${this.#isJson ? JSON.stringify({ ...fields, warnings: this.#warnings }) : lines.join('\n')}\n`,
    );
  }
}
