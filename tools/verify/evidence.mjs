// Says which source a test ran on, so that its result can be told from a stale one.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { extname, join, parse } from 'node:path';
import { root } from '../prepare.mjs';

export const PRODUCT = ['charts', 'src'];

const NOT_CODE = /\.test\.ts$|\.md$|\/testing\/.*-cases\.ts$/;
const SLASH_COMMENTS = /^ *(\/\/.*|\/\*\*((?!\*\/)[\s\S])*\*\/)\n/gm;
const COMMENT_LINES = { '.ts': SLASH_COMMENTS, '.js': SLASH_COMMENTS, '.sh': /^ *#( .*)?\n/gm };

/** SHA-256 over the names and code of the files in a directory. Comment lines are left out, so rewording one is free. */
export function digestOf(directory, excluded = NOT_CODE) {
  const hash = createHash('sha256');
  for (const name of readdirSync(directory, { recursive: true }).sort()) {
    const path = join(directory, name);
    if (excluded.test(name) || !statSync(path).isFile()) continue;
    const content = readFileSync(path, 'utf8').replace(COMMENT_LINES[extname(path)] ?? '', '');
    hash.update(`${name}\0${content.length}\0`).update(content);
  }
  return hash.digest('hex');
}

const digests = new Map();

/** Each directory is read once in a process. */
export function fingerprintOfSource(directories) {
  for (const each of directories) if (!digests.has(each)) digests.set(each, digestOf(join(root, each)));
  const all = directories.map((each) => digests.get(each));
  return createHash('sha256').update(all.join()).digest('hex').slice(0, 16);
}

/** The commit of the previous release, which names the record of its command line. */
export const previousRelease = () => parse(readdirSync(join(root, 'tests/promise/command-line'))[0]).name;

const git = (...args) => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();

/** What a result records about a run that begins now. A commit that ends in `+` had uncommitted changes. */
export function runOn(directories) {
  const isEdited = git('status', '--porcelain', '--', ...directories) !== '';
  return {
    commit: git('rev-parse', '--short=8', 'HEAD') + (isEdited ? '+' : ''),
    date: new Date().toISOString().replace(/\.\d+/, ''),
    source: fingerprintOfSource(directories),
    since: previousRelease(),
  };
}
