import { Argument, type Command, Option } from 'commander';

const PLURALS = ['datapolicies', 'dataprofiles', 'backups', 'restores', 'backupschedules', 'standbys'];

export function registerCrds(program: Command): void {
  program
    .command('crds')
    .description("print Perdure's CustomResourceDefinitions, to install them on another cluster")
    .addArgument(new Argument('[name...]', 'the CRDs to print; default: all').choices(PLURALS))
    .addOption(new Option('-o, --output <format>', 'output format').choices(['yaml', 'json']).default('yaml'))
    .action(async (names: readonly string[], { output }: { readonly output: string }) => {
      const [{ CRDS }, { formatDocuments }] = await Promise.all([
        import('../operations/crds/index.ts'),
        import('../operations/backup/documents.ts'),
      ]);
      const items = CRDS.filter(({ spec }) => names.length === 0 || names.includes(spec.names.plural));
      process.stdout.write(
        output === 'json'
          ? `${JSON.stringify({ apiVersion: 'v1', kind: 'List', items }, null, 2)}\n`
          : formatDocuments(items),
      );
    });
}
