import { applyManifests, type Manifest, writtenManifests } from '../client/manifests/index.ts';
import { EVENTS, NAMESPACES } from '../client/resources.ts';
import type { ThrowawayCluster } from '../cluster/throwaway/throwaway-cluster.ts';
import type { Context } from '../operations/base/context.ts';
import type { MemberFacts } from '../operations/base/member-facts.ts';
import { CRDS } from '../operations/crds/index.ts';
import { isStatus } from '../schema/status.ts';
import { NOTHING_ESTABLISHED } from './check-data.ts';
import { findDataVolumes } from './data-volumes.ts';
import { Database } from './database.ts';
import { isFault } from './disrupt.ts';
import { unexercisedIn, VOLUME_EVIDENCE } from './effect.ts';
import { History, type Outcome } from './history.ts';
import type { DrillOptions } from './options.ts';
import type { DrillReport, RoundReport, UnsafeSetting } from './report.ts';
import { type Carried, runRound, warmUp } from './round.ts';
import { describeDrillStep, type Round } from './scenario.ts';
import type { Scene } from './scene.ts';
import { setUp } from './set-up.ts';
import { otherVersionIn } from './stand-in.ts';
import { leadersIn } from './strength.ts';
import { resolveTarget } from './targets.ts';
import { Timeline } from './timeline.ts';
import {
  FINDINGS,
  type Finding,
  findingsOf,
  isIntact,
  resultOf,
  settingsToChange,
  unsafeSettingsIn,
  withOverallDoubts,
} from './verdict.ts';
import { Writers } from './writers.ts';

const BASELINE: Round = { name: 'no fault', steps: [] };

/** Applies the manifests. Their namespaces are created first, because `helm template` output has no Namespace. */
async function apply({ client, clock }: Context, given: readonly Manifest[]): Promise<void> {
  const { manifests } = writtenManifests(given);
  for (const name of new Set(manifests.flatMap(({ object }) => object.metadata.namespace ?? [])))
    await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } }).catch((error) => {
      if (!isStatus(error, 'AlreadyExists')) throw error;
    });
  const isHelmTest = ({ object }: Manifest): boolean =>
    /\b(test|delete|rollback)/.test(object.metadata.annotations?.['helm.sh/hook'] ?? '');
  await applyManifests(
    manifests.filter((each) => !isHelmTest(each)),
    { client, clock, fieldManager: 'perdure-drill', defaultCrds: CRDS },
  );
}

/** Rejects misspelled targets before any fault is injected. Pods that a scale-up adds cannot be checked yet. */
function checkTargets({ database, cluster, options }: Scene): void {
  const steps = options.rounds.flatMap((round) => round.steps);
  const scaling = steps.findIndex((step) => step.do === 'scale');
  const place = ({ metadata, spec }: (typeof database.members)[number]) => ({
    name: metadata.name ?? '',
    node: spec.nodeName ?? '',
    leads: false,
  });
  const placement = {
    namespace: database.namespace,
    nodes: cluster.nodes,
    members: database.members.map(place),
    pods: database.pods.list().map(place),
  };
  for (const step of scaling < 0 ? steps : steps.slice(0, scaling))
    if ('target' in step && step.target) resolveTarget(step.target, placement);
}

