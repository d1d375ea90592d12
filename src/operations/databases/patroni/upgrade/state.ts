// Patroni's state in Kubernetes, which it keeps in the annotations of ConfigMaps or Endpoints.
// https://patroni.readthedocs.io/en/latest/existing_data.html#major-upgrade-of-postgresql-version
import type { FailoverManager } from '../../converter.ts';

export const manager: FailoverManager = {
  name: 'Patroni',
  // A leader that shuts down removes `leader`, and leaves `acquireTime`.
  tenureIn(records) {
    const lock = records.map(({ metadata }) => metadata.annotations).find((each) => each?.acquireTime !== undefined);
    return lock && { leader: lock.leader, since: `${lock.acquireTime} ${lock.transitions}` };
  },
  // Only the configuration stays. With `initialize` set, a member without data waits for the leader instead of running initdb.
  recordsFor: (records, identity) =>
    records.flatMap((record) => {
      const { history: _, ...annotations } = record.metadata.annotations ?? {};
      if (annotations.initialize === undefined) return [];
      return { ...record, metadata: { ...record.metadata, annotations: { ...annotations, initialize: identity } } };
    }),
};
