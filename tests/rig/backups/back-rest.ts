// The database of the benchmarks of restores, and pgBackRest as they run it.

import type { Kube } from '../kubectl.ts';
import { postgres } from './postgres.ts';
import { claimTemplate, S3_KEYS } from './site.ts';
import { psql, rows, sh } from './transfers.ts';

export function database(...settings: string[]) {
  const [service, set] = postgres('db');
  set.spec.volumeClaimTemplates = [claimTemplate('data', '50Gi')];
  set.spec.template.spec.securityContext = { runAsUser: 999, runAsGroup: 999, fsGroup: 999 };
  set.spec.template.spec.containers[0].args = ['postgres', '-cautovacuum=off', '-cmax_wal_size=512MB', ...settings];
  return [service, set];
}

function backRestSettings(endpoint: string): string[][] {
  const { hostname, port } = new URL(endpoint);
  const repository = `TYPE=s3 PATH=/rest S3_BUCKET=backups S3_REGION=us-east-1 S3_URI_STYLE=path S3_ENDPOINT=${hostname} STORAGE_PORT=${port}
    STORAGE_VERIFY_TLS=n S3_KEY=${S3_KEYS.AWS_ACCESS_KEY_ID} S3_KEY_SECRET=${S3_KEYS.AWS_SECRET_ACCESS_KEY}`;
  const others = `CONFIG=/dev/null STANZA=db LOG_LEVEL_FILE=off LOCK_PATH=/tmp SPOOL_PATH=/tmp PG1_PATH=/data/pg PG1_USER=postgres
    PROCESS_MAX=2 COMPRESS_TYPE=zst COMPRESS_LEVEL=1`;
  return `${repository.replace(/\S+/g, 'REPO1_$&')} ${others}`
    .split(/\s+/)
    .map((each) => `PGBACKREST_${each}`.split('='));
}

export const archiveWith = (shop: Kube, command: string) =>
  sh(shop, psql(`alter system set archive_command = '${command}'`, 'select pg_reload_conf()'));

export async function backUpWithBackRest(shop: Kube, endpoint: string, { keepsArchiving = false } = {}): Promise<void> {
  const program = `${backRestSettings(endpoint)
    .map((each) => each.join('='))
    .join(' ')} pgbackrest`;
  await sh(shop, `${program} stanza-create`);
  // Perdure refuses an unencrypted backup of settings that have the store's key.
  await sh(shop, `echo '${program} archive-push "$1"' >/tmp/pgbackrest.sh`);
  await archiveWith(shop, 'sh /tmp/pgbackrest.sh %p');
  await sh(shop, `${program} --start-fast backup`);
  if (!keepsArchiving) await archiveWith(shop, 'true');
}

/** Waits until the archive has all the WAL up to now. */
export async function archiveAll(shop: Kube): Promise<void> {
  const last = (await sh(shop, psql('select pg_walfile_name(pg_switch_wal())'))).trim();
  await sh(shop, `until [ -e "$PGDATA/pg_wal/archive_status/${last}.done" ]; do sleep 0.2; done`);
}

/** As an operator does it: a new StatefulSet, whose init container restores onto its new claim. */
export async function restoreWithBackRest(kube: Kube, endpoint: string, { replaysLog = false } = {}): Promise<void> {
  const [service, set] = database();
  const { spec } = set.spec.template;
  const [{ image, env, volumeMounts }] = spec.containers;
  env.push(...backRestSettings(endpoint).map(([name, value]) => ({ name, value })));
  const command = ['pgbackrest', ...(replaysLog ? [] : ['--type=immediate', '--target-action=promote']), 'restore'];
  spec.initContainers = [{ name: 'restore', image, env, volumeMounts, command }];
  await kube.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: kube.namespace } }, service, set);
}

/** Returns how many thousand rows the table `t` has. */
export async function fill(shop: Kube, gigabytes: number): Promise<number> {
  // Seven rows fill a page of 8,192 bytes.
  const thousands = Math.round((gigabytes * 7e6) / 8192);
  const copy = psql(
    'begin',
    'create table t (n serial, v text)',
    'copy t (v) from stdin (freeze)',
    'commit',
    'checkpoint',
  );
  await sh(shop, `${rows(thousands)} | ${copy}`);
  return thousands;
}
