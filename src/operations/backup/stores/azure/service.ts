// Finds the storage account and its credentials, in the variables that the Azure CLI and SDKs use.
import type { Environment } from '../../../../client/http-proxy-url.ts';
import { OperationError } from '../../../base/context.ts';
import { INSTANCE_CREDENTIALS } from '../clouds.ts';
import { agentFor, endpointIn, withPublicCas } from '../connection.ts';
import { BlobServiceClient, StorageSharedKeyCredential } from '../libraries/azure-blob.ts';
import type { TokenCredential } from '../libraries/azure-identity.ts';

const SCOPE = 'https://storage.azure.com/.default';

/** `DefaultAzureCredential` is not used, because it probes the metadata service unasked. */
async function identityIn(env: Environment, ca: string | undefined): Promise<TokenCredential> {
  const library = await import('../libraries/azure-identity.ts');
  const { AZURE_TENANT_ID: tenantId = '', AZURE_CLIENT_ID: clientId = '' } = env;
  const { AZURE_CLIENT_SECRET: secret, AZURE_FEDERATED_TOKEN_FILE: tokenFilePath } = env;
  const authorityHost = endpointIn(env, 'AZURE_AUTHORITY_HOST') ?? 'https://login.microsoftonline.com';
  // Instance discovery would ask the public cloud about any other authority.
  const options = {
    authorityHost,
    disableInstanceDiscovery: true,
    agent: agentFor(authorityHost, withPublicCas(ca), env),
  };
  if (secret) return new library.ClientSecretCredential(tenantId, clientId, secret, options);
  if (tokenFilePath) return new library.WorkloadIdentityCredential({ ...options, tenantId, clientId, tokenFilePath });
  if (env[INSTANCE_CREDENTIALS] === 'true') return new library.ManagedIdentityCredential(clientId ? { clientId } : {});
  return new library.AzureCliCredential(tenantId ? { tenantId } : {});
}

async function signIn(address: string, env: Environment, ca: string | undefined): Promise<TokenCredential> {
  try {
    const credential = await identityIn(env, ca);
    await credential.getToken(SCOPE);
    return credential;
  } catch (error) {
    throw new OperationError(
      `no credentials found for ${address}: ${(error as Error).message}\nSet AZURE_STORAGE_KEY, use a workload identity, or run "az login". For a managed identity, set ${INSTANCE_CREDENTIALS}=true.`,
    );
  }
}

function urlInConnectionString(text: string): string {
  try {
    return BlobServiceClient.fromConnectionString(text).url;
  } catch (error) {
    throw new OperationError(`AZURE_STORAGE_CONNECTION_STRING is not valid: ${(error as Error).message}`);
  }
}

/** @throws OperationError if the account or its credentials are missing */
export async function blobService(
  address: string,
  env: Environment,
  ca: string | undefined,
  stallMs?: number,
): Promise<BlobServiceClient> {
  const { AZURE_STORAGE_CONNECTION_STRING: connection, AZURE_STORAGE_ACCOUNT: account = '' } = env;
  const { AZURE_STORAGE_KEY: key, AZURE_STORAGE_SAS_TOKEN: sas } = env;
  // The adapter retries, as for the other clouds.
  const optionsFor = (url: string) => ({ retryOptions: { maxTries: 1 }, agent: agentFor(url, ca, env, stallMs) });
  if (connection)
    return BlobServiceClient.fromConnectionString(connection, optionsFor(urlInConnectionString(connection)));
  if (!/^[a-z0-9]+$/.test(account))
    throw new OperationError(
      `${address} needs the name of its storage account. Set AZURE_STORAGE_ACCOUNT or AZURE_STORAGE_CONNECTION_STRING`,
    );
  const url = endpointIn(env, 'AZURE_STORAGE_SERVICE_ENDPOINT') ?? `https://${account}.blob.core.windows.net`;
  if (key) return new BlobServiceClient(url, new StorageSharedKeyCredential(account, key), optionsFor(url));
  if (sas) return new BlobServiceClient(`${url}?${sas.replace(/^\?/, '')}`, undefined, optionsFor(url));
  return new BlobServiceClient(url, await signIn(address, env, ca), optionsFor(url));
}
