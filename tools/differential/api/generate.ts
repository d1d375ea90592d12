import { type Body, type Case, collectionPath, type Encoding, objectPath, type Query, type Step } from './case.ts';
import type { Endpoint, Resource } from './catalog.ts';
import type { Json } from './connection.ts';
import { Dice } from './dice.ts';
import { applyEdits, type Edit } from './edits.ts';
import { Mutator } from './mutate.ts';
import { deleteOptionEdits, JSON_PATCH_EXTRAS, METHODS, oddPath, STRATEGIC_EXTRAS } from './oddities.ts';
import { acceptHeader, contentTypeHeader, labelSelector, queryFor } from './parameters.ts';
import { seedsOf } from './seeds.ts';
import { child, type Shape } from './shapes.ts';

const MEDIA: Readonly<Record<Encoding, string>> = {
  json: 'application/json',
  yaml: 'application/yaml',
  protobuf: 'application/vnd.kubernetes.protobuf',
};
const PATCH_TYPES = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
} as const;
const DAMAGES = ['duplicate', 'duplicate', 'duplicate', 'truncate', 'empty', 'array', 'null', 'trailing'] as const;
/** The part of the object that a subresource writes. */
const FOCUS: Readonly<Record<string, readonly string[]>> = {
  status: ['status'],
  approval: ['status', 'conditions'],
  finalize: ['spec'],
  ephemeralcontainers: ['spec', 'ephemeralContainers'],
  resize: ['spec', 'containers', '*', 'resources'],
};
const CONNECTS = /^(log|exec|attach|portforward)$/;

/** How a run departs from the usual mix of requests. */
export interface Mix {
  /** Makes rare choices this many times as likely. */
  readonly boost: number;
  /** The dotted path of the fields that most edits change; empty for the usual spread. */
  readonly focus: string;
}

/** The life of one object: attempts to create it, requests of every verb, and its deletion. */
class CaseGenerator {
  readonly #dice: Dice;
  readonly #resource: Resource;
  readonly #focus: string;
  readonly #seed: Json;
  readonly #onField: (field: string) => void;
  readonly #mutators = new Map<string, Mutator>();
  /** A guess at the stored object, so that edits find what earlier ones added. */
  #expected: Json;

  constructor(dice: Dice, resource: Resource, focus: string, onField: (field: string) => void) {
    this.#dice = dice;
    this.#resource = resource;
    this.#focus = focus;
    this.#onField = onField;
    this.#seed = dice.pick(seedsOf(resource));
    this.#expected = this.#seed;
  }

