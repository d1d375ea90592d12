// Tells from a workload's manifests whether its pods can become replicas.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import { CONFIG_MAPS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { referencesOf } from '../../base/facts/references.ts';
import { commandLine, withoutComments } from '../../base/facts/settings.ts';
import { nullIfMissing, unlessForbidden } from '../../base/reads.ts';
import { FOLLOWS } from '../../databases/vocabulary.ts';
import type { Reads } from '../cached-reads.ts';

const SCRIPT_OR_CONFIGURATION = /[\w.-]+\.(sh|conf|cnf)\b/g;

/** False only if its commands, variables and ConfigMaps were all read, and none of them sets up a replica. */
export async function mayFollow(client: Reads, workload: KubeObject): Promise<boolean> {
  const { namespace = '' } = workload.metadata;
  const { containers, initContainers = [] } = (workload as unknown as StatefulSet).spec.template.spec;
  const all = [...containers, ...initContainers];
  const reads = referencesOf(workload)
    .filter(({ kind }) => kind === 'ConfigMap')
    .map(({ name }) =>
      client
        .get<KubeObject>({ ...CONFIG_MAPS, namespace }, name)
        .catch(nullIfMissing)
        .catch(unlessForbidden),
    );
  const configMaps = await Promise.all(reads);
  if (configMaps.includes(null)) return true;
  const entries = configMaps.flatMap((each) => Object.entries<string>(each?.data ?? {}));
  const isUnread = (file: string): boolean => !file.endsWith('entrypoint.sh') && !entries.some(([key]) => key === file);
  const texts = [
    ...all.map(commandLine),
    ...all.flatMap(({ lifecycle }) => lifecycle?.postStart?.exec?.command ?? []),
    ...all.flatMap(({ env = [] }) => env.map(({ name, value = '' }) => `${name}=${value}`)),
    ...entries.map(([key, text]) => `${key}=${withoutComments(text)}`),
  ];
  const files = all.flatMap((each) => commandLine(each).match(SCRIPT_OR_CONFIGURATION) ?? []);
  return texts.some((text) => FOLLOWS.test(text)) || files.some(isUnread);
}
