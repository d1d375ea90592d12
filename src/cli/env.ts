import type { Command } from 'commander';
import { shellQuote } from '../operations/base/text.ts';
import { type CommonOptions, dataDirectory, requireRunning, withCommon } from './common.ts';

export function registerEnv(program: Command): void {
  withCommon(
    program
      .command('env')
      .description('print the shell command that points kubectl at the local cluster: eval "$(perdure env)"'),
  ).action((options: CommonOptions) => {
    const directory = dataDirectory(options);
    requireRunning(directory);
    process.stdout.write(
      options.output === 'json'
        ? `${JSON.stringify({ KUBECONFIG: directory.kubeconfig }, null, 2)}\n`
        : `export KUBECONFIG=${shellQuote(directory.kubeconfig)}\n`,
    );
  });
}
