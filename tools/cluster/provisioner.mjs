// provisioner.mjs STATE API-HOST
// Creates a `local` PersistentVolume for each claim of a bed.test/ provisioner, and deletes it once it is released.
// Like a new disk, a volume belongs to root, has mode 755 and contains lost+found.
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const [state, host] = process.argv.slice(2);
const DIRECTORY = 'bed.test/directory';
const pem = (name) => readFileSync(join(state, 'pki', name));
const agent = new Agent({ keepAlive: true, ca: pem('ca.crt'), cert: pem('admin.crt'), key: pem('admin.key') });

function api(method, path, body) {
  const options = { host, port: 6443, method, path: `/api/v1/${path}`, agent };
  return new Promise((resolve, reject) =>
    request({ ...options, headers: { 'content-type': 'application/json' } }, (response) => resolve(json(response)))
      .on('error', reject)
      .end(body && JSON.stringify(body)),
  );
}

async function provision({ metadata, spec }) {
  const provisioner = metadata.annotations?.['volume.kubernetes.io/storage-provisioner'];
  const node = metadata.annotations?.['volume.kubernetes.io/selected-node'];
  if (spec.volumeName || !node || !provisioner?.startsWith('bed.test/')) return;
  const name = `pvc-${metadata.uid}`;
  const isShared = provisioner === 'bed.test/shared';
  const path = join(isShared ? '/shared' : '/disks', name);
  const directory = join(state, isShared ? '' : node, path);
  mkdirSync(directory, { recursive: true, mode: 0o755 });
  mkdirSync(join(directory, 'lost+found'), { recursive: true, mode: 0o700 });
  const nodes = isShared ? { operator: 'Exists' } : { operator: 'In', values: [node] };
  await api('POST', 'persistentvolumes', {
    metadata: { name, annotations: { 'pv.kubernetes.io/provisioned-by': provisioner, [DIRECTORY]: directory } },
    spec: {
      capacity: spec.resources.requests,
      accessModes: spec.accessModes,
      storageClassName: spec.storageClassName,
      persistentVolumeReclaimPolicy: 'Delete',
      claimRef: { namespace: metadata.namespace, name: metadata.name, uid: metadata.uid },
      local: { path },
      nodeAffinity: {
        required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', ...nodes }] }] },
      },
    },
  });
}

async function reclaim({ metadata, spec, status }) {
  const directory = metadata.annotations?.[DIRECTORY];
  if (status.phase !== 'Released' || spec.persistentVolumeReclaimPolicy !== 'Delete') return;
  if (directory === undefined || !join(directory).startsWith(`${state}/`)) return;
  rmSync(directory, { recursive: true, force: true });
  await api('DELETE', `persistentvolumes/${metadata.name}`);
}

for (;;) {
  try {
    for (const claim of (await api('GET', 'persistentvolumeclaims')).items) await provision(claim);
    for (const volume of (await api('GET', 'persistentvolumes')).items) await reclaim(volume);
  } catch (error) {
    console.error(error.message);
  }
  await sleep(1000);
}
