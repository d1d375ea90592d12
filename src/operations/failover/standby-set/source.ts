// Reads what the standbys are derived from, and decides whether the leader can have them.
import { STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { mountHolding, storedAt } from '../../base/facts/lasting.ts';
import { nullIfMissing } from '../../base/reads.ts';
import type { Reason } from '../../base/reason.ts';
import { standbySetName } from '../../base/standby-set.ts';
import { restartOf } from '../../databases/day-two.ts';
import type { Exec, LeaderReport } from '../../databases/standby-driver.ts';
import type { SourceReport, StandbySetDriver } from '../../databases/standby-set-driver.ts';
import { nameOf } from '../../workload/objects.ts';
import { execIn, type PlacedMember } from '../database.ts';
import type { Reach } from '../observe.ts';
import { pathInClaim } from '../placement.ts';
import { unfit } from '../reasons.ts';
import { verifierOn } from './login.ts';
import { namesakeIn, readSurroundings, requireOwn, type Surroundings } from './objects.ts';
import type { Original } from './stateful-set.ts';
import { budgetFor, governingService, type Source, sourceService } from './surroundings.ts';

const QUERY_MS = 15_000;

export interface Leader {
  readonly member: PlacedMember;
  readonly report: LeaderReport;
  readonly exec: Exec;
  readonly driver: StandbySetDriver;
  readonly source: Source;
  readonly access: SourceReport;
  /** The rule that Perdure has to add to the leader's file, if any. */
  readonly rule: string | undefined;
  readonly original: Original;
  readonly around: Surroundings;
  readonly standbySet: KubeObject | undefined;
}

function configMapAt({ pod, container }: PlacedMember, path: string): string | undefined {
  const { name } = mountHolding(path, container!) ?? {};
  return pod?.spec.volumes?.find((each) => each.name === name)?.configMap?.name;
}

/**
 * Changes nothing. Returns why the leader cannot have standbys, if so.
 * @throws OperationError if one of their names is taken
 */
export async function readLeader(reach: Reach, member: PlacedMember, report: LeaderReport): Promise<Leader | Reason> {
  const { context, transport, database } = reach;
  const { namespace } = database;
  const { set, container, claim } = member;
  if (report.obstacle !== null) return report.obstacle;
  if (pathInClaim(member, report.directory) === undefined) return unfit.NotOneClaim({});
  const driver = restartOf(database.profile.name).standbySet!;
  const exec = execIn(context, transport, database, member, QUERY_MS);
  const source = { set: nameOf(set), member: member.name, port: report.port };
  const [around, standbySet] = await Promise.all([
    readSurroundings(context, namespace),
    context.client.get<KubeObject>({ ...STATEFUL_SETS, namespace }, standbySetName(source.set)).catch(nullIfMissing),
  ]);
  const budget = budgetFor(source);
  for (const service of [sourceService(source), governingService(source)])
    requireOwn(service, namesakeIn(around.services, service));
  requireOwn(budget, namesakeIn(around.budgets, budget));
  requireOwn({ ...budget, kind: 'StatefulSet' }, standbySet ?? undefined);
  const access = await driver.inspect(exec, verifierOn(namesakeIn(around.services, sourceService(source))));
  if (access.obstacle !== null) return access.obstacle;
  const canEditRules = pathInClaim(member, access.rulesFile) !== undefined;
  if (!canEditRules && !access.hasAnyRule)
    return driver.askForRule(access, { set, server: container!, configMap: configMapAt(member, access.rulesFile) });
  const original = {
    set,
    member: member.name,
    container: container!.name,
    volume: storedAt(report.directory, container!)!.volume,
    claim: claim!,
    selecting: [...around.services, ...around.budgets],
  };
  const rule = canEditRules && !access.hasOwnRule ? access.ownRule : undefined;
  return { member, report, exec, driver, source, access, rule, original, around, standbySet: standbySet ?? undefined };
}
