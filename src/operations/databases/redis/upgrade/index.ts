import type { Versions } from '../../database.ts';
import { imageName } from '../../image-name.ts';
import type { Release } from '../../upgrade-driver.ts';
import { compare } from '../../upgrade-paths.ts';

/** The RDB version that each release series began to write, newest first. A server rejects any later than its own. */
const RDB_VERSIONS: Readonly<Record<string, readonly (readonly [string, number])[]>> = {
  Redis: [
    ['7.4', 12],
    ['7.2', 11],
    ['7.0', 10],
    ['0', 9],
  ],
  Valkey: [
    ['9', 80],
    ['0', 11],
  ],
};

/** The last series whose RDB version is known. Any later one may have raised it, as Redis 8.6 did. */
const KNOWN_UNTIL: Readonly<Record<string, string>> = { Redis: '8.4', Valkey: '9.0' };

const seriesOf = ({ version }: Release): string => version.split('.').slice(0, 2).join('.');

const productOf = ({ image }: Release): string | undefined =>
  Object.keys(RDB_VERSIONS).find((product) => imageName(image).name.includes(product.toLowerCase()));

const rdbVersionOf = (release: Release): number | undefined =>
  RDB_VERSIONS[productOf(release) ?? '']?.find(([since]) => compare(release.version, since) >= 0)?.[1];

export const leavesForValkey = (from: Release, to: Release): boolean =>
  productOf(from) === 'Redis' && productOf(to) === 'Valkey';

function whyUnreadable(from: Release, to: Release): string | undefined {
  const [has, reads] = [rdbVersionOf(from), rdbVersionOf(to)];
  if (has === undefined || reads === undefined || from.version === '') return undefined;
  const advice = 'Copy the keys to a new server with a client instead';
  // Valkey was forked from Redis 7.2: https://valkey.io/topics/migration/
  if (leavesForValkey(from, to) && compare(from.version, '7.4') >= 0)
    return `Valkey reads the files of Redis only up to 7.2, and this is Redis ${from.version}. ${advice}`;
  const isUnknownStepBack =
    productOf(from) === productOf(to) &&
    to.version.includes('.') &&
    compare(seriesOf(from), KNOWN_UNTIL[productOf(from)!]!) > 0 &&
    compare(seriesOf(from), seriesOf(to)) > 0;
  if (isUnknownStepBack) return `${to.image} may not read the files of ${productOf(from)} ${from.version}. ${advice}`;
  return has > reads ? `${to.image} cannot read the files of ${productOf(from)} ${from.version}. ${advice}` : undefined;
}

export const redisVersions: Versions = {
  majors: [6, 9],
  releases: { parts: 2, versionedImages: /^(redis|valkey)$/ },
  upgrade: { whyUnreadable },
};
