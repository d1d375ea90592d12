// Runs a step as `--in-cluster` does. The terminal or the first pod meets the step's fault, and the Job must finish alone.
import { JOBS } from '../../src/client/resources.ts';
import { inCluster } from '../../src/operations/jobs/in-cluster.ts';
import { runJob } from '../../src/operations/jobs/run.ts';
import { NAMESPACE as namespace } from './database.ts';
import { Process } from './process.ts';

const BACKOFF_MS = 20_000;
const TERMINAL = {
  confirm: async () => true,
  inputs: async () => ({ archive: Buffer.alloc(1), variables: {}, files: {}, options: {} }),
};

const named = ({ world }, resource, name) =>
  [...world.history.all(resource).values()].filter(({ metadata }) => metadata.name.startsWith(name));

async function runPods(sequence, step, place, request, work) {
  const { scene, database, oracle } = sequence;
  const pod = () => async (context) => {
    await runJob(place, request, context, work);
    const { result, error } = JSON.parse(named(scene, 'core/configmaps', place.name)[0].data.state).outcome;
    if (error !== undefined) throw new Error(error);
    return { warnings: [], ...result };
  };
  const before = database.serving?.data;
  const first = await sequence.execute(step, pod);
  if (first.status !== 'killed') return first;
  await scene.pass(BACKOFF_MS);
  database.write();
  // A restore gives up the writes to the former data, but not those to the restored data.
  const { rows = [] } = (before && database.serving?.data !== before && database.serving?.data) || {};
  const served = [...rows];
  const second = await sequence.execute({ ...step, fault: undefined }, pod);
  if (second.status === 'completed')
    oracle.retried(step.command, { served, serves: database.serving?.data.rows ?? [] });
  return second;
}

export async function runAsJob(sequence, step) {
  const { scene, oracle, unfinished } = sequence;
  const call = sequence.callOf(step);
  const work = (more, context) => call(more)(context);
  const request = { operation: step.command.replace('overwrite', 'restore'), namespace, options: { name: 'db' } };
  const job = () => named(scene, 'batch/jobs', 'perdure-')[0]?.metadata;
  // Every terminal is lost once it has created its Job, if not before.
  const terminal = (lostAt) =>
    sequence.watched(
      new Process(scene, step, (count, process, write) => {
        if (count === lostAt || write.startsWith('create jobs')) process.kill();
      }),
      (context) => inCluster(request, TERMINAL, context, work),
      false,
    );

  if (step.fault?.kind === 'lose-terminal') await terminal(step.fault.at);
  if (!job()) await terminal();
  if (!job()) return { status: 'refused' };
  const [place, earlier] = [{ namespace: job().namespace, name: job().name }, unfinished.length];
  const outcome = await runPods(sequence, step, place, request, work);
  for (const each of unfinished.slice(earlier)) each.call = call;
  // The Job's simulated pod never exits.
  await scene.world.client.delete({ ...JOBS, ...place }, place.name, { propagationPolicy: 'Background' });

  const { status } = await terminal();
  oracle.collected(step.command, {
    job: outcome.status,
    terminal: status,
    isJobLeft: job() !== undefined,
    hasPermissions: named(scene, 'rbac.authorization.k8s.io/clusterrolebindings', place.name).length > 0,
    mustComplete: step.mustComplete && request.operation !== 'restore',
    isRestore: request.operation === 'restore',
  });
  return outcome;
}
