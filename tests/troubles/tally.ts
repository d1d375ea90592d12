const RESULTS = ['held', 'done', 'named', 'released', 'failed', 'not run'] as const;
type Result = (typeof RESULTS)[number];

/** The results of one database. Each is printed when it is known. */
export class Tally {
  readonly failures: string[] = [];
  readonly counts = { troubles: 0, 'n/a': 0, ...Object.fromEntries(RESULTS.map((result) => [result, 0])), seconds: 0 };
  readonly #database: string;
  readonly #started = performance.now();

  constructor(database: string) {
    this.#database = database;
  }

  add(trouble: string, step: string, result: Result | 'n/a', detail = '') {
    this.counts[result]++;
    this.counts.seconds = Math.round((performance.now() - this.#started) / 1000);
    const line = `${this.#database} ${trouble} ${step}: ${result} ${detail}`.trim();
    if (result === 'failed') this.failures.push(line.split('\n')[0]);
    console.log(`${String(this.counts.seconds).padStart(4)} s ${line}`);
  }
}
