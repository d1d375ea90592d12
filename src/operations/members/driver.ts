// Compiles every form of profile to the one driver that the engine calls.
import { SAFETY_FACTS, type SafetyFact } from '../base/member-facts.ts';
import type { Driver, Peer, Report, Session } from '../databases/driver.ts';
import type { DataProfile, FactName } from '../databases/profile.ts';
import { declaredDriver, declares } from './declared.ts';

export type Reports = Readonly<Record<string, Report>>;

interface CompiledDriver extends Driver {
  /** Returns new reports of at least these members. */
  observeAgain(session: Session, members: readonly Peer[]): Promise<Reports>;
  /** Adds what only a comparison of the final reports shows. */
  compare(reports: Reports, session: Session): Promise<Reports>;
  /** One of these that is missing from a report is unknown. */
  readonly safetyFacts: readonly SafetyFact[];
  /** Whether one of the profile's queries extracts this fact. */
  extracts(name: FactName): boolean;
  /** Perdure's own scripts may run in the members. Never for a custom profile, whose image may have no shell. */
  readonly runsScripts: boolean;
  /** `observe` runs database tools, which may take longer than the interval between queries. */
  readonly mayBeSlow: boolean;
}

/** For each safety fact, the key under `facts` that a DataProfile must declare in order to report it. */
const DECLARED_BY: Readonly<Record<SafetyFact, FactName>> = {
  identity: 'identity',
  link: 'receiving',
  writes: 'writable',
  commit: 'replicasNeeded',
  soleCopies: 'soleCopies',
};

/**
 * Finds followers that are ahead of their leader. A follower that was queried later may only seem to be ahead, so the
 * leader is queried again to confirm.
 */
async function withAhead(reports: Reports, driver: Driver, session: Session): Promise<Reports> {
  const [leader, second] = session.members.filter(({ name }) => reports[name]?.role === 'leader');
  if (leader === undefined || second !== undefined) return reports;
  const aheadOf = ({ received: end, term }: Report) =>
    Object.entries(reports).flatMap(([name, report]) => {
      const { role, received } = report;
      const isAhead =
        role === 'follower' && (report.term ?? term) === term && received != null && end != null && received > end;
      return isAhead ? [[name, { ...report, ahead: received - end }] as const] : [];
    });
  if (aheadOf(reports[leader.name]!).length === 0) return reports;
  const { [leader.name]: again = {} } = await driver.observe({ ...session, members: [leader] });
  if (again.role !== 'leader' || again.received == null) return { ...reports, [leader.name]: again };
  return { ...reports, ...Object.fromEntries(aheadOf(again)) };
}

/** The driver remembers answers for `observeAgain`, so each observation needs its own. */
export function driverOf(profile: DataProfile): CompiledDriver {
  const { driver: coded, reports: listed, votes } = profile;
  const driver = coded ?? declaredDriver(profile);
  return {
    ...driver,
    // Code queries all members again, because it may need the leader's answer to compute a position.
    observeAgain: (session, members) => driver.observe(coded ? session : { ...session, members }),
    compare: async (reports, session) => (coded || votes ? reports : withAhead(reports, driver, session)),
    safetyFacts: listed ?? SAFETY_FACTS.filter((name) => declares(profile, DECLARED_BY[name])),
    extracts: (name) => declares(profile, name),
    runsScripts: listed !== undefined,
    mayBeSlow: coded !== undefined,
  };
}
