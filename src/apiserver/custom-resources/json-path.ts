import { isRecord } from '../../base/json.ts';

/** A step of the JSONPath dialect of client-go, as in `.status.conditions[?(@.type=="Ready")].status`. */
type Step =
  | { readonly kind: 'field'; readonly name: string }
  | { readonly kind: 'index'; readonly index: number }
  | { readonly kind: 'slice'; readonly from: number; readonly to: number | undefined }
  | { readonly kind: 'all' }
  | { readonly kind: 'descend' }
  | {
      readonly kind: 'filter';
      readonly path: readonly Step[];
      readonly operator: string | undefined;
      readonly operand: string;
    };

const STEP = new RegExp(
  [
    /(?<descend>\.(?=\.))/,
    /(?<all>\.\*(?![^.[])|\[\*\])/,
    /\.(?<field>(?:\\.|[^\s\\.,[\]$@{}])+)/,
    /\['(?<single>[^']+)'\]|\["(?<double>[^"]+)"\]/,
    /\[(?<index>-?\d*)\]/,
    /\[(?<from>-?\d*):(?<to>-?\d*)\]/,
    /\[\?\(\s*@(?<path>[^\s!<>=)]*)\s*(?:(?<operator>[!<>=]=|[<>])\s*(?<operand>"[^"]*"|'[^']*'|[^\s)'"]+)\s*)?\)\]/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gy',
);

function stepOf(groups: Readonly<Record<string, string | undefined>>): Step | null {
  const { field, single, double, index, from, to, path, operator, operand = '' } = groups;
  const name = field?.replaceAll('\\', '') ?? single ?? double;
  if (name !== undefined) return { kind: 'field', name };
  if (index !== undefined) return { kind: 'index', index: Number(index) };
  if (from !== undefined) return { kind: 'slice', from: Number(from), to: to === '' ? undefined : Number(to) };
  if (path === undefined) return { kind: groups.all === undefined ? 'descend' : 'all' };
  const steps = stepsOf(path);
  return steps && { kind: 'filter', path: steps, operator, operand: operand.replace(/^['"]|['"]$/g, '') };
}

/** Parses a JSONPath into its steps. Returns null if the path cannot be parsed. */
function stepsOf(path: string): readonly Step[] | null {
  const text = /^([.[]|$)/.test(path) ? path : `.${path}`;
  const matches = [...text.matchAll(STEP)];
  if (matches.reduce((length, [whole]) => length + whole.length, 0) < text.length) return null;
  const steps = matches.map(({ groups = {} }) => stepOf(groups));
  return steps.every((step) => step !== null) ? steps : null;
}

function holds(value: unknown, operator: string, operand: string): boolean {
  const [left, right] = typeof value === 'number' ? [value, Number(operand)] : [String(value), operand];
  if (operator === '!=') return left !== right;
  return (
    (operator.includes('=') && left === right) ||
    (operator.includes('<') && left < right) ||
    (operator.includes('>') && left > right)
  );
}

const childrenOf = (value: unknown): unknown[] =>
  Array.isArray(value) ? value : isRecord(value) ? Object.values(value) : [];

function follow(value: unknown, step: Step): unknown[] {
  if (step.kind === 'field') return isRecord(value) && Object.hasOwn(value, step.name) ? [value[step.name]] : [];
  if (step.kind === 'all') return childrenOf(value);
  if (step.kind === 'descend') return [value, ...childrenOf(value).flatMap((child) => follow(child, step))];
  if (!Array.isArray(value)) return [];
  if (step.kind === 'slice') return value.slice(step.from, step.to);
  if (step.kind === 'index') {
    const found = value.at(step.index);
    return found === undefined ? [] : [found];
  }
  const { path, operator, operand } = step;
  return value.filter((item) =>
    read(path, item).some((found) => operator === undefined || holds(found, operator, operand)),
  );
}

function read(steps: readonly Step[], value: unknown): readonly unknown[] {
  // Repeated recursive descents (`..`) can reach the same value many times, so deduplicate.
  const next = (found: unknown[], step: Step): unknown[] => {
    const all = found.flatMap((one) => follow(one, step));
    return step.kind === 'descend' ? [...new Set(all)] : all;
  };
  return steps.reduce(next, [value]);
}

/** Returns a function that reads all values at a path. Its result is empty if nothing matches or the path cannot be parsed. */
export function jsonPath(path: string): (value: unknown) => readonly unknown[] {
  const steps = stepsOf(path);
  return (value) => (steps === null ? [] : read(steps, value));
}

/** The field names of a simple path such as `.spec.replicas`. */
export function fieldsOf(path: string): readonly string[] {
  return (stepsOf(path) ?? []).flatMap((step) => (step.kind === 'field' ? [step.name] : []));
}
