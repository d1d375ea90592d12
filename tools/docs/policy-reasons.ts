import type { Param, Reason } from '../../src/operations/base/reason.ts';
import { noFailover } from '../../src/operations/databases/failover-reasons.ts';
import { needed } from '../../src/operations/members/may-stop.ts';
import { clients, trouble } from '../../src/operations/members/reasons.ts';
import { verdicts } from '../../src/operations/members/verdicts.ts';
import { certificates, gate, health, metrics, progress } from '../../src/operations/policy/reasons.ts';
import { code, list, page, plain } from './markdown.ts';

/** An example value for every parameter. */
const EXAMPLES: Readonly<Record<string, Param>> = {
  ...{ member: 'db-1', by: 'db-0', from: 'db-0', to: 'db-1', candidate: 'db-1', name: 'db', namespace: 'shop' },
  ...{
    leaders: ['db-0', 'db-1'],
    outdated: ['db-0'],
    candidates: ['db-1'],
    behind: ['db-1'],
    stalled: ['db-1'],
    unknown: ['db-2'],
  },
  ...{ term: 4, latestTerm: 5, lag: 8192, amount: 8192, unit: 'bytes', attempts: 3, soakMs: 10_000 },
  ...{ seconds: 3600, fact: 'link', source: 'old-db', leader: 'db-0', count: 1, examples: ['queue orders'] },
  ...{ identity: '7301', leaderIdentity: '7455', expected: '7455', position: 120, items: 0, highest: 900 },
  ...{ claim: 'data-db-0', needed: 1, connected: 0, setting: 'synchronous_standby_names', unsynced: false },
  ...{ responding: 2, current: 2, voters: 4, quorum: 3, hasFollowers: true, automatic: true, overridden: false },
  ...{ image: 'postgres:16', format: '17', imageFormats: ['16'], members: ['db-0'], replicas: 3, directory: '/data' },
  ...{ profile: 'postgresql', revision: 'db-6f7d9c', user: 'admin', action: 'Evict' },
  ...{ error: '(error)', policyStatus: 'updating db-2' },
  ...{ operation: 'drain', afterStop: false, remaining: 12, shard: 'a', policy: 'db', profiles: ['etcd', 'redis'] },
  successor: 'db-2',
  manager: 'repmgr',
  first: 'db-0',
  served: '1A',
  renewed: '2B',
  serial: '2B',
  selfJoinMs: 20_000,
  initialDelayMs: 60_000,
  ageMs: 200_000,
  path: '/data/.perdure-before-restart-5c1e7a90',
  failsIn: '',
  used: 90,
  limit: 97,
  scope: 'role app',
  sessions: 2,
  blocker: 'process 70',
  database: 'shop',
  time: '2026-06-01T12:00:00Z',
  isFollower: false,
  loss: undefined,
  trouble: undefined,
  configurations: ['ValidatingWebhookConfiguration perdure-operator'],
  cause: { message: "(the database's reason)" },
};

/** Renders each reason with the examples, and records which parameters its template reads. */
function listOf(
  catalogs: readonly Readonly<Record<string, (params: never) => Reason>>[],
  overrides: typeof EXAMPLES = {},
): string {
  const items = catalogs.flatMap(Object.values).map((build) => {
    const read = new Set<string>();
    const params = new Proxy(
      { ...EXAMPLES, ...overrides },
      {
        get(examples, name: string) {
          if (!(name in examples)) throw new Error(`add an example for the parameter ${name}`);
          read.add(name);
          return examples[name];
        },
      },
    );
    const { reason, message } = build(params);
    const names = read.size === 0 ? '' : ` (${[...read].map(code).join(', ')})`;
    // The first sentence says what the reason means. The rest is advice, which many reasons share.
    return `${code(reason)}${names}: ${plain(message.replace(/\. [A-Z].*/, ''))}`;
  });
  return list(items);
}

export const policyReasonsPage = (): string =>
  page('DataPolicy reasons', 'src/operations/policy/reasons.ts', [
    "A [DataPolicy](../data-policies.md)'s status and timeline entries have a `reason` and its `params`. Both are stable across releases; the message is not.",
    '`subject` names the pod or StatefulSet concerned. When a member is held or waits for its turn, `params.action` is `Update` or `Remove`.',
    'A denied request has these entries in `details.causes` of its error: `DataPolicy`, one of these reasons, and the `reason` of its `cause` if it has one.',
    "`cause` is the database's own reason, with `reason`, `params` and `message`. `operation` is the name of a [long action](policy-rules.md#long-actions).",
    '## Holds and denials',
    'Each entry has the parameters and the first sentence of an example message, in which "it" is the subject. The full message may add a fix.',
    listOf([health, trouble, verdicts, needed, gate]),
    '## Clients',
    'These appear only in `status.health`, and [hold nothing](../database-health.md#service-to-clients).',
    listOf([clients], { setting: 'max_connections' }),
    '## Failover',
    'These hold nothing either. The first two appear only in `perdure why` and in the plan of a change.',
    listOf([noFailover], { setting: 'replica-priority', name: 'sentinel', responding: 1, needed: 2, gone: 2 }),
    '## Progress',
    listOf([progress]),
    '## Rollout metrics',
    listOf([metrics], { name: 'p99', value: 0.9, limit: 0.2 }),
    '## Certificates',
    listOf([certificates]),
  ]);
