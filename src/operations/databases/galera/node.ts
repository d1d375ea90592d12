/** A member's answer. For a stopped server, it comes from grastate.dat. */
export interface Node {
  readonly name: string;
  /** The UUID of the cluster's history. */
  readonly history: string;
  /** Its last transaction; -1 after a crash. */
  readonly seqno: number;
  readonly safeToBootstrap: boolean;
  readonly server?: Running;
}

interface Running {
  readonly version: string;
  readonly directory: string;
  readonly state: string;
  readonly isPrimary: boolean;
  /** The ID of the membership that it sees, and its own index in that. */
  readonly view: string;
  readonly index: number;
  readonly size: number;
  /** The setting that makes it refuse writes. */
  readonly lockedBy: string | undefined;
}

export const STATUS = `SHOW GLOBAL STATUS LIKE 'wsrep%';
  SHOW GLOBAL VARIABLES WHERE Variable_name IN ('version', 'datadir', 'read_only', 'wsrep_on', 'wsrep_reject_queries');
  SELECT 'end', 'running'`;

/** Parses the output of status.sh. */
export function parseNode(name: string, text: string): Node {
  const values = new Map(text.split('\n').map((line) => line.split('\t') as [string, string]));
  const value = (key: string): string => {
    const found = values.get(key);
    if (found === undefined) throw new Error(`the answer of the server has no ${key}`);
    return found;
  };
  if (value('end') === 'stopped')
    return {
      name,
      history: value('uuid'),
      seqno: Number(value('seqno')),
      safeToBootstrap: value('safe_to_bootstrap') === '1',
    };
  if (value('wsrep_on') !== 'ON') throw new Error('wsrep_on is off, so its writes are not replicated');
  return {
    name,
    history: value('wsrep_local_state_uuid'),
    seqno: Number(value('wsrep_last_committed')),
    safeToBootstrap: false,
    server: {
      version: value('version').replace(/-.*/, ''),
      directory: value('datadir').replace(/\/$/, ''),
      state: value('wsrep_local_state_comment'),
      isPrimary: value('wsrep_cluster_status') === 'Primary',
      view: value('wsrep_cluster_conf_id'),
      index: Number(value('wsrep_local_index')),
      size: Number(value('wsrep_cluster_size')),
      lockedBy: ['read_only', 'wsrep_reject_queries'].find((key) => !/^(OFF|NONE)$/.test(value(key))),
    },
  };
}
