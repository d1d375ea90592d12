// A writer's adapter that wraps another one. It measures pauses, and can log in again without forgetting what was acknowledged.
import { writeFileSync } from 'node:fs';

let adapter;
let logins = 0;
let lastAt = performance.now();
let longestMs = 0;

/** `source` is the text of an adapter, which reads `env` when it is loaded. */
export async function connect(source, env) {
  Object.assign(process.env, env);
  const path = `./adapter-${++logins}.mjs`;
  writeFileSync(path, source);
  adapter = await import(path);
}

export async function write(n) {
  await adapter.write(n);
  longestMs = Math.max(longestMs, performance.now() - lastAt);
  lastAt = performance.now();
}

export const readAll = () => adapter.readAll();

/** Calls another function of the wrapped adapter. */
export const forward = (name) => adapter[name]();

/** The longest time between two acknowledgements since the last call. */
export function takePause() {
  const seconds = longestMs / 1000;
  longestMs = 0;
  return { seconds };
}
