// An autoscaling/v1 HorizontalPodAutoscaler has no list of metrics, so it carries them as JSON in annotations, with
// different field names than v2. This file converts metrics between the two forms.
import type { Json } from '../shared/json.ts';

/** Maps each field of a v1 metric source to its path in the v2 metric source. */
type Layout = Readonly<Record<string, Readonly<Record<string, string>>>>;

const NAMED = { metricName: 'metric.name', selector: 'metric.selector' };
const EXTERNAL = { metricName: 'metric.name', metricSelector: 'metric.selector' };

function layout(part: 'target' | 'current'): Layout {
  const value = { [`${part}Value`]: `${part}.value` };
  const average = { [`${part}AverageValue`]: `${part}.averageValue` };
  const share = { [`${part}AverageUtilization`]: `${part}.averageUtilization` };
  return {
    object: { target: 'describedObject', ...NAMED, ...value, averageValue: `${part}.averageValue` },
    pods: { ...NAMED, ...average },
    resource: { name: 'name', ...share, ...average },
    containerResource: { name: 'name', ...share, ...average, container: 'container' },
    external: { ...EXTERNAL, ...value, ...average },
  };
}

function converted(
  metric: Json,
  part: 'target' | 'current',
  convert: (source: Json, fields: [string, string[]][]) => Json,
): Json {
  const out: Json = { type: metric?.type };
  for (const [source, fields] of Object.entries(layout(part))) {
    const paths = Object.entries(fields).map(([name, path]): [string, string[]] => [name, path.split('.')]);
    if (metric?.[source]) out[source] = convert(metric[source], paths);
  }
  return out;
}

export const metricToV1 = (metric: Json, part: 'target' | 'current'): Json =>
  converted(metric, part, (source, fields) =>
    Object.fromEntries(fields.map(([name, path]) => [name, path.reduce((value, key) => value?.[key], source)])),
  );

export const metricFromV1 = (metric: Json, part: 'target' | 'current'): Json =>
  converted(metric, part, (source, fields) => {
    const out: Json = { [part]: {} };
    for (const [name, [outer = '', inner]] of fields) {
      if (source[name] !== undefined)
        out[outer] = inner === undefined ? source[name] : { ...out[outer], [inner]: source[name] };
    }
    const { averageUtilization, averageValue } = out[part];
    if (part === 'target')
      out.target.type =
        averageUtilization !== undefined ? 'Utilization' : averageValue !== undefined ? 'AverageValue' : 'Value';
    return out;
  });
