// Shared code for the commands that change a running StatefulSet.

import type { Command } from 'commander';
import type * as Operations from '../operations/index.ts';
import type { JobRequest } from '../operations/jobs/request.ts';
import { confirmIfInteractive } from './confirm.ts';
import { operate } from './operation.ts';
import type { ReachOptions } from './reach.ts';

export interface Options extends ReachOptions {
  readonly namespace?: string;
  readonly dryRun?: boolean;
  readonly inCluster?: boolean;
  readonly yes?: boolean;
  readonly timeout?: number;
  readonly pendingTimeout?: number;
}

type Plan = Operations.ChangePlan;

const DOWNTIME: Readonly<Record<Plan['downtime'], string>> = {
  none: 'none',
  member: 'one member at a time is down',
  switchover: 'writes pause while the leader changes',
  writes: 'writes stop while a member restarts',
  all: 'the whole database is down',
};

export const stepLines = ({
  steps,
  downtime,
  risks,
}: Pick<Plan, 'steps' | 'downtime' | 'risks'>): readonly string[] => [
  ...steps.map(({ description }, index) => `  ${index + 1}. ${description}`),
  `Downtime: ${DOWNTIME[downtime]}`,
  ...risks.map((risk) => `Note: ${risk}`),
];

export const planLines = (plan: Plan): readonly string[] => [
  `${plan.operation} ${plan.kind === 'Deployment' ? 'deploy' : 'sts'}/${plan.name} in namespace ${plan.namespace}:`,
  ...stepLines(plan),
];

export function resultLines(result: Operations.ChangeResult): readonly string[] {
  const { operation, namespace, name, steps, done, restarts, keptVolumes, leader } = result;
  if (!done && steps.length > 0) return planLines(result);
  const idle =
    operation === 'recreate' ? 'no immutable field differs, so apply the manifest as usual' : 'nothing is left to do';
  const [what, consent] =
    operation === 'rebuild' ? [', with anything that only the replica had', ' --accept only-copy'] : ['', ''];
  return [
    `sts/${name}: ${steps.length === 0 ? idle : `${operation} complete`}`,
    ...(leader === undefined ? [] : [`${leader} is the leader`]),
    ...restarts.map(({ member, seconds }) => `${member} was healthy again ${seconds} s after its eviction`),
    ...(keptVolumes.length > 0 ? [`The old volumes are kept. To delete them${what}:`] : []),
    ...keptVolumes.map((kept) => `  perdure volumes release ${kept} -n ${namespace}${consent}`),
  ];
}

/** Runs `change` with the options that all changes share, and returns its result. */
export function withChange<Given extends Options, Result>(
  options: Given,
  command: Command,
  change: (
    operations: typeof Operations,
    shared: Given & Omit<Operations.ChangeOptions, 'name'>,
    context: Operations.OperationContext,
  ) => Promise<Result>,
): Promise<Result> {
  return operate(options, command, async (context, own, endProgress) => {
    const shared = {
      ...{
        ...options,
        namespace: options.namespace ?? own,
        timeoutMs: options.timeout,
        pendingTimeoutMs: options.pendingTimeout,
      },
      confirm(plan: Plan): Promise<boolean> {
        endProgress();
        return confirmIfInteractive(
          planLines(plan),
          options.yes ?? false,
          context.signal,
          planLines({ ...plan, steps: [] }),
        );
      },
    };
    const operations = await import('../operations/index.ts');
    if (!options.inCluster || options.dryRun) return change(operations, shared, context);
    const { runInCluster } = await import('./in-cluster.ts');
    const name = command.name() as JobRequest['operation'];
    const asJob = (given: Operations.ChangeOptions) => runInCluster(name, given.namespace, given, context, endProgress);
    return change({ ...operations, [name]: asJob }, shared, context);
  });
}
