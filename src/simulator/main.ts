import { CHECKERS } from './checkers/index.ts';
import { line } from './observe/journal.ts';
import { themesOf } from './operations/cluster.ts';
import { parseOptions, USAGE } from './options.ts';
import type { Outcome } from './run/outcome.ts';
import { runSeed } from './run/run-seed.ts';
import { shrink } from './run/shrink.ts';
import { Summary } from './run/summary.ts';
import { timeline } from './run/timeline.ts';
import { setTripwire } from './time/tripwire.ts';

const out = (text: string): void => void process.stdout.write(`${text}\n`);

/** Removes the steps that are not needed to reproduce a run's failure, and prints the shorter run's timeline. */
async function printShrunk(failed: Outcome, json: boolean): Promise<void> {
  const { seed, steps, finding } = failed;
  if (finding === null) return;
  const shrunk = await shrink({ seed, steps, invariant: finding.invariant });
  if (shrunk === null) {
    out(
      `     its steps alone do not break ${finding.invariant}: it needs the exact draw of chance; use --seed ${seed}`,
    );
    return;
  }
  const { outcome, runs } = shrunk;
  if (json) {
    out(JSON.stringify({ seed, shrunk: outcome.steps, runs, ...outcome.finding }));
    return;
  }
  out(`     ${steps.length} steps shrunk to ${outcome.steps.length} in ${runs} runs:`);
  for (const text of timeline(outcome.journal.entries)) out(text);
}

function printFailure({ seed, finding, digest, steps }: Outcome, json: boolean): void {
  if (finding === null) return;
  const replay = `npm run simulate -- --seed ${seed}`;
  if (json) out(JSON.stringify({ seed, ...finding, digest, steps: steps.length, replay }));
  else {
    out(`FAIL seed ${seed} at ${(finding.atMs / 1000).toFixed(1)} s: ${finding.invariant}: ${finding.message}`);
    out(`     replay: ${replay}`);
  }
}

/** Prints the full journal with -o json, and otherwise a readable timeline. */
function printLog(outcome: Outcome, json: boolean): void {
  if (json) {
    for (const entry of outcome.journal.entries) {
      out(JSON.stringify({ at: entry.atMs / 1000, kind: entry.kind, text: line(entry) }));
    }
  } else for (const text of timeline(outcome.journal.entries)) out(text);
  if (json) out(JSON.stringify({ seed: outcome.seed, digest: outcome.digest, finding: outcome.finding }));
  else out(`seed ${outcome.seed} digest ${outcome.digest}`);
}

async function main(): Promise<number> {
  if (process.argv.includes('--help')) {
    out(USAGE);
    return 0;
  }
  const options = parseOptions(process.argv.slice(2));
  const summary = new Summary(CHECKERS);
  const now = performance.now.bind(performance);
  const began = now();
  // A run creates thousands of errors for rejected requests. Capture stack traces only when inspecting a single seed.
  if (!options.single) Error.stackTraceLimit = 0;
  let seed = options.first;
  process.on('unhandledRejection', (error) => {
    out(`FAIL seed ${seed}: uncaught error: ${error instanceof Error ? error.stack : String(error)}`);
    process.exit(1);
  });
  // Unhandled rejections are reported only on an event loop turn, so yield once after each run.
  const turn = setImmediate;
  // Make any use of real time or randomness throw. Do this once for all seeds, because replacing a global makes V8
  // discard optimized code.
  setTripwire();
  for (let i = 0; i < options.seeds && now() - began < options.budgetMs; i++) {
    seed = options.first + i;
    if (options.theme !== null && !themesOf(seed)[options.theme]) continue;
    const outcome = await runSeed({ seed });
    await new Promise((resolve) => turn(resolve));
    summary.add(outcome);
    if (options.single) printLog(outcome, options.json);
    printFailure(outcome, options.json);
    if (options.shrink) await printShrunk(outcome, options.json);
    if (outcome.finding !== null && options.stopAtFirstFailure) break;
  }
  if (!options.single) out(options.json ? JSON.stringify(summary.data(now() - began)) : summary.text(now() - began));
  return summary.failures === 0 ? 0 : 1;
}

process.exitCode = await main();
