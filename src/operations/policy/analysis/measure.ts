// Asks Prometheus for what the next decision about a rollout needs.
import type { Metric } from '../../base/analysis.ts';
import { shortened } from '../../base/text.ts';
import type { PolicySnapshot } from '../snapshot.ts';
import { isMeasurementDue, type Measurement } from './judge.ts';
import type { QueryPrometheus } from './prometheus.ts';
import { agesOf } from './selectors.ts';

export async function withMeasurements(snapshot: PolicySnapshot, ask: QueryPrometheus): Promise<PolicySnapshot> {
  const { analysis } = snapshot.spec;
  if (analysis === undefined || !isMeasurementDue(snapshot)) return snapshot;
  const measure = async ({ query }: Metric): Promise<Measurement> => {
    const ages = agesOf(query);
    if (ages === undefined) return { error: 'the query reads no series' };
    try {
      return { samples: await ask(analysis.prometheus, query), ages: await ask(analysis.prometheus, ages) };
    } catch (error) {
      return { error: shortened((error as Error).message, 300) };
    }
  };
  return { ...snapshot, measurements: await Promise.all(analysis.metrics.map(measure)) };
}
