import { shortened } from '../operations/base/text.ts';
import type { Reading } from './check-data.ts';
import type { Look } from './database.ts';
import type { Scene } from './scene.ts';

/**
 * Reads back the values that the drill wrote, from one member at a time. An expected member that cannot be read gets
 * `values: null`.
 */
export async function readMembers(
  { database, workload, login, singleLeader }: Scene,
  look: Look | undefined,
): Promise<readonly Reading[]> {
  const { session, facts = [] } = look ?? {};
  const names = new Set([...database.members.map(({ metadata }) => metadata.name ?? ''), ...(session?.absent ?? [])]);
  const readings: Reading[] = [];
  for (const member of names) {
    const { role, shard } = facts.find(({ name }) => name === member) ?? {};
    const identity = { member, shard: shard ?? '', leads: role === 'leader' && (singleLeader || shard !== undefined) };
    const peer = session?.members.find(({ name }) => name === member);
    try {
      if (session === undefined || peer === undefined) throw new Error('it is not running');
      const values = await workload.read(session, peer, login);
      if (values !== null) readings.push({ ...identity, values });
    } catch (error) {
      readings.push({ ...identity, values: null, error: shortened((error as Error).message, 300) });
    }
  }
  return readings;
}
