import { parseTime } from '../../base/time.ts';
import type { Client } from '../../client/client.ts';
import { CONFIG_MAPS, SECRETS, SERVICE_ACCOUNTS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { referencesOf } from '../base/facts/references.ts';
import type { Observed, Referenced } from '../base/observed.ts';
import { listed } from '../base/text.ts';
import { readErrorText } from './observe.ts';

const RESOURCES = { Secret: SECRETS, ConfigMap: CONFIG_MAPS, ServiceAccount: SERVICE_ACCOUNTS };
const AT_ONCE = 20;

/**
 * Returns when the object's data was last written, which is used to warn about changes made after a pod started.
 * Undefined for a TLS Secret, because certificates are meant to be renewed while pods run.
 */
function writtenAt({ metadata, type }: KubeObject): number | undefined {
  if (type === 'kubernetes.io/tls') return undefined;
  const writes = (metadata.managedFields ?? []).filter(({ fieldsV1 }) =>
    Object.keys(fieldsV1 ?? {}).some((field) => /^f:(d|stringD|binaryD)ata$/.test(field)),
  );
  return Math.max(
    ...[metadata.creationTimestamp, ...writes.map(({ time }) => time)].map((time) => parseTime(time) || 0),
  );
}

/**
 * Reads the Secrets, ConfigMaps and ServiceAccounts that these pods and workloads refer to. The values of Secrets are
 * kept only so that they can be masked in quoted logs and messages.
 */
export async function readReferences(
  client: Client,
  objects: readonly KubeObject[],
): Promise<Pick<Observed, 'referenced' | 'secretValues' | 'unseen'>> {
  const all = objects.flatMap((object) =>
    referencesOf(object).map(({ kind, name }) => ({ kind, namespace: object.metadata.namespace ?? '', name })),
  );
  const wanted = [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
  const referenced: Referenced[] = [];
  const secretValues: string[] = [];
  const failures: { kind: string; name: string; error: string }[] = [];
  const read = async ({ kind, namespace, name }: (typeof all)[number]): Promise<void> => {
    try {
      const object = await client.get({ ...RESOURCES[kind], namespace }, name);
      const data: Record<string, string> = { ...object.binaryData, ...object.data };
      if (kind === 'Secret')
        secretValues.push(...Object.values(data).map((value) => Buffer.from(value, 'base64').toString()));
      referenced.push({
        kind,
        namespace,
        name,
        keys: Object.keys(data),
        writtenAt: kind === 'ServiceAccount' ? undefined : writtenAt(object),
      });
    } catch (error) {
      if (isStatus(error, 'NotFound')) referenced.push({ kind, namespace, name, keys: null });
      else failures.push({ kind, name, error: readErrorText(error, RESOURCES[kind].resource) });
    }
  };
  while (wanted.length > 0) await Promise.all(wanted.splice(0, AT_ONCE).map(read));
  const secret = failures.find(({ kind }) => kind === 'Secret');
  const unread = failures.map(({ kind, name }) => `${kind} ${name}`).sort();
  return {
    referenced,
    secretValues,
    unseen: {
      ...(secret && { secretValues: secret.error }),
      ...(unread.length > 0 && { referenced: `${listed(unread)}: ${failures[0]?.error}` }),
    },
  };
}
