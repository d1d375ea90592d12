// The mongosh scripts for a running server. They use only what stand-in/shell.js has too.
import accounts from './accounts/verbs.js?raw' with { type: 'text' };
import count from './backup/count.js?raw' with { type: 'text' };
import durableWrite from './backup/durable-write.js?raw' with { type: 'text' };
import header from './backup/header.js?raw' with { type: 'text' };
import helpers from './backup/helpers.js?raw' with { type: 'text' };
import logEnd from './backup/log-end.js?raw' with { type: 'text' };
import readLogins from './backup/read-logins.js?raw' with { type: 'text' };
import topology from './backup/sharded/topology.js?raw' with { type: 'text' };
import survey from './backup/survey.js?raw' with { type: 'text' };
import validate from './backup/validate.js?raw' with { type: 'text' };
import commands from './commands.js?raw' with { type: 'text' };
import connect from './connect.js?raw' with { type: 'text' };
import observe from './observe.js?raw' with { type: 'text' };

export const SCRIPTS = {
  accounts,
  commands,
  observe,
  topology,
  count: helpers + count,
  durableWrite: helpers + durableWrite,
  header: helpers + header,
  logEnd: helpers + logEnd,
  readLogins: helpers + readLogins,
  survey: helpers + survey,
  validate: helpers + validate,
};

export type ScriptName = keyof typeof SCRIPTS;

export const isScriptName = (name: string): name is ScriptName => Object.hasOwn(SCRIPTS, name);

/** Prepends connect.js to a mongosh script, and strips the comments. */
export const withConnect = (script: string): string => `${connect}${script}`.replace(/^\s*\/\/ .*\n/gm, '');
