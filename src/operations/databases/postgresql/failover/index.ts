import { assign, compact, shell } from '../../shell/script.ts';
import { NO_STANDBY, type StandbyDriver } from '../../standby-driver.ts';
import { LOGIN, psql } from '../login.ts';
import attach from './attach.sh?raw' with { type: 'text' };
import { hasDiverged } from './compare-logs.ts';
import demote from './demote.sh?raw' with { type: 'text' };
import detach from './detach.sh?raw' with { type: 'text' };
import locked from './locked.sh?raw' with { type: 'text' };
import logEndSql from './log-end.sql?raw' with { type: 'text' };
import markOverwritten from './mark-overwritten.sh?raw' with { type: 'text' };
import measure from './measure.sh?raw' with { type: 'text' };
import promote from './promote.sh?raw' with { type: 'text' };
import prove from './prove.sh?raw' with { type: 'text' };
import readSource from './read-source.sh?raw' with { type: 'text' };
import report from './report.sh?raw' with { type: 'text' };
import reportSql from './report.sql?raw' with { type: 'text' };
import { reportFrom } from './report.ts';
import resume from './resume.sh?raw' with { type: 'text' };
import seenShutdown from './seen-shutdown.sh?raw' with { type: 'text' };
import session from './session.sh?raw' with { type: 'text' };
import { MOUNTS, SETTINGS } from './settings.ts';
import silence from './silence.sh?raw' with { type: 'text' };
import sourceSql from './source.sql?raw' with { type: 'text' };
import startsEmpty from './starts-empty.sh?raw' with { type: 'text' };
import prelude from './step.sh?raw' with { type: 'text' };
import stop from './stop.sh?raw' with { type: 'text' };
import storeSettings from './store-settings.sh?raw' with { type: 'text' };
import takeSettings from './take-settings.sh?raw' with { type: 'text' };
import wait from './wait.sh?raw' with { type: 'text' };

/** For a step that has to replay the log or write the changed pages. */
const SLOW = { timeoutMs: 11 * 60_000 };
const MAX_SETTINGS_BYTES = 8 * 2 ** 20;
const IS_EMPTY = new Map(Object.entries({ empty: true, recorded: false }));

/** Shell code for a step, which defines `take_settings`. */
export const TAKE_SETTINGS: string = `${assign('SETTINGS_SQL', SETTINGS)}\n${takeSettings}`;
const SILENT = `synchronous_standby_names = 'ANY 1 (${NO_STANDBY})'`;
const SOURCE = compact(sourceSql);
const REPORT = compact(reportSql)
  .replace('MOUNTS', MOUNTS)
  .replace('LOG_END', compact(logEndSql))
  .replace('SOURCE', () => SOURCE)
  .replace('SETTINGS', () => SETTINGS);

interface Arguments {
  readonly term: number;
  readonly names?: readonly string[];
  readonly bytes?: number;
  readonly avoid?: string | undefined;
}

export function step(script: string, { term, names = [], bytes = 0, avoid = '' }: Arguments): readonly string[] {
  // The names go into SQL and configuration files, and a DataPolicy's status supplies some of them.
  const invalid = names.find((name) => !/^[a-z0-9_]+$/.test(name));
  if (invalid !== undefined) throw new Error(`"${invalid}" is not the name of a standby or a slot`);
  const whole = [assign('SOURCE_SQL', SOURCE), prelude, script, 'printf @done@'].join('\n');
  return shell([session, ...LOGIN, assign('STEP', whole), locked], String(term), names.join(), String(bytes), avoid);
}

export const postgresqlStandbys: StandbyDriver = {
  async report(exec, { leader, mark } = {}) {
    const address = leader === undefined ? [] : [leader.address, String(leader.port)];
    const query = REPORT.replace('MARKED_AT', mark === undefined ? 'null' : String(BigInt(mark.position)));
    return reportFrom(await exec(shell([session, ...LOGIN, assign('REPORT_SQL', query), report], ...address)), mark);
  },
  async startsEmpty(exec, { directory, identity, since }) {
    const printed = await exec(shell([startsEmpty], directory, identity, String(Math.floor(since / 1000))));
    return IS_EMPTY.get(printed.trim());
  },
  hasDiverged,
  async silence(exec, { term, directory }) {
    await exec(shell([assign('SILENT', SILENT), silence], directory, String(term)));
  },
  async markOverwritten(exec, { term }) {
    await exec(step(markOverwritten, { term }));
  },
  async waitFor(exec, { term, names, keepBytes }) {
    await exec(step(wait, { term, names, bytes: keepBytes }));
  },
  async prove(exec, { term, names }) {
    return (await exec(step(prove, { term, names }))).trim() === 'proved';
  },
  async attach(exec, { term, name, keepBytes, avoid }) {
    await exec(step(attach, { term, names: name === null ? [] : [name], bytes: keepBytes, avoid }));
  },
  async detach(exec, { term, name }) {
    const printed = await exec(step(`${assign('SILENT', SILENT)}\n${detach}`, { term, names: [name] }));
    if (!/^\d+\n$/.test(printed)) throw new Error('it did not report the end of its WAL');
    return Number(printed);
  },
  async copySettings(leader, standby, { term }) {
    const printed = await leader(psql(SETTINGS), { maxBytes: MAX_SETTINGS_BYTES });
    await standby(step(storeSettings, { term }), { input: printed });
  },
  async promote(exec, { term, slots }) {
    await exec(step([assign('SILENT', SILENT), TAKE_SETTINGS, promote].join('\n'), { term, names: slots }), SLOW);
  },
  async demote(leader, standby, { term }) {
    await leader(step(demote, { term }), { input: await standby(step(readSource, { term })) });
  },
  async resume(exec, { term }) {
    await exec(step(resume, { term }), SLOW);
  },
  async flush(exec) {
    await exec(shell([session, ...LOGIN, 'login checkpoint']), SLOW);
  },
  async stop(exec, directory) {
    await exec(shell([stop], directory), SLOW);
  },
  async hasSeenShutdown(exec, { term, since }) {
    return (await exec(step(seenShutdown, { term, bytes: since }), SLOW)).trim() === 't';
  },
  async measureWait(exec) {
    const printed = (await exec(shell([...LOGIN, measure]))).trim();
    return printed === '' ? null : Number(printed);
  },
};
