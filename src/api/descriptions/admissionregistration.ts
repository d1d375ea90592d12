import { CLIENT_CONFIG, SERVICE_REFERENCE } from './apiextensions.ts';
import { CONDITION, type Texts } from './texts.ts';

const FAILURE_POLICY =
  'When it cannot be evaluated or reached: `Fail` (default) rejects the request, `Ignore` admits it.';
const MATCH_POLICY =
  '`Equivalent` (default): also matches requests for the same resource through another version or group. `Exact`: matches only the listed ones.';
const RULES = {
  operations: '`CREATE`, `UPDATE`, `DELETE`, `CONNECT`, or `*`.',
  apiGroups: 'Groups; `""` is the core group, `*` all.',
  apiVersions: 'Versions; `*` for all.',
  resources: 'Resources, also `pods/status`, `*`, `*/*`.',
  scope: '`Namespaced`, `Cluster` or `*` (default).',
};
const NAMESPACES = 'Only objects of namespaces with these labels. Default: all.';
const OBJECTS = 'Only objects with these labels. Default: all.';
const CONDITIONS = 'CEL conditions that must all be true for it to be invoked.';
const VARIABLES = 'Named expressions that others can use as `variables.NAME`.';
const PARAM_KIND = 'Kind of the parameters it takes. Default: none.';
const WEBHOOK = {
  name: 'Fully qualified name, such as `check.example.com`.',
  clientConfig: 'How to connect to the webhook.',
  rules: 'Requests to match.',
  failurePolicy: FAILURE_POLICY,
  matchPolicy: MATCH_POLICY,
  namespaceSelector: NAMESPACES,
  objectSelector: OBJECTS,
  sideEffects: '`None`, or `NoneOnDryRun`: whether the webhook has side effects.',
  timeoutSeconds: 'Timeout in seconds; 1 to 30, default 10.',
  admissionReviewVersions: 'Versions of AdmissionReview that the webhook supports, in order of preference.',
  matchConditions: CONDITIONS,
};
const REINVOCATION = '`Never` (default), or `IfNeeded`: invoked again if later admission steps changed the object.';
const BINDING = {
  policyName: 'The policy.',
  paramRef: 'Its parameters.',
  matchResources: 'Further restricts the resources that the policy applies to.',
};

