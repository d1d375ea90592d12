import { SAFETY_FACT_NAMES } from '../../operations/databases/profile.ts';
import type { DataProfile, Request } from '../../operations/members/index.ts';
import type { Database } from './database.ts';
import { type Dialect, EXEC } from './dialects.ts';

const request = (path: string, post?: object): Request => ({ http: { port: 1, path, ...(post && { post }) } });

const OF_A_DRIVER = ['role', 'received', 'applied', 'format'];

/**
 * Returns the names of the facts that simulated members report for a profile. SAFETY_FACT_NAMES are left out, because
 * the simulation does not model data set identities, replication links or synchronous commits.
 */
const reportedFacts = ({ observe, driver, votes }: DataProfile): readonly string[] =>
  driver === undefined
    ? observe
        .flatMap(({ facts }) => Object.keys(facts ?? {}))
        .filter((name) => !SAFETY_FACT_NAMES.some((each) => each === name))
        .map((name) => (name === 'lag' ? 'received' : name))
    : [...OF_A_DRIVER, ...(votes ? ['term', 'voters', 'id'] : [])];

const VERDICTS = ['healthy', 'mayStop', 'mayLeave'];

/** The profile for databases that are not simulated. Its members always report that they are healthy and may stop or leave. */
export const UNSIMULATED: DataProfile = {
  name: 'not-simulated',
  images: [],
  unit: 'positions',
  votes: false,
  verdicts: true,
  observe: [{ ...request('facts'), facts: Object.fromEntries(VERDICTS.map((name) => [name, { json: `.${name}` }])) }],
};

/** The response of an unsimulated database's members to any profile's probe. */
export const UNSIMULATED_FACTS: object = {
  profile: UNSIMULATED.name,
  ...Object.fromEntries(VERDICTS.map((name) => [name, true])),
};

/**
 * Builds a substitute profile with the same facts and actions as `profile`, using requests that simulated members
 * understand. A DataPolicy behaves the same with either profile, because its decisions depend only on facts and
 * actions.
 */
export function standInFor(profile: DataProfile): Omit<DataProfile, 'name'> {
  const { images, unit, votes, handOver, leave, forget } = profile;
  const facts = Object.fromEntries(['profile', ...reportedFacts(profile)].map((name) => [name, { json: `.${name}` }]));
  const namesCandidate = /\{(candidate|id)\}/.test(JSON.stringify(handOver ?? {}));
  return {
    images,
    unit,
    votes,
    observe: [{ ...request('facts'), facts }],
    ...(handOver && { handOver: request('hand-over', namesCandidate ? { member: '{candidate}' } : {}) }),
    ...(leave && { leave: request('leave', { member: '{leaving}' }) }),
    ...(forget && { forget: request('leave', { member: '{leaving}' }) }),
  };
}

/** How far one write advances a log position, in the profile's unit. */
export const unitsPerWrite = (profile: DataProfile | undefined): number => (profile?.unit === 'bytes' ? 1024 : 1);

interface Speech {
  readonly profile: DataProfile | undefined;
  readonly votes: boolean;
  /** True if the database has no elections. Its members then report neither terms nor voters. */
  readonly hasFixedLeader: boolean;
  formatName(format: number): string;
}

/** Creates the request handler of simulated members. It answers the requests that `standInFor` puts in a profile. */
export function standInDialect({ profile, votes, hasFixedLeader, formatName }: Speech): Dialect {
  const reported = profile === undefined ? [] : reportedFacts(profile);
  const factsOf = (database: Database, member: string): object => {
    const { role, term, position, format, id } = database.facts(member);
    const received = position * unitsPerWrite(profile);
    const elected = hasFixedLeader ? {} : { term, voters: database.voters.size };
    return { role, id, received, applied: received, format: formatName(format), ...elected };
  };
  return {
    image: profile?.images[0] ?? '',
    votes,
    handsOver: profile?.handOver !== undefined && reported.includes('term') && !hasFixedLeader,
    reportsFormat: reported.includes('format'),
    answer(database, member, path, post) {
      if (path === 'facts') return factsOf(database, member);
      // A check that runs in a member, such as that for unlogged tables, finds nothing.
      if (path === EXEC) return '';
      const named = (post as { readonly member?: string }).member;
      if (path === 'leave') return database.removeVoter(database.idOf(named ?? ''));
      return database.handOver(member, named ?? database.followers()[0] ?? member);
    },
  };
}
