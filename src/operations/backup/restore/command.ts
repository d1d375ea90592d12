import { commandLine } from '../../base/commands.ts';
import { shellQuote } from '../../base/text.ts';
import type { Request } from './request.ts';

/** The command line that repeats a restore. Undefined if it needs no repeating, or has options that one line cannot give. */
export function commandOf({ options, stored, isNamed, at, namespace, mode, part }: Request): string | undefined {
  const { name, member, history, sizes, queries = [] } = options;
  if (!mode.servesClients || part !== undefined || sizes !== undefined || queries.length > 0) return undefined;
  // A backup that is named without a time is restored without its log.
  const isLatest = !isNamed && at === undefined;
  const address = isLatest ? stored.store.address(stored.backup.spec.statefulSet) : stored.address;
  return commandLine(
    `restore ${shellQuote(address)}`,
    { namespace },
    {
      'in-place': mode.replacesWorkload,
      overwrite: mode.reusesVolumes,
      at,
      accept: options.accept?.join(',') || undefined,
      'old-secrets': options.oldSecrets,
      'as-of': options.asOf,
      name,
      member,
      history,
      'source-namespace': options.sourceNamespace,
      'source-is-gone': options.sourceIsGone,
      'storage-class': options.storageClass,
      'key-file': options.keyFile,
      'mover-image': options.moverImage,
      'no-verify': options.verify === false,
      'no-safety-copy': options.safetyCopy === false,
      'no-log-manifests': options.logManifests === false,
    },
  );
}