export const ADMISSION_REGISTRATION: Texts = {
  prefix: 'io.k8s.api.admissionregistration.v1',
  texts: {
    ValidatingWebhookConfiguration: { '': 'Webhooks that may reject requests.', webhooks: 'The webhooks.' },
    ValidatingWebhook: WEBHOOK,
    MutatingWebhookConfiguration: {
      '': 'Webhooks that may change objects.',
      webhooks: 'The webhooks, called in order.',
    },
    MutatingWebhook: { ...WEBHOOK, reinvocationPolicy: REINVOCATION },
    WebhookClientConfig: CLIENT_CONFIG,
    ServiceReference: SERVICE_REFERENCE,
    RuleWithOperations: RULES,
    NamedRuleWithOperations: { ...RULES, resourceNames: 'Only objects of these names.' },
    MatchCondition: { name: 'Name of the condition.', expression: 'CEL expression.' },
    MatchResources: {
      namespaceSelector: NAMESPACES,
      objectSelector: OBJECTS,
      resourceRules: 'Requests to match; any one rule is enough.',
      excludeResourceRules: 'Requests to exclude.',
      matchPolicy: MATCH_POLICY,
    },
    ParamKind: { apiVersion: 'Group and version of the referenced object.', kind: 'Its kind.' },
    ParamRef: {
      name: 'Object by name. Either this or selector.',
      namespace: 'Its namespace. Default: that of the request.',
      selector: 'Objects by labels.',
      parameterNotFoundAction: 'Action if no parameter object is found: `Allow` or `Deny`.',
    },
    Variable: { name: 'Name of the variable.', expression: 'CEL expression.' },
    ValidatingAdmissionPolicy: {
      '': 'Rules in CEL that requests must satisfy. It takes effect through a binding.',
      spec: 'The rules.',
      status: 'Results of checking the rules.',
    },
    ValidatingAdmissionPolicySpec: {
      paramKind: PARAM_KIND,
      matchConstraints: 'Requests to match.',
      validations: 'The rules.',
      failurePolicy: FAILURE_POLICY,
      auditAnnotations: 'Annotations added to the audit event.',
      matchConditions: CONDITIONS,
      variables: VARIABLES,
    },
    Validation: {
      expression: 'CEL expression that must be true.',
      message: 'Message returned when the expression is false.',
      reason: 'Reason for the rejection: Unauthorized, Forbidden, Invalid, RequestEntityTooLarge.',
      messageExpression: 'CEL expression that produces the message; takes precedence over message.',
    },
    AuditAnnotation: { key: 'Key of the annotation.', valueExpression: 'CEL expression for its value.' },
    ValidatingAdmissionPolicyStatus: {
      observedGeneration: 'metadata.generation this status was computed from.',
      typeChecking: 'Type errors in expressions.',
      conditions: 'Conditions set by controllers.',
    },
    TypeChecking: { expressionWarnings: 'The type-checking warnings.' },
    ExpressionWarning: { fieldRef: 'Path of the expression.', warning: 'Description of the error.' },
    ValidatingAdmissionPolicyBinding: {
      '': 'Binds a ValidatingAdmissionPolicy to resources.',
      spec: 'The policy and the resources that it applies to.',
    },
    ValidatingAdmissionPolicyBindingSpec: {
      ...BINDING,
      validationActions: 'Actions when validation fails: `Deny`, `Warn`, `Audit`.',
    },
    MutatingAdmissionPolicy: {
      '': 'Changes objects by CEL expressions. It takes effect through a binding.',
      spec: 'The changes.',
    },
    MutatingAdmissionPolicySpec: {
      paramKind: PARAM_KIND,
      matchConstraints: 'Requests to match.',
      variables: VARIABLES,
      mutations: 'The changes, in order.',
      failurePolicy: FAILURE_POLICY,
      matchConditions: CONDITIONS,
      reinvocationPolicy: REINVOCATION,
    },
    Mutation: {
      patchType: '`ApplyConfiguration` or `JSONPatch`; the field of that name is set.',
      applyConfiguration: 'Fields to apply, as by server-side apply.',
      jsonPatch: 'A JSON patch.',
    },
    ApplyConfiguration: { expression: 'CEL expression that produces the object to apply.' },
    JSONPatch: { expression: 'CEL expression that produces the list of operations.' },
    MutatingAdmissionPolicyBinding: {
      '': 'Binds a MutatingAdmissionPolicy to resources.',
      spec: 'The policy and the resources that it applies to.',
    },
    MutatingAdmissionPolicyBindingSpec: BINDING,
  },
};

export const API_REGISTRATION: Texts = {
  prefix: 'io.k8s.kube-aggregator.pkg.apis.apiregistration.v1',
  texts: {
    APIService: {
      '': 'A group-version of the API and the server that provides it. If it names a Service, requests for the group-version are proxied to that Service.',
      spec: 'Location of the API server.',
      status: 'Whether it can be reached.',
    },
    APIServiceSpec: {
      service: 'Service of the server. Empty: served locally.',
      group: 'The group.',
      version: 'The version.',
      insecureSkipTLSVerify: 'True: the certificate of the server is not checked. Default false.',
      caBundle: 'CA bundle used to verify the server certificate.',
      groupPriorityMinimum: 'Priority of the group among groups; higher values sort first.',
      versionPriority: 'Priority of the version within the group; higher values sort first.',
    },
    ServiceReference: {
      namespace: 'Namespace of the Service.',
      name: 'Name of the referenced object.',
      port: 'Its port; default 443.',
    },
    APIServiceStatus: { conditions: 'Available.' },
    APIServiceCondition: CONDITION,
  },
};
