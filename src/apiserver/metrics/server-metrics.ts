import type { MetricsText } from '../../base/prometheus.ts';
import type { RequestMetrics } from './request-metrics.ts';

/** Operating system statistics for this process; null where unavailable. */
export interface ProcessStats {
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  readonly virtualBytes: number | null;
  readonly startedAtSeconds: number;
  readonly openFiles: number | null;
  readonly maxFiles: number | null;
  readonly heapBytes: number;
}

/** Renders each metrics endpoint for one scrape. */
export interface MetricsPages {
  own(): Promise<string>;
  /** The object state metrics. */
  objects(): Promise<string>;
  /**
   * Lists the nodes and pods that Prometheus should scrape. `host` is this server's address, as given in the request.
   */
  targets(host: string): Promise<string>;
}

export interface ServerMetrics {
  readonly requests: RequestMetrics;
  /** Called on each scrape. If undefined, process metrics are omitted. */
  readonly process: (() => ProcessStats) | undefined;
  /** Functions that add the metrics of other components in this process. */
  readonly others: readonly ((text: MetricsText) => void)[];
}
