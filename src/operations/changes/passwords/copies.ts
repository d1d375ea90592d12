// Many charts give their application its own copy of the database's password, which a rotation does not change.
import { readSources } from '../../accounts/sources.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import { NO_WORK, type Run, type Work } from '../change.ts';
import type { Neighbor } from './clients.ts';
import type { Rotation } from './record.ts';

/** A default password is often the name of the user or the database too, so an equal value alone proves little. */
const isCopy = (key: string, text: string, password: string): boolean =>
  (/pass|pw/i.test(key) && text.trim() === password) ||
  [password, encodeURIComponent(password)].some((each) => text.includes(`:${each}@`));

/** Names the entries that have the old password, in the other Secrets and ConfigMaps that the neighbors use. */
export async function planCopies(
  { context, options }: Run,
  { old, secret }: Rotation,
  neighbors: readonly Neighbor[],
): Promise<Work> {
  const workloads = neighbors.map(({ object }) => object.spec.jobTemplate ?? object);
  const sources = await readSources(context, options.namespace, workloads).catch(unlessForbidden);
  if (sources === null)
    return {
      steps: [],
      risks: ["you may not read the other workloads' Secrets or ConfigMaps, which may have copies of the password"],
    };
  const copies = [...sources]
    .filter(([source]) => source !== `Secret/${secret.name}`)
    .flatMap(([source, entries]) =>
      Object.entries(entries).flatMap(([key, text]) => (isCopy(key, text, old) ? `${key} of ${source}` : [])),
    );
  if (copies.length === 0) return NO_WORK;
  const risk = `other workloads have the same password in ${listed(copies, copies.length)}. If they use it for this database, they cannot log in until you change it there too`;
  return { steps: [], risks: [risk] };
}
