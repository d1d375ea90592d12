import type { Found } from '../base/cause.ts';
import { kubectl } from '../base/commands.ts';
import { type Fix, fix, risk } from '../base/finding.ts';
import { reason } from '../base/reason.ts';
import type { Subject } from '../base/subject.ts';
import { detail } from '../base/text.ts';
import type { World } from '../base/world.ts';
import { describeFix, editCommand } from './fixes.ts';

const LIST_WEBHOOKS = 'kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations';
const QUOTA = /exceeded quota: ([^,\s]+), requested: (.+?), used: (.+?), limited: (.+)$/s;
const NO_ACCOUNT = /error looking up service account [^/]+\/([^:]+): serviceaccount "[^"]+" not found/;

/** The name of the rejected pod, if its controller uses fixed names. */
type PodName = string | undefined;

const cannotCreate = ({ pod }: { readonly pod: PodName }): string =>
  `${pod === undefined ? 'pods' : `pod ${pod}`} cannot be created`;

/** Suggests editing the pod template, except for a Job, whose template is immutable. */
const editTemplate = (workload: Subject, does = 'change the pod template'): readonly Fix[] =>
  workload.kind === 'Job' ? [] : [fix(does, editCommand(workload))];

const amounts = (text: string): ReadonlyMap<string, string> =>
  new Map(text.split(',').map((part) => part.split('=') as [string, string]));

export function quotaRejection(error: string, { namespace }: Subject, pod: PodName): Found | null {
  const [, quota, requested = '', used = '', limited = ''] = QUOTA.exec(error) ?? [];
  if (quota === undefined) return null;
  const resources = [...amounts(requested)].map(([resource, amount]) => ({
    resource,
    requested: amount,
    used: amounts(used).get(resource),
    limit: amounts(limited).get(resource),
  }));
  return {
    severity: 'blocks',
    says: reason(
      'QuotaExceeded',
      { pod, quota, resources },
      (p) =>
        `${cannotCreate(p)}: ResourceQuota ${p.quota} is exceeded (${p.resources.map((each) => `${each.resource}: ${each.requested} requested, ${each.used} of ${each.limit} used`).join('; ')})`,
    ),
    rule: {
      text: "The API server rejects objects that would exceed a namespace's ResourceQuota. Claims left by deleted pods count too.",
      source: 'ResourceQuota spec.hard',
    },
    ways: [
      fix('check the quota usage', kubectl(namespace, 'describe', 'quota', quota)),
      fix('raise the quota', kubectl(namespace, 'edit', 'quota', quota)),
    ],
  };
}

export function serviceAccountRejection(error: string, workload: Subject, pod: PodName): Found | null {
  const account = NO_ACCOUNT.exec(error)?.[1];
  if (account === undefined) return null;
  const { namespace } = workload;
  return {
    severity: 'blocks',
    says: reason(
      'ServiceAccountNotFound',
      { pod, account, namespace },
      (p) => `${cannotCreate(p)}: ServiceAccount ${p.account} does not exist in namespace ${p.namespace}`,
    ),
    rule: {
      text: 'A pod is admitted only if its ServiceAccount exists in its namespace.',
      source: 'spec.template.spec.serviceAccountName',
    },
    ways: [
      fix(
        'create the ServiceAccount; it also needs its RoleBindings',
        kubectl(namespace, 'create', 'serviceaccount', account),
      ),
      ...editTemplate(workload, 'use another ServiceAccount'),
    ],
  };
}

function podSecurityRejection(error: string, workload: Subject, pod: PodName, world: World): Found | null {
  const [, level, violations = ''] = /violates PodSecurity "([^"]+)": (.*)$/s.exec(error) ?? [];
  if (level === undefined) return null;
  const { namespace } = workload;
  return {
    severity: 'blocks',
    says: reason(
      'PodSecurityViolation',
      { pod, level, namespace, message: world.quoteInline(violations) },
      (p) =>
        `${cannotCreate(p)}: the template violates Pod Security level ${p.level} of namespace ${p.namespace}: ${p.message}`,
    ),
    rule: {
      text: "A namespace's labels set the Pod Security level that its pods must meet.",
      source: 'pod-security.kubernetes.io/enforce',
    },
    ways: [
      ...editTemplate(workload),
      fix("check the namespace's labels", kubectl(undefined, 'get', 'ns', namespace, '--show-labels')),
    ],
  };
}

