import { forCluster } from '../../base/commands.ts';
import { podsOfSubject } from '../../base/facts/workloads.ts';
import type { Finding } from '../../base/finding.ts';
import type { Observed, Pod } from '../../base/observed.ts';
import { listOf, type Subject, subjectKey } from '../../base/subject.ts';
import { World } from '../../base/world.ts';
import { explainWithChecks } from '../../check/findings.ts';
import { evidenceSubjects } from '../../why/evidence.ts';
import { analyse } from '../../why/explain.ts';
import { readLogs } from '../../why/inspect.ts';
import { LISTS } from '../lists.ts';
import { diagnosisOf } from '../rows.ts';
import { observedIn, unseenFor } from '../set-table.ts';
import type { Explanation } from '../types.ts';
import { checkWatched, fixesFor, type ViewContext, ViewError } from './context.ts';

const LOGS_EVERY_MS = 10_000;
/** Explaining a node means reading the namespace of each pod on the node. At most this many namespaces are read. */
const MAX_NAMESPACES = 20;
const NOT_WATCHED = 'not watched; use perdure why';

export function observedAround({ kind, namespace, name }: Subject, context: ViewContext): Observed {
  if (kind !== 'Node') return observedIn([namespace], context);
  const { cache } = context;
  const all = [...new Set(cache.lists.pods.under<Pod>('node', name).map(({ metadata }) => metadata.namespace ?? ''))];
  const observed = observedIn(all.slice(0, MAX_NAMESPACES), context);
  const watched = cache.status().namespace;
  const isPartial = watched !== undefined || all.length > MAX_NAMESPACES;
  const budgets = watched === undefined ? `only ${MAX_NAMESPACES} namespaces were read` : `only ${watched} was read`;
  return isPartial ? { ...observed, unseen: { ...observed.unseen, budgets } } : observed;
}

/**
 * Prepares a finding for the UI: points its commands at this cluster, and drops `params`, which may contain secrets.
 */
const shown = (finding: Finding, context: ViewContext): Finding => ({
  ...finding,
  params: {},
  ...(finding.override !== undefined && { override: forCluster(finding.override, context.flags) }),
  ways: fixesFor(finding.ways, context),
  because: finding.because.map((deeper) => shown(deeper, context)),
});

/** Explains an object for the UI, as `perdure why` does. Unlike the command, it reads no Secrets or ConfigMaps. */
export function whyView(subject: Subject, context: ViewContext): Explanation | undefined {
  const { cache, client, clock } = context;
  if (!cache.isComplete) return undefined;
  checkWatched(subject.namespace, context);
  const { kind, name } = subject;
  const list = listOf(kind);
  const objects = observedAround(subject, context);
  const world = new World(objects, clock.now());
  const object = world.find(subject);
  if (object === undefined) {
    const problem = list in LISTS && kind !== 'CronJob' ? objects.unseen[list] : NOT_WATCHED;
    if (problem !== undefined) throw new ViewError('Unreadable', `${kind} ${name} cannot be read: ${problem}.`);
    throw new ViewError('NotFound', `There is no ${kind} ${name}.`);
  }
  const { roots, findings } = analyse(subject, world);
  const troubled = evidenceSubjects(roots, findings, world).pods.flatMap(
    (pod) => world.pod(pod.namespace, pod.name) ?? [],
  );
  const { logs: read } = client;
  const logs =
    read === undefined || troubled.length === 0
      ? undefined
      : context.poll(`evidence/${subjectKey(subject)}`, {
          everyMs: LOGS_EVERY_MS,
          version: troubled.map(({ metadata }) => `${metadata.uid} ${metadata.resourceVersion}`).join(),
          load: () => readLogs({ logs: read }, clock, troubled, world),
        });
  const isOfOtherWorkload =
    kind === 'Pod' && object.metadata.ownerReferences?.some((owner) => owner.kind !== 'StatefulSet');
  const unseen = {
    ...unseenFor(subject, world, podsOfSubject(subject, world), context),
    ...objects.unseen,
    ...(isOfOtherWorkload && { deployments: NOT_WATCHED, daemonSets: NOT_WATCHED, jobs: NOT_WATCHED }),
  };
  const chain = explainWithChecks(subject, { ...objects, unseen, ...(logs && { logs }) }, world.now);
  return {
    subject,
    health: diagnosisOf(chain.findings, unseen).health,
    headline: chain.headline,
    findings: chain.findings.map((finding) => shown(finding, context)),
    evidence: chain.evidence,
    unseen: chain.unseen,
  };
}
