import { dirname } from 'node:path';
import type { Kube } from '../../e2e/support/kubectl.ts';
import { fromConda, fromNpm, KEPT } from './releases.ts';
import { imageOf } from './trial.ts';

/** `mongo:VERSION` with the programs of the official image: mongod, mongos, mongosh and the database tools. */
export function mongoImage(version: string) {
  const programs = [
    fromConda(`mongodb=${version}`, 'mongod'),
    fromConda('mongo-tools', 'mongodump'),
    fromNpm('mongosh@2.12.0', 'mongosh'),
    process.execPath,
  ];
  if (programs.includes(null)) return null;
  return imageOf(`mongo:${version}`, programs[0], {
    path: programs.map((program) => dirname(program)),
    expose: [KEPT, dirname(process.execPath)],
    env: { MONGOSH_FORCE_DISABLE_TELEMETRY_FOR_TESTING: '1' },
  });
}

/** Evaluates a script as root, on the pod's own server, and returns its value. */
export async function evaluate(kube: Kube, pod: string, script: string) {
  const login = `db.auth('root', process.env.MONGO_INITDB_ROOT_PASSWORD); db.getMongo().setReadPref('primaryPreferred')`;
  const command = [
    'env',
    'HOME=/tmp',
    'mongosh',
    '--quiet',
    '--json=relaxed',
    'admin',
    '--eval',
    login,
    '--eval',
    script,
  ];
  return JSON.parse(await kube.ok(['exec', pod, '--', ...command], { timeoutMs: 300_000 }));
}
