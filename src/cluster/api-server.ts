import { createPrivateKey, createPublicKey } from 'node:crypto';
import { type AllocationRanges, DEFAULT_RANGES } from '../api/core/service-allocation.ts';
import { ApiServer, type ApiServerOptions } from '../apiserver/server.ts';
import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/random.ts';
import type { AgentManager } from '../node/agent-manager.ts';
import { CRDS } from '../operations/crds/index.ts';
import type { MemoryStore } from '../store/memory-store.ts';
import type { Addresses } from './addresses.ts';
import type { ControllersOptions } from './controllers.ts';
import type { Credentials } from './credentials.ts';
import type { DataDirectory } from './data-directory.ts';
import { clusterKinds } from './ignored.ts';
import type { ClusterOptions } from './options.ts';
import { certify } from './pki/certificate.ts';
import type { ClusterNetwork } from './pod-network.ts';
import { processStats } from './process-stats.ts';

export const MASTERS = ['system:masters', 'system:authenticated'];

/** The dependencies shared by all components of a cluster. */
export interface Parts {
  readonly options: ClusterOptions;
  readonly directory: DataDirectory;
  readonly clock: Clock;
  readonly random: Random;
  readonly made: Credentials;
  readonly addresses: Addresses;
  /** The pod network, or null if the cluster runs no real pods. */
  readonly network: ClusterNetwork | null;
  /** Called with controller errors. */
  readonly onError?: (controller: string, key: string, error: unknown) => void;
  /** Receives progress messages. */
  readonly tell?: (text: string) => void;
}

/** Returns the ranges for cluster IPs and node ports. If there is a pod network, it supplies the cluster IP range. */
export function rangesOf(network: ClusterNetwork | null): AllocationRanges {
  return network === null ? DEFAULT_RANGES : { ...DEFAULT_RANGES, serviceCidr: network.serviceRange };
}

/** The API server's authentication settings: trusted tokens and client CA, and the service account signing key. */
export function identities(made: Credentials): Pick<ApiServerOptions, 'tokens' | 'clientAuthority' | 'tokenIssuer'> {
  return {
    tokens: { [made.administratorToken]: { name: 'kubernetes-admin', groups: ['system:masters'] } },
    clientAuthority: made.authority.certificate,
    tokenIssuer: {
      issuer: 'https://kubernetes.default.svc.cluster.local',
      privateKey: createPrivateKey(made.serviceAccounts.privateKey),
      publicKey: createPublicKey(made.serviceAccounts.publicKey),
      algorithm: 'ES256',
    },
  };
}

/** Returns the root CA and the signing functions that controllers need. */
export function signingKeys(
  made: Pick<Credentials, 'authority'>,
  random: Random,
  server: () => ApiServer,
): Pick<ControllersOptions, 'rootCa' | 'keys'> {
  return {
    rootCa: made.authority.certificate,
    keys: {
      signToken: (secret, account) => server().authentication.accounts!.signForSecret(secret, account),
      signCertificate: (request, terms) => certify(request, terms, made.authority, random.bytes(16)),
    },
  };
}

/** Creates a cluster's API server without starting it. */
export function makeServer(
  { options, clock, random, made, network, addresses, onError }: Parts,
  store: MemoryStore,
  port: number,
  nodes: AgentManager['directory'],
): ApiServer {
  return new ApiServer({
    defaultCrds: CRDS,
    store,
    kinds: clusterKinds(network === null ? 'pods are simulated' : network.pods.withoutRules),
    clock,
    random,
    gates: options.gates,
    nodes,
    ranges: rangesOf(network),
    advertised: { address: addresses.node, port },
    processStats: () => processStats(clock),
    onUnexpected: (error, request) => onError?.('apiserver', request, error),
    ...identities(made),
    ...(made.frontProxy && { proxyIdentity: made.frontProxy }),
  });
}
