import { setTimeout as pause } from 'node:timers/promises';
import { collectionPath, objectPath, type Step } from './case.ts';
import type { Resource } from './catalog.ts';
import { decodeBody } from './codecs.ts';
import type { Outcome } from './compare.ts';
import type { Connection, HttpRequest, Json } from './connection.ts';
import { normalize, normalizeText } from './normalize.ts';
import { render } from './render.ts';
import { comparablePart } from './scope.ts';
import { substitute, type Variables } from './variables.ts';

/** Controllers inside the API server write to these after each change. */
const RECONCILED = /^(CustomResourceDefinition|APIService)$/;
const SETTLE_MS = 40;
/** Upstream can take seconds to remove a CRD. */
const TRANSIT_MS = 8000;
export const CRD_CLEANUP = 'customresourcecleanup.apiextensions.k8s.io';

/** Whether the API server has yet to establish or to remove this CRD. */
const isInTransit = (live: Json): boolean =>
  live?.kind === 'CustomResourceDefinition' &&
  (live.metadata.finalizers?.includes(CRD_CLEANUP) ||
    !live.status.conditions?.some(({ type, reason }: Json) => type === 'Established' && reason !== 'Installing'));

/** The object of one case on one server. */
export class Subject {
  readonly #server: Connection;
  readonly #resource: Resource;
  readonly #variables: Variables;
  readonly #path: string;
  /** Other objects that the case created. */
  readonly #others = new Set<string>();
  #live: Json = null;
  #stored: Json = null;

  constructor(server: Connection, resource: Resource, variables: Variables) {
    this.#server = server;
    this.#resource = resource;
    this.#variables = variables;
    this.#path = substitute(objectPath(resource), variables);
  }

  get exists(): boolean {
    return this.#live !== null;
  }

  get hasNextPage(): boolean {
    return this.#variables.continue !== '';
  }

  forgetNextPage(): void {
    this.#variables.continue = '';
  }

  request(step: Step): HttpRequest {
    return render(step, this.#live, this.#variables);
  }

  /** Sends a step, and reads the object back after any request that may write. `patience` scales all waiting. */
  async perform(step: Step, request: HttpRequest, patience: number): Promise<Outcome> {
    const watch = step.verb === 'watch';
    const response = await this.#server.send(request, watch ? 50 * patience : undefined);
    const body = decodeBody(response, watch);
    if (step.verb === 'list') this.#variables.continue = body?.metadata?.continue ?? '';
    const before = this.#live?.metadata.resourceVersion;
    if (step.method !== 'GET' && this.#resource.verbs.includes('get')) await this.#read(patience);
    const name = body?.metadata?.name ?? body?.rows?.[0]?.cells[0];
    if (response.code === 201 && !request.path.includes('dryRun=All') && name) this.#others.add(name);
    return {
      code: response.code,
      contentType: response.contentType,
      warnings: response.warnings.map(normalizeText),
      body: normalize(comparablePart(this.#resource, step, body)),
      stored: this.#stored,
      written: !RECONCILED.test(this.#resource.kind) && this.#live?.metadata.resourceVersion !== before,
    };
  }

  async #read(patience: number): Promise<void> {
    const version = (): string | undefined => this.#live?.metadata.resourceVersion;
    let before = version();
    this.#live = await this.#server.get(this.#path);
    while (RECONCILED.test(this.#resource.kind) && version() !== before) {
      before = version();
      await pause(SETTLE_MS * patience);
      this.#live = await this.#server.get(this.#path);
    }
    for (let waited = 0; waited < TRANSIT_MS && isInTransit(this.#live); waited += SETTLE_MS) {
      await pause(SETTLE_MS);
      this.#live = await this.#server.get(this.#path);
    }
    if (this.#live === null) this.#stored = null;
    else if (this.#stored === null || version() !== this.#variables.version) {
      this.#stored = normalize(comparablePart(this.#resource, null, this.#live));
      this.#variables.uid = this.#live.metadata.uid;
      this.#variables.version = version()!;
      this.#variables.firstVersion ||= version()!;
    }
  }

  /** Removes what the case left, whatever its finalizers. */
  async remove(): Promise<void> {
    if (!this.#resource.verbs.includes('delete')) return;
    const collection = substitute(collectionPath(this.#resource), this.#variables);
    this.#others.delete(this.#variables.name);
    const paths = [...this.#others].map((name) => `${collection}/${encodeURIComponent(name)}`);
    for (const path of this.exists ? [this.#path, ...paths] : paths) {
      const options = { gracePeriodSeconds: 0, propagationPolicy: 'Background' };
      const { body } = await this.#server.write('DELETE', path, options);
      if (body.includes('"finalizers":[')) await this.#server.write('PATCH', path, { metadata: { finalizers: null } });
      if (this.#resource.kind !== 'Namespace') continue;
      await this.#server.write('PUT', `${path}/finalize`, { metadata: { name: path.slice(collection.length + 1) } });
    }
  }
}
