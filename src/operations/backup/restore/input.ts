import type { Context } from '../../base/context.ts';
import { DECOMPRESS, supports } from '../../workload/transfer/filters.ts';
import type { Member } from '../../workload/transfer/member.ts';
import { withProgress } from '../../workload/transfer/progress.ts';
import type { Streams } from '../../workload/transfer/transfer.ts';
import { dataOf } from '../description.ts';
import { type Input, loadDirectly } from '../direct/load.ts';
import type { Invocation } from '../direct/piped.ts';
import type { StoredBackup } from '../stored.ts';

/**
 * Prepares a backup's file as the input of a command in a pod. The file is decompressed in the container if that is
 * possible and faster, and otherwise in this process.
 */
async function inputFor(
  context: Pick<Context, 'signal' | 'report'>,
  member: Pick<Member, 'text'>,
  { of: stored, file }: Input,
): Promise<Streams> {
  const { source, bytes } = file;
  const method = stored.backup.spec.compression;
  // Decompressing in the container sends less data, but the container's gzip is slower than the local zlib. A gzipped
  // file is therefore sent compressed only if that at least halves the transfer.
  const isFaster = source !== undefined && (method === 'zstd' || bytes < source.bytes / 2);
  return method !== undefined && isFaster && (await supports(member, method))
    ? { input: withProgress(context, stored.decrypted(file), bytes), source, filter: DECOMPRESS[method] }
    : { input: withProgress(context, stored.data(file), source?.bytes ?? bytes), source };
}

async function* contentOf(inputs: readonly Input[]): AsyncGenerator<Buffer> {
  for (const { of, file } of inputs) yield* of.data(file);
}

/** The `data` file of a backup or a log piece. */
export const dataIn = (of: StoredBackup): Input => ({
  of,
  file: { ...dataOf(of.backup), source: of.backup.status.source },
});

/** Runs a command in a pod with the content of stored files as its input. @throws CommandFailed */
export async function sendFiles(context: Context, invocation: Invocation, inputs: readonly Input[]): Promise<void> {
  const { member, command, values } = invocation;
  if (await loadDirectly(context, invocation, inputs)) return;
  const streams =
    inputs.length === 1
      ? await inputFor(context, member, inputs[0]!)
      : { input: withProgress(context, contentOf(inputs)) };
  await member.run(command, values, streams);
}
