// `node tests/e2e/clients/install.mjs [NAME…]`: fetches what is not there yet, all at once.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { clients, s3Server } from './runtimes.mjs';

const MOST_MS = 600_000;

async function fetched({ name, missing, installed, install }) {
  if (missing !== undefined) return `${name}: needs ${missing}`;
  if (existsSync(installed)) return `${name}: there`;
  const [command, ...args] = install;
  const code = await new Promise((resolve) => {
    const child = spawn(command, args, { stdio: ['ignore', 'ignore', 'inherit'], timeout: MOST_MS });
    child.on('error', (error) => resolve(error.message));
    child.on('exit', resolve);
  });
  return code === 0 ? `${name}: installed` : `${name}: not installed (${code})`;
}

const names = process.argv.slice(2);
const wanted = [...clients(), s3Server()].filter(({ name }) => names.length === 0 || names.includes(name));
for (const line of await Promise.all(wanted.map(fetched))) console.log(line);
