import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

/** Paraphrases that a reader would not search for, each with the usual term. Words with an ordinary use are not listed. */
const PARAPHRASES: readonly (readonly [string, string])[] = [
  ['anew|afresh', 'recreate, restart'],
  ['mend(s|ed|ing)?', 'fix'],
  ['(strikes?|striking|struck) (\\w+ )?off', 'remove from the membership'],
  ['ways? out|leads? out', 'fix'],
  ['hand(s|ed|ing)? over', 'switchover'],
  ['(?<!encrypt\\w+ )at rest|comes? to rest', 'idle, steady state'],
  ['(gives?|given|giving|gave) (\\w+ )?up', 'evict, fence, time out'],
  ['(takes?|taken|taking|took) (\\w+ )?away', 'delete'],
  ['lets? (\\w+ ){0,2}go', 'override'],
  ['stands? in', 'is recorded in, replaces'],
  ['can(not)? be had', 'is (not) available'],
  ['all the same', 'anyway'],
  ['of (its|their) own', 'dedicated, separate'],
  ['nobody|whoever|somebody|anybody|everybody', 'name the pod, client or user'],
  ['machines?', 'host, node'],
  ['rights', 'permissions, capabilities'],
  ['control groups?', 'cgroup'],
  ['planted bugs?', 'mutation'],
  ['unwell', 'unhealthy'],
  ['data are', 'data is'],
];

const root = join(import.meta.dirname, '..');
const filesIn = (folder: string): string[] =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => /(\.(md|ya?ml|json|mjs|ts|sh)|Dockerfile)$/.test(name))
    .map((name) => join(folder, name));
const files = [
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'bench/README.md',
  ...filesIn('docs'),
  ...filesIn('examples'),
];

const paraphrasesIn = (text: string): string[] =>
  PARAPHRASES.flatMap(([pattern, term]) =>
    [...text.matchAll(new RegExp(`(?<![\\w-])(${pattern.replaceAll(' ', '\\s+')})(?![\\w-])`, 'gi'))].map(
      ([found]) => `"${found}" (use: ${term})`,
    ),
  );

it('uses the usual terms in the manual and the examples', () => {
  const found = files.flatMap((file) =>
    paraphrasesIn(readFileSync(join(root, file), 'utf8')).map((each) => `${file}: ${each}`),
  );
  expect(found).toEqual([]);
  expect(files.length).toBeGreaterThan(80);
});

it('finds a paraphrase across a line break, but not in a released name', () => {
  expect(paraphrasesIn('The leader hands\n  over.')).toHaveLength(1);
  expect(paraphrasesIn('`handOver`, perdure.dev/let-go, ProgramOfMachine, encrypted at rest, recommended')).toEqual([]);
});
