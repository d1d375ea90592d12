import type { Clock } from '../../../base/clock.ts';
import type { Client } from '../../../client/client.ts';
import { keyOf } from '../../../client/meta.ts';
import type { PodPorts } from '../../../client/port-forward.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import type { SetDataFacts } from '../../base/member-facts.ts';
import { type CertificateReading, readCertificate, withCertificates } from '../../members/certificates/read.ts';
import { type MemberTransport, runningOf } from '../../members/index.ts';
import type { PolicyTarget } from '../reader.ts';
import { governedSets } from '../sets.ts';

/** A server may log each handshake, so a reading is kept for as long as it is good enough. */
function keptMs(reading: CertificateReading, reloads: boolean): number {
  if (!reloads) return reading === 'none' ? 3_600_000 : 290_000;
  return typeof reading === 'object' && reading.renewed !== undefined ? 0 : 25_000;
}

interface Kept {
  readonly at: number;
  readonly reading: CertificateReading;
}

/** Keeps what was read about the members' certificates between queries. */
export class RecentCertificates {
  readonly #options: { readonly client: Client & PodPorts; readonly clock: Clock; readonly transport: MemberTransport };
  /** By policy, and then by the run of a member. */
  readonly #last = new Map<string, ReadonlyMap<string, Kept>>();

  constructor(client: Client & PodPorts, clock: Clock, transport: MemberTransport) {
    this.#options = { client, clock, transport };
  }

  async addTo(data: SetDataFacts, { policy, pods, snapshot }: PolicyTarget): Promise<SetDataFacts> {
    const { profile, spec } = snapshot;
    if (profile === undefined) return data;
    const [key, at, reloads] = [keyOf(policy), this.#options.clock.monotonic(), spec.certificates !== undefined];
    const access = { ...this.#options, profile, readsSecrets: reloads, lendsShell: reloads };
    const [kept, readings] = [new Map<string, Kept>(), new Map<string, CertificateReading>()];
    const reads = governedSets(snapshot).flatMap(({ set }) =>
      runningOf(set, pods).map(async (pod) => {
        const report = data.members.find(({ name }) => name === pod.metadata.name);
        // A member that is down is not worth a timeout, unless its certificate may be the cause and can be reloaded.
        if (report?.run === undefined || (report.silent !== undefined && !isReady(pod) && !reloads)) return;
        const last = this.#last.get(key)?.get(report.run);
        const isFresh = last !== undefined && at - last.at < keptMs(last.reading, reloads);
        const entry = isFresh ? last : { at, reading: await readCertificate(access, { set, pods: [] }, pod) };
        kept.set(report.run, entry);
        readings.set(report.name, entry.reading);
      }),
    );
    await Promise.all(reads);
    this.#last.set(key, kept);
    return withCertificates(data, readings);
  }

  forget(key: string): void {
    this.#last.delete(key);
  }
}
