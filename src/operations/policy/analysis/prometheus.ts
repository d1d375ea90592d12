// Sends instant queries to the Prometheus servers that the administrator has named, and to no other address.
// https://prometheus.io/docs/prometheus/latest/querying/api/#instant-queries
import type { Clock } from '../../../base/clock.ts';
import type { PrometheusServers } from '../../base/prometheus-servers.ts';

export interface Sample {
  /** The series' label `pod`. */
  readonly pod: string | undefined;
  readonly value: number;
}

/** Rejects unless the answer is complete. */
export type QueryPrometheus = (server: string, query: string) => Promise<readonly Sample[]>;

const TIMEOUT_MS = 10_000;
const MAX_BYTES = 2 ** 20;

interface Answer {
  readonly status?: string;
  readonly error?: string;
  readonly warnings?: readonly string[];
  /** Set by VictoriaMetrics. */
  readonly isPartial?: boolean;
  readonly data?: { readonly resultType: string; readonly result: unknown };
}

export function samplesIn({ status, error, warnings = [], isPartial, data }: Answer): readonly Sample[] {
  if (status !== 'success' || data === undefined) throw new Error(error ?? 'the response is not a result');
  // Thanos and remote reads report a missing store as a warning. Prometheus 2 also puts its style notes there.
  const [warning] = warnings.filter((each) => !each.startsWith('PromQL info:'));
  if (warning !== undefined || isPartial)
    throw new Error(`the result may be incomplete: ${warning ?? 'it is partial'}`);
  const numberIn = (pair: unknown): number =>
    Array.isArray(pair) ? Number(String(pair[1]).replace('Inf', 'Infinity')) : Number.NaN;
  if (data.resultType === 'scalar') return [{ pod: undefined, value: numberIn(data.result) }];
  if (data.resultType !== 'vector') throw new Error(`the result is a ${data.resultType}, not a vector or a scalar`);
  const series = data.result as readonly { readonly metric: { readonly pod?: string }; readonly value?: unknown }[];
  return series.map(({ metric, value }) => ({ pod: metric.pod, value: numberIn(value) }));
}

async function textOf({ body }: Response): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body ?? []) {
    bytes += chunk.length;
    if (bytes > MAX_BYTES) throw new Error('the result is larger than 1 MiB; aggregate it in the query');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

export const prometheusClient =
  (servers: PrometheusServers, clock: Clock): QueryPrometheus =>
  async (server, query) => {
    if (!Object.hasOwn(servers, server))
      throw new Error(`the administrator has named no such Prometheus (--prometheus ${server}=URL)`);
    const late = new AbortController();
    const timer = clock.setTimer(TIMEOUT_MS, () => late.abort(new Error(`no response within ${TIMEOUT_MS / 1000} s`)));
    try {
      const response = await fetch(`${servers[server]}/api/v1/query`, {
        method: 'POST',
        body: new URLSearchParams({ query, timeout: `${TIMEOUT_MS / 1000}s` }),
        redirect: 'error',
        signal: late.signal,
      }).catch((error: Error) => Promise.reject(error.cause instanceof Error ? error.cause : error));
      const text = await textOf(response);
      if (!response.headers.get('content-type')?.includes('json')) throw new Error(`HTTP ${response.status}, not JSON`);
      return samplesIn(JSON.parse(text));
    } finally {
      timer.cancel();
    }
  };
