// Makes the shared access signatures (SAS) with which a pod reads or writes one blob.
import type { Clock } from '../../../../base/clock.ts';
import type { ObjectId } from '../bucket.ts';
import {
  BlobSASPermissions,
  type BlobServiceClient,
  generateBlobSASQueryParameters,
  StorageSharedKeyCredential,
  type UserDelegationKey,
} from '../libraries/azure-blob.ts';
import type { Call } from '../retries.ts';

/** Each request is signed just before it is sent, so this only has to cover the difference between the clocks. */
const VALID_MS = 20 * 60_000;
const KEY_VALID_MS = 2 * 3_600_000;
/** It also selects the API version of the pod's requests. This one has blob versions and large blocks. */
const SAS_VERSION = '2020-12-06';

export type SignUrl = (object: ObjectId, permission: 'r' | 'w') => Promise<string>;

export function urlSigner(
  service: BlobServiceClient,
  containerName: string,
  account: string,
  clock: Clock,
  call: Call,
): SignUrl {
  const { credential } = service;
  let delegation: UserDelegationKey | undefined;
  const delegationKey = async (now: number): Promise<UserDelegationKey> => {
    if (!('getToken' in credential))
      throw new Error('a SAS token cannot be narrowed to one blob for a pod. Use an identity or the account key');
    if (delegation === undefined || Number(delegation.signedExpiresOn) < now + VALID_MS)
      delegation = await call('', () =>
        service.getUserDelegationKey(new Date(now - VALID_MS), new Date(now + KEY_VALID_MS)),
      );
    return delegation;
  };
  return async ({ key, version }, permission) => {
    const now = clock.now();
    const values = {
      version: SAS_VERSION,
      containerName,
      blobName: key,
      ...(version && { versionId: version }),
      permissions: BlobSASPermissions.parse(permission),
      // An account's expiration policy requires a start. It is in the past, because clocks differ.
      startsOn: new Date(now - VALID_MS),
      expiresOn: new Date(now + VALID_MS),
    };
    const sas =
      credential instanceof StorageSharedKeyCredential
        ? generateBlobSASQueryParameters(values, credential)
        : generateBlobSASQueryParameters(values, await delegationKey(now), account);
    const { url } = service.getContainerClient(containerName).getBlobClient(key);
    return `${url}?${sas}${version ? `&versionid=${encodeURIComponent(version)}` : ''}`;
  };
}
