import type { Chain, Finding } from '../base/finding.ts';
import { shortName } from '../base/subject.ts';

/**
 * Formats the chain of causes as one line, for events, conditions and timelines. For example:
 * `sts/web: web-2 has not been Ready … ← pod/web-2: the readiness probe …`.
 */
export function summary(chain: Chain): string {
  const links: string[] = [];
  let at: Finding | undefined = chain.findings[0];
  while (at !== undefined) {
    links.push(`${shortName(at.subject)}: ${at.says}`);
    at = at.because[0];
  }
  return links.length === 0 ? `${shortName(chain.subject)}: ${chain.headline}` : links.join(' ← ');
}
