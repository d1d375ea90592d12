import { OperationError } from '../../../base/context.ts';
import type { CountRow, LoadAccess, RestoreAccess } from '../../cluster-backup.ts';
import { nodetool, unpack } from './commands.ts';
import { type Index, identityIn, servedBy } from './decide.ts';
import { wholeRing } from './ring.ts';

const GOSSIP_MS = 15 * 60_000;

export async function load({ index, members, member, feed }: LoadAccess<Index>): Promise<void> {
  for (const [directory, file] of index.nodes[members.indexOf(member)]!.files.entries())
    await feed(file, unpack(directory));
}

/**
 * Checks that the nodes have formed exactly the saved ring. Nothing is loaded here, because the nodes start with their
 * data already in place.
 */
export async function restore(access: RestoreAccess<Index>): Promise<void> {
  const { index, members } = access;
  const isWhole = async (): Promise<boolean> => (await wholeRing(access)).members.every(({ listening }) => listening);
  await access.until('the members have formed their ring', isWhole, GOSSIP_MS);
  for (const [position, member] of members.entries()) {
    const { id, tokens } = identityIn(await access.text(member, nodetool('info', '--tokens')));
    const saved = index.nodes[position]!;
    if (id !== saved.id || tokens.join() !== saved.tokens.join())
      throw new OperationError(`${member} does not have the host ID and the tokens that were saved`);
  }
  if (!access.isTest && members.length > 1)
    access.warn(
      'next-step',
      'the replicas are from slightly different moments. Run nodetool repair --full -pr on every node',
    );
}

/**
 * Verifies each SSTable against the checksum that the source node wrote. Cassandra 4.1 requires `--force`, but 4.0 does
 * not have that option.
 */
const verify = (access: RestoreAccess<Index>, member: string): Promise<string> =>
  access.text(member, nodetool('verify', '--force')).catch((error: Error) => {
    if (!error.message.includes('--force')) throw error;
    return access.text(member, nodetool('verify'));
  });

export async function count(access: RestoreAccess<Index>): Promise<readonly CountRow[]> {
  const ofMember = async (member: string, position: number): Promise<readonly CountRow[]> => {
    const failure = await verify(access, member).then(
      () => undefined,
      (error: Error) => error,
    );
    if (failure && access.isTest) throw failure;
    const tables = servedBy(access.index.nodes[position]!, position, await access.text(member, nodetool('tablestats')));
    if (failure === undefined) return tables;
    // A failed verification ends a restore test (see above). A real restore only warns, because other replicas may have
    // intact copies of the rows.
    access.harm('lost-data', `nodetool verify failed on ${member}, so some data may be unreadable: ${failure.message}`);
    return tables.map(([name = '']) => [name, '-', '0', 'unread']);
  };
  return (await Promise.all(access.members.map(ofMember))).flat();
}
