// Checks pods and PVCs against the bounds of a LimitRange (plugin/pkg/admission/limitranger).
import type { Json } from '../../api/shared/json.ts';
import { addQuantity, compareQuantity, formatQuantity, quantityMilli } from '../../base/quantity.ts';

type Amounts = Readonly<Record<string, string>>;

export interface LimitItem {
  readonly type: string;
  readonly min?: Amounts;
  readonly max?: Amounts;
  readonly default?: Amounts;
  readonly defaultRequest?: Amounts;
  readonly maxLimitRequestRatio?: Amounts;
}

interface Requirements {
  readonly requests?: Amounts;
  readonly limits?: Amounts;
}

/**
 * Checks requests and limits against a LimitRange's minimum or maximum, and returns the violations. `needed` says
 * whether the request or the limit must be set. The other value is checked only if it is set.
 */
function boundViolations(
  amounts: Requirements,
  item: LimitItem,
  bound: 'min' | 'max',
  needed: 'request' | 'limit',
): string[] {
  return Object.entries(item[bound] ?? {}).flatMap(([name, enforced]) => {
    const rule = `${bound}imum ${name} usage per ${item.type} is ${enforced}`;
    if (amounts[`${needed}s`]?.[name] === undefined) return `${rule}.  No ${needed} is specified`;
    for (const what of [needed, needed === 'limit' ? 'request' : 'limit'] as const) {
      const amount = amounts[`${what}s`]?.[name];
      if (amount !== undefined && compareQuantity(amount, enforced) === (bound === 'min' ? -1 : 1))
        return `${rule}, but ${what} is ${amount}`;
    }
    return [];
  });
}

function ratioViolations({ requests, limits }: Requirements, item: LimitItem): string[] {
  return Object.entries(item.maxLimitRequestRatio ?? {}).flatMap(([name, enforced]) => {
    const rule = `${name} max limit to request ratio per ${item.type} is ${enforced}`;
    const [request, limit] = [quantityMilli(requests?.[name] ?? '0'), quantityMilli(limits?.[name] ?? '0')];
    if (request === 0) return `${rule}, but no request is specified or request is 0`;
    if (limit === 0) return `${rule}, but no limit is specified or limit is 0`;
    const ratio = limit / request;
    return ratio * 1000 > quantityMilli(enforced) ? `${rule}, but provided ratio is ${ratio.toFixed(6)}` : [];
  });
}

const violations = (amounts: Requirements, item: LimitItem): string[] => [
  ...boundViolations(amounts, item, 'min', 'request'),
  ...boundViolations(amounts, item, 'max', 'limit'),
  ...ratioViolations(amounts, item),
];

function combined(left: Amounts, right: Amounts, combine: (a: string, b: string) => string): Amounts {
  const both = Object.keys(right).filter((name) => left[name] !== undefined);
  return { ...left, ...right, ...Object.fromEntries(both.map((name) => [name, combine(left[name]!, right[name]!)])) };
}

const sum = (left: Amounts, right: Amounts = {}): Amounts =>
  combined(left, right, (a, b) => formatQuantity(addQuantity(a, b)));
const greater = (left: Amounts, right: Amounts): Amounts =>
  combined(left, right, (a, b) => (compareQuantity(a, b) < 0 ? b : a));

/**
 * Returns a pod's total requests or limits. A pod-level value takes precedence. Otherwise the total is the most that
 * the containers need at any one time.
 *
 * This differs from `podRequests` in src/api/shared: pod overhead is excluded, and an unset resource is absent, not 0.
 */
function podTotal(spec: Json, list: 'requests' | 'limits'): Amounts {
  let sidecars: Amounts = {};
  let peak: Amounts = {};
  for (const { resources, restartPolicy } of spec.initContainers ?? []) {
    const starting = sum(sidecars, resources?.[list]);
    peak = greater(peak, starting);
    if (restartPolicy === 'Always') sidecars = starting;
  }
  const containers: readonly Json[] = spec.containers ?? [];
  const running = containers.reduce<Amounts>((total, { resources }) => sum(total, resources?.[list]), sidecars);
  const { cpu, memory } = spec.resources?.[list] ?? {};
  return { ...greater(running, peak), ...(cpu && { cpu }), ...(memory && { memory }) };
}

export function podViolations(spec: Json, item: LimitItem): string[] {
  if (item.type === 'Pod')
    return violations({ requests: podTotal(spec, 'requests'), limits: podTotal(spec, 'limits') }, item);
  if (item.type !== 'Container') return [];
  const containers: readonly Json[] = [...(spec.containers ?? []), ...(spec.initContainers ?? [])];
  return containers.flatMap(({ resources = {} }) => violations(resources, item));
}

export function claimViolations(spec: Json, item: LimitItem): string[] {
  if (item.type !== 'PersistentVolumeClaim') return [];
  const amounts = { requests: spec.resources?.requests };
  return [...boundViolations(amounts, item, 'min', 'request'), ...boundViolations(amounts, item, 'max', 'request')];
}
