// The standbys of a single server on real kubelets, run by an operator with only the chart's permissions.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bed, removeOperatorAnd } from '../rig/bed/bed.ts';
import { FAULTS, reserveSafeNode, Single } from '../rig/bed/failover.ts';
import { until } from '../rig/waiting.ts';

const db = new Single('single');
const names = async (kinds: string) =>
  (await db.kube.ok(['get', kinds, '-l', 'perdure.dev/standby-of', '-o', 'name'])).trim();

describe('a single server with failover', { timeout: 15 * 60_000 }, () => {
  beforeAll(async () => {
    await reserveSafeNode();
    await db.start();
  }, 10 * 60_000);

  afterAll(async () => {
    db.stop();
    await removeOperatorAnd([db.namespace]);
  }, 10 * 60_000);

  it('gives the standbys a copy of a NetworkPolicy, and takes it back', async () => {
    const spec = { podSelector: { matchLabels: { app: 'postgres' } }, ingress: [{}] };
    await db.kube.apply({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'own' }, spec });
    await until('it is copied', async () => (await names('networkpolicies')).split('\n').length === 2);
    await db.kube.ok(['delete', 'networkpolicy/own']);
    await until('the copy is gone', async () => (await names('networkpolicies')) === '');
  });

  it('survives a power cut', async () => {
    const { spec } = await db.leader();
    await FAULTS['power cut'].begin(spec.nodeName);
    await db.writer.untilWritten(Date.now()).finally(() => FAULTS['power cut'].end(spec.nodeName));
    await db.settled();
    expect([await db.lost(), (await db.status()).failover.timeline]).toEqual([[], 2]);
  });

  it('rebuilds a standby whose log the leader has removed', async () => {
    const claimUid = () =>
      db.kube.ok(['get', 'pvc/data-postgres-standby-1', '--ignore-not-found', '-o', 'jsonpath={.metadata.uid}']);
    const before = await claimUid();
    const { spec } = await db.kube.json(['get', 'pod', 'postgres-standby-1']);
    await db.sql("alter system set wal_keep_size = '1MB'");
    await db.sql('select pg_reload_conf()');
    await FAULTS.partition.begin(spec.nodeName);
    await db.sql("select pg_terminate_backend(pid) from pg_stat_replication where application_name like '%standby_1'");
    for (let segment = 0; segment < 5; segment++)
      await db.sql("select pg_logical_emit_message(false, 'test', ''), pg_switch_wal(); checkpoint");
    await FAULTS.partition.end(spec.nodeName);
    await db.sql('alter system reset wal_keep_size');
    await db.sql('select pg_reload_conf()');
    await until('it has a new claim', async () => ![before, ''].includes(await claimUid()));
    await db.settled();
    expect(await db.lost()).toEqual([]);
  });

  it('removes the standbys with the DataPolicy, and goes on committing', async () => {
    await db.kube.ok(['delete', 'datapolicy/postgres']);
    await until('they are gone', async () => (await names('statefulsets,pods,services,secrets,pdb')) === '');
    await bed('uninstall-operator');
    await db.writer.untilWritten(Date.now());
    expect([await db.sql('show synchronous_standby_names'), await db.lost()]).toEqual(['', []]);
  });
});
