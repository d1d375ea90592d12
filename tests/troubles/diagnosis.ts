import { retry } from '../rig/waiting.ts';
import { UNDER_WAY } from './disruptions.ts';
import type { Stage } from './stage.ts';
import type { Situation } from './subject.ts';
import { CODES, type Trouble } from './troubles.ts';

/** The codes of findings and of their causes, down to the database's own. */
export const codesOf = (findings): string[] =>
  findings.flatMap(({ reason, params, because = [] }) =>
    [reason ?? [], codesOf([params?.cause ?? [], because].flat())].flat(),
  );

async function ask(stage: Stage, member: string) {
  const { state, findings, data } = await stage.why(member.replace(/-\d+$/, ''));
  const codes = [...new Set(codesOf(findings))];
  const reports = JSON.stringify(data?.members, (_, value) => value ?? undefined);
  const problems = findings.filter(({ severity }) => !['risk', 'note'].includes(severity));
  return { state, codes, problems, error: new Error(`why says ${state} [${codes}]\n  members: ${reports}`) };
}

/** Returns the codes by which `why` names the trouble. Volume statistics and timeouts take a while to arrive. */
export const namesTrouble = (stage: Stage, trouble: Trouble, { member, looksLike, isConfigured }: Situation) =>
  retry(
    'why names the trouble',
    async () => {
      const { state, codes, error } = await ask(stage, member);
      const named = codes.filter((code) => [trouble, looksLike].some((each) => CODES[each]?.includes(code)));
      if ((state === 'fine' && !isConfigured) || named.length === 0) throw error;
      return named.join();
    },
    trouble === 'full-disk' || stage.subject.slow ? 70_000 : 5000,
  );

/** The policy is at rest and would let a member go, and `why` finds nothing wrong, apart from the `expected` codes. */
export async function isReleased(stage: Stage, expected: readonly string[] = []) {
  const { last } = await stage.cast();
  await retry(
    'the healthy database is released',
    async () => {
      const { phase, message } = await stage.status();
      if (phase !== 'Settled') throw new Error(`${phase}: ${message}`);
      const causes = await stage.evict(last, { dryRun: ['All'] });
      if (causes.length > 0 && !UNDER_WAY.includes(causes[1]))
        throw new Error(`the eviction of ${last} is refused: ${causes}`);
      const { problems, error } = await ask(stage, last);
      // The matrix does restart pods repeatedly, and the trouble may have held a shrink part-way.
      const traces = ['PodRecreatedRepeatedly', 'ClaimsSmallerThanTemplate', ...expected];
      if (problems.some(({ reason }) => !traces.includes(reason))) throw error;
    },
    stage.subject.slow ? 240_000 : 100_000,
  );
}
