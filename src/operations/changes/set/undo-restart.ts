// Undoes the last restart of a `recreate` if it has left the database worse off, as when the member keeps crashing or its
// followers cannot reach it.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import { deepEqual } from '../../../base/json.ts';
import { OperationError } from '../../base/context.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import { accepts } from '../../custody/risks.ts';
import { whyRestartLoses } from '../../custody/swap/replica-data.ts';
import { whySplit } from '../../members/health.ts';
import { whyDataLost } from '../../members/history.ts';
import { responds } from '../../members/verdicts.ts';
import { canSwitchOver } from '../../policy/gates.ts';
import { gate } from '../../policy/reasons.ts';
import { lossOnRestart } from '../../policy/restart-loss.ts';
import { allMembers } from '../../policy/sets.ts';
import type { PolicySnapshot } from '../../policy/snapshot.ts';
import { reportOf, whyUnavailable } from '../../policy/snapshot.ts';
import { typed } from '../../workload/objects.ts';
import { templateNames } from '../../workload/volumes.ts';
import type { Run } from '../change.ts';
import { detailsOf } from '../change-record.ts';
import { ANY_REFUSAL } from '../gate/evict.ts';
import { startsFailover } from '../gate/failover.ts';
import { podNamed } from '../gate/hold.ts';
import type { Judge } from '../gate/judge.ts';
import { verdictFrom } from '../gate/judge.ts';
import { isWorseOff } from '../gate/outcome.ts';
import { restart } from '../gate/restart.ts';
import { whyStuck } from '../gate/stuck.ts';
import { look, memberIn } from '../gate/view.ts';
import { displacedPaths } from './compare.ts';
import { OtherData, RestartUndone, revertSpec } from './revert.ts';

/** Whether the member can stop again without losing a write. A manager would promote a follower that has been cut off. */
function canStopAgain(member: Member, snapshot: PolicySnapshot): boolean {
  const { name, pod } = member;
  const { data } = snapshot;
  if (pod === null || snapshot.claimsAtRisk?.[name] !== undefined) return false;
  if (data !== null && (whySplit(data) ?? whyDataLost(data)) !== null) return false;
  const report = reportOf(name, snapshot);
  if (!responds(report)) return whyStuck(member, snapshot.now) !== null;
  if (data?.votes || data?.verdicts) return false;
  if (report?.role !== 'leader') return report?.role === 'follower' && whyRestartLoses(report) === undefined;
  const mayFailOver = startsFailover(name, snapshot) || canSwitchOver(name, snapshot);
  const hasSiblings = allMembers(snapshot).length > 1;
  return !(mayFailOver && hasSiblings) && lossOnRestart(pod, snapshot) === null;
}

/** Whether the former template mounts everything that the member may have written to since. */
const mountsSameFiles = (former: StatefulSet, present: StatefulSet): boolean =>
  displacedPaths(present, former).length === 0 && deepEqual(templateNames(former), templateNames(present));

/** Returns the error to report instead of `error`, or `error` if the restart is not undone. */
export async function undoRestart(run: Run, error: Error): Promise<Error> {
  const { context, journal, options } = run;
  const { disruption, standing } = journal.state;
  const former = detailsOf(journal.state, 'recreate')?.former;
  const isOfData = error instanceof RestartUndone || error instanceof OtherData;
  if (former === undefined || isOfData || !(error instanceof OperationError)) return error;
  // The user has expected the outage.
  if (accepts(options, 'broken-connections') || accepts(options, 'dropped-files')) return error;
  const isReplaced =
    disruption !== undefined && (await podNamed(run, disruption.member))?.metadata.uid !== disruption.uid;
  const name = disruption === undefined ? run.restarts.at(-1)?.member : isReplaced && disruption.member;
  if (!name) return error;

  const view = await look(run, { member: name });
  const { snapshot } = view;
  const isUp = (each: Member): boolean =>
    snapshot.profile === undefined ? whyUnavailable(each, snapshot) === null : responds(reportOf(each.name, snapshot));
  // If another member is down, the restart is probably not the cause, and another would add to the harm.
  const areOthersUp = allMembers(snapshot).every((each) => each.name === name || isUp(each));
  const isSafe =
    areOthersUp && mountsSameFiles(typed(former), snapshot.facts.set) && canStopAgain(memberIn(view, name), snapshot);
  if (!isSafe || !(await isWorseOff(run, view, standing!))) return error;

  context.report({ kind: 'step', step: 'undo', description: `restart ${name} with the former pod template` });
  await revertSpec(run);
  const judge: Judge = (member, latest) =>
    verdictFrom(canStopAgain(member, latest) ? null : gate.ReadyButStateUnknown({}));
  try {
    await restart(run, name, { judge, answers: ANY_REFUSAL, isUndo: true });
  } catch (second) {
    // The failed start has also changed the member's files, and those have been put back.
    if (!(second instanceof RestartUndone)) throw second;
    return new RestartUndone(`${error.message}\n${second.message}`, former);
  }
  return new RestartUndone(
    `${error.message}\nThe restart is undone: ${name} is healthy with the former pod template`,
    former,
  );
}
