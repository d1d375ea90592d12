// What a database's `diagnosis/` directory adds to `perdure check` and `perdure why`.
import type { Caveat } from '../base/caveat.ts';
import type { Rule } from '../base/finding.ts';
import type { Container, StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import type { World } from '../base/world.ts';
import type { Command } from './backup-profile.ts';
import type { ClientDriver } from './client-driver.ts';
import type { ImageMatch } from './identify.ts';
import type { LogFormat } from './log-format.ts';

/** A StatefulSet, which need not run this database. */
export interface Deployed {
  readonly set: StatefulSet;
  readonly spec: StatefulSet['spec']['template']['spec'];
  /** The database's container, or the pod's first container if no database is recognized. */
  readonly main: Container;
  /** What is known about the main container's image. */
  readonly image: ImageMatch | undefined;
  readonly world: World;
}

/** Finds a misuse of one of the database's images. */
export interface ImageCheck {
  readonly id: string;
  readonly summary: string;
  readonly rule: Rule;
  /** `edit` says what to change in the StatefulSet. */
  find(target: Deployed): { readonly says: Reason; readonly caveat?: Caveat | undefined; readonly edit: string } | null;
}

/** How to deal with the replication slots that a member reports as `retained`. */
export interface Slots {
  readonly rule: Rule;
  list(container: Container | undefined): Command;
  /** Undefined if the name is not that of a valid slot. */
  drop(container: Container | undefined, slot: string): Command | undefined;
}

export interface Diagnosis {
  readonly checks?: readonly ImageCheck[];
  /** Whether the server never reads the configuration that is mounted for it. */
  ignoresConfig?(target: Deployed): boolean;
  /** Whether the pods may set up replication. Undefined if their image is not known well enough. */
  mayReplicate?(target: Deployed): boolean | undefined;
  readonly slots?: Slots;
  readonly client?: ClientDriver;
  /** Lines that it does not parse, such as those of a start script, are read in the common formats. */
  readonly log?: LogFormat;
}
