import { SERVICES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { SecretKey } from '../../accounts/sources.ts';
import { referencesOf } from '../../base/facts/references.ts';
import type { SetFacts } from '../../base/facts/set-facts.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { isServiceOf } from '../../workload/references.ts';
import type { Run } from '../change.ts';

const LOCAL = ['', 'localhost', '127.0.0.1', '[::1]'];

/** The host names and addresses that are known to lead to the database. Names end before the cluster domain. */
export async function hostsOf(
  { context, options: { namespace } }: Run,
  sets: readonly SetFacts[],
  secret: SecretKey,
): Promise<readonly string[]> {
  const { items = [] } =
    (await context.client.list<KubeObject>({ ...SERVICES, namespace }).catch(unlessForbidden)) ?? {};
  return sets.flatMap(({ set, members }) => {
    const pods = members.flatMap(({ pod }) => pod ?? []);
    // Without its owner, a Service of the DataPolicy counts too.
    const services = items.filter((each) =>
      isServiceOf(set, pods, { ...each, metadata: { ...each.metadata, ownerReferences: [] } }),
    );
    const { serviceName } = set.spec;
    const names = [
      ...services.map(({ metadata }) => metadata.name),
      ...(serviceName ? [serviceName, ...members.map(({ name }) => `${name}.${serviceName}`)] : []),
    ];
    const addresses = services.flatMap(({ spec, status }) => [
      spec.clusterIP,
      ...(spec.externalIPs ?? []),
      ...(status?.loadBalancer?.ingress ?? []).flatMap(
        ({ ip, hostname }: Record<string, string>) => ip ?? hostname ?? [],
      ),
    ]);
    // A loopback address is the database only for its own pods, which may read more of the Secret than the password.
    const readsMore = referencesOf(set).some(
      ({ kind, name, key }) => kind === 'Secret' && name === secret.name && key !== secret.key,
    );
    return [
      ...names.flatMap((name) => [`${name}`, `${name}.${namespace}`, `${name}.${namespace}.svc`]),
      ...addresses,
      ...(readsMore ? LOCAL : []),
    ];
  });
}
