import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { type CommonOptions, dataDirectory, withCommon } from './common.ts';
import { stopRunning } from './down.ts';
import { outputFor, UserError } from './output.ts';

export function registerReset(program: Command): void {
  withCommon(
    program.command('reset').description('stop the local cluster and delete its objects, volumes, keys and logs'),
  )
    .option('--yes', 'confirm the deletion')
    .action(async (options: CommonOptions & { readonly yes?: boolean }) => {
      const directory = dataDirectory(options);
      const output = outputFor(options.output);
      if (!existsSync(directory.path)) throw new UserError(`${directory.path} does not exist.`);
      if (!directory.isOurs()) {
        throw new UserError(
          `${directory.path} is not a Perdure data directory; nothing was deleted. Check --data-dir.`,
        );
      }
      if (options.yes !== true) {
        throw new UserError(
          `this permanently deletes all volumes and objects in ${directory.path}. Add --yes to confirm.`,
        );
      }
      if (directory.running() !== null) await stopRunning(directory, output);
      const started = performance.now();
      // A data directory that was copied from another cluster still lists that cluster's processes and mounts. `lock`
      // drops those records, so the cleanup below leaves the other cluster alone.
      const store = await directory.lock();
      const { releasePods } = await import('../cluster/release-pods.ts');
      await releasePods(directory);
      const { releaseVolumes } = await import('../cluster/release-volumes.ts');
      await releaseVolumes(directory);
      const { unmergeKubeconfig } = await import('../cluster/merge-kubeconfig.ts');
      const kubeconfig = unmergeKubeconfig(directory);
      await store.close();
      const { deleteImages } = await import('../cluster/image-store.ts');
      await deleteImages(directory);
      const left = directory.remove();
      output.step(
        `Deleted ${existsSync(directory.path) ? `the cluster in ${directory.path}` : directory.path}`,
        performance.now() - started,
      );
      if (kubeconfig !== null) output.step(`Removed context perdure from ${kubeconfig}`, 0);
      if (left.length > 0) output.warn(`Kept files that Perdure did not create: ${left.join(', ')}`);
      output.result({ deleted: directory.path, ...(left.length > 0 ? { left } : {}) });
    });
}
