// Preloaded into the pods of `--in-cluster`. A file beside this one says where the Job freezes: at the step with that
// number, or after the first request that matches that pattern.
const { subscribe } = require('node:diagnostics_channel');
const { existsSync, readFileSync, writeSync } = require('node:fs');
const { join } = require('node:path');

function freeze(at) {
  writeSync(2, `frozen at: ${at}\n`);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
}

const file =
  existsSync('/job/request') && join(__dirname, `${JSON.parse(readFileSync('/job/request')).namespace}.step`);
if (file && existsSync(file)) {
  const order = readFileSync(file, 'utf8');
  let left = Number(order);
  const write = process.stderr.write.bind(process.stderr);
  process.stderr.write = (text, ...rest) => (/^[a-z]/.test(text) && --left === 0 ? freeze(text) : write(text, ...rest));
  subscribe('http.client.response.finish', ({ request: { method, path } }) => {
    if (!path.includes('dryRun') && new RegExp(`^${order}`).test(`${method} ${path}`)) freeze(`${method} ${path}`);
  });
}
