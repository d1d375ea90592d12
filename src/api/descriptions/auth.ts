import { CONDITION, type Texts } from './texts.ts';

const USER = {
  username: 'Name of the user.',
  uid: 'ID of the user.',
  groups: 'Groups of the user.',
  extra: 'Additional attributes of the user.',
};
const RESOURCE = 'Access to a resource. Either this or nonResourceAttributes.';
const NON_RESOURCE = 'Access to a non-resource URL.';
const ANSWER = 'Result, set by the server.';

export const AUTHENTICATION: Texts = {
  prefix: 'io.k8s.api.authentication.v1',
  texts: {
    SelfSubjectReview: { '': 'Returns the identity of the caller (`kubectl auth whoami`).', status: ANSWER },
    SelfSubjectReviewStatus: { userInfo: 'Identity of the caller.' },
    UserInfo: USER,
    TokenReview: { '': 'Checks whether a token is valid.', spec: 'The token.', status: ANSWER },
    TokenReviewSpec: {
      token: 'The token.',
      audiences: 'Audiences that the token must be valid for. Default: the API server.',
    },
    TokenReviewStatus: {
      authenticated: 'Whether the token is valid.',
      user: 'User that the token belongs to.',
      audiences: 'Audiences that the token is valid for.',
      error: 'Why authentication failed.',
    },
    TokenRequest: {
      '': 'Requests a token for a service account, at serviceaccounts/NAME/token.',
      spec: 'Parameters of the token.',
      status: ANSWER,
    },
    TokenRequestSpec: {
      audiences: 'Intended audiences of the token. Default: the API server.',
      expirationSeconds: 'Lifetime in seconds; at least 600, default 3600.',
      boundObjectRef: 'A Pod, Secret or Node whose deletion invalidates the token.',
    },
    BoundObjectReference: {
      kind: '`Pod`, `Secret` or `Node`.',
      apiVersion: 'Version of the referenced object.',
      name: 'Name of the referenced object.',
      uid: 'UID of the referenced object.',
    },
    TokenRequestStatus: { token: 'The token.', expirationTimestamp: 'When the token expires.' },
  },
};

export const AUTHORIZATION: Texts = {
  prefix: 'io.k8s.api.authorization.v1',
  texts: {
    SubjectAccessReview: {
      '': 'Checks whether a user or group may perform an action.',
      spec: 'The subject and the action.',
      status: ANSWER,
    },
    LocalSubjectAccessReview: {
      '': 'Checks whether a user or group may perform an action in one namespace.',
      spec: 'The subject and the action.',
      status: ANSWER,
    },
    SelfSubjectAccessReview: {
      '': 'Checks whether the caller may perform an action (`kubectl auth can-i`).',
      spec: 'The action.',
      status: ANSWER,
    },
    SelfSubjectRulesReview: {
      '': 'Lists the permissions of the caller in a namespace (`kubectl auth can-i --list`).',
      spec: 'The namespace to evaluate.',
      status: ANSWER,
    },
    SubjectAccessReviewSpec: {
      resourceAttributes: RESOURCE,
      nonResourceAttributes: NON_RESOURCE,
      user: 'The user.',
      groups: 'The groups of the user.',
      extra: 'Additional attributes of the user.',
      uid: 'ID of the user.',
    },
    SelfSubjectAccessReviewSpec: { resourceAttributes: RESOURCE, nonResourceAttributes: NON_RESOURCE },
    SelfSubjectRulesReviewSpec: { namespace: 'The namespace.' },
    ResourceAttributes: {
      namespace: 'The namespace. Empty: all, or a cluster-scoped kind.',
      verb: 'The verb, such as `get`; `*` for all.',
      group: 'The group; `*` for all.',
      version: 'The version; `*` for all.',
      resource: 'The resource; `*` for all.',
      subresource: 'The subresource. Empty: none.',
      name: 'Name of the object. Empty: all.',
      fieldSelector: 'Only objects with these fields.',
      labelSelector: 'Only objects with these labels.',
    },
    FieldSelectorAttributes: {
      rawSelector: 'The selector as text.',
      requirements: 'The selector as parsed requirements, instead of rawSelector.',
    },
    LabelSelectorAttributes: {
      rawSelector: 'The selector as text.',
      requirements: 'The selector as parsed requirements, instead of rawSelector.',
    },
    NonResourceAttributes: { path: 'The path.', verb: 'The verb, such as `get`.' },
    SubjectAccessReviewStatus: {
      allowed: 'Whether it is allowed.',
      denied: 'True: explicitly denied. If both denied and allowed are false, no authorizer allowed the action.',
      reason: 'Reason for the decision.',
      evaluationError: 'Error that occurred during the authorization check.',
    },
    SubjectRulesReviewStatus: {
      resourceRules: 'Permitted actions on resources.',
      nonResourceRules: 'Permitted actions on non-resource URLs.',
      incomplete: 'True: the list may be incomplete.',
      evaluationError: 'Error that occurred during the authorization check.',
    },
    ResourceRule: {
      verbs: 'The verbs.',
      apiGroups: 'The groups.',
      resources: 'The resources.',
      resourceNames: 'Only objects of these names. Empty: all.',
    },
    NonResourceRule: { verbs: 'The verbs.', nonResourceURLs: 'The paths.' },
  },
};

export const CERTIFICATES: Texts = {
  prefix: 'io.k8s.api.certificates.v1',
  texts: {
    CertificateSigningRequest: {
      '': 'A request for a certificate. Once it is approved (`kubectl certificate approve`), a signer issues the certificate. Perdure signs for kube-apiserver-client, kube-apiserver-client-kubelet, kubelet-serving and legacy-unknown under kubernetes.io/.',
      spec: 'The certificate request. Cannot be changed.',
      status: 'Approval state and the issued certificate.',
    },
    CertificateSigningRequestSpec: {
      request: 'The request, PEM in base64.',
      signerName: 'Requested signer, such as `kubernetes.io/kube-apiserver-client`.',
      expirationSeconds: 'Requested lifetime in seconds; at least 600.',
      usages: 'Requested key usages, such as `client auth`.',
      username: 'Name of the requester; set by the server.',
      uid: 'ID of the requester; set by the server.',
      groups: 'Groups of the requester; set by the server.',
      extra: 'Additional attributes of the requester; set by the server.',
    },
    CertificateSigningRequestStatus: {
      conditions: 'Approved, Denied or Failed.',
      certificate: 'The certificate, PEM in base64.',
    },
    CertificateSigningRequestCondition: { ...CONDITION, lastUpdateTime: 'When the condition was last written.' },
  },
};
