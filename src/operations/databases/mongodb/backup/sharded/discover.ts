// Asks the running pods which sharded cluster they belong to. Manifests cannot tell, because shards are added at run time.
import type { ClusterAccess } from '../../../cluster-backup.ts';
import { askAny, type Peer, type Session } from '../../../driver.ts';
import { shell } from '../../../shell/script.ts';
import { LOGIN, task } from '../../client.ts';
import { partsOf, refusal, setOf, type Topology } from './layout.ts';

const ROLE = shell([...LOGIN, 'echo "$cluster_role"; [ -n "$arguments" ]']);
const ROLE_MS = 10_000;
const TOPOLOGY = shell([...LOGIN, task('topology')]);

/** Reads the members' role from the server's options, without starting mongosh. Empty outside a sharded cluster. */
const roleOf = (session: Session, members: readonly Peer[]): Promise<string> =>
  askAny(members, async (member) => (await session.exec(member, ROLE, { timeoutMs: ROLE_MS })).trim());

export const isSharded = async (session: Session): Promise<boolean> =>
  /^(shardsvr|configsvr|mongos)$/.test(await roleOf(session, session.members));

interface Router extends Topology {
  readonly pod: string;
}

const setsOf = (router: Router): readonly string[] => [
  setOf(router.pod),
  ...partsOf(router).map(({ statefulSet }) => statefulSet),
];

/**
 * Finds the mongos routers of the sharded cluster that `access.set` belongs to. Returns one responding pod per router
 * StatefulSet.
 */
export async function findRouters(access: ClusterAccess): Promise<readonly [Router, ...Router[]]> {
  const session = await access.session();
  const routers: Router[] = [];
  const failures: string[] = [];
  const silent: string[] = [];
  for (const {
    metadata: { name = '' },
  } of [access.set, ...access.partners]) {
    const members = session.members.filter((each) => setOf(each.name) === name);
    const role = await roleOf(session, members).catch(() => null);
    if (role === null) silent.push(name);
    if (role !== 'mongos') continue;
    await askAny(members, async (member) =>
      routers.push({ pod: member.name, ...JSON.parse(await session.exec(member, TOPOLOGY)) }),
    ).catch(({ message }: Error) => failures.push(`the routers of sts/${name} cannot list the shards: ${message}`));
  }
  const { name = '' } = access.set.metadata;
  const own = routers.find((router) => setsOf(router).includes(name));
  for (const each of silent.filter((set) => !routers.flatMap(setsOf).includes(set)))
    failures.push(`no pod of sts/${each} responds, and it may run the routers`);
  if (own === undefined)
    throw refusal(
      failures.join('; ') ||
        `no StatefulSet in this namespace runs a mongos that knows the pods of sts/${name} by name`,
    );
  for (const failure of failures) access.harm('wrong-result', `${failure}. That StatefulSet is not saved`);
  return [own, ...routers.filter((each) => each !== own && each.id === own.id)];
}

export const findSets = async (access: ClusterAccess): Promise<readonly string[]> =>
  (await findRouters(access)).flatMap(setsOf);
