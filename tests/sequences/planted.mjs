// Bugs that Perdure has had, as edits to its source below src/operations. `needs` matches the sequences that can reach one.
const bug = (what, needs, ...edits) => ({ what, needs, edits });
const LOSS = '(come-back-empty|reinstall|delete-claim)';
const after = (...parts) => new RegExp(parts.join('.*'));
const KEEPS = '"(move|resize|restore|upgrade)"';

export const PLANTED = {
  'rerun-goes-back': bug(
    'a rerun that fails takes the data out of service that its killed predecessor had started',
    after('"restore"', '"kill"', '"restore"'),
    ['backup/restore/execution.ts', 'hasServed || this', 'this.#run.hasAnswered || this'],
  ),
  'outdated-secret': bug(
    'a restore takes its Secrets from the base, and its data from the log',
    after('hasLog', 'password', 'after-loss'),
    ['backup/backup-log.ts', 'await manifestsOfPiece(context, source, backup, destination)', '{ manifests: [] }'],
  ),
  'mixed-branches': bug(
    'the log of a volume that was rolled back continues the stored one',
    after('hasLog', 'roll-back'),
    ['databases/log/branch.ts', 'stored.digest === undefined', 'true'],
  ),
  'last-writer-wins': bug('a source that came back wins a restore', after('hasLog', 'outlive'), [
    'backup/history/choose.ts',
    'histories.remoteRivalsOf(history)',
    '[]',
  ]),
  'old-read-back': bug('retention trusts a backup that has rotted', after('hasLog', '"prune"'), [
    'backup/retention/prune.ts',
    'existed && deletesData',
    'false && deletesData',
  ]),
  'second-writer': bug('a source that was replaced ships its log', after('hasLog', 'outlive'), [
    'backup/backup-log.ts',
    'await checkNotReplaced(store, set);',
    '',
  ]),
  'window-over-keys': bug('a window needs two keys', after('hasLog', 'change-key'), [
    'backup/history/windows.ts',
    'piece.keys ?? keys',
    'keys',
  ]),
  'summary-over-gap': bug('the summary of a log hides a gap', after('hasLog', 'isBucket":true'), [
    'backup/log-reach.ts',
    'isPlainSequel(saved, recalled.previous, backups)',
    'true',
  ]),
  'window-over-failover': bug(
    'a window includes the time before a failover that discarded shipped writes',
    after('hasLog', '"failover"'),
    ['backup/history/windows.ts', 'of failoversIn(reaches)', 'of []'],
  ),
  'no-owner': bug('retention has no owner', /hasLog/, ['backup/retention/decide.ts', '!isOwn(older)', 'false']),
  'newest-by-name': bug('a restore takes the newest backup with the name', after('hasLog', 'namesake'), [
    'backup/select.ts',
    'await baseFor(isGood, history, reaches, moment)',
    'newestOf(byAge(namesakes), moment)',
  ]),
  'unsaved-stop': bug('a clean stop is assumed', /redis/, [
    'custody/clean-stop.ts',
    'profile?.saveBeforeStop !== undefined &&',
    'false &&',
  ]),
  'unsent-signal': bug('a server that never gets SIGTERM is left to be killed', /"dropsSignal":true/, [
    'custody/clean-stop.ts',
    'await this.#signalIfLingering(pod);',
    '',
  ]),
  'undo-served': bug('recovery undoes volumes that have served', after('postgresql', 'upgrade', 'kill', 'apply-new'), [
    'changes/settle-cut-over.ts',
    "if (!isStarted && state.phase !== 'prepared') return OUTDATED;",
    'if (isStarted) return OUTDATED;',
  ]),
  'no-sign-of-loss': bug(
    'a server without an identity counts as proved',
    after('mariadb', KEEPS, 'come-back-empty', 'release'),
    ['custody/file-sample.ts', 'files.length === 0 ||', 'true ||'],
  ),
  'dropped-files': bug('a restart drops an emptyDir', after('"isEphemeral":true', 'recreate'), [
    'changes/set/dropped-files.ts',
    "return file === ''",
    "return null; return file === ''",
  ]),
  'unobserved-outcome': bug('"complete" is not observed', /"recreate","pick":1,"insists":true/, [
    'changes/gate/outcome.ts',
    'whyIncomplete(before, state) ?? null',
    'null',
  ]),
  'harm-as-note': bug('harm that the plan foresees is not refused', /"recreate","pick":0/, [
    'custody/risks.ts',
    'boolean => accept.includes(id)',
    "boolean => id === 'broken-connections' || accept.includes(id)",
  ]),
  'partial-undo': bug('an undo keeps the new image', after('postgresql', 'upgrade', 'apply-new'), [
    'custody/swap/use-set.ts',
    '!isMeantFor(set, current) || ',
    '',
  ]),
  'forward-only-rotation': bug(
    'a rotation that crashed the database cannot be reversed',
    after('redis', '"rotate","pick":0'),
    ['changes/rotate.ts', 'record !== null && password === record.old', 'false'],
    ['changes/rotate.ts', 'isRepair: options.password !== undefined', 'isRepair: false'],
  ),
  'lost-finalizer': bug(
    'a swap continues although its member was restarted',
    after('"(move|resize)"', 'delete-finalizer'),
    ['changes/volumes/swap.ts', 'isAbsent || (await heldPod(run)) !== null', 'true'],
  ),
  'one-statefulset': bug(
    'read replicas are left on the old data',
    after('postgresql', '"hasReaders":true', 'restore'),
    ['custody/swap/confirm.ts', 'await refillReplicaSets(context, live ?? set)', '[]'],
    ['custody/swap/replica-sets.ts', 'for (const set of found.sets) {', 'for (const set of []) {'],
  ),
  'no-profile': bug('a workload without a profile counts as proved', after('"files"', KEEPS, LOSS, 'release'), [
    'custody/decide.ts',
    'const { history, reading } = now;',
    'const { history, reading } = now; if (reading.set && !reading.data) return undefined;',
  ]),
  'restarted-overwrite': bug(
    'an overwrite does not check that the workload stayed stopped',
    after('overwrite', 'start-briefly'),
    ['custody/swap/stop.ts', 'live.metadata.uid !== uid || live.metadata.generation !== generation', 'false'],
    ['backup/restore/overwrite.ts', "undoes === 'unused' && scaled === null", "undoes === 'unused'"],
  ),
  'denied-overwrites': bug('a missing permission selects overwriting', after('"restore"', '"at":0'), [
    'backup/restore/in-place.ts',
    'if (missing !== undefined)',
    'if (missing !== undefined) return false;\n  if (false)',
  ]),
  'early-forgetting': bug('a loss is erased before the swap', after('come-back-empty', '"use"'), [
    'changes/use-volumes.ts',
    '{ afterSwap: () => expectOlderData(within, member.name, kept.held)',
    '{ beforeSwap: () => expectOlderData(within, member.name)',
  ]),
  'policy-hides-loss': bug('a new DataPolicy hides a recorded loss', after('come-back-empty', 'add-policy'), [
    'changes/gate/view.ts',
    'merged(ofPolicy, lost)',
    'ofPolicy',
  ]),
  'stalled-holder': bug(
    "a stalled run deletes its successor's journal",
    /pause/,
    ['custody/journal.ts', 'this.#isHeld && isStale()', 'false'],
    ['custody/journal.ts', '?.holder !== this.#holder) return', ' === null) return'],
  ),
  'recreated-set': bug('a recreated StatefulSet counts as proved', after(KEEPS, 'reinstall', 'release'), [
    'custody/decide.ts',
    'const { history, reading } = now;',
    'const { history, reading } = now; if (reading.set && successor?.evidence?.leaders.some(({ setUid }) => setUid !== lastingUid(reading.set))) return undefined;',
  ]),
  'loss-before-overwrite': bug('an overwrite forgets that data was lost', after(KEEPS, LOSS, 'overwrite', 'release'), [
    'backup/restore/overwrite.ts',
    'await recordReplacing(context, placeOf(run.target), []);',
    '',
  ]),
  'loss-before-restore': bug('a restore forgets that data was lost', after(KEEPS, LOSS, '"restore"', 'release'), [
    'custody/decide.ts',
    'whyBroken(ledger.successor, now) === undefined &&',
    '',
  ]),
  'unknown-leader': bug(
    'members that cannot be read count as proved',
    after(KEEPS, 'come-back-empty', 'release', '"exec"'),
    [
      'custody/decide.ts',
      "if (typeof reading === 'string') return unchecked(reading);",
      "if (typeof reading === 'string') return undefined;",
    ],
  ),
  'members-not-asked': bug('a release does not compare the identity', after(KEEPS, 'come-back-empty', 'release'), [
    'custody/decide.ts',
    'return whyOtherData(successor.evidence, reading, restarted);',
    'return undefined;',
  ]),
  'recycled-log': bug('nothing keeps the log for a stopped follower', /"recyclesLog":true/, [
    'changes/gate/keep-log.ts',
    'if (keepLog === undefined ||',
    'if (true ||',
  ]),
  'failover-race': bug(
    'a leader is restarted although its manager will replace it',
    /"hasManager":true/,
    ['policy/gates.ts', '(term !== null || managed)', 'term !== null'],
    ['changes/gate/failover.ts', 'report.managed === true ||', ''],
  ),
  'no-way-back': bug('a restart that loads other data cannot be undone', after('"changesLayout":true', '"recreate"'), [
    'changes/gate/data-copy.ts',
    'if (!copies.isNeeded)',
    'if (true)',
  ]),
  'late-put-back': bug(
    'a rerun puts a copy back over later writes',
    after('"changesLayout":true', '"recreate"', 'kill'),
    ['changes/gate/data-copy.ts', 'if (!isWatched && ', 'if (false && '],
  ),
  'restart-not-undone': bug(
    'a restart that cuts a follower off is not undone',
    after('"usesAlias":true', '"recreate","pick":1'),
    ['changes/set/undo-restart.ts', 'if (!isSafe ||', 'if (true ||'],
  ),
  'clean-up-first': bug('an undo waits for helpers on a dead node', after('postgresql', 'upgrade', 'power-off'), [
    'changes/settle-cut-over.ts',
    'await deleteIfMarked(context, pod, token);',
    "if (await deleteIfMarked(context, pod, token)) await (await import('../workload/pods/wait.ts')).untilGone(context, pod.target, pod.name);",
  ]),
  'unread-journal': bug(
    'why takes the claims of an unfinished operation for leftovers',
    /"kill"/,
    ['base/facts/operations.ts', 'operation === undefined ||', 'true ||'],
    ['why/causes/orphaned-claims.ts', 'facts.members.length === 0 ||', ''],
  ),
  'older-is-consent': bug(
    'asking for older data lets a release delete the newer',
    after('"(use|restore)"', '"release"'),
    ['custody/decide.ts', "areReplicas ? 'superseded' : 'partial'", "'superseded'"],
  ),
  'unread-is-empty': bug(
    'a lost+found that a mover may not read counts as empty',
    after('hidesFiles":true', KEEPS, '"release"'),
    ['movers/lost-and-found.ts', "printed === ''", "printed !== 'files'"],
  ),
  'endless-helper': bug('a helper pod that hangs keeps a member down without a limit', /"place":"helper"/, [
    'workload/pods/stall-watch.ts',
    'isOnDisk || now - advancedAt >= limitOf(false)',
    'false',
  ]),
  'loss-goes-with-volumes': bug(
    'a loss is forgotten when its volumes are deleted',
    after('come-back-empty', '(reinstall|delete-set)', 'upgrade'),
    ['custody/losses.ts', 'if (volumes.length === 0 || !ledger.losses.some(isOrphan))', 'if (true)'],
  ),
  'pruned-placeholder': bug(
    'Helm deletes the placeholder of a claim, and a rollback starts empty',
    after('migrates', '(namesClaim|Deployment)":true', 'apply-new', 'apply-old'),
    ['custody/migration/placeholders.ts', ', annotations: KEPT', ''],
  ),
  'waiting-pod': bug('a release lets the former workload start empty', after('migrates', 'apply-old', '"release"'), [
    'backup/release-volumes.ts',
    'await checkNoPodWaits(context, set);',
    '',
  ]),
  'stray-is-unused': bug(
    'an undone migration deletes a database that started during its swap',
    after('migrates', 'leavesFrom', 'apply-old'),
    ['custody/swap/bindings.ts', ' && mayJoin(outgoing, name)', ''],
  ),
  'outdated-copy': bug(
    'a migration goes ahead although its source has run since the copy',
    after('migrates', '(apply-old|scale-up|start-briefly)'),
    ['changes/settle-cut-over.ts', "!== digest) return 'may-differ';", '!== digest) continue;'],
  ),
  'open-target': bug('the way back leaves the external server open', after('migrates', 'leavesFrom', '"use"'), [
    'custody/swap/use-set.ts',
    'await hooksOf(leaving).beforeLeaving(context);',
    '',
  ]),
  'promoted-replica': bug(
    'a release deletes the writes of a replica that was promoted before the migration',
    after('migrates', 'promote-replica', '"release"'),
    ['changes/migrate/stop.ts', 'await protectOtherData(run, source, outgoing);', ''],
  ),
  'dead-holder': bug('a member stays down after its command has died', after('"(move|resize)"', 'diesForGood'), [
    'recovery/bring-back.ts',
    'if (disruption === undefined && recreation === undefined && !isSwapping)',
    'if (true)',
  ]),
  'rolled-back-claim': bug(
    'a rollback deletes the claim that has the writes since a migration',
    after('migrates', '(namesClaim|Deployment|deletesClaims)":true', 'apply-new', 'apply-old'),
    ['custody/migration/hooks.ts', 'if (!isUndo)', 'if (false)'],
  ),
  'restored-twin': bug(
    'a restore starts the former workload beside the new one',
    after('migrates', '"release"', '"restore"'),
    ['backup/restore/abandoned.ts', 'mode.replacesWorkload && journal === null', 'false'],
  ),
  'half-fence': bug('a failover detaches only one standby', after('failsOver', 'cut-off'), [
    'changes/promotion/begin.ts',
    'promotion.standbys.map(({ member, name }) =>',
    'promotion.standbys.slice(0, 1).map(({ member, name }) =>',
  ]),
  'absent-standby': bug(
    'a failover goes on without a standby that does not answer',
    after('failsOver', '(cut-off|power-off|hide-kubelet)', '(cut-off|power-off|hide-kubelet)'),
    ['changes/promotion/begin.ts', 'failure !== undefined && !isForced', 'false'],
    ['failover/fitness.ts', 'if (error !== undefined) return', 'if (false) return'],
  ),
  'unrecorded-release': bug(
    'commits stop waiting while the record still says that they wait',
    after('failsOver', 'slow-standby'),
    ['failover/arm.ts', 'record: disarmed(next), steps', 'record: next, steps'],
  ),
  'same-term': bug('a delayed step has the term of those after it', after('failsOver', 'delay-step'), [
    'failover/arm.ts',
    '{ ...record, term: record.term + 1 }',
    'record',
  ]),
  'deposed-standby': bug("a lost leader's volume becomes a standby", after('failsOver', '(cut-off|power-off)'), [
    'changes/promotion/begin.ts',
    'isReusable ? nextClaim : undefined',
    'nextClaim',
  ]),
  'stray-commits': bug(
    'a failover discards what a leader has acknowledged since it lost its data',
    after('failsOver', '(come-back-empty|restore-snapshot|lose-volume)'),
    ['failover/lost-data.ts', '&& leader.hasCommitted', '&& false'],
  ),
  'unseen-start': bug(
    'a failover discards the writes of a leader that lost its data, and was lost before it was Ready',
    after('failsOver', 'hasLateProbe":true', 'kill-operator'),
    ['failover/lost-data.ts', 'survey.clearance === undefined ||', ''],
  ),
  'unmarked-log': bug(
    'a rollback within one segment goes unnoticed once the standbys have fetched that segment again',
    after('failsOver', 'isWithinSegment":true'),
    ['failover/lost-data.ts', 'leader.rewrittenBefore ??', ''],
  ),
  'only-successor': bug('a promotion waits for ever for a successor that is lost', after('failsOver', '1000000000'), [
    'changes/promotion/finish.ts',
    'const PATIENCE_MS = 10_000',
    'const PATIENCE_MS = Infinity',
  ]),
  'two-heirs': bug(
    'a promotion goes on although another has claimed its generation',
    after('hasLog', '"isRace":true'),
    ['backup/history/takeovers.ts', 'if (!isWon) continue;', ''],
  ),
  'trusted-store': bug(
    'a store that ignores conditions passes the test of them',
    after('hasLog', '"ignoresConditions":true'),
    ['backup/stores/reserve.ts', 'return false;', 'return true;'],
  ),
  'blind-undo': bug(
    'the source of a killed cut-over starts again without asking the store',
    after('hasLog', '"cut-over"', '"next":"(operator|promote)"'),
    [
      'backup/standby/follow.ts',
      'await settleDeparture(session);',
      "if (session.record.phase === 'leaving') await session.save({ phase: 'returning' });",
    ],
  ),
  'early-discard': bug(
    'a standby deletes its volumes before it loads new ones',
    after('hasLog', 'hasStandby', '(roll-back|in-place|dead-standby)'),
    ['backup/standby/catch-up.ts', 'removeAllBut(session, record.copy,', 'removeAllBut(session, undefined,'],
  ),
  'ignored-marker': bug(
    'retention deletes the log that a standby needs',
    after('hasLog', 'hasStandby', '"backup","pick":0}'),
    ['backup/retention/decide.ts', 'standbys.some((marker) =>', '[].some((marker) =>'],
  ),
  'endless-marker': bug('retention keeps the log of a dead standby', after('hasLog', 'dead-standby'), [
    'backup/retention/decide.ts',
    'standbysOf(facts).filter(({ expiresAt }) => expiresAt > agreedTime(facts))',
    'standbysOf(facts)',
  ]),
  'free-name': bug(
    'a held database gets an empty volume from a sync, because its volume leaves before its placeholder exists',
    after('hasLog', '"cut-over"', '"kind":"sync"'),
    ['custody/swap/placeholders.ts', 'if (wanted.length === 0) return true;', 'return true;'],
  ),
};

/** Returns the text of a file with the bug in it, or undefined if the bug is elsewhere. */
export function withBug({ edits }, path, read) {
  const own = edits.filter(([file]) => path.endsWith(`src/operations/${file}`));
  if (own.length === 0) return undefined;
  return own.reduce((text, [file, from, to]) => {
    if (!text.includes(from)) throw new Error(`${file} no longer has: ${from}`);
    return text.replace(from, to);
  }, read());
}
