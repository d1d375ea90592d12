import { OperationError } from '../../base/context.ts';
import { analysisOfUpgrade } from '../../policy/analysis/upgrade.ts';
import { isObserved } from '../../policy/snapshot.ts';
import type { Run } from '../change.ts';
import { look } from '../gate/view.ts';
import { timeoutOf, waitUntil } from '../wait.ts';

/** Waits until the DataPolicy has judged the last upgraded member by its metrics. @throws OperationError at a breach */
export async function untilMetricsPass(run: Run): Promise<void> {
  const { analysis, soakMs, paused } = (await look(run, { query: false })).snapshot.spec;
  if (analysis === undefined) return;
  if (paused) return run.context.note('the DataPolicy is paused, so it judges no metrics');
  const obstacle = async (): Promise<string | null> => {
    const { snapshot } = await look(run, { query: false });
    if (snapshot.spec.paused) return 'the DataPolicy was paused before its verdict';
    if (!isObserved(snapshot.facts)) return 'the StatefulSet controller has not seen the new image';
    const { revision, member } = analysisOfUpgrade(snapshot) ?? {};
    if (member === undefined) return null;
    const { analysis: stored, message = '', override } = snapshot.status;
    if (stored?.revision !== revision) return `the DataPolicy has not begun to judge ${member}`;
    if (stored?.breach === undefined) return message;
    throw new OperationError(`${message}${override === undefined ? '' : `\nTo go on anyway: ${override}`}`);
  };
  await waitUntil(run, 'the metrics have passed', obstacle, timeoutOf(run) + analysis.initialDelayMs + soakMs);
}
