import { CONDITION, type Texts } from './texts.ts';

const NOT_APPLIED = 'Perdure stores and validates this kind; its server does not queue requests by it.';
const SHARES = 'Share of the concurrency limit (seats) of the server, relative to other levels.';
const LENDABLE = 'Percent of its seats that other levels may borrow while they are unused; default 0.';
const VERBS = 'Verbs; `*` for all.';

export const FLOW_CONTROL: Texts = {
  prefix: 'io.k8s.api.flowcontrol.v1',
  texts: {
    FlowSchema: {
      '': `Assigns requests to a priority level. ${NOT_APPLIED}`,
      spec: 'Requests and level.',
      status: 'Whether the priority level exists.',
    },
    FlowSchemaSpec: {
      priorityLevelConfiguration: 'The level.',
      matchingPrecedence: '1 to 10000; the matching schema with the lowest value applies. Default 1000.',
      distinguisherMethod: 'How requests are divided into flows. Default: not at all.',
      rules: 'Requests to match; any one rule is enough.',
    },
    PriorityLevelConfigurationReference: { name: 'Name of the level.' },
    FlowDistinguisherMethod: { type: '`ByUser` or `ByNamespace`.' },
    PolicyRulesWithSubjects: {
      subjects: 'Users, groups and service accounts to match.',
      resourceRules: 'Resource requests to match.',
      nonResourceRules: 'Non-resource requests to match.',
    },
    Subject: {
      kind: '`User`, `Group` or `ServiceAccount`; the field of that name is set.',
      user: 'A user.',
      group: 'A group.',
      serviceAccount: 'A service account.',
    },
    UserSubject: { name: 'Name of the user; `*` for all.' },
    GroupSubject: { name: 'Name of the group.' },
    ServiceAccountSubject: { namespace: 'Namespace of the referenced object.', name: 'Its name; `*` for all.' },
    ResourcePolicyRule: {
      verbs: VERBS,
      apiGroups: 'Groups; `*` for all.',
      resources: 'Resources; `*` for all.',
      clusterScope: 'True: also requests without a namespace. Default false.',
      namespaces: 'Namespaces; `*` for all.',
    },
    NonResourcePolicyRule: { verbs: VERBS, nonResourceURLs: 'Paths; `*` for all.' },
    FlowSchemaStatus: { conditions: 'Dangling: whether the level is missing.' },
    FlowSchemaCondition: CONDITION,
    PriorityLevelConfiguration: {
      '': `Limits the concurrency of a class of requests. ${NOT_APPLIED}`,
      spec: 'Type and limits of the level.',
      status: 'Conditions.',
    },
    PriorityLevelConfigurationSpec: {
      type: '`Limited`, or `Exempt` from any limit.',
      limited: 'Settings for type Limited.',
      exempt: 'Settings for type Exempt.',
    },
    LimitedPriorityLevelConfiguration: {
      nominalConcurrencyShares: `${SHARES} Default 30.`,
      limitResponse: 'What happens to requests beyond the limit.',
      lendablePercent: LENDABLE,
      borrowingLimitPercent: 'Percent of its seats that it may borrow. Default: no limit.',
    },
    LimitResponse: { type: '`Reject` (429) or `Queue`.', queuing: 'Settings for type Queue.' },
    QueuingConfiguration: {
      queues: 'Number of queues; default 64.',
      handSize: 'Number of queues assigned to a flow, of which the shortest is used; default 8.',
      queueLengthLimit: 'Maximum queue length; default 50.',
    },
    ExemptPriorityLevelConfiguration: { nominalConcurrencyShares: `${SHARES} Default 0.`, lendablePercent: LENDABLE },
    PriorityLevelConfigurationStatus: { conditions: 'Conditions set by controllers.' },
    PriorityLevelConfigurationCondition: CONDITION,
  },
};
