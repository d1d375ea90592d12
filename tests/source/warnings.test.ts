// A harm is prevented, refused with a risk ID, or reported with `harm`. It is never only printed.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const SOURCE = join(import.meta.dirname, '../../src');
const CALL = /\b(?:warn|noted)\(\s*'([a-z-]+)',|\bnote\(/g;
const LITERAL = /'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"|`(?:[^`\\]|\\.)*`/y;

const HARMS = {
  'lost data':
    /\b(los(e|es|t|s)|empties|emptied|missing|lacks?|leaves? out|left out|not (saved|restored|shipped|replayed)|overwrit\w+|discard\w*|corrupt\w*)\b/i,
  'exposed data': /\b(unencrypted|not encrypted|in the clear|exposed?|any(one| pod| client) (can|may))\b/i,
  'locked-out clients':
    /\b(locked out|(cannot|can no longer) (log in|connect|commit)|keeps? the old password|rejects? the password)\b/i,
  'a wrong result': /\b(wrong|stale|differs?|inconsistent|not verified|unverified|duplicates?)\b/i,
};

/** The user has accepted the first kind. The others come with a failure, or with the copy that prevents the harm. */
const MAY_NAME_HARM = ['accepted', 'unfinished', 'guarded'];

/** The string literals from `start` to the end of the call, and those of the constants that it names. */
function textOf(code: string, start: number): string {
  const texts = [];
  let depth = 1;
  let at = start;
  for (; depth > 0 && at < code.length; at++) {
    LITERAL.lastIndex = at;
    const [literal] = LITERAL.exec(code) ?? [];
    if (literal === undefined) depth += Number(code[at] === '(') - Number(code[at] === ')');
    else {
      texts.push(literal);
      at += literal.length - 1;
    }
  }
  const named = /^\s*\[?(\w+)\]?,?\s*\)$/.exec(code.slice(start, at))?.[1];
  if (named !== undefined)
    texts.push([...code.slice(0, start).matchAll(new RegExp(`const ${named} =([^;]*);`, 'g'))].at(-1)?.[1] ?? '');
  return texts.join(' ').replace(/\$\{[^{}`]*\}/g, '…');
}

function printedHarms(code: string) {
  return [...code.matchAll(CALL)].flatMap((call) => {
    const [whole, kind = 'note'] = call;
    const text = textOf(code, call.index + whole.length);
    const harm = Object.entries(HARMS).find(([, words]) => words.test(text))?.[0];
    return harm === undefined || MAY_NAME_HARM.includes(kind) ? [] : [`${harm} in a ${kind}: ${text}`];
  });
}

it.each([
  "context.warn('next-step', 'the backup is not encrypted')",
  'context.note(`the log is not shipped (${why(set)})`)',
  "const text = 'clients keep the old password'; context.warn('fallback', text)",
  "noted('fact', ['a restart empties its MEMORY tables'])",
])('finds the harm in %s', (code) => {
  expect(printedHarms(code)).toHaveLength(1);
});

it('no warning or note of the operations foresees a harm', () => {
  const found = ['operations', 'cli'].flatMap((directory) =>
    readdirSync(join(SOURCE, directory), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts'))
      .flatMap((name) =>
        printedHarms(readFileSync(join(SOURCE, directory, name), 'utf8')).map((each) => `${name}: ${each}`),
      ),
  );
  expect(found).toEqual([]);
});
