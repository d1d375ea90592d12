import { createHash } from 'node:crypto';
import { ACCEPTED, type Accepted } from './accepted.ts';
import type { Case, Report } from './case.ts';

/** What real kubelets reported, by the name of the case. */
export interface Recording {
  readonly versions: Readonly<Record<string, string>>;
  readonly cases: Readonly<Record<string, { readonly fingerprint: string; readonly report: Report }>>;
}

/** Changes with the manifests of a case, so that a stale recording is noticed. */
export const fingerprintOf = ({ spec, metadata, objects }: Case): string =>
  createHash('sha256')
    .update(JSON.stringify([spec, metadata, objects]))
    .digest('hex')
    .slice(0, 12);

export const isRecorded = (one: Case, { cases }: Recording): boolean =>
  cases[one.name]?.fingerprint === fingerprintOf(one);

export interface Difference {
  /** `CASE/OBSERVATION`. */
  readonly where: string;
  readonly kubelet: string;
  readonly perdure: string;
  readonly accepted: Accepted | undefined;
}

const ABSENT = '(absent)';

/** Perdure has the wording of v1.36, and the bed's kubelets are older. */
const reworded = (text: string): string =>
  [
    ...new Set(
      text
        .split(' | ')
        .map((event) =>
          event
            .replace(/Created container: \S+/, 'Container created')
            .replace(/Started container \S+/, 'Container started'),
        ),
    ),
  ].join(' | ');

const comparable = (report: Report, { incidental }: Case): Report =>
  Object.fromEntries(
    Object.entries(report).flatMap(([key, value]) =>
      incidental?.test(key) ? [] : [[key, key.startsWith('event.') ? reworded(value) : value]],
    ),
  );

export function differences(one: Case, recorded: Report, observed: Report): Difference[] {
  const [kubelet, perdure] = [comparable(recorded, one), comparable(observed, one)];
  return [...new Set([...Object.keys(kubelet), ...Object.keys(perdure)])]
    .filter((key) => kubelet[key] !== perdure[key])
    .map((key) => {
      const found = { where: `${one.name}/${key}`, kubelet: kubelet[key] ?? ABSENT, perdure: perdure[key] ?? ABSENT };
      return { ...found, accepted: ACCEPTED.find(({ covers }) => covers(found)) };
    });
}