function webhookDenial(error: string, workload: Subject, pod: PodName, world: World): Found | null {
  const [, webhook, message = ''] = /admission webhook "([^"]+)" denied the request: ?(.*)$/s.exec(error) ?? [];
  if (webhook === undefined) return null;
  return {
    severity: 'blocks',
    says: reason(
      'WebhookDenied',
      { pod, webhook, message: world.quoteInline(message) },
      (p) => `${cannotCreate(p)}: admission webhook ${p.webhook} denied the request${detail(p.message)}`,
    ),
    rule: {
      text: 'An admission webhook can reject any new pod that matches its rules.',
      source: 'ValidatingWebhookConfiguration, MutatingWebhookConfiguration',
    },
    ways: [fix('list the webhooks', LIST_WEBHOOKS), ...editTemplate(workload)],
  };
}

/**
 * Explains a rejection caused by an unreachable webhook with failurePolicy Fail. Most often, an uninstalled controller
 * has left the webhook behind.
 */
function webhookFailure(error: string, pod: PodName, world: World): Found | null {
  const [, webhook, message = ''] = /failed calling webhook "([^"]+)": (.*)$/s.exec(error) ?? [];
  if (webhook === undefined) return null;
  const owners = (['validating', 'mutating'] as const).flatMap((list) =>
    world.observed[list].flatMap(({ metadata, webhooks = [] }) =>
      webhooks
        .filter(({ name }) => name === webhook)
        .map(({ clientConfig }) => ({
          command: kubectl(undefined, 'delete', `${list}webhookconfiguration`, metadata.name ?? ''),
          service: clientConfig.service,
        })),
    ),
  );
  const service = owners[0]?.service;
  return {
    severity: 'blocks',
    says: reason(
      'WebhookUnreachable',
      { pod, webhook, message: world.quoteInline(message) },
      (p) => `${cannotCreate(p)}: the call to admission webhook ${p.webhook} fails: ${p.message}`,
    ),
    rule: {
      text: 'If a webhook is unreachable, every request that matches it is rejected, unless its failurePolicy is Ignore.',
      source: 'webhooks[].failurePolicy',
    },
    ways: [
      ...(service === undefined
        ? []
        : [
            fix(
              "check that the webhook's server is running",
              kubectl(service.namespace, 'get', 'svc,endpointslices,pods'),
            ),
          ]),
      fix(
        'delete the webhook configuration if its server has been uninstalled',
        owners.length === 0
          ? [LIST_WEBHOOKS, 'kubectl delete validatingwebhookconfiguration NAME']
          : owners.map(({ command }) => command),
        risk('new objects are no longer validated or mutated by this webhook'),
      ),
    ],
  };
}

/** Explains the error with which the API server rejected a workload's pod. */
export function explainRejection(error: string, workload: Subject, pod: PodName, world: World): Found {
  return (
    quotaRejection(error, workload, pod) ??
    serviceAccountRejection(error, workload, pod) ??
    podSecurityRejection(error, workload, pod, world) ??
    webhookFailure(error, pod, world) ??
    webhookDenial(error, workload, pod, world) ?? {
      severity: 'blocks',
      says: reason(
        'PodRejected',
        { pod, message: world.quoteInline(error) },
        (p) => `${cannotCreate(p)}: ${p.message}`,
      ),
      rule: {
        text: "A workload's pods pass through admission like any other pod. The controller reports a rejection as a FailedCreate event.",
        source: 'event FailedCreate',
      },
      ways: [describeFix(workload), ...editTemplate(workload)],
    }
  );
}
