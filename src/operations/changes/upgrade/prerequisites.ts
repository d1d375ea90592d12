// Checks the conditions that a database's vendor sets for an upgrade. One that cannot be checked does not count as met.

import { shortened } from '../../base/text.ts';
import { noted } from '../../base/warning.ts';
import { type Acceptance, accepts, flagFor } from '../../custody/risks.ts';
import { upgradeOf } from '../../databases/day-two.ts';
import { whyImageCannotTakeOver } from '../../databases/image-change.ts';
import type { Evidence, Hop, Objection, UpgradeDriver } from '../../databases/upgrade-driver.ts';
import { type Run, refuse, type Work } from '../change.ts';
import type { View } from '../gate/view.ts';
import { allSets, sessionWith } from './session.ts';
import { settingsOf } from './settings.ts';

/** Returns the objections as notes for the plan. @throws OperationError unless the user has accepted them all */
export function overrule(objections: readonly Objection[], options: Acceptance): readonly string[] {
  const open = objections.filter(({ risk }) => risk === undefined || !accepts(options, risk));
  if (open.length === 0) return objections.map(({ why }) => why);
  const flags = open.flatMap(({ risk }) => (risk === undefined ? [] : flagFor(risk)));
  const override = flags.length < open.length ? '' : `. To go ahead anyway, pass ${[...new Set(flags)].join(' ')}`;
  return refuse(open.map(({ why }) => why).join('. Also, ') + override);
}

/** The prerequisites that are unmet or unknown, for an upgrade or a migration. */
export async function unmetPrerequisites(
  { prerequisites = [] }: UpgradeDriver,
  hop: Hop,
  evidence: Evidence,
  options: Acceptance,
): Promise<readonly Objection[]> {
  const objections: Objection[] = [];
  for (const { question, risk, whyUnmet } of prerequisites.filter(({ applies }) => applies(hop))) {
    try {
      const why = await whyUnmet(hop, evidence);
      if (why !== undefined) objections.push({ why, risk });
    } catch (error) {
      objections.push({
        why: `Perdure cannot check whether ${question}: ${shortened((error as Error).message)}`,
        // A user who accepts that the prerequisite is unmet need not also accept that it is unknown.
        risk: risk !== undefined && accepts(options, risk) ? risk : 'unchecked-prerequisite',
      });
    }
  }
  return objections;
}

/** Returns the notes for the plan. @throws OperationError if a prerequisite is unmet or unknown, and not accepted */
export async function checkPrerequisites(
  driver: UpgradeDriver,
  hop: Hop,
  evidence: Evidence,
  options: Acceptance,
): Promise<readonly string[]> {
  const ofImage = whyImageCannotTakeOver(driver, hop.from, hop.to);
  const objections: readonly Objection[] = [
    ...(ofImage === undefined ? [] : [{ why: ofImage, risk: 'unsupported-upgrade' as const }]),
    ...(await unmetPrerequisites(driver, hop, evidence, options)),
  ];
  return [...overrule(objections, options), ...(driver.notes?.(hop) ?? [])];
}

export async function planPrerequisites(
  run: Run,
  { snapshot }: View,
  { from, to }: Pick<Hop, 'from' | 'to'>,
): Promise<Work> {
  const { facts, profile, data } = snapshot;
  const own = facts.members.map(({ name }) => name);
  const members = (data?.members ?? []).map((each) => ({ ...each, isOwn: own.includes(each.name) }));
  const evidence: Evidence = {
    session: () => sessionWith(run.context, allSets(snapshot), profile!),
    settings: () => settingsOf(run, facts.set),
  };
  return {
    steps: [],
    risks: noted(
      'accepted',
      await checkPrerequisites(upgradeOf(profile?.name), { from, to, members }, evidence, run.options),
    ),
  };
}
