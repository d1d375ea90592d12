// Compresses data inside the container, because the API server is the slowest part of a transfer.
import type { Compression } from '../format.ts';
import type { Member } from './member.ts';
import { CommandFailed } from './transfer.ts';

/**
 * The command that compresses data in the database's container. zstd counts against that container's memory limit, so
 * it runs with one thread, which needs 4 MiB instead of the 21 MiB for two. Perdure does not compress backups with gzip
 * in the container, because on incompressible data gzip is slower than the connection.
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
