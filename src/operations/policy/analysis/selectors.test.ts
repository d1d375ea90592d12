import { expect, it } from 'vitest';
import { prometheusServers } from '../../base/prometheus-servers.ts';
import { samplesIn } from './prometheus.ts';
import { selectorsIn } from './selectors.ts';

it.each([
  ['up', ['up']],
  [
    'histogram_quantile(0.99, sum by (le, pod) (rate(q_bucket{a="b}",c=~\'x|y\'}[5m])))',
    ['q_bucket{a="b}",c=~\'x|y\'}'],
  ],
  ['sum(rate(errors[1m] offset 1h30m)) without (pod) / on (job) group_left total or vector(0)', ['errors', 'total']],
  ['max_over_time(job:p99:rate5m[1h:30s]) > bool 1e-3 # was latency', ['job:p99:rate5m']],
  ['label_replace({__name__="a"}, "x", "y", "z", "(.*)") unless {job="b"}', ['{__name__="a"}', '{job="b"}']],
  ['order_total and bypass - Inf', ['order_total', 'bypass']],
  ['vector(1) + time()', []],
])('finds the selectors of %s', (query, selectors) => expect(selectorsIn(query)).toEqual(selectors));

it('accepts only a complete vector or scalar', () => {
  const answer = (resultType, result, more = {}) => ({ status: 'success', data: { resultType, result }, ...more });
  const series = ['+Inf', 'NaN', '0.5'].map((value) => ({ metric: { pod: 'a' }, value: [1, value] }));
  expect(samplesIn(answer('vector', series)).map(({ value }) => value)).toEqual([Infinity, Number.NaN, 0.5]);
  expect(samplesIn(answer('scalar', [1, '2']))).toEqual([{ pod: undefined, value: 2 }]);
  expect(() => samplesIn(answer('matrix', []))).toThrow('matrix');
  expect(() => samplesIn(answer('vector', series, { warnings: ['store a is down'] }))).toThrow('incomplete');
  expect(() => samplesIn({ status: 'error', error: 'parse error' })).toThrow('parse error');
});

it('takes a Prometheus only as a name with a plain URL', () => {
  expect(prometheusServers(['main=http://p:9090/', 'b=https://p/x'])).toEqual({
    main: 'http://p:9090',
    b: 'https://p/x',
  });
  for (const word of ['http://p', 'a=p:9090', 'a=http://u:secret@p', 'a=http://p?x', 'a=file:///x'])
    expect(() => prometheusServers([word])).toThrow('NAME=URL');
});
