import { bySeverity } from '../../base/finding.ts';
import { subjectOf } from '../../base/subject.ts';
import { World } from '../../base/world.ts';
import { type CheckFinding, survey } from '../../check/survey.ts';
import { extended, listForChecks } from '../../why/observe.ts';
import { observedIn, unjudged } from '../set-table.ts';
import type { Checks, Scope } from '../types.ts';
import { fixesFor, setsIn, type ViewContext } from './context.ts';

const MAX_SETS = 100;
const EVERY_MS = 30_000;

/** Runs the rules of `perdure check`, using the volume usage and member reports that the monitor already has. */
export function checksView(scope: Scope, context: ViewContext): Checks | undefined {
  const { cache, client, clock } = context;
  const all = setsIn(scope, context);
  if (!cache.isComplete) return undefined;
  const sets = all.slice(0, MAX_SETS);
  const load = async (): Promise<Checks> => {
    const subjects = sets.map((set) => subjectOf('StatefulSet', set));
    const findings: CheckFinding[] = [];
    const skipped: string[] = [];
    let ignored = 0;
    for (const namespace of new Set(subjects.map((each) => each.namespace))) {
      const beside = await listForChecks(client, namespace);
      const observed = extended(observedIn([namespace], context), beside);
      const only = subjects.filter((each) => each.namespace === namespace);
      const found = survey(observed, clock.now(), only);
      findings.push(...found.findings.map((each) => ({ ...each, params: {}, ways: fixesFor(each.ways, context) })));
      ignored += found.ignored;
      const local = sets.filter(({ metadata }) => metadata.namespace === namespace);
      const { members } = unjudged(local, new World(observed, clock.now()));
      if (members !== undefined) skipped.push(`members in ${namespace}: ${members}`);
    }
    const unreadable = cache.status().unreadable.map(({ what, why }) => `${what}: ${why}`);
    return {
      findings: findings.sort(bySeverity),
      checked: sets.length,
      unchecked: all.length - sets.length,
      ignored,
      unreadable: [...unreadable, ...skipped],
    };
  };
  const version = sets.map(({ metadata }) => `${metadata.uid} ${metadata.generation}`).join();
  return context.poll(`checks/${scope.namespace}/${scope.name}`, { everyMs: EVERY_MS, version, load });
}
