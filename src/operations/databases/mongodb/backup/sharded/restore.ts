// Restores a sharded cluster: sets up an empty cluster, then loads the dump through a router. The dump contains no host
// names from the original cluster.

import { listed } from '../../../../base/text.ts';
import type { Command } from '../../../backup-profile.ts';
import { type CountRow, JoinedOtherCluster, type RestoreAccess } from '../../../cluster-backup.ts';
import { DUMP_FILE, type Index, isAmong, podOf, setOf } from './layout.ts';
import { ADD_SHARDS, COUNT, INITIATE, LOAD } from './programs.ts';

type Access = RestoreAccess<Index>;

interface Initiated {
  readonly hosts: readonly string[];
  readonly primary: string;
}

/**
 * How long to wait for each set-up step. A router may crash until its config servers are set up, so this timeout must
 * outlast the kubelet's restart back-off.
 */
const START_MS = 10 * 60_000;

export const isRouter = ({ routers }: Index, member: string): boolean => routers.includes(setOf(member));
const routerOf = ({ index, members }: Access): string => members.find((member) => isRouter(index, member))!;

/** Repeats a command until it succeeds, and returns the JSON value that it printed. */
async function persist<T>(access: Access, goal: string, pod: string, command: Command, request: object): Promise<T> {
  let printed = '';
  access.progress(`waiting until ${goal}`);
  const attempt = async (): Promise<boolean> => {
    printed = await access.text(pod, command, { request: JSON.stringify(request) });
    return printed !== '';
  };
  await access.until(goal, attempt, START_MS);
  return JSON.parse(printed);
}

async function initiate(access: Access, { statefulSet, replicaSet, shard, needsUser }: Index['parts'][number]) {
  const { metadata, spec } = [access.set, ...access.partners].find((each) => each.metadata.name === statefulSet)!;
  const pods = access.members.filter((member) => setOf(member) === statefulSet);
  const own = pods.map((pod) => `${pod}.${spec.serviceName}.${metadata.namespace}.svc`);
  const request = { name: replicaSet, hosts: own, isConfig: shard === null };
  const { hosts, primary } = await persist<Initiated>(
    access,
    `${replicaSet} has a primary`,
    pods[0]!,
    INITIATE,
    request,
  );
  const stranger = hosts.find((host) => !isAmong(host, own));
  if (stranger !== undefined)
    throw new JoinedOtherCluster(`${pods[0]} is in a replica set with ${stranger}, which is not a restored pod`);
  if (needsUser) await persist(access, `${replicaSet} has a user`, podOf(primary), INITIATE, { ...request, needsUser });
  return { name: shard, address: `${replicaSet}/${hosts.join()}`, primary };
}

export async function restore(access: Access): Promise<void> {
  const { parts, clusterId: sourceId, compatibility, logsIn, expiring = [] } = access.index;
  const [config, ...shards] = await Promise.all(parts.map((part) => initiate(access, part)));
  const router = routerOf(access);
  const request = { shards, configServer: config!.primary, sourceId, compatibility, logsIn };
  if (!(await persist<boolean>(access, `${router} has the shards`, router, ADD_SHARDS, request)))
    throw new JoinedOtherCluster(
      `${router} is not connected to the restored config servers, so nothing was loaded. Check its --configdb`,
    );
  if (expiring.length > 0)
    access.note(
      `documents in ${listed(expiring)} expire as they would have in the source, so those counts are not compared. To keep them, set the shards' parameter ttlMonitorEnabled to false before a restore`,
    );
  access.progress('loading the collections');
  await access.feed(DUMP_FILE, router, LOAD, { request: JSON.stringify(request) });
  // The other routers may have crashed before the config servers were set up, and may not have restarted yet. Wait for
  // them, because the restore's next step would otherwise report a crash loop.
  const areReady = async (): Promise<boolean> =>
    (await access.session()).members.filter(({ ready }) => ready).length >= access.members.length;
  await access.until('all pods are Ready', areReady, START_MS);
}

export const count = async (access: Access, checksums: boolean): Promise<readonly CountRow[]> =>
  JSON.parse(await access.text(routerOf(access), COUNT, { request: JSON.stringify({ checksums }) }));
