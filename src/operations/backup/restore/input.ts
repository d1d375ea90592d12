import type { Context } from '../../base/context.ts';
import { compressionOf } from '../description.ts';
import type { StoredFile } from '../format.ts';
import type { StoredBackup } from '../stored.ts';
import { DECOMPRESS, supports } from '../transfer/filters.ts';
import type { Member } from '../transfer/member.ts';
import { withProgress } from '../transfer/progress.ts';
import type { Measured } from '../transfer/receipt.ts';
import type { Streams } from '../transfer/transfer.ts';

/**
 * Prepares a stored file as the input of a command. Where possible, the file is decompressed in the container instead
 * of in this process. `file.source` is undefined in backup format 1.
 */
export async function inputFor(
  context: Pick<Context, 'signal' | 'report'>,
  member: Pick<Member, 'text'>,
  stored: StoredBackup,
  file: Omit<StoredFile, 'source'> & { readonly source: Measured | undefined },
): Promise<Streams> {
  const { source, bytes } = file;
  const method = compressionOf(stored.backup);
  // The container's gzip is slower than this process's zlib. So the container decompresses the data only if that at
  // least halves the transfer.
  const isFaster = source !== undefined && (method === 'zstd' || bytes < source.bytes / 2);
  return method !== undefined && isFaster && (await supports(member, method))
    ? { input: withProgress(context, stored.decrypted(file), bytes), source, filter: DECOMPRESS[method] }
    : { input: withProgress(context, stored.data(file), source?.bytes ?? bytes), source };
}
