import { readFileSync, writeFileSync } from 'node:fs';
import { IS_RECORDED } from '../trials/result.ts';

const FILE = new URL('../../backups/upgrades.json', import.meta.url);

/** Records an upgrade of a real server for the table of databases. Call it after the test's last assertion. */
export function recordUpgrade(profile: string, from: string, to: string): void {
  if (!IS_RECORDED) return;
  const upgrade = { profile, from, to };
  const others = JSON.parse(readFileSync(FILE, 'utf8')).filter(
    (each) => each.profile !== profile || each.from !== from || each.to !== to,
  );
  const lines = [...others, upgrade].map((each) => `  ${JSON.stringify(each)}`).sort();
  writeFileSync(FILE, `[\n${lines.join(',\n')}\n]\n`);
}
