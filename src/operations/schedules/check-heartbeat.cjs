const FRESH_MS = 120_000;
const file = require('node:fs').statSync(process.env.PERDURE_HEARTBEAT_FILE, { throwIfNoEntry: false });
if (file !== undefined && Date.now() - file.mtimeMs > FRESH_MS) {
  process.stdout.write(`no progress since ${file.mtime.toISOString()}`);
  process.exitCode = 1;
}
