import { readdirSync, readFileSync } from 'node:fs';
import { PROFILES } from '../../src/operations/databases/index.ts';
import type { DataProfile } from '../../src/operations/databases/profile.ts';
import { type RecordedTrial, recordedTrials } from '../profile-fingerprint.mjs';
import { currentSuites } from '../verify/results.mjs';
import { code, page, table } from './markdown.ts';

/** Heading, the name that a trial records, and whether the profile has the feature at all. */
const FEATURES: readonly (readonly [string, string, (profile: DataProfile) => boolean])[] = [
  ['Facts', 'facts', () => true],
  ['Rollout', 'rollout', () => true],
  ['Drain', 'drain', () => true],
  ['Scale-down', 'scale-down', () => true],
  ['Backup', 'backup', ({ backup, clusterBackup }) => (backup ?? clusterBackup) !== undefined],
  ['Point-in-time recovery', 'pitr', ({ backup }) => backup?.log !== undefined],
];

interface Upgrade {
  readonly profile: string;
  readonly from: string;
  readonly to: string;
}

/** The upgrades that tests have completed. */
const UPGRADES: readonly Upgrade[] = JSON.parse(
  readFileSync(new URL('../../tests/backups/upgrades.json', import.meta.url), 'utf8'),
);

const PAGES = new URL('../../docs/databases/', import.meta.url);

/** The page with the profile's name or, for a driver, one that it shares and whose introduction names it. */
function pageOf({ name, driver }: DataProfile): string | undefined {
  const pages = readdirSync(PAGES)
    .sort()
    .map((file) => file.replace(/\.md$/, ''));
  const introduces = (each: string): boolean =>
    readFileSync(new URL(`${each}.md`, PAGES), 'utf8')
      .split('\n## ')[0]!
      .includes(code(name));
  return pages.find((each) => each === name) ?? (driver && pages.find(introduces));
}

function rowOf(profile: DataProfile, trials: readonly RecordedTrial[], current: readonly string[]): readonly string[] {
  const { name, images } = profile;
  const manual = pageOf(profile);
  const versions = [...new Set(trials.flatMap((trial) => trial.versions))];
  const upgrades = UPGRADES.filter((each) => each.profile === name);
  const suites = trials.map(({ test }) => `databases/${test.replace('.test.ts', '')}`);
  const counts = suites.length > 0 && suites.every((suite) => current.includes(suite));
  return [
    manual === undefined ? code(name) : `[${code(name)}](../databases/${manual}.md)`,
    images.map(code).join(', '),
    versions.sort((a, b) => a.localeCompare(b, 'en', { numeric: true })).join(', ') || 'none',
    ...FEATURES.map(([, key, has]) => {
      if (!trials.some(({ tested }) => tested.includes(key))) return has(profile) ? 'not tested' : 'no';
      const partial = key === 'backup' && profile.clusterBackup?.partial;
      return partial ? `tested: ${partial.has}; ${partial.lacks} while stopped` : 'tested';
    }),
    upgrades.map(({ from, to }) => `${from} to ${to}`).join(', ') || 'not tested',
    counts ? 'yes' : 'not yet',
  ];
}

/** @param current the suites whose result counts */
export function databasesPage(current = currentSuites(), trials = recordedTrials()): string {
  const rows = PROFILES.toSorted((a, b) => (a.name < b.name ? -1 : 1)).map((profile) =>
    rowOf(
      profile,
      trials.filter((trial) => trial.profile === profile.name),
      current,
    ),
  );
  const headings = FEATURES.map(([heading]) => heading);
  return page('Supported databases', 'the profiles and the results of "npm run verify"', [
    '"tested" means that a test has passed the operation on the real server, in one of the listed versions. "not tested" means that Perdure attempts it, and no complete passing run is recorded. The [upgrades](../upgrade.md) are those that have completed in a test.',
    "The last column says whether the database's trials have passed since the previous release, with its present code.",
    'The servers come from conda-forge, Maven Central, Debian or their source code. The public container images were not run.',
    table(['Profile', 'Images', 'Versions tested', ...headings, 'Upgrades', 'Passed for this release'], rows),
    '[Profiles](../profiles.md) explains how one is selected, and how it logs in.',
  ]);
}
