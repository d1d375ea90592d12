import { spawnSync } from 'node:child_process';
import { chownSync, existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fromConda, fromNpm, KEPT } from '../images/releases.ts';
import type { Kube } from '../kubectl.ts';
import { imageOf } from '../trials/trial.ts';

/** The programs of the official image: mongod, mongos, mongosh and the database tools. */
export const mongoPrograms = (version: string) => [
  fromConda(`mongodb=${version}`, 'mongod'),
  fromConda('mongo-tools', 'mongodump'),
  fromNpm('mongosh@2.12.0', 'mongosh', '2026-12-10'),
  fromConda('nodejs=24', 'node'),
];

/** Filled once, so that no pod starts with an empty cache. Node.js keeps one for each user; 999 is the example's. */
function compileCache([, , mongosh, node]: readonly string[]): string {
  if (process.getuid() !== 0) return '/tmp/node-cache';
  const cache = join(KEPT, 'mongosh-cache');
  if (existsSync(cache)) return cache;
  mkdirSync(cache);
  chownSync(cache, 999, 999);
  const env = { HOME: '/dev/null', MONGOSH_FORCE_DISABLE_TELEMETRY_FOR_TESTING: '1', NODE_COMPILE_CACHE: cache };
  for (const uid of [0, 999]) spawnSync(node, [mongosh, '--nodb', '--eval', '1'], { uid, env });
  return cache;
}

/** `mongo:VERSION` with those programs. */
export function mongoImage(version: string) {
  const programs = mongoPrograms(version);
  if (programs.includes(null)) return null;
  return imageOf(`mongo:${version}`, programs[0], {
    path: programs.map((program) => dirname(program)),
    // The official build of mongosh starts from a snapshot. The compile cache makes up for a part of that.
    env: { MONGOSH_FORCE_DISABLE_TELEMETRY_FOR_TESTING: '1', NODE_COMPILE_CACHE: compileCache(programs) },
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
