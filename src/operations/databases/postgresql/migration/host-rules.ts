// Compares what two pg_hba.conf files admit over the network.

import { cidrContains, parseCidr, parseIp } from '../../../../base/ip.ts';

/** A row of `pg_hba_file_rules`. */
export interface HostRule {
  readonly type: string;
  readonly database: readonly string[];
  readonly user_name: readonly string[];
  readonly address: string;
  readonly netmask: string | null;
  readonly auth_method: string;
}

interface Attempt {
  readonly database: string;
  readonly user: string;
  readonly address: string;
  readonly usesTls: boolean;
}

/** Stands for every database or user that no rule names. */
const OTHER = '';
/** Addresses that stand for clients which no rule names. They are only compared, and never contacted. */
const OUTSIDERS = ['10.255.255.254', '203.0.113.254'];
const LOOPBACK = /^(127\.|::1$|localhost$)/;
const KEYWORDS = ['all', 'replication', 'sameuser', 'samerole', 'samegroup'];

const prefixOf = (netmask: string): number =>
  netmask
    .split(/[.:]/)
    .map((part) => Number.parseInt(part || '0', netmask.includes(':') ? 16 : 10).toString(2))
    .join('')
    .replaceAll('0', '').length;

function coversAddress({ address, netmask }: HostRule, client: string): boolean {
  if (address === 'all' || address === client) return true;
  if (netmask === null) return false;
  const network = parseCidr(`${address}/${prefixOf(netmask)}`);
  const ip = parseIp(client);
  // A host name may have any address.
  if (ip === null) return prefixOf(netmask) === 0;
  return network !== null && cidrContains(network, ip);
}

function matches(rule: HostRule, { database, user, address, usesTls }: Attempt): boolean {
  const fitsType = rule.type !== (usesTls ? 'hostnossl' : 'hostssl') && rule.type !== 'hostgssenc';
  const isOwnDatabase = database === user && user !== OTHER && rule.database.some((each) => /^same/.test(each));
  const fitsDatabase = rule.database.includes('all') || rule.database.includes(database) || isOwnDatabase;
  const fitsUser = rule.user_name.includes('all') || rule.user_name.includes(user);
  return fitsType && fitsDatabase && fitsUser && coversAddress(rule, address);
}

/** From the strictest outcome to the most open. All other methods ask for a secret that the client knows. */
const OPENNESS: Readonly<Record<string, number>> = { reject: 0, cert: 1, trust: 3 };

function opennessOf(rules: readonly HostRule[], attempt: Attempt): number {
  const method = rules.find((rule) => matches(rule, attempt))?.auth_method ?? 'reject';
  return OPENNESS[method] ?? 2;
}

/** Every attempt that the rules can tell apart by name. Replication is left out, because the replicas change. */
function* attemptsFor(before: readonly HostRule[], after: readonly HostRule[]): Generator<Attempt> {
  const named = (field: 'database' | 'user_name'): readonly string[] => [
    ...new Set([
      ...[...before, ...after].flatMap((rule) => rule[field]).filter((name) => !KEYWORDS.includes(name)),
      OTHER,
    ]),
  ];
  const isSpecific = ({ address, netmask }: HostRule): boolean =>
    address !== 'all' && !LOOPBACK.test(address) && (netmask === null || prefixOf(netmask) > 0);
  const addresses = new Set([...[...before, ...after].filter(isSpecific).map(({ address }) => address), ...OUTSIDERS]);
  for (const user of named('user_name'))
    for (const database of named('database'))
      for (const address of addresses) for (const usesTls of [true, false]) yield { user, database, address, usesTls };
}

/** Describes a connection that `after` admits more easily than `before`. */
export function whyMoreOpen(before: readonly HostRule[], after: readonly HostRule[]): string | undefined {
  if (JSON.stringify(before) === JSON.stringify(after)) return undefined;
  for (const attempt of attemptsFor(before, after)) {
    const had = opennessOf(before, attempt);
    if (opennessOf(after, attempt) <= had) continue;
    const { user, database, address, usesTls } = attempt;
    const who = user === OTHER ? 'any user' : `user ${user}`;
    const where = database === OTHER ? 'any database' : `database ${database}`;
    const from = OUTSIDERS.includes(address) ? 'other addresses' : address;
    const present = ['rejects that', 'asks for a certificate', 'asks for a password'][had];
    return `the new pg_hba.conf lets ${who} into ${where} from ${from}${usesTls ? '' : ' without TLS'}, where the present one ${present}. Give the new server the present rules`;
  }
  return undefined;
}
