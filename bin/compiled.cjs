// Runs the command line as one script (made by tools/build.mjs) with V8's cache of its compiled code (made by
// tools/compile-ahead.mjs), which saves a fifth of a start.
const { existsSync, readFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const { dirname, join, resolve } = require('node:path');
const { pathToFileURL } = require('node:url');
const { Script } = require('node:vm');

const file = resolve(__dirname, '..', 'dist', 'cli.cjs');
/** Of use to the Node.js that made it, and to no other. */
const cache = join(dirname(file), `cli-${process.version}-${process.arch}.cache`);

function run(cachedData) {
  // It is plain ASCII: quicker to read so.
  const script = new Script(readFileSync(file, 'latin1'), { filename: file, cachedData });
  // Scripts from a cache cannot import by themselves.
  script.runInThisContext()(createRequire(file), (name) => import(name), pathToFileURL(file).href);
  return script;
}

module.exports = { cache, run, runCached: () => existsSync(cache) && run(readFileSync(cache)) !== null };
