import { setTimeout as pause } from 'node:timers/promises';
import { deepEqual } from '../../../src/base/json.ts';
import type { Case, Step } from './case.ts';
import type { Resource } from './catalog.ts';
import { compare, type Difference, isFailure, type Outcome } from './compare.ts';
import type { Connection, HttpRequest } from './connection.ts';
import { Subject } from './subject.ts';
import { variablesOf } from './variables.ts';

export interface Servers {
  readonly upstream: Connection;
  readonly perdure: Connection;
}

export interface Finding {
  readonly resource: Resource;
  readonly step: Step;
  /** The steps of its case up to this one. */
  readonly steps: readonly Step[];
  /** As sent to upstream. */
  readonly request: HttpRequest;
  readonly difference: Difference;
  readonly upstream: Outcome;
  readonly perdure: Outcome;
}

export interface CaseResult {
  /** Upstream's status code for each request that was compared. */
  readonly codes: readonly number[];
  readonly findings: readonly Finding[];
  /** The requests that were sent to upstream. */
  readonly requests: readonly HttpRequest[];
}

/** How much longer a second attempt waits for caches, watches and controllers. */
export const PATIENT = 10;

/** Runs cases on both servers, one at a time, in a namespace of its own. */
export class Lane {
  readonly #servers: Servers;
  readonly #number: number;
  readonly #nextSerial: () => number;

  constructor(servers: Servers, number: number, nextSerial: () => number) {
    this.#servers = servers;
    this.#number = number;
    this.#nextSerial = nextSerial;
  }

  /** Stops at the first request that only one server accepts, or after which they hold different objects. */
  async run({ resource, steps }: Case, patience = 1): Promise<CaseResult> {
    const serial = this.#nextSerial();
    const subject = (server: Connection) => new Subject(server, resource, variablesOf(resource, serial, this.#number));
    const subjects = [subject(this.#servers.upstream), subject(this.#servers.perdure)] as const;
    const result = { codes: [] as number[], findings: [] as Finding[], requests: [] as HttpRequest[] };
    for (const [index, step] of steps.entries()) {
      if (step.ifAbsent && subjects[0].exists) continue;
      const [request, toPerdure] = [subjects[0].request(step), subjects[1].request(step)];
      const perform = (wait: number) =>
        Promise.all([subjects[0].perform(step, request, wait), subjects[1].perform(step, toPerdure, wait)]);
      let [upstream, perdure] = await perform(patience);
      let difference = compare(upstream, perdure);
      if (difference?.level === 'response' && step.method === 'GET' && /resourceVersion=|watch/.test(request.path)) {
        // Upstream may have served it from a cache that was behind.
        await pause(100);
        [upstream, perdure] = await perform(PATIENT);
        difference = compare(upstream, perdure);
      }
      // Whether a list with a selector has another page depends on the objects of other cases.
      if (subjects.some((each) => !each.hasNextPage)) for (const each of subjects) each.forgetNextPage();
      result.codes.push(upstream.code);
      result.requests.push(request);
      if (difference === null) continue;
      result.findings.push({
        resource,
        step,
        steps: steps.slice(0, index + 1),
        request,
        difference,
        upstream,
        perdure,
      });
      const oneWrote = step.method !== 'GET' && isFailure(upstream) !== isFailure(perdure);
      if (oneWrote || !deepEqual(upstream.stored, perdure.stored) || upstream.written !== perdure.written) break;
    }
    await Promise.all(subjects.map((each) => each.remove()));
    return result;
  }
}
