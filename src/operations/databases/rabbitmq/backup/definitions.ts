// The definitions that `rabbitmqctl export_definitions` prints, and which of them are restored.
import { sha256Hex } from '../../../../base/hash.ts';
import { canonicalJson, isRecord, type JsonRecord } from '../../../../base/json.ts';
import type { CountRow } from '../../cluster-backup.ts';

/** The fields that identify an object of each kind. */
const KEYS = {
  users: ['name'],
  vhosts: ['name'],
  permissions: ['vhost', 'user'],
  topic_permissions: ['vhost', 'user', 'exchange'],
  parameters: ['vhost', 'component', 'name'],
  global_parameters: ['name'],
  policies: ['vhost', 'name'],
  queues: ['vhost', 'name'],
  exchanges: ['vhost', 'name'],
  bindings: ['vhost', 'source', 'destination_type', 'destination', 'routing_key', 'arguments'],
} as const;

type Kind = keyof typeof KEYS;
export type Definitions = Readonly<Record<Kind, readonly JsonRecord[]>>;

const KINDS = Object.keys(KEYS) as readonly Kind[];
const OF_INSTALLATION = ['internal_cluster_id', 'cluster_name', 'imported_definition_hash_value'];

/** This is stored in backups, so later releases must be able to read it. */
export interface Export {
  /** The output of `rabbitmqctl export_definitions`, exactly as it was printed. */
  readonly definitions: string;
  /**
   * The internal exchanges. They are saved separately, because `export_definitions` omits them but exports their
   * bindings.
   */
  readonly internalExchanges?: readonly JsonRecord[];
}

const idOf = ({ vhost, name }: JsonRecord): string => canonicalJson([vhost, name]);

/**
 * Parses an export, and adds the internal exchanges to it.
 * @throws Error if the export lacks one of the lists, such as `users` or `queues`
 */
export function definitionsIn({ definitions, internalExchanges = [] }: Export): Definitions {
  const parsed: unknown = JSON.parse(definitions);
  const absent = KINDS.find((kind) => !isRecord(parsed) || !Array.isArray(parsed[kind]));
  if (absent !== undefined) throw new Error(`the exported definitions have no list of ${absent}`);
  const all = parsed as Definitions;
  const exchanges = new Map([...all.exchanges, ...internalExchanges].map((each) => [idOf(each), each]));
  return { ...all, exchanges: [...exchanges.values()] };
}

/**
 * Whether a definition is a shovel or a federation link. In a restored copy, either would consume messages from the
 * brokers that the source cluster is connected to.
 */
export const isLink = ({ component }: JsonRecord): boolean => /^(shovel|federation-upstream)/.test(String(component));

const queueTypeOf = ({ metadata }: JsonRecord): unknown =>
  isRecord(metadata) ? metadata.default_queue_type : undefined;

/**
 * RabbitMQ 3 exports an unset default queue type as the string "undefined". Importing that string breaks queue
 * declarations (rabbitmq-server #10891), so it is removed.
 */
function withoutUnsetType(vhost: JsonRecord): JsonRecord {
  if (queueTypeOf(vhost) !== 'undefined') return vhost;
  const { default_queue_type: _, ...metadata } = vhost.metadata as JsonRecord;
  return { ...vhost, metadata };
}

/**
 * Lists the virtual hosts that lack their saved default queue type after an import. This can happen to a virtual host
 * that already existed, because an import may skip it.
 */
export const lostQueueTypes = (found: Definitions, wanted: Definitions): readonly string[] =>
  wanted.vhosts.flatMap((vhost) => {
    const type = queueTypeOf(vhost);
    const isKept = found.vhosts.some((each) => each.name === vhost.name && queueTypeOf(each) === type);
    return type === undefined || isKept ? [] : `${type} in ${vhost.name}`;
  });

/**
 * The definitions to restore. Shovels, federation links and the installation's identity are left out. Objects with
 * server-generated names are left out too, because an import skips them.
 */
export function restorable(all: Definitions): Definitions {
  const isDeclared = ({ name }: JsonRecord): boolean => !String(name).startsWith('amq.');
  const queues = all.queues.filter(isDeclared);
  const exchanges = all.exchanges.filter((each) => isDeclared(each) && each.type !== 'x-federation-upstream');
  const [queueIds, exchangeIds] = [new Set(queues.map(idOf)), new Set(exchanges.map(idOf))];
  // Every broker has the exchanges whose names start with "amq.".
  const hasExchange = (end: JsonRecord): boolean => !isDeclared(end) || exchangeIds.has(idOf(end));
  const hasBothEnds = ({ vhost, source, destination: name, destination_type: type }: JsonRecord): boolean =>
    hasExchange({ vhost, name: source }) &&
    (type === 'queue' ? queueIds.has(idOf({ vhost, name })) : hasExchange({ vhost, name }));
  return {
    ...all,
    vhosts: all.vhosts.map(withoutUnsetType),
    queues,
    exchanges,
    bindings: all.bindings.filter(hasBothEnds),
    parameters: all.parameters.filter((each) => !isLink(each)),
    global_parameters: all.global_parameters.filter(({ name }) => !OF_INSTALLATION.includes(String(name))),
  };
}

/**
 * Removes the default queue type before a comparison, because an import adds it to virtual hosts and to queue
 * arguments. Each queue's actual type is still compared. Virtual hosts are compared only by name and limits.
 */
function comparable(kind: Kind, object: JsonRecord): JsonRecord {
  if (kind === 'vhosts') return { name: object.name, limits: object.limits ?? [] };
  if (kind !== 'queues' || !isRecord(object.arguments)) return object;
  const { 'x-queue-type': type, ...rest } = object.arguments;
  return { type, ...object, arguments: rest };
}

/**
 * For each kind of definition, returns the count and checksum of the `wanted` objects that appear in `found`. Other
 * objects are ignored, because a new broker creates some objects by itself.
 */
export function countsOf(found: Definitions, wanted: Definitions): readonly CountRow[] {
  return KINDS.map((kind) => {
    const keyOf = (object: JsonRecord): string => canonicalJson(KEYS[kind].map((field) => object[field]));
    const keys = new Set(wanted[kind].map(keyOf));
    const objects = found[kind].filter((each) => keys.has(keyOf(each)));
    const texts = objects.map((each) => canonicalJson(comparable(kind, each)));
    return [kind, `${objects.length}`, `${objects.length}`, 'exact', sha256Hex(texts.sort().join('\n'))];
  });
}
