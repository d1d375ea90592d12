import type { Json } from '../../api/shared/json.ts';
import type { KubeObject } from '../../schema/object.ts';

const ENFORCE = 'kubernetes.io/enforce-mountable-secrets';
/** Matches the strings that Go's strconv.ParseBool reads as true. */
const TRUE = /^(1|t|T|true|True|TRUE)$/;
const CONTAINER_LISTS = {
  initContainers: 'init container',
  containers: 'container',
  ephemeralContainers: 'ephemeral container',
};

/**
 * Yields the name of each Secret that a pod references in a volume or environment variable. Each name comes with a
 * description of the reference, for error messages.
 */
function* secretUses(spec: Json): Generator<readonly [secret: string | undefined, use: string]> {
  for (const { secret } of spec.volumes ?? []) if (secret) yield [secret.secretName, 'volume with'];
  for (const [list, noun] of Object.entries(CONTAINER_LISTS)) {
    for (const { name, env = [], envFrom = [] } of spec[list] ?? []) {
      for (const variable of env) {
        const ref = variable.valueFrom?.secretKeyRef;
        if (ref) yield [ref.name, `${noun} ${name} with envVar ${variable.name} referencing`];
      }
      for (const { secretRef } of envFrom) {
        if (secretRef) yield [secretRef.name, `${noun} ${name} with envFrom referencing`];
      }
    }
  }
}

const namesOf = (references: readonly Json[] = []): Set<string> => new Set(references.map(({ name = '' }) => name));

/**
 * If the ServiceAccount enforces mountable secrets, checks that the pod uses only Secrets that the account lists.
 * Returns the error message, or null if the pod is allowed. Like upstream, ignores projected volumes.
 */
export function unlistedSecretProblem(spec: Json, account: KubeObject): string | null {
  if (!TRUE.test(account.metadata.annotations?.[ENFORCE] ?? '')) return null;
  const refusal = `is not allowed because service account ${account.metadata.name} does not reference that`;
  const mountable = namesOf(account.secrets as Json[] | undefined);
  for (const [secret = '', use] of secretUses(spec)) {
    if (!mountable.has(secret)) return `${use} secret.secretName="${secret}" ${refusal} secret`;
  }
  const pullable = namesOf(account.imagePullSecrets as Json[] | undefined);
  for (const [index, { name = '' }] of (spec.imagePullSecrets ?? []).entries()) {
    if (!pullable.has(name)) return `imagePullSecrets[${index}].name="${name}" ${refusal} imagePullSecret`;
  }
  return null;
}
