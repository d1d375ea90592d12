// What `perdure migrate` needs to know about a database. changes/migrate/ turns it into steps.

import type { ConversionSource } from './converter.ts';
import type { Objection, Release } from './upgrade-driver.ts';
import { compare, seriesOf } from './upgrade-paths.ts';

type Command = readonly string[];
export type Facts = ReadonlyMap<string, string>;

/** What a running server says about itself. Each field has the rows of the driver's `describe` that begin with its name. */
export interface Description {
  readonly directory: string;
  readonly version: string;
  /** How many keys it has, if nothing in `holds` tells it from an empty server. */
  readonly items: number;
  /** Its databases, accounts and the like, which the new server must have with the same values. */
  readonly holds: Facts;
  /** Like `holds`, for what a load recomputes. */
  readonly derived: Facts;
  /** The settings whose changes the user is told about. */
  readonly setting: Facts;
  /** The settings that its clients need the new server to have. */
  readonly needs: Facts;
  /** Values for the driver's own use. */
  readonly detail: Facts;
  readonly note: readonly string[];
  /** Why its directory alone cannot be moved. */
  readonly obstacle: readonly string[];
}

export interface DescribedServer {
  readonly member: ConversionSource['primary'];
  readonly image: string;
  readonly description: Description;
}

/**
 * How the files of one server become those of another. The new server has initialized its volume, and has stopped. `onOld`
 * and `onNew` run in that order in the converter pod, which has one container of each image.
 */
export interface Adoption {
  readonly objections: readonly Objection[];
  readonly notes: readonly string[];
  /** The command of the old image's container, if it does more than wait. */
  readonly serveOld?: Command | undefined;
  /** Prints further `holds` rows about the copied files, which `finish` must repeat. */
  readonly onOld?: Command;
  /** Replaces the empty database with the copy. */
  readonly onNew: Command;
  /** They run in the new server, while no client can reach it. */
  readonly finish: readonly Command[];
  /** Stops that server, if SIGTERM may not. */
  readonly shutDown?: Command;
}

/** Loads a database into a running server. What is loaded stays closed to clients until `open`. */
export interface DumpDriver {
  /** What keeps a source from being dumped, or a target from being loaded. */
  inspect(from: DescribedServer, to: DescribedServer): Promise<Pick<Adoption, 'objections' | 'notes'>>;
  /** Runs beside the source, in the target's image, and prints the dump. Its argument is an empty directory. */
  dump(directory: string): Command;
  /** Runs there too, and prints `holds` rows for what was dumped. */
  dumped(directory: string): Command;
  /** The rest runs in the target. This one reads the dump from standard input. */
  readonly load: Command;
  /** Prints the same rows as `dumped`, and the `detail` row `identity`. */
  readonly loaded: Command;
  /** Gives clients the loaded data and their accounts, wholly or not at all. */
  readonly open: Command;
  /** Deletes what was loaded and not opened. Prints `opened` if the data with this identity was. */
  discard(identity: string): Command;
  /** Keeps clients out. */
  readonly close: Command;
}

export interface MigrationDriver {
  /** Matches the settings whose value changes what a query returns or stores. */
  readonly resultSettings: RegExp;
  readonly describe: Command;
  /** Logs in over the network with $PERDURE_PASSWORD, and prints `accepted` or `rejected`. Fails if no server answers. */
  logIn(user: string, address: string): Command;
  /** Prints `holds` rows with checksums of all data. Only a rehearsal runs it, on servers without clients. */
  readonly contents: Command;
  /** `copy` is the directory with the source's files, beside or inside the data directory of `to`. */
  adoption(from: DescribedServer, to: DescribedServer, copy: string): Promise<Adoption>;
  /** Names a client that the new server admits, and the old one did not. */
  whyMoreOpen?(from: Description, to: Description): string | undefined;
  /** Why a server with these settings writes no log that could be shipped. */
  whyNoLog?(settings: Facts): string | undefined;
  /** Whether `adoption` rewrites files that this release could not read as they are. */
  adaptsFiles?(from: Release, to: Release): boolean;
  /** Why empty replicas cannot get the data from their primary. */
  readonly whyNoReplicas?: string;
  /** Matches manifests that can make a pod a replica. */
  readonly setsUpReplica?: RegExp;
  readonly dump?: DumpDriver;
}

/** `parts` is how many components of a version name its release series. */
export function downgradeObjections(from: DescribedServer, to: DescribedServer, parts: 1 | 2): readonly Objection[] {
  const [has = '', gets = ''] = [from, to].map(({ description }) => seriesOf(description.version, { parts }));
  return compare(gets, has) < 0
    ? [{ why: `${to.image} runs version ${gets}, which cannot take the data of version ${has}` }]
    : [];
}
