// The commands that change a running StatefulSet. On a database in trouble, each must either refuse or do no harm.

import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { perdure } from '../rig/cli.ts';
import { makeRoom } from '../rig/install.ts';
import { until } from '../rig/waiting.ts';
import { PASSWORD } from './databases/common.ts';
import type { Attempt, Outcome } from './disruptions.ts';

/** Refusals that follow from the kind of database, and not from its state. */
const UNSUPPORTED =
  /does not rejoin by itself|has no switchover|takes its roles from its own configuration|rotate supports only|only monitors a database/;

export async function change({ stage, insists }: Attempt, ...args: string[]): Promise<Outcome> {
  await makeRoom(stage.kube);
  const before = await stage.pods();
  const where = ['--kubeconfig', stage.cluster.kubeconfig, '-n', stage.kube.namespace];
  const timeout = `--timeout=${(insists ? 3 : 1) * (stage.subject.slow ? 3 : 1)}m`;
  const attempt = () =>
    perdure(...args, ...where, timeout, '--yes').then(
      () => undefined,
      ({ stderr, killed }) =>
        killed
          ? Promise.reject(new Error('the command neither finished nor failed'))
          : stderr.trim().split('\n').slice(-2).join(' '),
    );
  let error = await attempt();
  // The action before this one may have restarted a member a moment ago.
  for (
    let tries = 0;
    insists && tries < 5 && error?.includes('nothing was changed') && !UNSUPPORTED.test(error);
    tries++
  )
    error = await attempt();
  const remaining = (await stage.pods()).flatMap(({ metadata }) => (metadata.deletionTimestamp ? [] : metadata.uid));
  const stopped = before.flatMap(({ metadata }) => (remaining.includes(metadata.uid) ? [] : metadata.name));
  for (const name of stopped) stage.faults.paused.delete(name);
  const unsupported = UNSUPPORTED.exec(error ?? '')?.[0];
  return {
    stopped,
    held: error,
    unsupported,
    acted: args[0] === 'switchover' && !error?.includes('nothing was changed'),
  };
}

const scaledSet = async ({ stage }: Attempt) =>
  (await stage.sets()).find(({ metadata }) => metadata.name === stage.set);

/** Moves one member to the next node. */
export async function moveMember(attempt: Attempt, member: string): Promise<Outcome> {
  const { stage } = attempt;
  const { nodeName } = (await stage.pod(member)).spec;
  const nodes = (await stage.kube.json(['get', 'nodes'])).items.map(({ metadata }) => metadata.name);
  const next = nodes[(nodes.indexOf(nodeName) + 1) % nodes.length];
  return change(attempt, 'move', `sts/${member.replace(/-\d+$/, '')}`, '--member', member, '--node', next);
}

/** Shrinks all volumes a little, which moves every member. */
export async function shrink(attempt: Attempt): Promise<Outcome> {
  const { storage } = (await scaledSet(attempt)).spec.volumeClaimTemplates[0].spec.resources.requests;
  const mebibytes = Number.parseInt(storage, 10) * (storage.endsWith('Gi') ? 1024 : 1);
  return change(attempt, 'resize', `sts/${attempt.stage.set}`, `--to=${mebibytes - 8}Mi`);
}

async function withFile(content: string, use: (file: string) => Promise<Outcome>): Promise<Outcome> {
  const home = await mkdtemp(join(tmpdir(), 'perdure-troubles-'));
  const file = join(home, 'input');
  await writeFile(file, content);
  return use(file).finally(() => rm(home, { recursive: true }));
}

/** Rotates the password, and then back to the one that the witness has. */
export async function rotateTwice(attempt: Attempt): Promise<Outcome> {
  // The writer has its own copy of the password, which the second rotation puts back.
  const command = ['rotate', `sts/${attempt.stage.set}`, '--accept=locked-accounts'];
  const forward = await change(attempt, ...command);
  const back = () =>
    withFile(PASSWORD, (file) => change({ ...attempt, insists: true }, ...command, '--password-file', file));
  if (forward.held?.includes('nothing was changed')) return forward;
  const outcome = forward.held ? forward : await back();
  if (!outcome.held) return outcome;
  const finish = () => until('a second run reverses the rotation', async () => !(await back()).held);
  return { ...outcome, acted: true, finish, locksOut: attempt.stage.subject.onePassword };
}

/** Adds a label to the selector. */
export async function reselect(attempt: Attempt): Promise<Outcome> {
  const { metadata, spec } = await scaledSet(attempt);
  for (const labels of [spec.selector.matchLabels, spec.template.metadata.labels]) labels.edition = metadata.uid;
  const manifest = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: metadata.name }, spec };
  const outcome = await withFile(JSON.stringify(manifest), (file) => change(attempt, 'recreate', '-f', file));
  if (outcome.stopped.length > 0) throw new Error(`a new selector restarted ${outcome.stopped}`);
  return outcome;
}

/** Goes to the same release under another name. tests/backups has the rehearsal and real version changes. */
export async function retag(attempt: Attempt): Promise<Outcome> {
  const { set, subject } = attempt.stage;
  const image = `${subject.image}@sha256:${randomBytes(32).toString('hex')}`;
  const run = () => change(attempt, 'upgrade', `sts/${set}`, `--image=${image}`, '--no-backup');
  const outcome = await run();
  const finish = () => until('a second run finishes the upgrade', async () => !(await run()).held);
  return outcome.held?.includes('the upgrade is unfinished') ? { ...outcome, acted: true, finish } : outcome;
}
