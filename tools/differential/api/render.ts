import { isRecord } from '../../../src/base/json.ts';
import type { Body, Step } from './case.ts';
import { toProtobuf, toYaml } from './codecs.ts';
import type { HttpRequest, Json } from './connection.ts';
import { applyEdits, jsonPatch, mergePatch } from './edits.ts';
import { substitute, type Variables } from './variables.ts';

function merged(a: Json, b: Json): Json {
  if (!isRecord(a) || !isRecord(b)) return b === undefined ? a : b;
  return { ...a, ...Object.fromEntries(Object.keys(b).map((key) => [key, merged(a[key], b[key])])) };
}

function documentOf({ endpoint }: Step, { form, base, edits, extra }: Body, live: Json): Json {
  const before = form !== 'document' && live?.kind === endpoint.kind ? live : base;
  if (form === 'json') return [...jsonPatch(before, edits), ...(extra === undefined ? [] : [extra])];
  const after = applyEdits(before, edits);
  if (form === 'document' || form === 'live') return after;
  return merged(mergePatch(before, after, form === 'strategic' ? endpoint.shape : undefined), extra);
}

function damaged(text: string, { damage, encoding }: Body): string {
  switch (damage) {
    case 'duplicate':
      if (encoding === 'yaml') return text.replace(/^ {2}name: .*\n/m, '$&$&');
      return text.replace(/"(name|op|app|a)":"[^"]*"/, '$&,$&');
    case 'truncate':
      return encoding === 'yaml' ? `${text}a: [` : text.slice(0, -1);
    case 'empty':
      return '';
    case 'array':
      return '[]';
    case 'null':
      return 'null';
    case 'trailing':
      return `${text}}`;
    default:
      return text;
  }
}

/** The request of a step for one server, whose stored object is `live`. */
export function render(step: Step, live: Json, variables: Variables): HttpRequest {
  const query = new URLSearchParams(step.query.map(([name, value]) => [name, substitute(value, variables)]));
  const path = substitute(step.path, variables) + (query.size === 0 ? '' : `?${query}`);
  const { method, body } = step;
  const headers = { ...step.headers };
  if (headers['content-type'] === '') delete headers['content-type'];
  if (body === undefined) return { method, path, headers };
  const text = substitute(JSON.stringify(documentOf(step, body, live)), variables);
  if (body.encoding === 'protobuf') {
    const bytes = toProtobuf(JSON.parse(text));
    if (bytes !== null) return { method, path, headers, body: body.damage === 'empty' ? '' : bytes };
    if (headers['content-type']?.includes('protobuf')) headers['content-type'] = 'application/json';
  }
  return { method, path, headers, body: damaged(body.encoding === 'yaml' ? toYaml(JSON.parse(text)) : text, body) };
}
