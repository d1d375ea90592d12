import { commandLine } from '../../../base/facts/settings.ts';
import { type AccountDriver, scriptsOf } from '../../account-driver.ts';
import { LOGIN } from '../login.ts';
import { redisSentinel, runsSentinel } from '../sentinel/profile.ts';
import COMMON from './common.sh?raw' with { type: 'text' };
import SENTINEL from './sentinel.sh?raw' with { type: 'text' };
import VERBS from './verbs.sh?raw' with { type: 'text' };

export const redisAccounts: AccountDriver = {
  // These variables all hold the default user's password, so a rotation is refused unless they come from the same
  // Secret key.
  conventions: ['_PASSWORD', 'CLI_AUTH', '_MASTER_PASSWORD'].map((suffix) => ({
    passwords: [`REDIS${suffix}`, `VALKEY${suffix.replace('MASTER', 'PRIMARY')}`],
    defaultUser: 'default',
    mayAdminister: true,
  })),
  scripts: scriptsOf(LOGIN, COMMON, VERBS),
  overlap: 'until-restart',
  monitors: {
    profile: redisSentinel,
    runsIn: (container) =>
      !/exporter/.test(container.image ?? '') &&
      (runsSentinel(container) || /-sentinel\b/.test(commandLine(container))),
    scripts: scriptsOf(LOGIN, COMMON, SENTINEL),
    // Sentinel writes the password to its configuration file without quotes, and could then not start.
    whyBadPassword: (password) =>
      /^[!-~]+$/.test(password) && !/["'\\]/.test(password)
        ? undefined
        : 'with Sentinel, the new password must be ASCII, without spaces, quotes or backslashes',
  },
};
