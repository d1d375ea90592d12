// Makes and undoes the database settings that the log needs.
import { quantityValue } from '../../base/quantity.ts';
import { logSourceOf } from '../backup/log-source.ts';
import { openSource } from '../backup/source.ts';
import { type Context, failedTo, SILENT, uncancellable } from '../base/context.ts';
import type { Reason } from '../base/reason.ts';
import { namesOf } from '../base/text.ts';
import type { LogNeeds, LogSetting } from '../databases/log/settings.ts';
import { largest } from '../workload/claims.ts';
import { workloadOf } from '../workload/database.ts';
import { memberOf } from '../workload/transfer/member.ts';
import type { ProtectFacts } from './plan.ts';
import { gap } from './reasons.ts';

/**
 * Changes no setting. Undefined in a dry run if only a write to the log would tell.
 * @throws if the members cannot be queried
 */
export async function readLogNeeds(
  context: Context,
  { set, namedClaims, data }: Pick<ProtectFacts, 'set' | 'namedClaims' | 'data'>,
  dryRun = false,
): Promise<LogNeeds | undefined> {
  const workload = await workloadOf(context, set);
  // The first backup reports any doubt about the leader.
  const { commands, profile, leader, member } = await openSource({ ...context, ...SILENT }, workload);
  const { log } = commands;
  if (log === undefined) return { obstacle: 'its profile has no log' };
  const claims = [...(set.spec.volumeClaimTemplates ?? []), ...namedClaims];
  const size = largest(claims.map(({ spec }) => spec?.resources?.requests?.storage));
  // The plan lists a silent member as a gap, and a later run gives it the settings.
  const isSilent = (pod: string): boolean =>
    data?.members.some(({ name, silent }) => name === pod && silent !== undefined) === true;
  const pods = namesOf(leader.pods).filter((pod) => pod === member.name || !isSilent(pod));
  const needs = await log.needs?.({
    all: pods.map((pod) => memberOf(context, set, profile, pod)),
    claimBytes: size === undefined ? undefined : quantityValue(size),
  });
  const isKnown = needs !== undefined && ('obstacle' in needs || needs.settings.length > 0);
  if (isKnown) return needs;
  if (dryRun && log.checkWrites) return needs;
  const obstacle = await log.whyUnusable(logSourceOf(member));
  return obstacle === undefined ? { settings: [] } : { obstacle };
}

/** The settings of one run of `protect`. */
export class LogSettings {
  readonly #context: Context;
  readonly #set: ProtectFacts['set'];
  readonly #wanted: readonly LogSetting[];
  readonly #tried: LogSetting[] = [];

  constructor(context: Context, set: ProtectFacts['set'], wanted: readonly LogSetting[]) {
    this.#context = context;
    this.#set = set;
    this.#wanted = wanted;
  }

  async #run(context: Context, member: string, command: readonly string[]): Promise<void> {
    const { profile } = await workloadOf(context, this.#set);
    await memberOf(context, this.#set, profile!, member).text(command);
  }

  async make(): Promise<void> {
    const context = this.#context;
    for (const setting of this.#wanted) {
      const { member, name, value, make } = setting;
      const description = `set ${name} to ${value} on ${member}`;
      context.report({ kind: 'step', step: 'log-setting', description });
      this.#tried.push(setting);
      await this.#run(context, member, make).catch(
        failedTo(context, `cannot ${description}, which is needed unless you pass --no-log`),
      );
    }
  }

  /** Returns why some settings stay. */
  async undo(): Promise<readonly Reason[]> {
    const left: Reason[] = [];
    for (const { member, name, undo, undoWith } of this.#tried.splice(0))
      await this.#run(uncancellable(this.#context), member, undo).catch(({ message }: Error) => {
        left.push(gap.NotRemoved({ object: `${name} on ${member}`, why: `${message}. To undo it: ${undoWith}` }));
      });
    return left;
  }
}
