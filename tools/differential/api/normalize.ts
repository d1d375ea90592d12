// Replaces what two correct servers choose differently: UIDs, versions, times, random suffixes and allocated addresses.
import { compareText, isRecord } from '../../../src/base/json.ts';
import type { Json } from './connection.ts';

const SUFFIX = '[bcdfghjklmnpqrstvwxz2456789]{5}';
/** The generator's own UIDs start with `aaaaaaaa`, and its own times are before 2025. */
const CHOSEN: readonly (readonly [RegExp, string])[] = [
  [/(?!aaaaaaaa)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, '<uid>'],
  [/20(2[5-9]|[3-9]\d)-\d\d-\d\dT[\d:.]+Z/g, '<time>'],
  [new RegExp(`(kube-api-access-|case\\d+x[\\w.]*-)${SUFFIX}\\b`, 'g'), '$1<suffix>'],
  [/\b10\.96\.[1-9]\d*\.\d+/g, '<clusterIP>'],
  [/(ResourceVersion in (?:record|the precondition) \(|"resourceVersion\\*":\\*")[1-9]\d+/g, '$1<version>'],
];
const AGE = /^(\d+[smhdy]){1,2}$/;
/** Lower ports are allocated only on request. */
const isAllocatedPort = (port: number): boolean => port >= 30086 && port <= 32767;

export function normalizeText(text: string): string {
  if (text.length < 9) return text;
  const replaced = CHOSEN.reduce((current, [pattern, name]) => current.replace(pattern, name), text);
  return replaced.replace(/\b3[0-2]\d{3}\b/g, (port) => (isAllocatedPort(Number(port)) ? '<nodePort>' : port));
}

const managerOf = ({ operation, manager, subresource, apiVersion }: Json): string =>
  [operation, manager, subresource, apiVersion].join(' ');

function normalizeField(key: string, value: Json): Json {
  if (typeof value === 'string') {
    if (key === 'resourceVersion' && /^[1-9]\d+$/.test(value)) return '<version>';
    if ((key === 'continue' || key === 'token') && value.length > 40) return `<${key}>`;
  }
  if (!Array.isArray(value)) return normalize(value);
  if (key === 'cells') return value.map((cell) => (AGE.test(cell) ? '<age>' : normalize(cell)));
  if (key === 'columnDefinitions') return value.map(({ description: _, ...column }) => column);
  // Their order depends on the second in which each write fell.
  if (key === 'managedFields')
    return normalize(value).sort((a: Json, b: Json) => compareText(managerOf(a), managerOf(b)));
  return normalize(value);
}

export function normalize(value: Json): Json {
  if (typeof value === 'string') return normalizeText(value);
  if (typeof value === 'number') return isAllocatedPort(value) ? '<nodePort>' : value;
  if (Array.isArray(value)) return value.map(normalize);
  if (!isRecord(value)) return value;
  const fields: Json = {};
  for (const key in value) fields[normalizeText(key)] = normalizeField(key, value[key]);
  const { name, generateName } = fields;
  if (typeof generateName === 'string' && typeof name === 'string' && name.slice(0, -5) === generateName.slice(0, 58)) {
    fields.name = `${generateName}<suffix>`;
  }
  return fields;
}
