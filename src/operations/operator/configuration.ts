import type { Client } from '../../client/client.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { OperationError } from '../base/context.ts';
import { nullIfMissing } from '../base/reads.ts';

/** The name of both webhook configurations in examples/operator/operator.yaml. */
export const WEBHOOK = 'perdure-operator';
const ADMISSION = { group: 'admissionregistration.k8s.io', version: 'v1' };
export const VALIDATING: ResourceId = { ...ADMISSION, resource: 'validatingwebhookconfigurations' };
export const MUTATING: ResourceId = { ...ADMISSION, resource: 'mutatingwebhookconfigurations' };
export const ONLY_OURS = { fieldSelector: `metadata.name=${WEBHOOK}` };

export interface ClientConfig {
  readonly url?: string;
  readonly service?: { readonly name: string; readonly namespace: string; readonly path?: string };
  readonly caBundle?: string;
}

export interface Webhook {
  readonly name: string;
  readonly clientConfig: ClientConfig;
  readonly namespaceSelector?: object;
  readonly failurePolicy?: string;
  readonly matchConditions?: readonly { readonly name: string; readonly expression: string }[];
}

export const webhooksOf = (configuration: KubeObject | null | undefined): readonly Webhook[] =>
  configuration?.webhooks ?? [];

export function readValidating(client: Client): Promise<KubeObject> {
  return client.get(VALIDATING, WEBHOOK).catch((error: unknown) => {
    if (!isStatus(error, 'NotFound')) throw error;
    throw new OperationError(
      `ValidatingWebhookConfiguration ${WEBHOOK} not found. Run "perdure operator install" first, or install the chart (docs/operator.md)`,
    );
  });
}

/** Null if it has been deleted. The other webhooks must then still get their keys. */
export const readMutating = (client: Client): Promise<KubeObject | null> =>
  client.get<KubeObject>(MUTATING, WEBHOOK).catch(nullIfMissing);

/** Lists the webhook configurations that do not exist. */
export async function missingConfigurations(client: Client): Promise<readonly string[]> {
  const missing: string[] = [];
  for (const [kind, resource] of Object.entries({ Validating: VALIDATING, Mutating: MUTATING })) {
    const configuration = await client.get(resource, WEBHOOK).catch(nullIfMissing);
    if (configuration === null) missing.push(`${kind}WebhookConfiguration ${WEBHOOK}`);
  }
  return missing;
}

/** Replaces the list of webhooks. Rejects with a Conflict if the configuration has changed since it was read. */
export function writeWebhooks(
  client: Client,
  resource: ResourceId,
  { metadata: { resourceVersion } }: KubeObject,
  webhooks: readonly Webhook[],
): Promise<KubeObject> {
  return client.patch(resource, WEBHOOK, 'merge', { metadata: { resourceVersion }, webhooks });
}
