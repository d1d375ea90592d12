import type { Answer, DecodedPacket, Packet, Question } from 'dns-packet';
import type { RecordType, Zone, ZoneRecord } from './zone.ts';

/** The TTL of answers, in seconds. Negative answers are not cached at all (SOA minimum 0). */
const TTL = 5;
/** The TTL of the `dns-version` record, from the Kubernetes DNS specification. */
const VERSION_TTL = 28_800;
const AUTHORITATIVE = 1 << 10;
const RECURSION_DESIRED = 1 << 8;
const RECURSION_AVAILABLE = 1 << 7;
const CODES = { NOERROR: 0, SERVFAIL: 2, NXDOMAIN: 3, NOTIMP: 4, REFUSED: 5 } as const;

function record(from: ZoneRecord): Answer {
  const base = { name: from.name, ttl: from.type === 'TXT' ? VERSION_TTL : TTL, class: 'IN' as const };
  if (from.type === 'SRV') {
    return { ...base, type: 'SRV', data: { priority: 0, weight: 100, port: from.data.port, target: from.data.target } };
  }
  return { ...base, type: from.type, data: from.data } as Answer;
}

function startOfAuthority(zone: Zone): Answer {
  return {
    name: zone.domain,
    type: 'SOA',
    class: 'IN',
    ttl: TTL,
    data: {
      mname: `ns.dns.${zone.domain}`,
      rname: `hostmaster.${zone.domain}`,
      serial: zone.serial,
      refresh: 7200,
      retry: 1800,
      expire: 86_400,
      minimum: 0,
    },
  };
}

/**
 * Builds the reply to one request. The reply is authoritative for the cluster zone (RFC 1035, 2308). A name outside the
 * zone gets REFUSED, so that the client tries its next nameserver. If the client has no other nameserver (`alone`),
 * such a name gets NXDOMAIN instead.
 */
export function reply(request: DecodedPacket, zone: Zone, alone = false): Packet {
  const question = request.questions?.[0];
  const flags = AUTHORITATIVE | ((request.flags ?? 0) & RECURSION_DESIRED);
  const asked = request.additionals?.find((additional) => additional.type === 'OPT');
  const opt = asked === undefined ? [] : [OPT];
  const base: Packet = {
    id: request.id ?? 0,
    type: 'response',
    questions: request.questions ?? [],
    additionals: opt,
  };
  // Reject any EDNS version other than 0 with BADVERS. That response code does not fit in the header, so its upper bits
  // go in the OPT record (RFC 6891, 6.1.3).
  if (asked !== undefined && (asked as { ednsVersion?: number }).ednsVersion !== 0)
    return { ...base, flags, additionals: [{ ...OPT, extendedRcode: 1 } as Answer] };
  if (question === undefined || (request as { opcode?: string }).opcode !== 'QUERY')
    return { ...base, flags: flags | CODES.NOTIMP };
  const type = question.type as RecordType;
  const name = question.name.toLowerCase().replace(/\.$/, '');
  if (name === zone.domain && (type === 'SOA' || type === 'NS')) {
    const answer: Answer =
      type === 'SOA'
        ? startOfAuthority(zone)
        : { name: zone.domain, type: 'NS', class: 'IN', ttl: TTL, data: `ns.dns.${zone.domain}` };
    return { ...base, flags, answers: [answer] };
  }
  const found = zone.resolve(name, type);
  if (found.code === 'REFUSED')
    return { ...base, flags: (flags & ~AUTHORITATIVE) | (alone ? CODES.NXDOMAIN : CODES.REFUSED) };
  const denial = found.answers.length === 0;
  return {
    ...base,
    flags: flags | CODES[found.code],
    // Preserve the letter case of the question, because some resolvers check it.
    answers: found.answers.map(
      (answer) => ({ ...record(answer), name: answer.name === name ? question.name : answer.name }) as Answer,
    ),
    additionals: [...found.additionals.map(record), ...opt],
    authorities: denial ? [startOfAuthority(zone)] : [],
  };
}

const codeOf = ({ flags = 0 }: Packet): number => flags & 15;
const withCode = (packet: Packet, code: number): Packet => ({
  ...packet,
  flags: ((packet.flags ?? 0) & ~15) | RECURSION_AVAILABLE | code,
});

export const isRefusal = (packet: Packet): boolean => codeOf(packet) === CODES.REFUSED;

export const serverFailure = (packet: Packet): Packet => withCode({ ...packet, answers: [] }, CODES.SERVFAIL);

/** Sets the RA flag, because some resolvers skip a nameserver that does not offer recursion. */
export const withRecursion = (packet: Packet): Packet => withCode(packet, codeOf(packet));

/**
 * Returns the follow-up question for a reply that ends in a CNAME to a name outside the cluster (an ExternalName
 * Service), or null for other replies. Stub resolvers do not follow CNAMEs, so the server must resolve the target.
 */
export function aliasQuestion({ questions = [], answers = [] }: Packet, zone: Zone): Question | null {
  const last = answers.at(-1);
  const type = questions[0]?.type;
  if (last?.type !== 'CNAME' || (type !== 'A' && type !== 'AAAA')) return null;
  return zone.resolve(last.data, type).code === 'REFUSED' ? { type, name: last.data } : null;
}

/**
 * Adds the answers in `outside` to the reply. `outside` is the upstream nameserver's response to the question from
 * `aliasQuestion`.
 */
export function withAliasTarget(packet: Packet, outside: Packet): Packet {
  const found = (outside.answers ?? []).filter(({ type }) => ['A', 'AAAA', 'CNAME'].includes(type));
  return withCode({ ...packet, answers: [...(packet.answers ?? []), ...found] }, codeOf(outside));
}

const OPT = {
  type: 'OPT',
  name: '.',
  udpPayloadSize: 1232,
  extendedRcode: 0,
  ednsVersion: 0,
  flags: 0,
  flag_do: false,
  options: [],
} as unknown as Answer;
