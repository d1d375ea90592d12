export type MetricLabels = Readonly<Record<string, string>>;
export type MetricType = 'counter' | 'gauge' | 'histogram';

/** The content type of a scrape response (Prometheus exposition format 0.0.4). */
export const METRICS_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

const escaped = (value: string): string => value.replace(/\\/g, '\\\\').replace(/\n/g, '\\n').replace(/"/g, '\\"');

const numeral = (value: number): string =>
  Number.isFinite(value) ? String(value) : Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';

const labelText = (labels: MetricLabels): string => {
  const pairs = Object.keys(labels)
    .sort()
    .map((key) => `${key}="${escaped(labels[key] ?? '')}"`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
};
/** A placeholder for the value of a histogram bucket's `le` label. No real label contains this character. */
const BOUND = '\u0000';

/** A Prometheus histogram. `observe` does not allocate. */
export class Histogram {
  /** Upper bounds in ascending order. Values above the last one count only toward the total. */
  readonly bounds: readonly number[];
  readonly #counts: Float64Array;
  #sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.#counts = new Float64Array(bounds.length + 1);
  }

  observe(value: number): void {
    let bucket = 0;
    while (bucket < this.bounds.length && value > this.bounds[bucket]!) bucket++;
    this.#counts[bucket]! += 1;
    this.#sum += value;
  }

  get sum(): number {
    return this.#sum;
  }

  /** The number of values at or below each bound, followed by the total. */
  cumulative(): number[] {
    let total = 0;
    return [...this.#counts].map((count) => (total += count));
  }
}

/**
 * Builds a scrape response in the Prometheus exposition format. Add samples after the family they belong to.
 *
 * @example
 * new MetricsText().family('up', 'gauge', 'Whether it is up.').sample({ node: 'a' }, 1).text
 */
export class MetricsText {
  readonly #lines: string[] = [];
  #name = '';

  /** Starts a metric family. */
  family(name: string, type: MetricType, help: string): this {
    this.#name = name;
    this.#lines.push(`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`);
    return this;
  }

  /** Adds a sample to the current family. */
  sample(labels: MetricLabels, value: number, suffix = ''): this {
    this.#lines.push(`${this.#name}${suffix}${labelText(labels)} ${numeral(value)}`);
    return this;
  }

  /** Adds all series of a histogram to the current family. */
  histogram(labels: MetricLabels, histogram: Histogram): this {
    const counts = histogram.cumulative();
    const total = counts.at(-1) ?? 0;
    // Format the labels once for all buckets, with a placeholder for `le`, which is the only label that differs.
    const [before = '', after = ''] = labelText({ ...labels, le: BOUND }).split(BOUND);
    const bucket = (bound: string, count: number): void =>
      void this.#lines.push(`${this.#name}_bucket${before}${bound}${after} ${count}`);
    for (const [index, bound] of histogram.bounds.entries()) bucket(numeral(bound), counts[index] ?? 0);
    bucket('+Inf', total);
    return this.sample(labels, histogram.sum, '_sum').sample(labels, total, '_count');
  }

  get text(): string {
    return this.#lines.length === 0 ? '' : `${this.#lines.join('\n')}\n`;
  }
}
