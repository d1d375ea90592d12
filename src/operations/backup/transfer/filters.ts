// Compression in the container: the API server is the slowest part of a transfer.
import type { Compression } from '../format.ts';
import type { Member } from './member.ts';
import { CommandFailed } from './transfer.ts';

/**
 * One thread takes 4 MiB of the database's memory limit, and two take 21. gzip is not used for this,
 * because on data that it cannot shrink it is slower than the connection.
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
