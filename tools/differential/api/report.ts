import type { Case } from './case.ts';
import { causesOf, isFailure, isSerious, LEVELS, type Level, messageOf, type Outcome } from './compare.ts';
import type { HttpRequest } from './connection.ts';
import type { Finding } from './runner.ts';

/** The same field in a pod, a template and any kind of container is one fault. */
const generalized = (path: string): string =>
  path
    .replace(/\[[^\]]*\]/g, '[]')
    .replace(/^\.?(items\[\]\.|\[\]\.object\.)/, '')
    .replace(/^\.?(spec\.jobTemplate\.)?(spec\.)?template\.|^\./, '')
    .replace(/(init|ephemeral)Containers/, 'containers');

const skeleton = (text: string): string =>
  generalized(text.replace(/"(\\.|[^"\\])*"|\([^)]*\)|case\d+x|\d+/g, '_').replace(/^\w+ in version.*?: /, '')).slice(
    0,
    70,
  );

function summary(outcome: Outcome): string {
  if (!isFailure(outcome)) return String(outcome.code);
  return `${outcome.code} ${generalized(causesOf(outcome)[0]?.trim() ?? '') || skeleton(messageOf(outcome).split('\n', 1)[0]!)}`;
}

/** Findings with the same signature are taken to have the same cause. */
export function signatureOf({ difference, upstream, perdure }: Finding): string {
  const { level, where } = difference;
  if (level === 'code' || level === 'reason') return `${level}: ${summary(upstream)} / ${summary(perdure)}`;
  if (!['causes', 'message', 'warnings'].includes(where)) return `${level}: ${generalized(where)}`;
  const first = (lines: unknown): string => skeleton((lines as string[])[0]?.replace(/^299 - "|"$/g, '') ?? '');
  return `${level}: ${first(difference.upstream)} / ${first(difference.perdure)}`;
}

export interface Group {
  readonly signature: string;
  readonly kinds: Set<string>;
  count: number;
  /** A case whose last step is the finding, and its requests. */
  example: { readonly case: Case; readonly finding: Finding; readonly requests: readonly HttpRequest[] };
}

/** What a run found. */
export class Tally {
  requests = 0;
  readonly codes = new Map<number, number>();
  readonly groups = new Map<string, Group>();
  /** Counts by the ID of the known difference. */
  readonly known = new Map<string, number>();
  /** Serious differences that a second run of their case did not show. */
  readonly unrepeatable: Finding[] = [];

  count(codes: readonly number[]): void {
    this.requests += codes.length;
    for (const code of codes) this.codes.set(code, (this.codes.get(code) ?? 0) + 1);
  }

  add(example: Group['example']): void {
    const signature = signatureOf(example.finding);
    const group = this.groups.get(signature) ?? { signature, kinds: new Set(), count: 0, example };
    this.groups.set(signature, group);
    group.count++;
    group.kinds.add(example.case.resource.kind);
  }

  at(level: Level): Group[] {
    const groups = [...this.groups.values()].filter(({ example }) => example.finding.difference.level === level);
    return groups.sort((a, b) => b.count - a.count);
  }

  get failed(): boolean {
    return LEVELS.some((level) => isSerious(level) && this.at(level).length > 0);
  }
}

const WIDTH = 600;
const clip = (text: string): string => text.replace(/x{20,}/g, (run) => `x{${run.length}}`).slice(0, WIDTH);

function showRequest({ method, path, headers = {}, body }: HttpRequest): string {
  const text = Buffer.isBuffer(body) ? `<${body.length} bytes>` : (body ?? '');
  return clip([method, path, ...Object.entries(headers).map((each) => `[${each.join(': ')}]`), text].join(' '));
}

function showSide(outcome: Outcome, value: unknown, level: Level): string {
  if (level === 'code' || level === 'reason')
    return `${outcome.code} ${outcome.body?.reason ?? ''} ${messageOf(outcome)}`;
  return JSON.stringify(value) ?? 'absent';
}

function showGroup({ signature, count, kinds, example }: Group): string {
  const { seed, resource } = example.case;
  return [
    `${count} × ${signature} (${[...kinds].join(', ')})`,
    `  replay: --kinds ${resource.kind} --case ${seed}`,
    ...showFinding(example.finding, example.requests),
  ].join('\n');
}

function showFinding({ difference, upstream, perdure, step }: Finding, requests: readonly HttpRequest[]): string[] {
  return [
    ...requests.map((request) => `  ${showRequest(request)}`),
    ...(step.body?.edits.length ? [`  edits: ${clip(JSON.stringify(step.body.edits))}`] : []),
    `  upstream: ${clip(showSide(upstream, difference.upstream, difference.level))}`,
    `  Perdure:  ${clip(showSide(perdure, difference.perdure, difference.level))}`,
  ];
}

export function showReport(tally: Tally): string {
  const share = (count: number): string => `${count} (${((100 * count) / tally.requests).toFixed(2)} %)`;
  const total = (level: Level): number => tally.at(level).reduce((sum, { count }) => sum + count, 0);
  const codes = [...tally.codes].sort(([a], [b]) => a - b).map(([code, count]) => `${code}: ${count}`);
  return [
    ...LEVELS.toReversed().flatMap((level) => tally.at(level).map((group) => `${showGroup(group)}\n`)),
    ...tally.unrepeatable.map(
      (finding) => `not repeatable: ${signatureOf(finding)}\n${showFinding(finding, [finding.request]).join('\n')}`,
    ),
    `${tally.requests} requests; upstream responded ${codes.join(', ')}`,
    ...[...tally.known].sort().map(([id, count]) => `known difference ${id}: ${share(count)}`),
    ...LEVELS.map((level) => `${level}: ${share(total(level))} in ${tally.at(level).length} groups`),
    `not repeatable: ${tally.unrepeatable.length}`,
  ].join('\n');
}
