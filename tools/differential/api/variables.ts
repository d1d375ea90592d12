import type { Resource } from './catalog.ts';

/** What `$name` and the others stand for, on one server at one moment. */
export interface Variables {
  /** Unique to one run of a case; the value of its `case` label. */
  readonly id: string;
  readonly name: string;
  readonly namespace: string;
  /** An API group of the case's own. */
  readonly group: string;
  /** A free address in the Service range. */
  readonly clusterIP: string;
  uid: string;
  /** The resourceVersion of the object now, and when it was created. */
  version: string;
  firstVersion: string;
  /** The token of the last list. */
  continue: string;
}

function nameOf({ kind }: Resource, id: string, serial: number): string {
  if (kind === 'CustomResourceDefinition') return `things.${id}.example.com`;
  if (kind === 'APIService') return `v1.${id}.example.com`;
  return kind === 'IPAddress' ? `2001:db8::${(1 + (serial % 0xffff)).toString(16)}` : id;
}

export function variablesOf(resource: Resource, serial: number, lane: number): Variables {
  const id = `case${serial}x`;
  return {
    id,
    name: nameOf(resource, id, serial),
    namespace: `lane-${lane}`,
    group: `${id}.example.com`,
    clusterIP: `10.96.0.${10 + lane}`,
    uid: 'aaaaaaaa-1111-1111-1111-111111111111',
    version: '',
    firstVersion: '',
    continue: '',
  };
}

const VARIABLE = /\$(id|namespace|name|group|clusterIP|uid|version|firstVersion|continue)\b/g;
/** The vocabulary's node ports, which are moved to a pair that only this lane uses. */
const NODE_PORT = /\b3000([12])\b/g;

export function substitute(text: string, variables: Variables): string {
  const lane = Number(variables.namespace.slice('lane-'.length));
  return text
    .replace(NODE_PORT, (_, last) => String(30010 + 2 * lane + Number(last)))
    .replace(VARIABLE, (_, name: keyof Variables) => variables[name]);
}
