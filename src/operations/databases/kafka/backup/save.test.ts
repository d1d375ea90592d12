import { describe, expect, it } from 'vitest';
import { save } from './save.ts';

/** Backs up a cluster whose only member is unhealthy for this reason. */
const saveWith = (message: string) =>
  save({
    session: async () => ({ members: [], absent: ['kafka-0'] }),
    data: { members: [{ name: 'kafka-0', healthy: { value: false, why: { message } } }] },
  });

describe('a backup of Kafka without a healthy broker', () => {
  it('says that no controller responds if the query of the quorum has timed out', async () => {
    const timeout = 'Call(callName=describeMetadataQuorum, tries=1)\ntimed out at 1 after 1 attempt(s)';
    await expect(saveWith(timeout)).rejects.toThrow(/^no active controller responds/);
  });

  it('quotes any other reason', async () => {
    await expect(saveWith('listTopics timed out')).rejects.toThrow('no broker is healthy: listTopics timed out');
  });
});
