import type { LogFormat } from '../../log-format.ts';

const LINE = /^\d+:[MSCX] \d+ \w+ \d+ [\d:.]+ ([#*.-]) (.*)/;

export const redisLog: LogFormat = {
  parse(line) {
    const [, mark, message = ''] = LINE.exec(line) ?? [];
    if (mark === undefined) return undefined;
    // The highest level is called warning.
    return mark === '#' ? { level: 'warning', rank: 'error', message } : { level: 'notice', rank: 'info', message };
  },
  // Banners, advice at the start, and the events of Sentinel, which begin with a sign.
  routine:
    /^(oO0|(Redis|Valkey) (version|is now ready)|Configuration loaded|Server initialized|Sentinel ID|Warning: no config|Warning, detected child|WARNING:? (Memory overcommit|overcommit|The TCP backlog|[yY]ou have Transparent)|User requested shutdown|Diskless rdb transfer, done|[+-][a-z-]+ )/,
};
