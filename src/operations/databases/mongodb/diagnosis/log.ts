import { fieldsOf, type LogFormat, type Rank } from '../../log-format.ts';

const RANKS: Readonly<Record<string, Rank>> = { F: 'fatal', E: 'severe', W: 'warning' };

export const mongodbLog: LogFormat = {
  parse(line) {
    const { s: level, msg, attr } = fieldsOf(line) ?? {};
    if (typeof level !== 'string' || typeof msg !== 'string') return undefined;
    // The other attributes can hold documents.
    const { error } = (attr ?? {}) as { readonly error?: string | { readonly errmsg?: string } };
    const cause = typeof error === 'object' ? error?.errmsg : error;
    return { level, rank: RANKS[level] ?? 'info', message: cause === undefined ? msg : `${msg}: ${cause}` };
  },
};
