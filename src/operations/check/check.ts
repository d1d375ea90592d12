import type { Manifest } from '../../client/manifests/index.ts';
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
import { decodeManifests, observedInManifests } from './manifests.ts';
import { invalidFields, misspelling } from './refusals.ts';
import type { Report } from './report.ts';
import { survey } from './survey.ts';

export interface CheckOptions {
  /** StatefulSets, as `NAME` or `sts/NAME`. Default: all. */
  readonly names?: readonly string[] | undefined;
  /** In a cluster, check only this namespace. For manifests, also the namespace of objects that have none. */
  readonly namespace?: string | undefined;
}

export interface CheckResult extends Pick<Report, 'sets' | 'findings' | 'ignored'> {
  /** What could not be read. Findings that depend on it may be missing. */
  readonly unseen: readonly string[];
}

function subjectsOf(names: readonly string[], observed: Observed, namespace: string | undefined): readonly Subject[] {
  return names.flatMap((text) => {
    const { kind, name } = parseSubject(text.includes('/') ? text : `sts/${text}`, namespace ?? '');
    const found = observed.statefulSets.filter(
      ({ metadata }) => metadata.name === name && (namespace === undefined || metadata.namespace === namespace),
    );
    if (kind !== 'StatefulSet' || found.length === 0) {
      const known = observed.statefulSets.map(({ metadata }) => `sts/${metadata.name}`);
      const problem = kind === 'StatefulSet' ? `${text} not found` : `${text} is not a StatefulSet`;
      throw new OperationError(
        `${problem}. ${known.length === 0 ? 'There are no StatefulSets' : `Choose from: ${known.join(', ')}`}.`,
      );
    }
    return found.map(({ metadata }) => ({ kind, name, namespace: metadata.namespace ?? '' }));
  });
}

async function memberReports(context: Context, observed: Observed, { names = [], namespace }: CheckOptions) {
  const wanted = names.length > 0 ? names : observed.statefulSets.map(({ metadata }) => metadata.name ?? '');
  const reports: SetDataFacts[] = [];
  for (const subject of subjectsOf([...new Set(wanted)], observed, namespace)) {
    const data = await unlessCancelled(context.signal, querySet(subject, observed, context));
    if (data !== undefined) reports.push(data);
  }
  return reports;
}

/**
 * Checks the StatefulSets of a cluster for production readiness. Only reads. `askMembers` also queries the databases for roles and lag.
 * @example const { findings } = await check({ namespace: 'shop' }, { client });
 * @throws OperationError
 */
export async function check(
  options: CheckOptions & { readonly askMembers?: boolean | undefined },
  given: OperationContext,
): Promise<CheckResult> {
  const context = contextOf(given);
  const { names = [], namespace } = options;
  const observed = await unlessCancelled(context.signal, observeAll(context.client, namespace ?? '')).catch(
    failedTo(context, 'cannot query the cluster'),
  );
  const denied = observed.unseen.statefulSets;
  if (denied !== undefined)
    throw new OperationError(
      `cannot list StatefulSets: ${denied}. Use -n to name a namespace that you have permission to read.`,
    );
  const reports = options.askMembers ? await memberReports(context, observed, options) : [];
  return {
    ...survey(observed, context.clock.now(), subjectsOf(names, observed, namespace), reports),
    unseen: Object.entries(observed.unseen).map(([list, why]) => `${list}: ${why}`),
  };
}

/**
 * Checks the StatefulSets in manifests, as parsed by `readManifests`. `now` is in milliseconds since the epoch.
 * @throws OperationError, or ManifestError for an object that cannot be decoded
 */
export function checkManifests(
  manifests: readonly Manifest[],
  { names = [], namespace }: CheckOptions,
  now: number,
): CheckResult {
  if (manifests.length === 0)
    throw new OperationError('the input has no objects. Did the command that prints them fail?');
  const decoded = decodeManifests(manifests, namespace ?? 'default');
  for (const manifest of manifests) {
    const error = misspelling(manifest);
    if (error !== null) throw new OperationError(`${manifest.source}: ${error}.`);
  }
  for (const { source, object } of decoded) {
    const errors = invalidFields(object);
    if (errors.length > 0)
      throw new OperationError(
        `${source}: the API server would reject ${object.kind} ${object.metadata.name}:\n  ${errors.join('\n  ')}`,
      );
  }
  const observed = observedInManifests(manifests, namespace ?? 'default');
  const unseen = manifests
    .filter(({ object }) => object.kind === 'StatefulSet' && object.apiVersion !== 'apps/v1')
    .map(({ object }) => `StatefulSet ${object.metadata.name}: ${object.apiVersion} is not supported`);
  return { ...survey(observed, now, subjectsOf(names, observed, namespace)), unseen };
}
