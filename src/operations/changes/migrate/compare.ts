// Reads what servers say about themselves, and compares the old one with the new.

import { sha256Hex } from '../../../base/hash.ts';
import { OperationError } from '../../base/context.ts';
import { hasHalved } from '../../base/fact.ts';
import { listed } from '../../base/text.ts';
import { type Acceptance, accepts, flagFor } from '../../custody/risks.ts';
import type { Description, Facts, MigrationDriver } from '../../databases/migration-driver.ts';
import { type Member, rowsOf } from '../../workload/transfer/member.ts';

export interface Difference {
  readonly setting: string;
  readonly from: string;
  readonly to: string;
}

export function descriptionIn(printed: string): Description {
  const rows = rowsOf(printed);
  const all = (kind: string) => rows.filter(([first]) => first === kind).map((row) => row.slice(1));
  const texts = (kind: string): readonly string[] => all(kind).map((row) => row.join(' '));
  const facts = (kind: string): Facts => new Map(all(kind).map(([name = '', ...values]) => [name, values.join(' ')]));
  return {
    directory: texts('directory')[0] ?? '',
    version: texts('version')[0] ?? '',
    items: Number(texts('items')[0] ?? 0),
    holds: facts('holds'),
    derived: facts('derived'),
    setting: facts('setting'),
    needs: facts('needs'),
    detail: facts('detail'),
    note: texts('note'),
    obstacle: texts('obstacle'),
  };
}

export const ask = async (member: Pick<Member, 'text'>, command: readonly string[]): Promise<Description> =>
  descriptionIn(await member.text(command));

/** The values are not quoted, because some are derived from passwords. */
export function whyUnequal(source: Facts, target: Facts): string | undefined {
  const missing = [...source.keys()].filter((name) => !target.has(name));
  const changed = [...source.keys()].filter((name) => target.has(name) && target.get(name) !== source.get(name));
  if (missing.length > 0) return `the new server lacks ${listed(missing)}`;
  return changed.length > 0 ? `the new server differs in ${listed(changed)}` : undefined;
}

/** @throws OperationError */
export function checkEqual(source: Facts, target: Facts): void {
  const why = whyUnequal(source, target);
  if (why !== undefined) throw new OperationError(why);
}

/** @throws OperationError if the new server would lock clients out or admit others, and the user has not accepted that */
export function checkClients(driver: MigrationDriver, from: Description, to: Description, options: Acceptance): void {
  const { needs } = from;
  const { setting } = to;
  const exposure = accepts(options, 'open-network') ? undefined : driver.whyMoreOpen?.(from, to);
  if (exposure !== undefined) throw new OperationError(`${exposure}, or pass ${flagFor('open-network')}`);
  const unmet = [...needs].filter(([name, value]) => setting.get(name) !== value).map((each) => each.join(' = '));
  if (unmet.length > 0 && !accepts(options, 'broken-connections'))
    throw new OperationError(
      `clients need ${listed(unmet)}. Set that for the new server, or pass ${flagFor('broken-connections')}`,
    );
}

export const differencesOf = (source: Facts, target: Facts): readonly Difference[] =>
  [...source].flatMap(([setting, from]) => {
    const to = target.get(setting);
    return to === undefined || to === from ? [] : { setting, from, to };
  });

const UTC = /^(Etc\/)?(UTC|GMT|Universal|Zulu)$|^[+-]00:00$/i;

/** The differences that clients would see in their results. Servers have several names for UTC. */
export const changingResults = (differences: readonly Difference[], settings: RegExp): readonly Difference[] =>
  differences.filter(({ setting, from, to }) => settings.test(setting) && !(UTC.test(from) && UTC.test(to)));

/**
 * Predicts the new server's settings from a rehearsal. A restore test turns some off in its copy, and the `migrated` copy
 * inherits that. Those have the values of the new manifests alone, as seen in the `empty` server.
 */
export const expectedSettings = ({
  source,
  copy,
  migrated,
  empty,
}: Readonly<Record<'source' | 'copy' | 'migrated' | 'empty', Facts>>): Facts =>
  new Map(
    [...migrated].map(([name, value]) => [
      name,
      copy.get(name) === source.get(name) ? value : (empty.get(name) ?? value),
    ]),
  );

/** Stands for a server's contents in a journal, which other users may read. */
export const fingerprintOf = ({ holds, items }: Description): string =>
  `${sha256Hex(JSON.stringify([...holds].sort())).slice(0, 12)} ${items}`;

/** Clients may have written since the fingerprint was taken. */
export function matches(fingerprint: string, now: Description): boolean {
  const [hash, items] = fingerprint.split(' ');
  return fingerprintOf(now).split(' ')[0] === hash && !hasHalved(now.items, Number(items));
}
