import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { createServer } from 'node:tls';
import { minioPath, S3_KEYS, statefulSet } from '../rig/backups/site.ts';
import type { Cluster } from '../rig/cluster.ts';
import { PrivateCa } from '../rig/servers/private-ca.ts';
import { imageOf } from '../rig/trials/trial.ts';

export const STORE_NAMESPACE = 's3';
const PORT = 9000;

export const minioEntry = () => imageOf('minio', minioPath());

/** Starts MinIO with the bucket `backups`, and returns its address. */
async function startMinio(cluster: Cluster): Promise<string> {
  const env = Object.entries({
    MINIO_ROOT_USER: S3_KEYS.AWS_ACCESS_KEY_ID,
    MINIO_ROOT_PASSWORD: S3_KEYS.AWS_SECRET_ACCESS_KEY,
    MINIO_UPDATE: 'off',
    MINIO_CALLHOME_ENABLE: 'off',
    MINIO_BROWSER: 'off',
    MINIO_CI_CD: 'on',
  }).map(([name, value]) => ({ name, value }));
  const command = ['sh', '-c', 'mkdir -p /data/s3/backups; exec minio server /data/s3'];
  const readinessProbe = { httpGet: { port: PORT, path: '/minio/health/cluster' }, timeoutSeconds: 10 };
  const kube = cluster.kube.in(STORE_NAMESPACE);
  await kube.ok(['create', 'namespace', STORE_NAMESPACE]);
  await kube.apply(...statefulSet('minio', { container: { image: 'minio', command, env, readinessProbe } }));
  await kube.ok(['rollout', 'status', 'sts/minio']);
  return (await kube.json(['get', 'pod', 'minio-0'])).status.podIP;
}

/**
 * An S3 store with two addresses. Commands reach it over TLS from a private CA. The Jobs of a schedule cannot be given
 * a CA, so they use plain HTTP.
 */
export async function startStore(cluster: Cluster) {
  const address = await startMinio(cluster);
  const ca = new PrivateCa();
  const { key, certificate } = ca.certify('127.0.0.1');
  const front = createServer({ key, cert: certificate }, (client) =>
    pipeline(client, connect(PORT, address), client, () => {}),
  );
  await once(front.listen(0, '127.0.0.1'), 'listening');
  const bundle = join(cluster.dataDir, 'store-ca.pem');
  writeFileSync(bundle, ca.certificate);
  const { port } = front.address() as AddressInfo;
  return {
    forJobs: { ...S3_KEYS, AWS_ENDPOINT_URL: `http://${address}:${PORT}` },
    forCommands: { ...S3_KEYS, AWS_ENDPOINT_URL: `https://127.0.0.1:${port}`, AWS_CA_BUNDLE: bundle },
    stop: () => front.close(),
  };
}

export type Store = Awaited<ReturnType<typeof startStore>>;
