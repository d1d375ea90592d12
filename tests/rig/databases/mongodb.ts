import { dirname, join } from 'node:path';
import { fromConda, fromNpm, provide } from '../images/releases.ts';
import type { Kube } from '../kubectl.ts';
import { imageOf } from '../trials/trial.ts';

function mongosh(release: string): string | null {
  const [installed, node] = [fromNpm(release, 'mongosh', '2026-12-10'), fromConda('nodejs=24', 'node')];
  const builder = join(import.meta.dirname, '../images/mongosh-snapshot.mjs');
  return (
    installed &&
    node &&
    provide(`${release}-snapshot`, 'mongosh', (prefix) => [[node, builder, dirname(dirname(installed)), prefix]])
  );
}

/** The programs of the official image: mongod, mongos, mongosh and the database tools. */
export const mongoPrograms = (version: string) => [
  fromConda(`mongodb=${version}`, 'mongod'),
  fromConda('mongo-tools', 'mongodump'),
  mongosh('mongosh@2.12.0'),
  fromConda('nodejs=24', 'node'),
];

/** `mongo:VERSION` with those programs. */
export function mongoImage(version: string) {
  const programs = mongoPrograms(version);
  if (programs.includes(null)) return null;
  return imageOf(`mongo:${version}`, programs[0], {
    path: programs.map((program) => dirname(program)),
    env: { MONGOSH_FORCE_DISABLE_TELEMETRY_FOR_TESTING: '1' },
  });
}

/** Evaluates a script as root, on the pod's own server or the primary of a replica set, and returns its value. */
export async function evaluate(kube: Kube, pod: string, script: string, host = '127.0.0.1') {
  const login = `db.auth('root', process.env.MONGO_INITDB_ROOT_PASSWORD); db.getMongo().setReadPref('primaryPreferred')`;
  const command = [
    'env',
    'HOME=/tmp',
    'mongosh',
    '--quiet',
    '--json=relaxed',
    `--host=${host}`,
    'admin',
    '--eval',
    login,
    '--eval',
    script,
  ];
  return JSON.parse(await kube.ok(['exec', pod, '--', ...command], { timeoutMs: 300_000 }));
}
