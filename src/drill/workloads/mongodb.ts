import type { Peer, Session } from '../../operations/databases/driver.ts';
import { LOGIN, mongosh } from '../../operations/databases/mongodb/client.ts';
import { withConnect } from '../../operations/databases/mongodb/scripts.ts';
import { shell } from '../../operations/databases/shell/script.ts';
import SCRIPT from './mongodb.js?raw' with { type: 'text' };
import { clientScript, isOneOf, lineExchange, numbersIn, printVariables, SLOW, variablesIn } from './shared.ts';
import type { Workload } from './workload.ts';

const VARIABLES = ['PORT', 'TLS', 'TLS_CA', 'TLS_CERT', 'TLS_INSECURE', 'USERNAME', 'PASSWORD'].map(
  (name) => `PERDURE_${name}`,
);

const CLIENT = `HOME=/dev/null MONGOSH_FORCE_DISABLE_TELEMETRY_FOR_TESTING=1 PERDURE_REQUEST=serve PERDURE_SEEDS=$1 \\
mongosh --nodb --norc --quiet --eval "$2" 3<&0 </dev/null 2>&1`;

const run = (session: Session, member: Peer, part: string, after = ''): Promise<string> =>
  session.exec(member, shell([...LOGIN, `export PERDURE_REQUEST=${part}`, `${mongosh(SCRIPT)} || exit`, after]), SLOW);

export const mongodb: Workload = {
  singleLeader: true,
  writesPerSecond: 30,
  startMs: 20_000,
  rules: [
    {
      setting: 'replication.replSetName',
      risk: 'crash',
      isUnsafe: isOneOf(''),
      fix: 'a standalone server acknowledges before it syncs the journal; run a replica set, or write with w: 1 and j: true',
    },
    {
      setting: 'defaultWriteConcern.w',
      risk: 'failover',
      isUnsafe: isOneOf('0', '1'),
      fix: 'set the default write concern to majority with setDefaultRWConcern',
    },
    {
      setting: 'defaultWriteConcern.j',
      risk: 'crash',
      isUnsafe: (j, settings) => j === 'false' || (j === 'unset' && settings['defaultWriteConcern.w'] !== 'majority'),
      fix: 'set the default write concern to majority, or add j: true',
    },
    {
      setting: 'writeConcernMajorityJournalDefault',
      risk: 'crash',
      isUnsafe: isOneOf('false'),
      fix: "set it to true in the replica set's configuration",
    },
  ],
  async prepare(session, member) {
    const { PERDURE_PORT, ...env } = variablesIn(await run(session, member, 'prepare', printVariables(...VARIABLES)));
    return { port: Number(PERDURE_PORT), env };
  },
  client(endpoint) {
    const seeds = endpoint.isBeside ? '' : endpoint.hosts.map((host) => `${host}:${endpoint.port}`).join();
    const command = clientScript(CLIENT, endpoint, seeds, withConnect(SCRIPT));
    return { kind: 'dialog', command, hello: lineExchange('hello'), write: lineExchange, reconnects: true };
  },
  async read(session, member) {
    const output = await run(session, member, 'read');
    return output.trim() === 'arbiter' ? null : numbersIn(output);
  },
  settings: async (session, member) => variablesIn(await run(session, member, 'settings')),
};
