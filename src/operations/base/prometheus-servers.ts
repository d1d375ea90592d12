import { OperationError } from './context.ts';

/** Base URLs by name. */
export type PrometheusServers = Readonly<Record<string, string>>;

/** Parses the values of `--prometheus`. @throws OperationError */
export function prometheusServers(words: readonly string[]): PrometheusServers {
  const entries = words.map((word) => {
    const [, name, address = ''] = /^([a-z0-9][-a-z0-9]*)=(https?:\/\/[^?#@\s]+)$/.exec(word) ?? [];
    if (name === undefined || !URL.canParse(address))
      throw new OperationError(
        'a Prometheus must be given as NAME=URL, such as main=http://prometheus.monitoring:9090, without credentials or a query',
      );
    return [name, address.replace(/\/+$/, '')];
  });
  return Object.fromEntries(entries);
}
