// Preloaded into the pods of `--in-cluster`. Freezes the Job at the step whose number is in a file beside this one.
const { existsSync, readFileSync, writeSync } = require('node:fs');
const { join } = require('node:path');

const order = existsSync('/job/request') && join(__dirname, `${JSON.parse(readFileSync('/job/request')).namespace}.step`);
if (order && existsSync(order)) {
  let left = Number(readFileSync(order));
  const write = process.stderr.write.bind(process.stderr);
  process.stderr.write = (text, ...rest) => {
    if (/^[a-z]/.test(text) && --left === 0) {
      writeSync(2, `frozen at: ${text}`);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    }
    return write(text, ...rest);
  };
}
