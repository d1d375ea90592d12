// Looks in a running member for files that are not on a claim, and that its restart would drop.
import { Writable } from 'node:stream';
import { NODES } from '../../../client/resources.ts';
import { withPodSpec } from '../../base/facts/lasting.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { shortened } from '../../base/text.ts';
import { configuredIn } from '../../databases/directories.ts';
import { containerFor } from '../../members/select.ts';
import { allMembers } from '../../policy/sets.ts';
import { reportOf } from '../../policy/snapshot.ts';
import type { Run } from '../change.ts';
import type { View } from '../gate/view.ts';
import { findFile } from './find-file.ts';
import { templateOfPod } from './pod-template.ts';
import { type VolatilePath, volatilePaths } from './volatile-paths.ts';

const SEARCH_TIMEOUT_MS = 30_000;

/**
 * Returns null if the path has no files. The exit status decides that, because a runtime may drop the output of an
 * exec.
 */
export async function whyNotEmpty(
  { context, options }: Run,
  pod: string,
  place: Pick<VolatilePath, 'container' | 'path' | 'nested'>,
): Promise<string | null> {
  const { container, path, nested } = place;
  let file = '';
  const output = new Writable({
    write(chunk: Buffer, _encoding, done) {
      file += chunk.toString();
      done();
    },
  });
  const late = new AbortController();
  const timer = context.clock.setTimer(SEARCH_TIMEOUT_MS, () => late.abort());
  try {
    await context.client.exec(
      { namespace: options.namespace, pod, container, command: findFile(path, nested) },
      { output, signal: AbortSignal.any([context.signal, late.signal]) },
    );
    return null;
  } catch (error) {
    context.signal.throwIfAborted();
    return file === ''
      ? `which could not be listed: ${shortened((error as Error).message)}`
      : `such as ${shortened(file)}`;
  } finally {
    timer.cancel();
  }
}

/** Describes each path at which the pod has, or may have, files that its replacement from `wanted` would lack. */
export async function droppedFiles(run: Run, view: View, pod: Pod, wanted: StatefulSet): Promise<readonly string[]> {
  if (pod.status.phase !== 'Running') return [];
  const { snapshot } = view;
  const { name = '' } = pod.metadata;
  // Prefer the template to the pod's spec, which also has the volumes of injected sidecars.
  const { spec } = (await templateOfPod(run, view, pod)) ?? pod;
  const running = withPodSpec(snapshot.facts.set, pod);
  const before = { ...running, spec: { ...running.spec, template: { ...running.spec.template, spec } } };
  const database = snapshot.profile && containerFor(before, snapshot.profile);
  const directory = reportOf(name, snapshot)?.directory;
  const nodes = spec.volumes?.some(({ hostPath }) => hostPath)
    ? await run.context.client.list(NODES).catch(unlessForbidden)
    : null;
  const paths = volatilePaths(before, wanted, {
    dataDirectories: directory?.startsWith('/') ? [directory] : database ? configuredIn(database, before) : [],
    isDataJudged: snapshot.spec.allowDataLoss || allMembers(snapshot).length > 1,
    hasOtherNodes: nodes?.items.length !== 1,
  });
  const found = new Map<string, string>();
  for (const place of paths) {
    const { status } = containersOf(pod).find((each) => each.status?.name === place.container) ?? {};
    // A container that has exited has lost its own files already.
    if (found.has(place.path) || (place.storage === 'image' && status?.state?.running === undefined)) continue;
    const why = await whyNotEmpty(run, name, place);
    if (why !== null) found.set(place.path, `a restart of ${name} drops its files at ${place.path} (${why})`);
  }
  return [...found.values()];
}
