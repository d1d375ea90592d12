/** The output of status.sh for a Synced member of a three-member cluster, with `changes` applied. */
export const galeraAnswer = (index: number, changes: object = {}): string =>
  Object.entries({
    ...{ version: '11.4.2', datadir: '/roomy/', read_only: 'OFF', tx_read_only: 'OFF', local_tables: 0 },
    ...{ wsrep_on: 'ON', wsrep_reject_queries: 'NONE', wsrep_local_recv_queue: 0 },
    ...{ wsrep_cluster_status: 'Primary', wsrep_cluster_conf_id: 3, wsrep_cluster_size: 3, wsrep_last_committed: 9 },
    ...{ wsrep_local_state_uuid: 'a', wsrep_local_state_comment: 'Synced', wsrep_local_index: index },
    ...changes,
    end: 'running',
  })
    .map((row) => `${row.join('\t')}\n`)
    .join('');
