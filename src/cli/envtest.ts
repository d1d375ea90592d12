import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { findProgram } from '../host/programs.ts';

/** The directory of the envtest binaries. The path is resolved from the bundled code, not from this source file. */
const ASSETS = join(dirname(dirname(fileURLToPath(import.meta.url))), 'bin', 'envtest');

const NEEDED = {
  node: 'the kube-apiserver and etcd in this directory need it',
  kubectl: 'test suites that call it will fail',
};

export function registerEnvtest(program: Command): void {
  program
    .command('envtest')
    .description('print the directory of Perdure\'s envtest binaries: KUBEBUILDER_ASSETS="$(perdure envtest)"')
    .action(() => {
      for (const [name, why] of Object.entries(NEEDED))
        if (findProgram(name) === undefined) process.stderr.write(`perdure: ${name} is not on the PATH; ${why}.\n`);
      process.stdout.write(`${ASSETS}\n`);
    });
}
