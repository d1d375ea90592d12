// The password with which the standbys replicate. The operator may read no Secret, so it keeps only the verifier, on
// the Service that owns the Secret. A lost Secret is replaced by a new password.
import { sha256Hex } from '../../../base/hash.ts';
import { SECRETS, SERVICES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import type { Context } from '../../base/context.ts';
import type { StandbyPlace, StandbySetDriver } from '../../databases/standby-set-driver.ts';
import { nameOf } from '../../workload/objects.ts';

const VERIFIER_ANNOTATION = 'perdure.dev/standby-verifier';

export const verifierOn = (service: KubeObject | undefined): string | undefined =>
  service?.metadata.annotations?.[VERIFIER_ANNOTATION];

export const passwordFor = (verifier: string): StandbyPlace['password'] => ({
  name: `perdure-standby-${sha256Hex(verifier).slice(0, 10)}`,
  key: 'password',
});

function secretFor(service: KubeObject, verifier: string, password: string): KubeObject {
  const { name, key } = passwordFor(verifier);
  const { labels, uid } = service.metadata;
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Service', name: nameOf(service), uid }];
  const metadata = { name, labels, ownerReferences };
  return { apiVersion: 'v1', kind: 'Secret', metadata, immutable: true, stringData: { [key]: password } } as KubeObject;
}

/** Returns the verifier of a password whose Secret exists. `isInDoubt` checks that it still does. */
export async function provideLogin(
  { client, random }: Context,
  driver: StandbySetDriver,
  service: KubeObject,
  isInDoubt: boolean,
): Promise<string> {
  const { namespace = '', resourceVersion } = service.metadata;
  const secrets = { ...SECRETS, namespace };
  const exists = (verifier: string): Promise<boolean> =>
    client.create(secrets, secretFor(service, verifier, ''), { dryRun: true }).then(
      () => false,
      // A quota that is used up is checked first.
      (error: unknown) => isStatus(error, 'AlreadyExists') || isStatus(error, 'Forbidden') || Promise.reject(error),
    );
  const known = verifierOn(service);
  if (known !== undefined && (!isInDoubt || (await exists(known)))) return known;
  const { password, verifier } = driver.newLogin(random);
  await client.create(secrets, secretFor(service, verifier, password));
  const metadata = { resourceVersion, annotations: { [VERIFIER_ANNOTATION]: verifier } };
  await client.patch({ ...SERVICES, namespace }, nameOf(service), 'merge', { metadata });
  return verifier;
}
