import { readdirSync, readFileSync } from 'node:fs';
import { PROFILES } from '../../src/operations/databases/index.ts';
import type { DataProfile } from '../../src/operations/databases/profile.ts';
import { type RecordedTrial, recordedTrials } from '../profile-fingerprint.mjs';
import { ENGINE, fingerprintOfSource, type Run } from '../verify/evidence.mjs';
import { readResults } from '../verify/results.mjs';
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

interface Upgrade extends Run {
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

type State = 'current' | 'stale' | 'failed since';
type Judged = RecordedTrial & { readonly state: State };

const runText = ({ commit, date }: Run): string => `${date.slice(0, 10)}, ${code(commit)}`;

function rowOf(profile: DataProfile, trials: readonly Judged[], source: string): readonly string[] {
  const { name, images } = profile;
  const manual = pageOf(profile);
  const versions = [...new Set(trials.flatMap((trial) => trial.versions))];
  const upgrades = UPGRADES.filter((each) => each.profile === name);
  const [latest] = trials.toSorted((a, b) => Date.parse(b.date) - Date.parse(a.date));
  return [
    manual === undefined ? code(name) : `[${code(name)}](../databases/${manual}.md)`,
    images.map(code).join(', '),
    versions.sort((a, b) => a.localeCompare(b, 'en', { numeric: true })).join(', ') || 'none',
    ...FEATURES.map(([, key, has]) => {
      const states = trials.flatMap(({ tested, state }) => (tested.includes(key) ? state : []));
      if (states.length === 0) return has(profile) ? 'not tested' : 'no';
      const answer = states.includes('failed since') ? 'failed' : states.includes('current') ? 'yes' : 'stale';
      const partial = key === 'backup' && profile.clusterBackup?.partial;
      return partial ? `${answer}: ${partial.has}; ${partial.lacks} while stopped` : answer;
    }),
    upgrades.map((each) => `${each.from} to ${each.to}${each.source === source ? '' : ' (stale)'}`).join(', ') ||
      'not tested',
    latest === undefined ? 'none' : runText(latest),
  ];
}

/** @param source the fingerprint of the engine that the page describes */
export function databasesPage(
  source = fingerprintOfSource(ENGINE),
  recorded = recordedTrials(),
  suites = readResults(),
): string {
  const stateOf = (trial: RecordedTrial): State => {
    if (suites[`databases/${trial.test.replace('.test.ts', '')}`]?.passed === false) return 'failed since';
    return trial.source === source ? 'current' : 'stale';
  };
  const trials = recorded.map((trial) => ({ ...trial, state: stateOf(trial) }));
  const rows = PROFILES.toSorted((a, b) => (a.name < b.name ? -1 : 1)).map((profile) =>
    rowOf(
      profile,
      trials.filter((trial) => trial.profile === profile.name),
      source,
    ),
  );
  const runs = [
    ...trials.map((each) => [
      code(each.profile),
      each.versions.join(', '),
      each.tested.join(', '),
      runText(each),
      each.state,
    ]),
    ...UPGRADES.map((each) => [
      code(each.profile),
      `${each.from} to ${each.to}`,
      'upgrade',
      runText(each),
      each.source === source ? 'current' : 'stale',
    ]),
  ];
  const headings = FEATURES.map(([heading]) => heading);
  return page('Supported databases', 'the profiles and the results of "npm run verify"', [
    '"yes" means that a test ran the operation on the real server, in one of the listed versions, with the present code. "stale" means that it passed, and the code has changed since. "failed" means that the last run of such a test did not pass. "not tested" means that Perdure attempts it, and no complete passing run is recorded. The [upgrades](../upgrade.md) are those that have completed in a test.',
    'The servers come from conda-forge, Maven Central, Debian or their source code. The public container images were not run.',
    table(['Profile', 'Images', 'Versions tested', ...headings, 'Upgrades', 'Last pass'], rows),
    '[Profiles](../profiles.md) explains how one is selected, and how it logs in.',
    '## Runs',
    'The last passing run of each test, with its date and commit. A commit that ends in `+` had uncommitted changes.',
    table(['Profile', 'Versions', 'Tested', 'Passed', 'State'], runs),
  ]);
}
