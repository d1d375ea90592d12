import { StatusError } from '../../schema/status.ts';

export type Transform = 'Table' | 'PartialObjectMetadata' | 'PartialObjectMetadataList' | null;

/** The negotiated response format. */
export interface Format {
  readonly media: 'json' | 'yaml' | 'protobuf';
  readonly transform: Transform;
  /** `meta.k8s.io` version of the transform. */
  readonly version: string;
  readonly pretty: boolean;
}

const PLAIN_JSON: Format = { media: 'json', transform: null, version: 'v1', pretty: false };

const MEDIA: Readonly<Record<string, Format['media']>> = {
  'application/json': 'json',
  'application/yaml': 'yaml',
  'application/vnd.kubernetes.protobuf': 'protobuf',
  'application/*': 'json',
  '*/*': 'json',
};
const ENCODINGS = ['application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf'];
const TRANSFORMS: ReadonlySet<string> = new Set(['Table', 'PartialObjectMetadata', 'PartialObjectMetadataList']);

interface AcceptClause {
  readonly media: string;
  readonly params: ReadonlyMap<string, string>;
}

const parsed = new Map<string, readonly AcceptClause[]>();

/** The clauses of an Accept header, most preferred first. */
export function acceptClauses(header: string): readonly AcceptClause[] {
  const known = parsed.get(header);
  if (known !== undefined) return known;
  const clauses = header.split(',').map((text) => {
    const [media = '', ...rest] = text.split(';').map((part) => part.trim());
    const params = new Map<string, string>();
    for (const part of rest) {
      const at = part.indexOf('=');
      if (at > 0)
        params.set(
          part.slice(0, at).trim(),
          part
            .slice(at + 1)
            .trim()
            .replace(/^"|"$/g, ''),
        );
    }
    return { media, params, q: Number(params.get('q') ?? '1') };
  });
  const wildcards = ({ media }: AcceptClause): number => media.split('*').length;
  const sorted = clauses.sort((a, b) => b.q - a.q || wildcards(a) - wildcards(b));
  if (parsed.size > 500) parsed.clear();
  parsed.set(header, sorted);
  return sorted;
}

export const notAcceptable = (): StatusError =>
  new StatusError(406, 'NotAcceptable', `only the following media types are accepted: ${ENCODINGS.join(', ')}`);

/** The response formats that an endpoint supports. */
interface Offer {
  readonly tables: boolean;
  /** Whether full objects can be encoded as protobuf. Metadata-only responses always can. */
  readonly protobuf: boolean;
  /** Whether a partial wildcard such as `application/*` is accepted, which is true only for custom kinds. */
  readonly wildcards?: boolean;
}

const EVERYTHING: Offer = { tables: true, protobuf: true };

/** The encoding that a clause requests; null if it is not supported. */
export function mediaOf(clause: AcceptClause): Format['media'] | null {
  const media = Object.hasOwn(MEDIA, clause.media) ? MEDIA[clause.media]! : null;
  const stream = clause.params.get('stream') ?? '';
  return stream === '' || (stream === 'watch' && media !== 'yaml') ? media : null;
}

/**
 * Throws 406 if the Accept header matches none of `types`. As in upstream's router, the accept-anything wildcard
 * matches, but a partial wildcard such as `application/*` does not.
 */
export function checkRouted(accept: string | undefined, types: readonly string[] = ENCODINGS): void {
  if (!accept || acceptClauses(accept).some(({ media }) => media === '*/*' || types.includes(media))) return;
  throw new StatusError(
    406,
    'NotAcceptable',
    `406: Not Acceptable\n\nAvailable representations: ${types.join(', ')}`,
    {},
  );
}

function formatOf(clause: AcceptClause, { tables, protobuf }: Offer): Format | null {
  const media = mediaOf(clause);
  if (media === null) return null;
  const as = clause.params.get('as');
  const pretty = clause.params.get('pretty') === '1';
  if (as === undefined) {
    const unmet = clause.params.has('v') || clause.params.has('g') || (media === 'protobuf' && !protobuf);
    return unmet ? null : { media, transform: null, version: 'v1', pretty };
  }
  const version = clause.params.get('v') ?? '';
  const known = clause.params.get('g') === 'meta.k8s.io' && (version === 'v1' || version === 'v1beta1');
  // Tables have no protobuf form.
  if (!known || !TRANSFORMS.has(as) || (as === 'Table' && (media === 'protobuf' || !tables))) return null;
  return { media, transform: as as Transform, version, pretty };
}

function firstFormat(clauses: readonly AcceptClause[], offer: Offer): Format | null {
  for (const clause of clauses) {
    const format = formatOf(clause, offer);
    if (format !== null) return format;
  }
  return null;
}

/**
 * Returns the first acceptable response format (k8s.io/apiserver pkg/endpoints/handlers/negotiation). Throws NotAcceptable if there is
 * none.
 */
export function negotiate(accept: string | undefined, offer = EVERYTHING): Format {
  if (accept === undefined || accept === '' || accept === 'application/json' || accept === '*/*') return PLAIN_JSON;
  if (offer.wildcards !== true) checkRouted(accept);
  const format = firstFormat(acceptClauses(accept), offer);
  if (format === null) throw notAcceptable();
  return format;
}

/** Picks the encoding for a response, such as an error, that can be JSON, YAML or protobuf. Defaults to JSON. */
export function preferredMedia(accept: string | undefined): Format['media'] {
  if (accept === undefined || accept === '' || accept === 'application/json' || accept === '*/*') return 'json';
  return firstFormat(acceptClauses(accept), EVERYTHING)?.media ?? 'json';
}

const PRETTY_AGENTS = ['curl', 'Wget', 'Mozilla/5.0'];

/** User-Agent prefixes of CLIs that show warnings to the user. */
const COMMANDS = ['kubectl', 'Helm', 'helm', 'oc', 'kustomize'];

/**
 * Whether the client is a CLI that shows warnings to its user. Perdure has some warnings that upstream does not have,
 * and sends them only to such CLIs. For other clients, such as operators, the warnings would just fill the logs.
 */
export const isTyped = (userAgent: string | undefined): boolean =>
  COMMANDS.some((command) => userAgent?.startsWith(command) === true);

/**
 * Whether to pretty-print the response. It is the default for curl, wget and browsers. Other clients must ask for it.
 */
export function wantsPretty(format: Format, pretty: string | null, userAgent: string | undefined): boolean {
  if (pretty) return format.pretty || /^(1|t|T|true|True|TRUE)$/.test(pretty);
  return format.pretty || PRETTY_AGENTS.some((agent) => userAgent?.startsWith(agent) === true);
}

/** Throws NotAcceptable if the client requested a watch as YAML. Only JSON and protobuf can be streamed. */
export function checkStreamable({ media }: Format): void {
  if (media !== 'yaml') return;
  const types = 'application/json;stream=watch, application/vnd.kubernetes.protobuf;stream=watch';
  throw new StatusError(406, 'NotAcceptable', `only the following media types are accepted: ${types}`);
}
