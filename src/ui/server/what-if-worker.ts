// Runs one what-if simulation for `perdure ui`. It runs in a worker thread, so that the server can keep updating its
// views meanwhile, and can terminate a simulation that takes too long.
import { parentPort, workerData } from 'node:worker_threads';
import type { ClusterFlags } from '../../operations/base/commands.ts';
import type { HtmlReport } from '../../report/model.ts';
import { DEFAULTS, type Scenario, stageOfSnapshot, WhatIfError, whatIf } from '../../simulator/what-if/index.ts';
import type { Snapshot } from '../../simulator/what-if/live/snapshot.ts';
import { htmlReportOf } from '../../simulator/what-if/print/html-report.ts';

export interface WhatIfJob {
  readonly snapshot: Snapshot;
  readonly scenario: Scenario;
  readonly flags: ClusterFlags;
}

export type WhatIfAnswer = { readonly reports: readonly HtmlReport[] } | { readonly refusal: string };

async function answer({ snapshot, scenario, flags }: WhatIfJob): Promise<WhatIfAnswer> {
  const reports: HtmlReport[] = [];
  try {
    for (const withoutPolicies of snapshot.policies.length > 0 ? [false, true] : [false]) {
      const stage = stageOfSnapshot(snapshot);
      reports.push(htmlReportOf(await whatIf({ ...DEFAULTS, stage, scenario, withoutPolicies }), flags));
    }
    return { reports };
  } catch (error) {
    if (error instanceof WhatIfError) return { refusal: error.message };
    throw error;
  }
}

parentPort?.postMessage(await answer(workerData));
