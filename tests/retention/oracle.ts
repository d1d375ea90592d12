// What must hold after retention, judged by what the backups really hold. It reads no description, and uses no product code.
import { COMMAND, holdsAllOf, NIGHTLY, type Run, type Saved } from './history.ts';

export function violationsOf(run: Run): readonly string[] {
  const { now, taken, before, deleted, isListingIncomplete, isRestoring, isTimeUnknown } = run;
  const { keep = 1, keepForMs } = run.rules;
  const loses = (names: readonly string[]): boolean => names.some((name) => deleted.has(name));
  const gone = before.filter(({ entries }) => loses(entries));
  const good = before.filter((each) => !each.isBad && !gone.includes(each));
  const owed = gone.filter(({ isBad, isWaived }) => !isBad && !isWaived);
  const isLater = (a: Saved, b: Saved): boolean => a.takenAt > b.takenAt;
  const hasSchedule = before.some(
    ({ owner = COMMAND, namespace }) => owner !== COMMAND && namespace === taken.namespace,
  );
  const inherits = taken.owner === NIGHTLY || (taken.owner === COMMAND && !hasSchedule);
  const isOwn = ({ owner }: Saved): boolean => (owner === undefined ? inherits : owner === taken.owner);
  // Another owner's copies are no help, because that owner may delete them at any time.
  const copiesOf = (backup: Saved) => good.filter((each) => isOwn(each) && holdsAllOf(each, backup));
  const laterCopiesOf = (backup: Saved) => copiesOf(backup).filter((each) => isLater(each, backup));
  const coversPeriod = (backup: Saved): boolean =>
    keepForMs === undefined || isTimeUnknown || copiesOf(backup).some(({ takenAt }) => takenAt <= now - keepForMs);
  const isPlain = !isListingIncomplete && !isRestoring && !taken.isBad && keepForMs === undefined && run.hasClusterTime;
  const surplus = good.filter(
    (each) => isOwn(each) && !each.isMisdated && !each.isVerified && holdsAllOf(taken, each) && holdsAllOf(each, taken),
  );
  const rules = {
    'the new backup stays': !gone.includes(taken),
    'the newest good copy of all data stays': owed.every((each) => laterCopiesOf(each).length > 0),
    'a changed or bad backup displaces nothing': owed.every((each) => !taken.isBad && holdsAllOf(taken, each)),
    'the count is kept': owed.every((each) => copiesOf(each).length >= keep),
    'the period is kept': owed.every(coversPeriod),
    'a verified copy stays': owed.every((each) => !each.isVerified || copiesOf(each).some((copy) => copy.isVerified)),
    'parts go with their backup': gone.every(({ entries }) => entries.every((name) => deleted.has(name))),
    'the log of the newest copy stays': good.every(
      (each) =>
        !loses(each.log) ||
        each.isWaived ||
        ((isOwn(each) ? each.isVerified : !each.needsLog) && laterCopiesOf(each).length > 0),
    ),
    "other owners' backups stay": gone.every(isOwn),
    'other namespaces are left alone': gone.every(({ namespace }) => namespace === taken.namespace),
    'nothing goes after an incomplete listing': !isListingIncomplete || deleted.size === 0,
    'nothing goes during a restore': !isRestoring || deleted.size === 0,
    'surplus copies go': !isPlain || surplus.length <= keep,
  };
  return Object.keys(rules).filter((rule) => !rules[rule]);
}
