import { parse, stringify } from 'yaml';
import { decodeObject } from '../../../src/schema/decode.ts';
import { readEnvelope, readProtobuf } from '../../../src/schema/protobuf.ts';
import { protobufEnvelope, writeProtobuf } from '../../../src/schema/protobuf-encode.ts';
import { structNames, structOf } from '../../../src/schema/structure.ts';
import type { StructInfo } from '../../../src/schema/types.ts';
import type { HttpResponse, Json } from './connection.ts';

const META = 'io.k8s.apimachinery.pkg.apis.meta.v1.';
const STRUCTS = new Map(structNames().flatMap((name) => structOf(name).kinds.map((kind) => [kind, structOf(name)])));

function structFor(apiVersion: string, kind: string): StructInfo | undefined {
  if (kind === 'PartialObjectMetadata' || kind === 'Status') return structOf(META + kind);
  return STRUCTS.get(`${apiVersion.includes('/') ? '' : '/'}${apiVersion}/${kind}`);
}

export const toYaml = (json: Json): string => stringify(json, { version: '1.1', aliasDuplicateObjects: false });

/** Null for a document that protobuf cannot express, such as a custom resource or one with a mistyped field. */
export function toProtobuf(json: Json): Buffer | null {
  try {
    const struct = structFor(json.apiVersion, json.kind)!;
    return protobufEnvelope(json.apiVersion, json.kind, writeProtobuf(struct, decodeObject(struct, json).object));
  } catch {
    return null;
  }
}

/** Only the type of a message without a known structure. */
function fromProtobuf(bytes: Buffer): Json {
  const { apiVersion, kind, raw } = readEnvelope(bytes);
  const struct = structFor(apiVersion, kind);
  return { ...(struct === undefined ? {} : decodeObject(struct, readProtobuf(struct, raw)).object), apiVersion, kind };
}

/** The types of the events in a protobuf watch, whose frames start with their length. */
function protobufEvents(bytes: Buffer): Json[] {
  const events: Json[] = [];
  for (let at = 0; at < bytes.length; at += 4 + bytes.readUInt32BE(at)) {
    events.push({ type: bytes.toString('latin1', at + 6, at + 6 + bytes[at + 5]!) });
  }
  return events;
}

/** The body as JSON, with a watch as a list of events; as text when it is in no known format. */
export function decodeBody({ code, contentType, body }: HttpResponse, watch: boolean): Json {
  const events = watch && code === 200;
  try {
    if (contentType.includes('protobuf')) return events ? protobufEvents(body) : fromProtobuf(body);
    if (contentType.includes('yaml')) return parse(body.toString());
    return JSON.parse(
      events
        ? `[${body
            .toString()
            .trim()
            .replace(/^(\{.*\}|\})\n/gm, '$1,')}]`
        : body.toString(),
    );
  } catch {
    return body.toString();
  }
}
