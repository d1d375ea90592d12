// The upgrade paths that each database supports.
import type { MemberFacts } from '../base/member-facts.ts';
import { imageName } from './image-name.ts';

export interface ReleaseRules {
  /**
   * How many leading components of a version number identify the release series. For example, 2 makes 8.4.1 part of
   * series 8.4.
   */
  readonly parts: 1 | 2;
  /** The series that an upgrade must not skip. */
  readonly stops?: readonly string[];
  /** A new series cannot start on the data of an older one. The data must be converted first. */
  readonly convertsOffline?: boolean;
  /** The data stays in the former series' format until the upgrade is finalized. */
  readonly defersFormat?: boolean;
  /** The previous upgrade must be finalized before the next can start. */
  readonly needsOwnFormat?: boolean;
  /**
   * Refuses an upgrade to `series` or later if a member reports no data format. `advice` is added to the refusal. For
   * example, a Kafka broker that reports no format may still use ZooKeeper, which Kafka 4 does not support.
   */
  readonly formatSince?: { readonly series: string; readonly advice: string };
  /** Whether even a patch upgrade is irreversible. */
  readonly isOneWay?: (version: string) => boolean;
}

const range = (from: number, to: number, name: (number: number) => string): readonly string[] =>
  Array.from({ length: to - from + 1 }, (_, index) => name(from + index));

const always = (): boolean => true;

/** Keyed by the first word of a profile's name. */
const RULES: Readonly<Record<string, ReleaseRules>> = {
  postgresql: { parts: 1, convertsOffline: true },
  patroni: { parts: 1, convertsOffline: true },
  redis: { parts: 2 },
  mariadb: { parts: 2 },
  mysql: { parts: 2, stops: ['5.7', '8.0', '8.4', '9.7'], isOneWay: (version) => compare(version, '8.0.35') < 0 },
  mongodb: {
    parts: 2,
    defersFormat: true,
    needsOwnFormat: true,
    stops: ['4.2', '4.4', ...range(5, 20, (major) => `${major}.0`)],
  },
  etcd: { parts: 2, stops: range(3, 20, (minor) => `3.${minor}`) },
  kafka: {
    parts: 2,
    stops: ['3.3'],
    defersFormat: true,
    formatSince: { series: '4', advice: 'If it uses ZooKeeper, migrate it to KRaft first' },
  },
  rabbitmq: { parts: 2, stops: [...range(9, 13, (minor) => `3.${minor}`), '4.2'] },
  elasticsearch: { parts: 2, stops: ['6.8', '7.17', '8.19'], isOneWay: always },
  opensearch: { parts: 2, stops: ['1.3', '2.19'], isOneWay: always },
  cassandra: { parts: 2, stops: ['4.0'] },
};

export const rulesOf = (profile: string): ReleaseRules | undefined => RULES[profile.split('-')[0]!];

/** Converts PostgreSQL's `server_version_num`, which Patroni reports, to a dotted version: 150018 becomes 15.18. */
const dotted = (version: string): string => version.replace(/^([1-9]\d)00(\d\d)$/, '$1.$2');

const numbersIn = (version: string): readonly number[] =>
  /^v?(\d+(?:\.\d+)*)(?![\da-f]{3})/.exec(dotted(version))?.[1]?.split('.').map(Number) ?? [];

/** Negative if the first version is older. Only the components that both versions have are compared. */
export function compare(one: string, other: string): number {
  const [a, b] = [numbersIn(one), numbersIn(other)];
  return a.map((number, index) => number - (b[index] ?? number)).find((difference) => difference !== 0) ?? 0;
}

/** The release series of a version. Undefined if the version is too vague to tell. */
export function seriesOf(version: string | null | undefined, { parts }: ReleaseRules): string | undefined {
  const numbers = numbersIn(version ?? '');
  return numbers.length < parts ? undefined : numbers.slice(0, parts).join('.');
}

/**
 * Reads the database version from an image's tag. Returns an empty string for a tag such as `latest`. Images of
 * PostgreSQL extensions have tags such as `2.17.2-pg16`, where the database version is the part after `pg`.
 */
export function versionIn(image: string): string {
  const { tag } = imageName(image);
  return numbersIn(/(?:^|-)pg(\d.*)/.exec(tag)?.[1] ?? tag).join('.');
}

/**
 * Whether a data format belongs to a release series. A suffix such as `-IV1`, which Kafka's formats have, is ignored.
 */
export const isFormatOf = (series: string | undefined, format: string | null): boolean =>
  format !== null && format.replace(/-IV\d+$/, '') === series;

/** Returns the reason why a member cannot be upgraded to this version. */
export function whyNoPath(
  { name, version, format }: Pick<MemberFacts, 'name' | 'version' | 'format'>,
  to: string,
  rules: ReleaseRules,
): string | undefined {
  const [has, gets] = [version, to].map((each) => seriesOf(each, rules));
  if (version === null || has === undefined) return `${name} does not report its version`;
  if (compare(version, to) > 0) {
    const isReadable = has === gets ? !rules.isOneWay?.(to) : rules.defersFormat && isFormatOf(gets, format);
    return isReadable
      ? undefined
      : `${name} runs ${version}, and ${to} cannot read its data. To go back, restore a backup`;
  }
  const stop = rules.stops?.find((each) => compare(has, each) < 0 && compare(each, to) < 0);
  if (stop !== undefined) return `${name} runs ${version}, which cannot go straight to ${to}. Upgrade to ${stop} first`;
  const { formatSince: since } = rules;
  if (since && format === null && compare(has, since.series) < 0 && compare(to, since.series) >= 0)
    return `${name} reports no format, which ${to} needs. ${since.advice}`;
  if (has !== gets && rules.needsOwnFormat && !isFormatOf(has, format))
    return `${name} runs ${version} with the compatibility version ${format ?? 'unknown'}. Finalize that upgrade first, by running "perdure upgrade" with the present image`;
  return undefined;
}
