import { commandLine } from '../../base/facts/settings.ts';
import type { MemberFacts } from '../../base/member-facts.ts';
import type { Container } from '../../base/observed.ts';
import type { Reason } from '../../base/reason.ts';
import { DISCOVER } from './login.ts';
import { server as why } from './reasons.ts';

const setting = (name: string, container: Container): string | undefined =>
  new RegExp(DISCOVER[`PERDURE_${name}`]!).exec(commandLine(container))?.[1];

/**
 * Returns a reason if a change to the container would make Redis start without its data. For example, if the change
 * turns appendonly on, Redis looks for an append-only file that does not exist yet, and starts empty.
 *
 * A replica is safe, because it copies the data again. So is a master that becomes a replica before it restarts. That
 * switchover happens under Sentinel, and in a Redis Cluster if the master has a replica.
 */
export function whyUnreadable(
  { role, term, appends, soleCopies }: Pick<MemberFacts, 'role' | 'term' | 'appends' | 'soleCopies'>,
  before: Container,
  after: Container,
): Reason | null {
  if (
    role !== 'leader' ||
    (soleCopies === undefined ? term !== null : soleCopies.known && soleCopies.value.count === 0)
  )
    return null;
  const changes = (name: string): boolean => setting(name, before) !== setting(name, after);
  const willAppend = setting('APPENDONLY', after) === 'yes';
  if (changes('APPENDONLY') && willAppend && appends !== true) return why.TemplateEnablesAof({});
  const isOff = changes('APPENDONLY') && setting('APPENDONLY', before) === 'yes';
  return isOff || ['AOF', 'AOF_DIRECTORY', ...(appends ? [] : ['RDB'])].some(changes)
    ? why.TemplateChangesFile({})
    : null;
}

/** Converts a Redis size to bytes: `1k` is 1,000, and `1kb` is 1,024. Returns NaN if the text is not a size. */
function bytesOf(size: string): number {
  const [, digits, unit = '', binary] = /^(\d+)([kmg])?(b)?$/.exec(size.toLowerCase()) ?? [];
  return Number(digits) * (binary ? 1024 : 1000) ** ['', 'k', 'm', 'g'].indexOf(unit);
}

/**
 * Returns a reason if the member would restart with a maxmemory below its current memory use. The limit comes from the
 * command line, or else from the configuration file, because a value from CONFIG SET does not survive a restart.
 */
export function whyDiscarded({ memory }: Pick<MemberFacts, 'memory'>, next: Container): Reason | null {
  const maxmemory = [...commandLine(next).matchAll(/--maxmemory[ "']+([^\s"']+)/g)].at(-1)?.[1] ?? memory?.configured;
  if (memory === undefined || maxmemory === undefined) return null;
  const limit = bytesOf(maxmemory);
  return limit > 0 && limit !== memory.limit && !(limit >= memory.used) ? why.MaxMemoryBelowUse({ maxmemory }) : null;
}
