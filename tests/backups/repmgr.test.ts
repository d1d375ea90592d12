import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { hasPostgres } from '../rig/backups/postgres.ts';
import { canRun, Site, statefulSet } from '../rig/backups/site.ts';

/** The registry after a failover to db-1. */
const NODES = `create schema repmgr;
  create table repmgr.nodes (node_id int primary key, upstream_node_id int references repmgr.nodes, active bool, node_name text, type text, conninfo text);
  insert into repmgr.nodes values (1001, null, true, 'db-1', 'primary', 'user=r host=db-1.source'), (1000, 1001, true, 'db-0', 'standby', 'user=r host=db-0.source')`;

it.skipIf(!canRun || !hasPostgres)('registers a restored member as the primary of repmgr', async () => {
  const site = new Site();
  onTestFinished(() => site.remove());
  await site.start();
  const values = {
    PGDATA: '/data/pg',
    PGHOST: '/tmp',
    PGUSER: 'postgres',
    REPMGR_DATABASE: 'postgres',
    REPMGR_NODE_NAME: 'db-0',
    REPMGR_NODE_NETWORK_NAME: 'db-0.$(NAMESPACE)',
  };
  const container = {
    image: 'postgres',
    command: ['sh', '-c', '[ -f $PGDATA/PG_VERSION ] || initdb -NU postgres; chmod 700 $PGDATA; exec postgres -k /tmp'],
    env: [
      { name: 'NAMESPACE', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
      ...Object.entries(values).map(([name, value]) => ({ name, value })),
    ],
    readinessProbe: { exec: { command: ['pg_isready'] }, periodSeconds: 1 },
  };
  const kube = await site.install(
    'source',
    statefulSet('db', { container, pod: { securityContext: { runAsUser: 65534 } } }),
  );
  await kube.ok(['exec', 'db-0', '--', 'psql', '-c', NODES]);
  const store = join(site.home, 'backups');
  await site.run('backup', 'sts/db', store, '-n', 'source', '--value-checksums');

  const query = `select count(*) = 2 and bool_and(conninfo !~ '[.]source$' and case node_id
    when 1000 then active and type = 'primary' and upstream_node_id is null and conninfo ~ 'host=db-0[.]'
    else not active and type = 'standby' and upstream_node_id = 1000 end) from repmgr.nodes`;
  const { code, stderr } = await site.spawn('restore', join(store, 'db'), '--test', '--query', query).done;
  expect(code, stderr).toBe(0);
});
