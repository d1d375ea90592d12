import { deepEqual } from '../../base/json.ts';
import { parseCertificateRequest } from '../../base/x509/certificate-request.ts';
import { forbidden } from '../../schema/status.ts';
import { MASTERS } from '../authorization/rbac.ts';
import type { AdmissionPlugin, Attributes } from './plugin.ts';

const GROUP = 'certificates.k8s.io';
const CLIENT = 'kubernetes.io/kube-apiserver-client';

/**
 * Whether the user is authorized for `verb` on a signer. The permission may name the signer exactly or cover the
 * signer's whole domain (`example.com/*`).
 */
function mayUse({ core, user }: Attributes, verb: 'approve' | 'sign', signer: string): boolean {
  return [signer, `${signer.split('/', 1)[0]}/*`].some(
    (name) =>
      core.rbac.authorize({
        user,
        verb,
        resourceRequest: true,
        group: GROUP,
        resource: 'signers',
        subresource: '',
        namespace: '',
        name,
        path: '',
      }).allowed,
  );
}

function refuse({ kind, object }: Attributes, why: string): never {
  throw forbidden(kind.subject, object?.metadata.name ?? '', why);
}

/**
 * Restricts requesting, approving and signing certificates. Combines upstream's CertificateSubjectRestriction, CertificateApproval and
 * CertificateSigning plugins.
 */
export const certificateSigners: AdmissionPlugin = {
  name: 'CertificateSigners',
  resources: ['certificatesigningrequests', 'certificatesigningrequests/approval', 'certificatesigningrequests/status'],
  operations: ['CREATE', 'UPDATE'],
  validate(attributes) {
    const { operation, subresource, object, old } = attributes;
    const signer: string = object?.spec?.signerName ?? '';
    if (operation === 'CREATE') {
      if (signer !== CLIENT) return;
      const { organizations } = parseCertificateRequest(Buffer.from(object!.spec.request, 'base64').toString('latin1'));
      if (organizations.includes(MASTERS))
        refuse(attributes, `use of ${CLIENT} signer with ${MASTERS} group is not allowed`);
    } else if (subresource === 'approval') {
      if (!mayUse(attributes, 'approve', signer))
        refuse(attributes, `user not permitted to approve requests with signerName ${JSON.stringify(signer)}`);
    } else if (
      subresource === 'status' &&
      !deepEqual(object?.status, old?.status) &&
      !mayUse(attributes, 'sign', signer)
    ) {
      refuse(attributes, `user not permitted to sign requests with signerName ${JSON.stringify(signer)}`);
    }
  },
};
