import { sha256Hex } from '../../../../base/hash.ts';
import type { SettingsCheck } from '../../restart/driver.ts';
import UNKNOWN from '../../restart/unknown.sh?raw' with { type: 'text' };
import { notChecked, unknownsIn } from '../../restart/unknown.ts';
import { shell } from '../../shell/script.ts';
import { LOGIN } from '../login.ts';
import REDIS_CHANGES from './redis-changes.sh?raw' with { type: 'text' };
import REDIS_SETTINGS from './redis-settings.sh?raw' with { type: 'text' };

/**
 * The users that were turned off, or given other passwords, at run time. The default user is not among them, because
 * Perdure has just logged in with its declared password.
 */
function revivedUsers(printed: string, declared: string): readonly string[] {
  const words = [...declared.split('\n'), ...declared.split(/[\s"',\\]+/)].map((word) => word.replace(/^>/, ''));
  const hashes = new Set(words.flatMap((word) => [word, `#${word}`, `#${sha256Hex(word)}`]));
  return [...printed.matchAll(/^passwords (\S+) (.*)$/gm)].flatMap(([, user = '', rule = '']) => {
    const isSaved = (word: string): boolean => printed.split('\n').includes(`declared ${user} ${word}`);
    const passwords = rule.split(' ').filter((word) => word.startsWith('#'));
    const isOff = rule.split(' ').includes('off');
    const staysOff =
      isSaved('off') ||
      declared
        .split(/[\s"',\\]+/)
        .join(' ')
        .includes(`user ${user} off`);
    const keepsPassword = passwords.length === 0 || passwords.some((each) => isSaved(each) || hashes.has(each));
    return (isOff ? staysOff : keepsPassword) ? [] : user;
  });
}

export const settings: SettingsCheck = {
  command: shell([...LOGIN, UNKNOWN, REDIS_SETTINGS, REDIS_CHANGES]),
  async judge(printed, member, declared) {
    const unsaved = [...printed.matchAll(/^unsaved (?!default$)(\S+)$/gm)].map(([, user]) => user!);
    const text = unsaved.length === 0 && !/^passwords /m.test(printed) ? '' : await declared();
    const known = [...text.matchAll(/user[\s"',\\]+([^\s"',\\]+)/gi)].map(([, user]) => user);
    const undeclared = unsaved.filter((user) => !known.includes(user));
    const mayBeSaved = undeclared.length > 0 && /^hidden-aclfile$/m.test(printed) && /(--|^\s*)aclfile\b/m.test(text);
    const dropped = mayBeSaved ? [] : undeclared;
    return {
      unknowns: [
        ...unknownsIn(printed),
        ...(mayBeSaved ? [notChecked('users', 'the ACL file cannot be found without CONFIG')] : []),
      ],
      dangers: [
        ...(/^short$/m.test(printed)
          ? [
              `the append-only file of ${member} lacks some of what was written to it. Run BGREWRITEAOF before a restart`,
            ]
          : []),
        ...dropped.map((user) => `a restart of ${member} drops the user ${user}, which its configuration lacks`),
        ...revivedUsers(printed, text)
          .filter((user) => !undeclared.includes(user))
          .map(
            (user) =>
              `a restart of ${member} gives the user ${user} its former login again. Put the present one in its configuration`,
          ),
      ],
      notes: /^cmdstat_(config\|set|acl\|setuser|acl):/m.test(printed)
        ? [`${member} was changed by CONFIG SET or ACL SETUSER. A restart returns to its configuration`]
        : [],
    };
  },
};
