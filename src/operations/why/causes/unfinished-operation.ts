import { cause, type Found } from '../../base/cause.ts';
import { kubectl, perdure } from '../../base/commands.ts';
import { usersOf } from '../../base/facts/claim-gates.ts';
import { type Operation, operationsIn, operationsOnClaim } from '../../base/facts/operations.ts';
import { setOf } from '../../base/facts/owner.ts';
import type { Finding } from '../../base/finding.ts';
import { type Fix, fix, risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import type { World } from '../../base/world.ts';

const RULE = {
  text: 'An interrupted command may leave members stopped, and their claims unused. Running it again finishes or undoes its last step.',
  source: 'docs/changes.md',
};

const REPLACES_DATA = risk(
  'it finishes replacing the data. If the database serves the data that you want, see perdure volumes kept first',
);

const fixesFor = ({ kind, journal, command }: Operation, namespace: string): readonly Fix[] =>
  command !== undefined
    ? [{ ...fix('run it again', command), ...(kind === 'restore' && { data: REPLACES_DATA }) }]
    : [
        kind === 'restore'
          ? fix(
              'run the same perdure restore command again, or, if it has kept the former volumes, go back with perdure volumes use',
              perdure(namespace, 'volumes', 'kept'),
            )
          : fix(
              'look the command up, and run it again',
              kubectl(namespace, 'get', 'configmap', journal, '-o', 'jsonpath={.data}'),
            ),
      ];

const restartHint = ({ copy }: Operation, world: World): string =>
  copy === undefined
    ? ''
    : `. The data from before the restart of ${world.quoteInline(copy.member)} is in its directory ${world.quoteInline(copy.path)}. Its writes may still be paused, and its replicas kept from connecting`;

function foundFor(operation: Operation, namespace: string, world: World): Found {
  const { kind, workload, command, backup, isRunning, isDisruptive } = operation;
  const what = world.quoteInline(command ? `"${command}"` : backup ? `a ${kind} of ${backup}` : `a ${kind}`);
  if (isRunning)
    return {
      severity: isDisruptive ? 'waits' : 'note',
      says: reason('OperationRunning', { what, workload }, (p) => `${p.what} is at work on ${p.workload}`),
      rule: RULE,
    };
  return {
    severity: isDisruptive ? 'blocks' : 'warning',
    says: reason(
      'OperationUnfinished',
      { what, workload, restart: restartHint(operation, world) },
      (p) => `${p.what} has not finished on ${p.workload}${p.restart}`,
    ),
    rule: RULE,
    ways: fixesFor(operation, namespace),
  };
}

/** Findings about the StatefulSets that an interrupted operation has deleted, and not yet created again. */
export const missingSets = (world: World): readonly Finding[] =>
  operationsWithoutSet(world).filter(({ severity }) => severity === 'blocks');

/** The interrupted operations that no StatefulSet reports. A migration's may be gone for good, or be a Deployment. */
export function operationsWithoutSet(world: World): readonly Finding[] {
  const { beside = [] } = world.observed;
  const journals = beside.filter(({ metadata }) => metadata.name?.startsWith('perdure-'));
  return [...new Set(journals.map(({ metadata }) => metadata.namespace ?? ''))].flatMap((namespace) =>
    operationsIn(namespace, world)
      .filter(({ workload, isRunning }) => !isRunning && !world.statefulSet(namespace, workload))
      .map((operation) => {
        const { says, ways = [] } = foundFor(operation, namespace, world);
        const subject = { kind: 'StatefulSet', namespace, name: operation.workload } as const;
        return {
          cause: 'unfinished-operation',
          subject,
          severity: operation.isDisruptive ? 'blocks' : 'warning',
          reason: says.reason,
          params: says.params,
          says: says.message,
          rule: RULE,
          ways,
          because: [],
        };
      }),
  );
}

/** A restore or change has begun and not ended. Its claims may be unused, and still hold the only copy of the data. */
export const unfinishedOperation = [
  cause({
    id: 'unfinished-operation',
    kind: 'StatefulSet',
    applies: ({ metadata: { namespace = '', name } }, world) =>
      operationsIn(namespace, world)
        .filter(({ workload }) => workload === name)
        .map((each) => foundFor(each, namespace, world)),
  }),
  cause({
    id: 'unfinished-operation',
    kind: 'PersistentVolumeClaim',
    applies: (claim, world) =>
      claim.status.phase === 'Bound' && usersOf(claim, world).some((pod) => setOf(pod, world))
        ? null
        : operationsOnClaim(claim, world).map((each) => foundFor(each, claim.metadata.namespace ?? '', world)),
  }),
];
