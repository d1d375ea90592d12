import { CONFIG_MAPS, SECRETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Context } from '../base/context.ts';
import { referencesOf } from '../base/facts/references.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';

const decoded = (value: string): string => Buffer.from(value, 'base64').toString();

/**
 * The commands, variables, ConfigMaps and Secrets of a pod or workload, as one text in which to look for an address. It
 * has the Secrets' values, so never print it.
 */
export async function configurationOf(
  { client }: Pick<Context, 'client'>,
  namespace: string,
  object: KubeObject,
): Promise<string> {
  const { containers, initContainers } = object.spec.template?.spec ?? object.spec;
  const valuesOf = async (kind: 'ConfigMap' | 'Secret'): Promise<readonly string[]> => {
    const resource = { ...(kind === 'Secret' ? SECRETS : CONFIG_MAPS), namespace };
    const names = new Set(referencesOf(object).flatMap((each) => (each.kind === kind ? each.name : [])));
    const found = await Promise.all(
      [...names].map((name) => client.get<KubeObject>(resource, name).catch(nullIfMissing).catch(unlessForbidden)),
    );
    return found.flatMap((each) => Object.values<string>(each?.data ?? {}));
  };
  const values = [...(await valuesOf('ConfigMap')), ...(await valuesOf('Secret')).map(decoded)];
  return JSON.stringify([containers, initContainers, values]).replace(/\\[nrt]/g, ' ');
}
