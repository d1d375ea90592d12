// Runs the checks that precede a restart, on the members that a fix would stop. Their results label the fix.
import { type Context, unlessCancelled } from '../base/context.ts';
import type { DataPolicy } from '../base/data-policy.ts';
import { setOf } from '../base/facts/owner.ts';
import { policyOf } from '../base/facts/policy.ts';
import { reportsOf } from '../base/facts/reports.ts';
import type { Finding } from '../base/finding.ts';
import type { Observed, Pod } from '../base/observed.ts';
import { shortened } from '../base/text.ts';
import type { World } from '../base/world.ts';
import { memberTransport } from '../members/index.ts';
import { DatabaseClient } from '../policy/database-client.ts';
import { byNextStart, bySettings } from '../policy/next-start.ts';
import { PolicyReader } from '../policy/reader.ts';
import { targetsOf } from './command-targets.ts';
import { hasRestartChecks } from './losses.ts';

const AT_ONCE = 4;

type Fixable = Pick<Finding, 'ways'> & Partial<Pick<Finding, 'because'>>;

const commandsIn = ({ ways, because = [] }: Fixable): readonly string[] => [
  ...ways.flatMap(({ commands }) => commands),
  ...because.flatMap(commandsIn),
];

async function effectsOn(pod: Pod, world: World, context: Context): Promise<readonly string[]> {
  const { client, clock } = context;
  const set = setOf(pod, world)!;
  const { namespace, name } = set.metadata;
  const policy = (policyOf(set, world) ?? { metadata: { namespace, name } }) as DataPolicy;
  const reader = new PolicyReader({ client, clock, asUser: true });
  const { pods, snapshot } = await reader.at(policy, await reader.sets(policy), name);
  const view = { pods, snapshot: { ...snapshot, data: reportsOf(set, world) ?? null } };
  const database = new DatabaseClient({ client, clock, transport: memberTransport(client, clock, undefined, context) });
  const found = [
    await byNextStart(database, view, set, pod),
    await bySettings(database, view, pod.metadata.name ?? ''),
  ];
  return found.flatMap(({ dangers, notes, unknowns = [] }) => [...dangers, ...notes, ...unknowns]);
}

/** Resolves with undefined if no fix stops a member that can be asked. */
export async function readRestartEffects(
  findings: readonly Fixable[],
  world: World,
  context: Context,
): Promise<Observed['restartEffects']> {
  const pods = targetsOf(findings.flatMap(commandsIn), world).stopped.filter((pod) => hasRestartChecks(pod, world));
  const effects: Record<string, readonly string[]> = {};
  const ask = async (pod: Pod): Promise<void> => {
    const { namespace, name } = pod.metadata;
    effects[`${namespace}/${name}`] = await effectsOn(pod, world, context).catch(({ message }: Error) => [
      `the effects of a restart on ${name} are not known: ${shortened(message)}`,
    ]);
  };
  for (let at = 0; at < pods.length; at += AT_ONCE)
    await unlessCancelled(context.signal, Promise.all(pods.slice(at, at + AT_ONCE).map(ask)));
  return pods.length === 0 ? undefined : effects;
}
