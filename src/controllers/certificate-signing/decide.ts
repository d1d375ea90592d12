import type { GeneralName } from '@peculiar/asn1-x509';
import { parseTime } from '../../base/time.ts';
import { type CertificateRequest, NAME_TYPES } from '../../base/x509/certificate-request.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Condition } from '../framework/objects.ts';

export interface SigningRequest extends KubeObject {
  readonly spec: {
    readonly request: string;
    readonly signerName: string;
    readonly usages?: readonly string[];
    readonly expirationSeconds?: number;
    readonly username?: string;
    readonly uid?: string;
    readonly groups?: readonly string[];
    readonly extra?: Readonly<Record<string, readonly string[]>>;
  };
  readonly status?: {
    readonly certificate?: string;
    readonly conditions?: readonly (Condition & { readonly lastUpdateTime?: string | null })[];
  };
}

const KUBELET_CLIENT = 'kubernetes.io/kube-apiserver-client-kubelet';
const NODES = 'system:nodes';
const NODE = 'system:node:';
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const LONGEST_MS = 365 * 24 * HOUR_MS;
const SHORTEST_MS = 10 * MINUTE_MS;
/** Certificates are backdated by this much, to allow for clock skew on other hosts. */
const BACKDATE_MS = 5 * MINUTE_MS;

type Refusal = string | null;
type Check = (request: CertificateRequest, usages: readonly string[]) => Refusal;

const hasName = ({ names }: CertificateRequest, ...types: readonly (keyof GeneralName)[]): boolean =>
  names.some((name) => types.some((type) => name[type] !== undefined));

/**
 * Checks a CSR's key usages, which must include `purpose` (such as "client auth") and "digital signature". The only
 * other usage allowed is "key encipherment", which is optional because only RSA keys need it.
 */
function usagesMatch(usages: readonly string[], purpose: string): Refusal {
  const rest = new Set(usages);
  const complete = rest.delete(purpose) && rest.delete('digital signature');
  rest.delete('key encipherment');
  return complete && rest.size === 0 ? null : `usages did not match [digital signature key encipherment ${purpose}]`;
}

function ofNode({ commonName, organizations }: CertificateRequest): Refusal {
  if (organizations.length !== 1 || organizations[0] !== NODES) return `subject organization is not ${NODES}`;
  return commonName.startsWith(NODE) ? null : `subject common name does not begin with ${NODE}`;
}

function checkClient(_request: CertificateRequest, usages: readonly string[]): Refusal {
  const allowed = ['client auth', 'digital signature', 'key encipherment'];
  const other = usages.find((usage) => !allowed.includes(usage));
  if (other !== undefined) return `invalid usage for client certificate: ${other}`;
  return usages.includes('client auth') ? null : 'missing required usage for client certificate: client auth';
}

function checkKubeletClient(request: CertificateRequest, usages: readonly string[]): Refusal {
  const wrong = ofNode(request);
  if (wrong !== null) return wrong;
  if (hasName(request, NAME_TYPES.dns)) return 'DNS subjectAltNames are not allowed';
  if (hasName(request, NAME_TYPES.email)) return 'Email subjectAltNames are not allowed';
  if (hasName(request, NAME_TYPES.ip)) return 'IP subjectAltNames are not allowed';
  if (hasName(request, NAME_TYPES.uri)) return 'URI subjectAltNames are not allowed';
  return usagesMatch(usages, 'client auth');
}

function checkKubeletServing(request: CertificateRequest, usages: readonly string[]): Refusal {
  const wrong = ofNode(request);
  if (wrong !== null) return wrong;
  if (!hasName(request, NAME_TYPES.dns, NAME_TYPES.ip)) return 'DNS or IP subjectAltName is required';
  if (hasName(request, NAME_TYPES.email)) return 'Email subjectAltNames are not allowed';
  if (hasName(request, NAME_TYPES.uri)) return 'URI subjectAltNames are not allowed';
  return usagesMatch(usages, 'server auth');
}

/** The built-in signers and the check that each applies (certificates.k8s.io: "Kubernetes signers"). */
const SIGNERS: Readonly<Record<string, Check>> = {
  'kubernetes.io/kube-apiserver-client': checkClient,
  [KUBELET_CLIENT]: checkKubeletClient,
  'kubernetes.io/kubelet-serving': checkKubeletServing,
  'kubernetes.io/legacy-unknown': () => null,
};

const holds = ({ status }: SigningRequest, type: string): boolean =>
  (status?.conditions ?? []).some((condition) => condition.type === type && condition.status !== 'False');

/**
 * A rule for automatic approval. A CSR is approved if its requester may `create` this subresource of
 * certificatesigningrequests.
 */
export interface Recognition {
  readonly subresource: 'selfnodeclient' | 'nodeclient';
  readonly message: string;
}

export type Step =
  /** Approve if the requester has one of these permissions. The first match is used. */
  | { readonly kind: 'consider'; readonly recognitions: readonly Recognition[] }
  | { readonly kind: 'refuse'; readonly why: string }
  | { readonly kind: 'sign'; readonly notBeforeMs: number; readonly notAfterMs: number };

function recognitionsOf({ spec }: SigningRequest, request: CertificateRequest): readonly Recognition[] {
  if (spec.signerName !== KUBELET_CLIENT || checkKubeletClient(request, spec.usages ?? []) !== null) return [];
  const after = 'after SubjectAccessReview.';
  const any: Recognition = { subresource: 'nodeclient', message: `Auto approving kubelet client certificate ${after}` };
  if (spec.username !== request.commonName) return [any];
  return [{ subresource: 'selfnodeclient', message: `Auto approving self kubelet client certificate ${after}` }, any];
}

/**
 * Returns the next step for a CSR, or null if none is needed. Also returns null if another approver or signer is
 * responsible.
 */
export function nextStep(csr: SigningRequest, request: CertificateRequest, nowMs: number): Step | null {
  const { signerName, usages = [], expirationSeconds } = csr.spec;
  const check = Object.hasOwn(SIGNERS, signerName) ? SIGNERS[signerName] : undefined;
  if (check === undefined || (csr.status?.certificate ?? '') !== '') return null;
  if (holds(csr, 'Denied') || holds(csr, 'Failed')) return null;
  if (!holds(csr, 'Approved')) {
    const recognitions = recognitionsOf(csr, request);
    return recognitions.length === 0 ? null : { kind: 'consider', recognitions };
  }
  const why = check(request, usages);
  if (why !== null) return { kind: 'refuse', why };
  const requested = expirationSeconds === undefined ? LONGEST_MS : expirationSeconds * 1000;
  const lastsMs = Math.max(SHORTEST_MS, Math.min(requested, LONGEST_MS));
  return { kind: 'sign', notBeforeMs: nowMs - BACKDATE_MS, notAfterMs: nowMs + lastsMs };
}

/** When to delete a CSR: an hour after it was approved, denied or failed, otherwise a day after creation (upstream: csrcleaner). */
export function removalMs({ metadata, status }: SigningRequest): number {
  const decided = (status?.conditions ?? [])
    .filter(({ type }) => type === 'Approved' || type === 'Denied' || type === 'Failed')
    .map(({ lastUpdateTime }) => parseTime(lastUpdateTime ?? metadata.creationTimestamp ?? '') + HOUR_MS);
  return decided.length > 0 ? Math.min(...decided) : parseTime(metadata.creationTimestamp ?? '') + 24 * HOUR_MS;
}
