import { type Reason, reasons } from '../../../base/reason.ts';
import { assign, compact, shell } from '../../shell/script.ts';
import type { SourceReport, StandbySetDriver } from '../../standby-set-driver.ts';
import { step, TAKE_SETTINGS } from '../failover/index.ts';
import { SETTINGS } from '../failover/settings.ts';
import { LOGIN, psql } from '../login.ts';
import admit from './admit.sh?raw' with { type: 'text' };
import adoptSettings from './adopt-settings.sh?raw' with { type: 'text' };
import { containersFor, isBitnami, ROLE } from './containers.ts';
import dismiss from './dismiss.sh?raw' with { type: 'text' };
import inspectSql from './inspect.sql?raw' with { type: 'text' };
import measureFlushSql from './measure-flush.sql?raw' with { type: 'text' };
import { checked, newLogin } from './verifier.ts';

interface Row extends Omit<SourceReport, 'ownRule' | 'obstacle'> {
  readonly usesTls: boolean;
  readonly walLevel: string;
  readonly maxSenders: number;
  readonly hotStandby: boolean;
}

/** A copy takes two connections, and two standbys may be copied at once. */
const LEAST_SENDERS = 4;

const why = reasons({
  PostgresCannotReplicate: (p: { settings: string }) =>
    `standbys need ${p.settings}. Set that in your manifest or values`,
  PostgresLacksRule: (p: { file: string; rule: string; configMap?: string | undefined }) =>
    `${p.file} admits no replication, and is not on the server's volume, where Perdure could add a rule. Add this line to ${p.configMap === undefined ? 'it' : `its source, ConfigMap ${p.configMap}`} through your manifest or values, and restart the server:\n  ${p.rule}`,
  PostgresLacksRuleInValues: (p: { values: string }) =>
    `its chart writes a pg_hba.conf that admits no replication. Add these values to the release, which keep the present rules and restart the server:\n${p.values}`,
});

function obstacleIn({ walLevel, maxSenders, hotStandby }: Row): Reason | null {
  const settings = [
    ...(walLevel === 'minimal' ? ['wal_level = replica'] : []),
    ...(maxSenders < LEAST_SENDERS ? ['max_wal_senders = 10'] : []),
    ...(hotStandby ? [] : ['hot_standby = on']),
  ];
  return settings.length === 0 ? null : why.PostgresCannotReplicate({ settings: settings.join(' and ') });
}

const ruleFor = (usesTls: boolean): string => `${usesTls ? 'hostssl' : 'host'} replication ${ROLE} all scram-sha-256`;

/** The values that give a chart's pg_hba.conf one more rule. */
function valuesWith([section, key]: readonly [string, string], { rules, ownRule }: SourceReport): string {
  const present = rules.split('\n').map((line) => line.trim().replace(/\s+/g, ' '));
  const lines = [...present.filter((line) => line !== '' && !line.startsWith('#')), ownRule];
  return [`${section}:`, `  ${key}: |`, ...lines.map((line) => `    ${line}`)].join('\n');
}

/** CloudPirates' chart would only update its ConfigMap, and the server would go on with the old rules. */
const RESTARTING_VALUES = ['podAnnotations:', '  perdure.dev/replication-rule: added'];

const AS_ADMIN = [...LOGIN, assign('ROLE', ROLE)];

export const postgresqlStandbySet: StandbySetDriver = {
  newLogin,
  containersFor,
  async inspect(leader, verifier) {
    const query = compact(inspectSql)
      .replaceAll('ROLE', ROLE)
      .replace('VERIFIER', () => (verifier === undefined ? '' : checked(verifier)))
      .replace('SETTINGS', () => SETTINGS);
    const row: Row = JSON.parse(await leader(psql(query)));
    return { ...row, ownRule: ruleFor(row.usesTls), obstacle: obstacleIn(row) };
  },
  async admit(leader, { verifier, rule = '', keepBytes }) {
    await leader(shell([...AS_ADMIN, admit], rule, String(keepBytes)), { input: `${checked(verifier)}\n` });
  },
  async dismiss(leader) {
    await leader(shell([...AS_ADMIN, dismiss]));
  },
  askForRule(report, { set, server, configMap }) {
    const { rulesFile: file, ownRule: rule } = report;
    const inValues = (path: readonly [string, string], more: readonly string[] = []) =>
      why.PostgresLacksRuleInValues({ values: [valuesWith(path, report), ...more].join('\n') });
    const isCloudPirates =
      /^postgres-\d/.test(set.metadata.labels?.['helm.sh/chart'] ?? '') && configMap === set.metadata.name;
    if (isBitnami(server)) return inValues(['primary', 'pgHbaConfiguration']);
    return isCloudPirates
      ? inValues(['config', 'pgHbaConfig'], RESTARTING_VALUES)
      : why.PostgresLacksRule({ file, rule, configMap });
  },
  async measureFlush(leader) {
    const measure = `psql -XAtqw -d postgres -v ON_ERROR_STOP=1 -c "$1" -c 'show perdure.flush'`;
    return Number(await leader(shell([...LOGIN, "login 'select 1'", measure], compact(measureFlushSql))));
  },
  async adoptSettings(standby, { term }) {
    return (await standby(step(TAKE_SETTINGS + adoptSettings, { term }))).trim() === 't';
  },
};
