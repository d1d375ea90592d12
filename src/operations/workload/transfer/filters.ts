// Compresses data inside the container, because the API server is the slowest part of a transfer.
import type { Member } from './member.ts';
import { CommandFailed } from './transfer.ts';

/**
 * The command that compresses data in the database's container. It is single-threaded because it shares the database's
 * memory limit: one thread needs 4 MiB, and two need 21 MiB.
 *
 * There is no gzip equivalent. On incompressible data, running gzip would be slower than sending the data as it is.
 */
export const ZSTD = 'zstd -1 -qc --single-thread';

export const DECOMPRESS: Readonly<Record<Compression, string>> = { zstd: 'zstd -qdc', gzip: 'gzip -dc' };

/** Whether the container has a working program for this method. */
export async function supports(member: Pick<Member, 'text'>, method: Compression): Promise<boolean> {
  const roundTrip = `printf works | ${method === 'zstd' ? ZSTD : 'gzip'} | ${DECOMPRESS[method]}`;
  try {
    return (await member.text(['sh', '-c', roundTrip])) === 'works';
  } catch (error) {
    if (error instanceof CommandFailed) return false;
    throw error;
  }
}

export type Compression = 'gzip' | 'zstd';
