// The losses of data in a database's ledger, which `custody/` writes and `why` reads.

import type { KnownData } from './member-facts.ts';
import type { Observed, StatefulSet } from './observed.ts';
import { lastingUid } from './set-identity.ts';
import { decodeLedger } from './stored/ledgers.ts';

export const ledgerName = ({ name }: { readonly name: string }): string => `perdure-history-${name}`;

/** A loss of data that is neither recovered nor accepted. It applies whenever one of its volumes is in service. */
export interface Loss {
  readonly volumes: readonly string[];
  readonly history: readonly KnownData[];
  /**
   * The UID of the StatefulSet whose DataPolicy has this loss too. While that StatefulSet exists, the policy decides,
   * because its annotation can accept the loss.
   */
  readonly delegatedTo?: string | undefined;
}

interface Losses {
  readonly losses: readonly Loss[];
}

export const appliesTo = (volumes: readonly string[]) => (loss: Loss) =>
  loss.volumes.some((name) => volumes.includes(name));

/** Nothing watches a leader between two commands, so new keys may have hidden its loss since. */
function unwatched(known: KnownData): KnownData {
  if (known.lost === undefined || known.items === undefined) return known;
  const { run: _, ...lost } = known.lost;
  return { ...known, lost };
}

/** The recorded losses of these volumes, as history of the StatefulSet that has them now. */
export const lossesOn = ({ losses }: Losses, volumes: readonly string[], setUid: string): readonly KnownData[] =>
  losses
    .filter((loss) => appliesTo(volumes)(loss) && loss.delegatedTo !== setUid)
    .flatMap(({ history }) => history.map((each) => ({ ...unwatched(each), setUid })));

/** The losses of a StatefulSet's present volumes, if its ledger is among the observed objects. */
export function observedLosses(set: StatefulSet, { beside = [], claims }: Observed): readonly KnownData[] {
  const { namespace, name = '' } = set.metadata;
  const record = beside.find(
    ({ kind, metadata }) =>
      kind === 'ConfigMap' && metadata.namespace === namespace && metadata.name === ledgerName({ name }),
  );
  const decoded = record && decodeLedger<Losses>(record);
  const losses = decoded?.status === 'read' ? decoded.record.losses : undefined;
  if (!Array.isArray(losses)) return [];
  const volumes = claims
    .filter(
      ({ metadata }) => metadata.namespace === namespace && metadata.name?.replace(/\d+$/, '').endsWith(`-${name}-`),
    )
    .flatMap(({ spec }) => spec.volumeName ?? []);
  return lossesOn({ losses }, volumes, lastingUid(set) ?? '');
}
