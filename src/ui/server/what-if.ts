import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { systemClock } from '../../base/clock.ts';
import type { ClusterFlags } from '../../operations/base/commands.ts';
import { shellQuote } from '../../operations/base/text.ts';
import type { OperationContext } from '../../operations/index.ts';
import { memberTransport } from '../../operations/members/index.ts';
import { readOnly } from '../../operations/monitor/read-only.ts';
import type { HtmlReport } from '../../report/model.ts';
import {
  readSnapshot,
  STEP_NAMES,
  scenarioOfWords,
  WhatIfError,
  withMembers,
  withTroubles,
} from '../../simulator/what-if/index.ts';
import type { WhatIfResult } from '../protocol.ts';
import { nameIn, RequestError } from './query.ts';
import type { WhatIfAnswer, WhatIfJob } from './what-if-worker.ts';

const TIME_LIMIT_MS = 60_000;
const MEMORY_LIMIT_MB = 1024;
const MAX_PODS = 300;
const MAX_SCENARIO_LENGTH = 1000;

interface WhatIfOptions {
  readonly client: OperationContext['client'];
  readonly queryMembers: boolean;
  readonly flags: ClusterFlags;
  /** The built what-if-worker.ts. */
  readonly worker: URL;
}

async function inWorker(script: URL, job: WhatIfJob, left: AbortSignal): Promise<readonly HtmlReport[]> {
  const worker = new Worker(script, { workerData: job, resourceLimits: { maxOldGenerationSizeMb: MEMORY_LIMIT_MB } });
  const stop = new AbortController();
  const timer = setTimeout(() => stop.abort(), TIME_LIMIT_MS);
  left.addEventListener('abort', () => stop.abort());
  try {
    const answer: WhatIfAnswer = (await once(worker, 'message', { signal: stop.signal }))[0];
    if ('refusal' in answer) throw new WhatIfError(answer.refusal);
    return answer.reports;
  } catch (error) {
    if (!stop.signal.aborted) throw error;
    throw new WhatIfError(`the simulation did not end within ${TIME_LIMIT_MS / 1000} s. Use perdure simulate`);
  } finally {
    clearTimeout(timer);
    await worker.terminate();
  }
}

/**
 * Creates the handler that simulates an inline scenario against a snapshot of one namespace, one request at a time.
 * Unlike `perdure simulate --scenario`, the handler never treats the scenario text as a file path.
 */
export function whatIfRunner({ client, queryMembers, flags, worker }: WhatIfOptions) {
  const { reach = '' } = flags;
  let running: Promise<unknown> = Promise.resolve();

  async function run(parameters: URLSearchParams, signal: AbortSignal): Promise<WhatIfResult> {
    const namespace = nameIn(parameters, 'namespace');
    const words = parameters.get('scenario')?.trim() ?? '';
    if (namespace === undefined) throw new WhatIfError('select a namespace');
    if (words.length > MAX_SCENARIO_LENGTH)
      throw new WhatIfError(`the scenario is longer than ${MAX_SCENARIO_LENGTH} characters`);
    const scenario = scenarioOfWords(words);
    if (scenario === null) throw new WhatIfError(`a scenario begins with a step: ${STEP_NAMES.join(', ')}`);
    signal.throwIfAborted();
    const reader = readOnly(client, () => queryMembers);
    const objects = await readSnapshot(reader, namespace, Date.now());
    if (objects.pods.length > MAX_PODS)
      throw new WhatIfError(`${namespace} has more than ${MAX_PODS} pods to simulate. Use perdure simulate`);
    const transport = memberTransport(reader, systemClock);
    const found = await withMembers(objects, scenario, transport);
    const snapshot = await withTroubles(found, { client: reader, clock: systemClock, transport });
    signal.throwIfAborted();
    return {
      command: `perdure simulate${reach.includes('--context') ? '' : ' --from-kubeconfig'}${reach} -n ${shellQuote(namespace)} --scenario ${shellQuote(words)}`,
      reports: await inWorker(worker, { snapshot, scenario, flags }, signal),
    };
  }

  return (parameters: URLSearchParams, signal: AbortSignal): Promise<WhatIfResult> => {
    const result = running.then(() => run(parameters, signal));
    running = result.catch(() => {});
    return result.catch((error: Error) => {
      throw error instanceof WhatIfError ? new RequestError(400, `Cannot simulate: ${error.message}`) : error;
    });
  };
}
