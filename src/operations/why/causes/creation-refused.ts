import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { cannotCreate, createFailure } from '../../base/facts/creation.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { type Fix, fix, risk } from '../../base/finding.ts';
import { shortened } from '../../base/text.ts';
import type { World } from '../../base/world.ts';

/** `<set>-<hash of up to 10 characters>` has to fit into a label of 63. */
const LONGEST_SET_NAME = 52;

/** The API server refuses the next pod for a reason that has no cause of its own. */
export const creationRefused = cause({
  id: 'creation-refused',
  kind: 'StatefulSet',
  fallback: true,
  applies(set, world) {
    const facts = setFacts(set, world);
    const failure = createFailure(facts, world);
    if (failure === null) return null;
    const { text, rule, ways } = reading(failure.error, facts.namespace, facts.name, world);
    return { severity: 'blocks', says: `${cannotCreate(facts, failure.member)}: ${text}`, rule, ways };
  },
});

function reading(error: string, namespace: string, name: string, world: World) {
  const edit: Fix = fix('change the template', kubectl(namespace, 'edit', 'sts', name));
  if (/must be no more than 63/.test(error) && name.length > LONGEST_SET_NAME) {
    return {
      text: `the name of the set (${name.length} characters) is too long, its pods carry it with a revision hash in a label`,
      rule: {
        text: `The label controller-revision-hash holds <set>-<hash> and at most 63 characters: set names go up to ${LONGEST_SET_NAME}.`,
        source: 'kubernetes#64023',
      },
      ways: [
        fix(
          'make the set anew under a shorter name (nothing was ever created for this one)',
          kubectl(namespace, 'delete', 'sts', name),
        ),
      ],
    };
  }
  const security = /violates PodSecurity "([^"]+)": (.*)$/s.exec(error);
  if (security !== null) {
    return {
      text: `it violates the Pod Security level ${security[1]} of namespace ${namespace}: ${shortened(security[2]!)}`,
      rule: {
        text: 'The namespace says by label which security context its pods must have at least.',
        source: 'pod-security.kubernetes.io/enforce',
      },
      ways: [
        edit,
        fix('or see the labels of the namespace', kubectl(undefined, 'get', 'ns', namespace, '--show-labels')),
      ],
    };
  }
  const absent = /failed calling webhook "([^"]+)": (.*)$/s.exec(error);
  if (absent !== null) return absentWebhook(absent[1]!, absent[2]!, world);
  const webhook = /admission webhook "([^"]+)" denied the request: ?(.*)$/s.exec(error);
  if (webhook !== null) {
    return {
      text: `webhook ${webhook[1]} says no: ${shortened(webhook[2]!)}`,
      rule: {
        text: 'Admission webhooks see every new pod and may refuse it; what they say no to is for their owner to explain.',
        source: 'ValidatingWebhookConfiguration, MutatingWebhookConfiguration',
      },
      ways: [
        fix(
          'see which webhooks there are',
          'kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations',
        ),
        edit,
      ],
    };
  }
  return {
    text: shortened(error, 240),
    rule: {
      text: 'Pods of a set pass the same admission as any pod; what refuses them stands in the event FailedCreate.',
      source: 'events of the set',
    },
    ways: [fix('see the whole text', kubectl(namespace, 'describe', 'sts', name)), edit],
  };
}

/** A webhook that does not answer, and by its failurePolicy keeps every pod away: most often what is left of a program that is gone. */
function absentWebhook(webhook: string, error: string, { observed }: World) {
  const kinds = { validating: 'validatingwebhookconfiguration', mutating: 'mutatingwebhookconfiguration' } as const;
  const owners = (['validating', 'mutating'] as const).flatMap((list) =>
    observed[list]
      .filter(({ webhooks = [] }) => webhooks.some(({ name }) => name === webhook))
      .map(({ metadata, webhooks = [] }) => ({
        configuration: [kinds[list], metadata.name ?? ''] as const,
        service: webhooks.find(({ name }) => name === webhook)?.clientConfig.service,
      })),
  );
  const [owner] = owners;
  const unprotected = risk('volumes stay; what the webhook was to check or add is then missing from new objects');
  return {
    text: `webhook ${webhook} has to be asked first, and does not answer: ${shortened(error, 160)}`,
    rule: {
      text: 'A webhook that cannot be reached refuses everything it is for, unless its failurePolicy is Ignore.',
      source: 'webhooks[].failurePolicy',
    },
    ways: [
      ...(owner?.service === undefined
        ? []
        : [
            fix(
              'see whether the program behind it runs',
              kubectl(owner.service.namespace, 'get', 'svc,endpointslices,pods'),
            ),
          ]),
      owner === undefined
        ? fix(
            'find it, and delete it if its program is gone for good',
            [
              'kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations',
              'kubectl delete validatingwebhookconfiguration NAME',
            ],
            unprotected,
          )
        : fix(
            'delete it if its program is gone for good',
            owners.map(({ configuration }) => kubectl(undefined, 'delete', ...configuration)),
            unprotected,
          ),
    ],
  };
}
