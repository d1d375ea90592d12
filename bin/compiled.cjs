// Runs the command line as one script (made by tools/build.mjs) with V8's cache of its compiled code (made by
// tools/compile-ahead.mjs), which saves a fifth of a start.
const { existsSync, readFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const { dirname, join, resolve } = require('node:path');
const { pathToFileURL } = require('node:url');
const { Script } = require('node:vm');

const file = resolve(__dirname, '..', 'dist', 'cli.cjs');

/** A cluster and the other commands run different code, so each has a cache. Only the Node.js that made it can use it. */
const cacheFor = (command) =>
  join(dirname(file), `cli-${command === 'up' ? 'up' : 'operations'}-${process.version}-${process.arch}.cache`);

function run(cachedData) {
  // It is plain ASCII: quicker to read so.
  const script = new Script(readFileSync(file, 'latin1'), { filename: file, cachedData });
  // Scripts from a cache cannot import by themselves.
  script.runInThisContext()(createRequire(file), (name) => import(name), pathToFileURL(file).href);
  return script;
}

function runCached() {
  const cache = cacheFor(process.argv[2]);
  return existsSync(cache) && run(readFileSync(cache)) !== null;
}

module.exports = { cacheFor, run, runCached };
