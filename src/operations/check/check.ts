import type { Manifest } from '../../client/manifests/index.ts';
import type { KubeObject } from '../../schema/object.ts';
import {
  type Context,
  contextOf,
  failedTo,
  type OperationContext,
  OperationError,
  unlessCancelled,
} from '../base/context.ts';
import type { SetDataFacts } from '../members/index.ts';
import { querySet } from '../members/query-set.ts';
import { type Observed, observeAll, parseSubject, type Subject } from '../why/index.ts';
import { invalidFields, misspelling } from './refusals.ts';
import type { Report } from './report.ts';
import { survey } from './survey.ts';
import { observedInManifests } from './written.ts';

export interface CheckOptions {
  /** StatefulSets, as `NAME` or `sts/NAME`. Default: all. */
  readonly names?: readonly string[] | undefined;
  /** In a cluster: only this one. In manifests: also where objects without a namespace go. */
  readonly namespace?: string | undefined;
}

export interface CheckResult extends Pick<Report, 'sets' | 'findings' | 'ignored'> {
  /** What could not be read; findings that depend on it may be missing. */
  readonly unseen: readonly string[];
}

function subjectsOf(names: readonly string[], observed: Observed, namespace: string | undefined): readonly Subject[] {
  return names.flatMap((text) => {
    const { kind, name } = parseSubject(text.includes('/') ? text : `sts/${text}`, namespace ?? '');
    const found = observed.statefulSets.filter(
      ({ metadata }) => metadata.name === name && (namespace === undefined || metadata.namespace === namespace),
    );
    if (kind !== 'StatefulSet' || found.length === 0)
      throw new OperationError(
        `there is no ${text} here. There ${observed.statefulSets.length === 0 ? 'is no StatefulSet at all' : `are ${observed.statefulSets.map(({ metadata }) => `sts/${metadata.name}`).join(', ')}`}.`,
      );
    return found.map(({ metadata }) => ({ kind, name, namespace: metadata.namespace ?? '' }));
  });
}

async function answersOf(context: Context, observed: Observed, { names = [], namespace }: CheckOptions) {
  const asked = names.length > 0 ? names : observed.statefulSets.map(({ metadata }) => metadata.name ?? '');
  const answers: SetDataFacts[] = [];
  for (const subject of subjectsOf([...new Set(asked)], observed, namespace)) {
    const data = await unlessCancelled(context.signal, querySet(subject, observed, context));
    if (data !== undefined) answers.push(data);
  }
  return answers;
}

/**
 * Checks the StatefulSets of a cluster for production readiness. Only reads. `queryMembers` also queries the databases for roles and lag.
 * @example const { findings } = await check({ namespace: 'shop' }, { client });
 * @throws OperationError
 */
export async function check(
  options: CheckOptions & { readonly queryMembers?: boolean | undefined },
  given: OperationContext,
): Promise<CheckResult> {
  const context = contextOf(given);
  const { names = [], namespace } = options;
  const observed = await unlessCancelled(context.signal, observeAll(context.client, namespace ?? '')).catch(
    failedTo(context, 'cannot query the cluster'),
  );
  const denied = observed.unseen.statefulSets;
  if (denied !== undefined)
    throw new OperationError(`cannot list the StatefulSets: ${denied}. Name a namespace you may read with -n.`);
  const answers = options.queryMembers ? await answersOf(context, observed, options) : [];
  const { sets, findings, ignored } = survey(
    observed,
    context.clock.now(),
    subjectsOf(names, observed, namespace),
    answers,
  );
  return { sets, findings, ignored, unseen: Object.entries(observed.unseen).map(([list, why]) => `${list}: ${why}`) };
}

/**
 * The same for manifests, which `readManifests` parses. `now` is in milliseconds since the epoch.
 * @throws OperationError, or ManifestError for an object that cannot be read
 */
export function checkManifests(
  manifests: readonly Manifest[],
  { names = [], namespace }: CheckOptions,
  now: number,
): CheckResult {
  if (manifests.length === 0)
    throw new OperationError('the input has no objects. Did the command that prints them fail?');
  const observed = observedInManifests(manifests, namespace ?? 'default');
  for (const manifest of manifests) {
    const wrong = misspelling(manifest);
    if (wrong !== null) throw new OperationError(`${manifest.source}: ${wrong}.`);
  }
  for (const set of observed.statefulSets) {
    const invalid = invalidFields(set as unknown as KubeObject);
    if (invalid.length > 0)
      throw new OperationError(
        `the API server would refuse StatefulSet ${set.metadata.name}:\n  ${invalid.join('\n  ')}`,
      );
  }
  const { sets, findings, ignored } = survey(observed, now, subjectsOf(names, observed, namespace));
  return { sets, findings, ignored, unseen: [] };
}