  steps(): Step[] {
    const dice = this.#dice;
    const times = (count: number, make: () => Step): Step[] => Array.from({ length: count }, make);
    if (!this.#resource.verbs.includes('get')) return [...times(12, () => this.#create()), this.#misdirected()];
    const creation = this.#create();
    this.#expected = applyEdits(this.#seed, creation.body!.edits);
    const plain = {
      ...creation,
      query: [],
      headers: {},
      body: { form: 'document', base: this.#seed, edits: [] },
    } as const;
    return [
      ...times(6, () => this.#create([['dryRun', 'All']])),
      ...(dice.chance(0.2) ? [this.#any()] : []),
      creation,
      { ...plain, ifAbsent: true },
      ...times(14, () => this.#any()),
      this.#delete(),
      ...times(dice.int(3), () => this.#any()),
    ];
  }

  #any(): Step {
    const resource = this.#resource;
    const { subresources } = resource;
    return this.#dice.weighted<() => Step>([
      [20, () => this.#update(resource)],
      [36, () => this.#patch(resource)],
      [subresources.length === 0 ? 0 : 20 + 4 * subresources.length, () => this.#subresource()],
      [6, () => this.#get(resource)],
      [9, () => this.#list('list')],
      [2, () => this.#list('watch')],
      [1, () => this.#create()],
      [2, () => this.#sibling()],
      [2, () => this.#delete()],
      [1, () => this.#deleteCollection()],
      [3, () => this.#misdirected()],
    ])();
  }

  #subresource(): Step {
    const dice = this.#dice;
    const endpoint = dice.weighted(
      this.#resource.subresources.map((each) => [each.subresource in FOCUS ? 4 : 1, each]),
    );
    if (CONNECTS.test(endpoint.subresource)) {
      return this.#step('connect', dice.pick(['GET', 'GET', 'POST']), endpoint, queryFor(dice, 'connect'));
    }
    if (endpoint.verbs.includes('create')) {
      const base = seedsOf(endpoint)[0];
      const edits = dice.chance(0.3) ? [] : this.#edits(endpoint, base);
      return this.#write('create', 'POST', endpoint, { form: 'document', base, edits });
    }
    if (dice.chance(0.08)) return this.#get(endpoint);
    return endpoint.verbs.includes('patch') && dice.chance(0.6) ? this.#patch(endpoint) : this.#update(endpoint);
  }

  #edits(endpoint: Endpoint, document: Json): Edit[] {
    const mutator = this.#mutators.get(endpoint.kind) ?? new Mutator(this.#dice, endpoint, this.#onField);
    this.#mutators.set(endpoint.kind, mutator);
    const focus = this.#focus.split('.');
    if (focus.reduce<Shape | undefined>(child, endpoint.shape) !== undefined) return mutator.edits(document, focus);
    const usual = endpoint.shape?.fields.has('spec') && this.#dice.chance(0.6) ? ['spec'] : [];
    return mutator.edits(document, FOCUS[endpoint.subresource] ?? usual);
  }

  #step(verb: string, method: string, endpoint: Endpoint, query: Query): Step {
    const path = objectPath(this.#resource) + (endpoint.subresource === '' ? '' : `/${endpoint.subresource}`);
    return { verb, method, path, endpoint, query, headers: acceptHeader(this.#dice, method === 'GET' ? 0.6 : 0.06) };
  }

  #withBody(step: Step, body: Body, contentType: string): Step {
    const dice = this.#dice;
    const damage = dice.chance(0.025) ? dice.pick(DAMAGES) : undefined;
    return {
      ...step,
      headers: { ...step.headers, ...contentTypeHeader(dice, contentType) },
      body: { ...body, damage },
    };
  }

  #write(verb: string, method: string, endpoint: Endpoint, body: Body, query: Query = []): Step {
    const encoding = this.#dice.weighted<Encoding>([
      [88, 'json'],
      [4, 'yaml'],
      [8, 'protobuf'],
    ]);
    const step = this.#step(verb, method, endpoint, [...query, ...queryFor(this.#dice, 'write')]);
    return this.#withBody(step, { ...body, encoding }, MEDIA[encoding]);
  }

  #create(query: Query = []): Step {
    const body = { form: 'document', base: this.#seed, edits: this.#edits(this.#resource, this.#seed) } as const;
    return { ...this.#write('create', 'POST', this.#resource, body, query), path: collectionPath(this.#resource) };
  }

  /** A second object, so that lists have pages. */
  #sibling(): Step {
    const edits = [{ path: ['metadata', 'name'], value: '$name-b' }];
    return { ...this.#create(), query: [], headers: {}, body: { form: 'document', base: this.#seed, edits } };
  }

  #documents(endpoint: Endpoint): { readonly seed: Json; readonly expected: Json } {
    if (endpoint.kind === this.#resource.kind) return { seed: this.#seed, expected: this.#expected };
    const [seed] = seedsOf(endpoint);
    return { seed, expected: seed };
  }

  #update(endpoint: Endpoint): Step {
    const { seed, expected } = this.#documents(endpoint);
    const live = endpoint.kind === this.#resource.kind && this.#dice.chance(0.8);
    const edits = this.#dice.chance(0.04) ? [] : this.#edits(endpoint, live ? expected : seed);
    return this.#write('update', 'PUT', endpoint, { form: live ? 'live' : 'document', base: seed, edits });
  }

  #patch(endpoint: Endpoint): Step {
    const dice = this.#dice;
    const { seed, expected } = this.#documents(endpoint);
    const type = dice.pick(['json', 'merge', 'merge', 'strategic', 'strategic', 'apply', 'apply'] as const);
    const step = this.#step(`${type} patch`, 'PATCH', endpoint, queryFor(dice, type === 'apply' ? 'apply' : 'patch'));
    if (type === 'apply') {
      const base = dice.chance(0.75) ? seed : { apiVersion: seed.apiVersion, kind: seed.kind, metadata: seed.metadata };
      const edits = dice.chance(0.15) ? [] : this.#edits(endpoint, base);
      const encoding = dice.chance(0.1) ? 'yaml' : 'json';
      return this.#withBody(step, { form: 'document', base, edits, encoding }, PATCH_TYPES.apply);
    }
    const extra = dice.chance(0.1)
      ? dice.pick<Json>(type === 'json' ? JSON_PATCH_EXTRAS : STRATEGIC_EXTRAS)
      : undefined;
    const edits = extra !== undefined && dice.chance(0.7) ? [] : this.#edits(endpoint, expected);
    return this.#withBody(step, { form: type, base: seed, edits, extra }, PATCH_TYPES[type]);
  }

  #get(endpoint: Endpoint): Step {
    return this.#step('get', 'GET', endpoint, queryFor(this.#dice, 'get'));
  }

  #list(verb: 'list' | 'watch'): Step {
    const dice = this.#dice;
    const resource = this.#resource;
    const selectsAll = resource.namespaced && dice.chance(0.4);
    const query = [...(selectsAll ? [] : [labelSelector(dice)]), ...queryFor(dice, verb)];
    const everywhere = !selectsAll && dice.chance(0.1);
    const path = everywhere ? `${resource.root}/${resource.plural}` : collectionPath(resource);
    const step = { ...this.#step(verb, 'GET', resource, query), path };
    if (verb === 'list') return step;
    if (dice.chance(0.85)) return { ...step, query: [['watch', dice.pick(['true', 'true', '1', ''])], ...query] };
    const watched = dice.chance(0.5) ? path : objectPath(resource);
    return { ...step, path: watched.replace(resource.root, `${resource.root}/watch`) };
  }

  #withDeleteOptions(step: Step): Step {
    if (this.#dice.chance(0.5)) return step;
    return this.#withBody(step, { form: 'document', base: {}, edits: deleteOptionEdits(this.#dice) }, MEDIA.json);
  }

  #delete(): Step {
    return this.#withDeleteOptions(this.#step('delete', 'DELETE', this.#resource, queryFor(this.#dice, 'delete')));
  }

  #deleteCollection(): Step {
    const query = [labelSelector(this.#dice), ...queryFor(this.#dice, 'deletecollection')];
    const step = this.#step('deletecollection', 'DELETE', this.#resource, query);
    return this.#withDeleteOptions({ ...step, path: collectionPath(this.#resource) });
  }

  /** Any method on a path that is near the object's, or is no resource. */
  #misdirected(): Step {
    const dice = this.#dice;
    const method = dice.pick(METHODS);
    const step = this.#step('misdirected', method, this.#resource, [['labelSelector', 'case=$id']]);
    const path = oddPath(dice, this.#resource);
    if (!/^P/.test(method)) return { ...step, path };
    const contentType = method === 'PATCH' ? PATCH_TYPES.merge : MEDIA.json;
    return this.#withBody({ ...step, path }, { form: 'document', base: this.#seed, edits: [] }, contentType);
  }
}

/** The same seed, resource and mix always give the same case. */
export function generateCase(seed: number, resource: Resource, mix: Mix, onField: (field: string) => void): Case {
  return { seed, resource, steps: new CaseGenerator(new Dice(seed, mix.boost), resource, mix.focus, onField).steps() };
}