async function runRounds(
  scene: Scene,
  facts: readonly MemberFacts[],
  unsafe: readonly UnsafeSetting[],
): Promise<readonly RoundReport[]> {
  const { context, cluster, history, options } = scene;
  const available = await cluster.faults.available();
  const impossible = ({ steps }: Round): Finding | undefined =>
    steps.filter(isFault).flatMap((step) => {
      const notRun = available.find(({ kind }) => kind === step.do)?.notRun;
      return notRun
        ? FINDINGS.FaultNotRun({ step: describeDrillStep(step), code: notRun.code, why: notRun.message })
        : [];
    })[0];
  const { items: events } = await context.client.list({ ...EVENTS, namespace: scene.database.namespace });
  const otherVersion = otherVersionIn(scene.database.members, facts, events);
  const reports: RoundReport[] = [];
  let carried: Carried = { established: NOTHING_ESTABLISHED, facts };
  let skipped: Finding | undefined;
  for (const round of [BASELINE, ...options.rounds]) {
    const { name } = round;
    let obstacle = skipped ?? impossible(round);
    const needsVolumes = obstacle === undefined && round.steps.some((step) => step.do in VOLUME_EVIDENCE);
    const dataVolumes = needsVolumes ? await findDataVolumes(scene, carried.facts) : {};
    if (obstacle === undefined) {
      context.report({
        kind: 'step',
        step: 'round',
        description: round === BASELINE ? 'Writing and reading without a fault' : `Round ${reports.length}: ${name}`,
      });
      obstacle = await warmUp(scene, options.warmUpMs);
      if (obstacle !== undefined) skipped = FINDINGS.Skipped({ after: reports.at(-1)?.name ?? name });
    }
    if (obstacle !== undefined) {
      reports.push({ name, result: 'inconclusive', findings: [obstacle], settingsToChange: [] });
      continue;
    }
    const { measured, ...ran } = await runRound(scene, round, carried, dataVolumes);
    const findings = [...ran.findings, ...findingsOf(measured, history.writes, options.thresholds)];
    const result = resultOf(findings);
    reports.push({
      name,
      result,
      findings,
      settingsToChange:
        result === 'failed' || measured.data.lost.length > 0
          ? settingsToChange(measured, leadersIn(carried.facts), unsafe)
          : [],
      measured,
    });
    if (!isIntact(measured) || (round === BASELINE && measured.data.lost.length > 0))
      skipped = FINDINGS.Skipped({ after: name });
    // The database was only just created, so its files may still be only in the page cache. Flush them to disk, where a
    // long-running database would already have them.
    if (round === BASELINE) await cluster.flush();
    carried = ran.carried;
  }
  const watchesLeaders = scene.singleLeader && scene.peers.length > 1 && !scene.workload.onlyClientPods;
  return withOverallDoubts(reports, history.writes, watchesLeaders, otherVersion);
}

/**
 * Applies the manifests to a throwaway cluster, and drills their database.
 * @throws OperationError or ManifestError if the drill cannot start
 */
export async function drill(context: Context, cluster: ThrowawayCluster, options: DrillOptions): Promise<DrillReport> {
  const { clock } = context;
  const startedMs = clock.monotonic();
  const now = (): number => Math.round(clock.monotonic() - startedMs);
  context.report({ kind: 'step', step: 'start', description: 'Starting the database' });
  await apply(context, options.manifests);
  const database = await Database.find(context, options.set);
  const timeline = new Timeline(database, clock, now);
  let writers: Writers | undefined;
  try {
    const { look, ...prepared } = await setUp(context, database, options);
    const { workload, route, settings, peers } = prepared;
    const history = new History(now);
    const writesPerSecond = options.writesPerSecond ?? workload.writesPerSecond;
    writers = new Writers(
      { ...context, client: cluster.observer },
      { ...prepared, database, history, writesPerSecond, nodes: cluster.nodes.map(({ name }) => name) },
    );
    const scene: Scene = { ...prepared, context, cluster, database, history, writers, timeline, options, now };
    checkTargets(scene);
    const unsafeSettings = unsafeSettingsIn(settings, workload.rules, peers.length);
    const rounds = await runRounds(scene, look.facts, unsafeSettings);
    await writers.stop();
    const count = (outcome: Outcome): number => history.writes.filter((write) => write.outcome === outcome).length;
    const lost = rounds.reduce((sum, { measured }) => sum + (measured?.data.lost.length ?? 0), 0);
    return {
      result: resultOf(rounds.flatMap(({ findings }) => findings)),
      database: {
        namespace: database.namespace,
        set: database.name,
        profile: look.profile,
        customWorkload: options.workload !== undefined,
        singleLeader: prepared.singleLeader,
      },
      ...{ route, nodes: cluster.nodes, timings: cluster.timings, thresholds: options.thresholds, durationMs: now() },
      writes: { acknowledged: count('acknowledged'), refused: count('refused'), unknown: count('unknown'), lost },
      unexercisedSettings: unexercisedIn(rounds, unsafeSettings),
      ...{ unsafeSettings, rounds, members: timeline.members, history: history.writes },
    };
  } finally {
    await writers?.stop();
    timeline.stop();
    database.stop();
  }
}
