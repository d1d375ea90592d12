import { formatDocuments } from '../operations/backup/documents.ts';
import { counted, listed } from '../operations/base/text.ts';
import type { FailoverPlan, FirstBackup, ProtectPlan, ProtectResult } from '../operations/protect/options.ts';
import { bullets } from './operator-text.ts';
import { objectLines } from './protect-objects.ts';

const SHORT = { StatefulSet: 'sts', Deployment: 'deploy' };

const grantLines = (grants: readonly string[] = []): readonly string[] =>
  bullets(
    'To reach the store without keys:',
    grants.map((message) => ({ message })),
  );

const settingLines = (settings: ProtectPlan['settings'] = []): readonly string[] =>
  bullets(
    'The log needs these settings, which protect makes without a restart:',
    settings.map(({ member, name, value, undoWith }) => ({
      message: `${member}: ${name} = ${value} (to undo: ${undoWith})`,
    })),
  );

function standbyLines({ leader, standbys, runs }: FailoverPlan): readonly string[] {
  if (runs === undefined) return [];
  const { set, size, isNew, addsRule } = runs;
  return [
    `The operator runs ${counted(standbys.length, 'standby')} in sts/${set}, on other nodes, each with the resources of ${leader} and a claim of ${size}.`,
    ...(isNew
      ? [`They copy ${leader} first, which puts load on it. It gets an account for them, and keeps its log for them.`]
      : []),
    ...(addsRule ? [`${addsRule.file} gets the line: ${addsRule.rule}`] : []),
  ];
}

function costOf({ leader, waitMs, runs }: FailoverPlan): string {
  if (waitMs === null) return 'The cost of that could not be measured';
  const measured = `${waitMs.toFixed(1)} ms`;
  return runs?.isNew
    ? `That adds a network round trip to a commit, and a write that takes ${measured} on the disk of ${leader}, as measured now`
    : `That adds ${measured} to a commit, as measured now`;
}

function failoverLines(plan: ProtectPlan['armsFailover']): readonly string[] {
  if (plan === undefined) return [];
  const { leader, standbys, leftOut, probeDelay } = plan;
  const alone =
    standbys.length === 1
      ? [`If ${standbys[0]} stops, commits pause until the operator ends the wait. A second standby avoids that.`]
      : [];
  return [
    ...standbyLines(plan),
    `For failover, each commit on ${leader} will wait until ${standbys.join(' or ')} has it on disk. ${costOf(plan)}. No pod restarts.`,
    ...alone,
    ...(probeDelay
      ? [
          `Its ${probeDelay.probe} adds up to ${probeDelay.seconds} s to each failover and switchover. To avoid that, lower its initialDelaySeconds.`,
        ]
      : []),
    ...bullets('These members cannot take over:', leftOut),
  ];
}

function keyLines(key: ProtectPlan['key']): readonly string[] {
  if (key === undefined) return [];
  const { file, secret, writesFile, createsSecret } = key;
  if (!writesFile) return createsSecret ? [`protect creates Secret ${secret} with the key in ${file}.`] : [];
  return [
    createsSecret
      ? `protect writes a new key to ${file}, and then creates Secret ${secret} with it.`
      : `protect copies the key in Secret ${secret} to ${file}.`,
  ];
}

/** The lines that summarize the result, without the manifests. */
export const summaryLines = ({
  kind,
  namespace,
  name,
  profile,
  loggedIn,
  keep,
  grants,
  key,
  settings,
  unprotected,
}: ProtectPlan): readonly string[] => [
  `${SHORT[kind]}/${name} in namespace ${namespace}: ${profile === null ? 'no profile' : `profile ${profile}`}${loggedIn.length === 0 ? '' : `, logged in to ${listed(loggedIn)}`}`,
  ...bullets(
    'These exist, and stay as they are:',
    keep.map((message) => ({ message })),
  ),
  ...keyLines(key),
  ...settingLines(settings),
  ...grantLines(grants),
  ...bullets('Unprotected even so:', unprotected),
];

export const manifestText = ({ manifests }: ProtectPlan): string =>
  manifests.length === 0 ? '' : formatDocuments(manifests);

function creationLines({ create, namespace }: ProtectPlan, isVerbose: boolean): readonly string[] {
  if (create.length === 0) return ['There is nothing to create.'];
  if (isVerbose) return [`To create:\n\n${formatDocuments(create)}`];
  return ['To create (--verbose prints the YAML):', ...objectLines(create, namespace)];
}

export const planLines = (plan: ProtectPlan, isVerbose: boolean): readonly string[] => [
  ...creationLines(plan, isVerbose),
  ...(plan.widen ?? []).map(({ kind, metadata }) => `${kind} ${metadata.name} gets the rules that the Jobs lack.`),
  ...(plan.addsProfile
    ? [
        `${SHORT[plan.kind]}/${plan.name} gets the annotation perdure.dev/data-profile=${plan.addsProfile}. Add it to your own manifest too.`,
      ]
    : []),
  ...(plan.lendsShell
    ? ['The image has no shell, so its pods get an ephemeral container that lends them one. No pod restarts.']
    : []),
  ...(plan.addsLog ? [`BackupSchedule ${plan.schedule} gets the log schedule "${plan.addsLog}".`] : []),
  ...(plan.schedule === null ? [] : [`BackupSchedule ${plan.schedule} will run now, unless it is suspended.`]),
  ...failoverLines(plan.armsFailover),
  ...summaryLines(plan),
];

function backupText(backup: FirstBackup | null): string {
  if (backup === null) return 'none';
  const { state, address: path, rtoSeconds } = backup;
  return `${state}${path ? `: ${path}` : ''}${rtoSeconds ? `, restored in ${Math.ceil(rtoSeconds)} s` : ''}`;
}

export function resultLines(result: ProtectResult): readonly string[] {
  const { kind, namespace, name, policy, gatesRollouts, gatesDrains, backup, unprotected } = result;
  const gated = (isKnown: boolean): string =>
    isKnown ? `gated by DataPolicy ${policy}` : policy === null ? 'not gated' : 'unknown';
  return [
    `${SHORT[kind]}/${name} in namespace ${namespace}:`,
    `  rollouts   ${gated(gatesRollouts)}`,
    `  drains     ${gated(gatesDrains)}`,
    ...(result.failover ? [`  failover   ${result.failover.state}: ${result.failover.message}`] : []),
    `  backup     ${backupText(backup)}`,
    ...(backup?.logSchedule
      ? [`  log        shipped and replayed; point-in-time recovery, with runs at "${backup.logSchedule}"`]
      : []),
    ...(result.key && !result.undone
      ? [`  key        ${result.key.file}; keep a copy in a safe place, because a restore needs it`]
      : []),
    ...bullets('Still unprotected:', unprotected),
    ...(backup?.path === undefined || backup.state === 'failed' ? grantLines(result.grants) : []),
  ];
}
