import { fnv32a } from '../../../src/base/hash.ts';
import type { Case } from './case.ts';
import type { Resource } from './catalog.ts';
import { isSerious } from './compare.ts';
import { CRDS, CUSTOM_GROUP } from './fixtures.ts';
import { generateCase, type Mix } from './generate.ts';
import { KNOWN_DIFFERENCES } from './known.ts';
import { type Group, signatureOf, Tally } from './report.ts';
import { type CaseResult, type Finding, Lane, PATIENT, type Servers } from './runner.ts';
import { shrink } from './shrink.ts';

const LANES = 12;
const SHRINK_ATTEMPTS = 60;
/** Only one PriorityClass can be the global default, so cases of this kind would disturb each other. */
const ONE_AT_A_TIME = 'PriorityClass';

/** Gives both servers the namespaces of the lanes and the custom kinds. */
export async function prepare(servers: Servers): Promise<void> {
  for (const server of [servers.upstream, servers.perdure]) {
    for (const crd of CRDS) await server.write('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', crd);
    for (let lane = 0; lane < LANES; lane++) {
      await server.write('POST', '/api/v1/namespaces', { metadata: { name: `lane-${lane}` } });
      await server.write('POST', `/api/v1/namespaces/lane-${lane}/serviceaccounts`, { metadata: { name: 'default' } });
    }
    for (const path of ['v1/gadgets', 'v2/widgets']) await server.getOnceServed(`/apis/${CUSTOM_GROUP}/${path}`);
  }
}

/** Kinds with more fields get more requests. Pods and Services have the most rules for each field. */
function weightOf({ kind, paths, verbs }: Resource): number {
  if (!verbs.includes('get')) return 4;
  return Math.sqrt(Math.min(paths.length, 900)) * (kind === 'Pod' || kind === 'Service' ? 4 : 1);
}

const knownAs = (finding: Finding) => KNOWN_DIFFERENCES.find((known) => known.matches(finding));

/** Generates cases, runs them, and collects their differences. */
export class Campaign {
  readonly tally = new Tally();
  /** The `Struct.field` names that edits were aimed at. */
  readonly fields = new Set<string>();
  /** Once set, no further case starts. */
  interrupted = false;
  readonly #lanes: readonly Lane[];
  readonly #mix: Mix;
  #underWay = 0;

  constructor(servers: Servers, mix: Mix) {
    this.#mix = mix;
    let serial = 0;
    this.#lanes = Array.from({ length: LANES }, (_, lane) => new Lane(servers, lane, () => serial++));
  }

  /** One kind at a time, so that a LimitRange or a default class of one case cannot change the pods of another. */
  async run(resources: readonly Resource[], seed: number, requests: number, onKind: (resource: Resource) => void) {
    const total = resources.reduce((sum, resource) => sum + weightOf(resource), 0);
    let due = 0;
    for (const resource of resources) {
      due += (requests * weightOf(resource)) / total;
      let number = 0;
      const work = async (lane: Lane): Promise<void> => {
        while (!this.interrupted && (this.tally.requests + this.#underWay < due || number === 0)) {
          await this.runCase(resource, fnv32a(`${seed} ${resource.root} ${resource.plural} ${number++}`), lane);
        }
      };
      await Promise.all(this.#lanes.slice(0, resource.kind === ONE_AT_A_TIME ? 1 : LANES).map(work));
      onKind(resource);
    }
  }

  async runCase(resource: Resource, seed: number, lane = this.#lanes[0]!): Promise<void> {
    const generated = generateCase(seed, resource, this.#mix, (field) => this.fields.add(field));
    this.#underWay += generated.steps.length;
    const { codes, findings } = await lane.run(generated);
    this.#underWay -= generated.steps.length;
    this.tally.count(codes);
    for (const finding of findings) {
      const known = knownAs(finding);
      const example = { case: { ...generated, steps: finding.steps }, finding, requests: [finding.request] };
      const isNew = isSerious(finding.difference.level) && !this.tally.groups.has(signatureOf(finding));
      if (known !== undefined) this.tally.known.set(known.id, (this.tally.known.get(known.id) ?? 0) + 1);
      else if (isNew && !(await this.#repeats(lane, example.case, finding, PATIENT)))
        this.tally.unrepeatable.push(finding);
      else this.tally.add(example);
    }
  }

  /** The run of a case, if its last request differs as the finding does. */
  async #repeats(lane: Lane, candidate: Case, finding: Finding, patience = 1): Promise<CaseResult | null> {
    const result = await lane.run(candidate, patience);
    const last = result.findings.at(-1);
    return last?.steps.length === candidate.steps.length && signatureOf(last) === signatureOf(finding) ? result : null;
  }

  async shrinkExample(group: Group): Promise<void> {
    const { finding } = group.example;
    const differs = async (candidate: Case): Promise<boolean> => {
      const result = await this.#repeats(this.#lanes[0]!, candidate, finding);
      if (result !== null)
        group.example = { case: candidate, finding: result.findings.at(-1)!, requests: result.requests };
      return result !== null;
    };
    await shrink(group.example.case, differs, SHRINK_ATTEMPTS);
  }
}
