// How a database converts its files for a release series that cannot read them. changes/upgrade/conversion/ copies the
// volumes, and runs the conversion in a pod that has one container of each image.
import type { KubeObject } from '../../schema/object.ts';
import type { Container } from '../base/observed.ts';
import type { Objection } from './upgrade-driver.ts';

export interface Converter {
  /** The names of the database and of its conversion program, for messages. */
  readonly product: string;
  readonly tool: string;
  /** Absent if the members take their roles from their own configuration. */
  readonly manager?: FailoverManager;
  /** Matches the manifests of replicas that copy the primary when their volume is empty. */
  readonly clonesPrimary: RegExp;
  /** What in the running primary stands in the way. The recipe has the same objections. */
  objections(source: Pick<ConversionSource, 'primary' | 'from' | 'to'>): Promise<readonly Objection[]>;
  /** Queries the running primary. @throws OperationError if its data cannot be converted */
  inspect(source: ConversionSource): Promise<Recipe>;
}

/** One member's time as the leader. `since` changes whenever any member takes the lead. */
export interface Tenure {
  readonly leader: string | undefined;
  readonly since: string;
}

/** A failover manager that clones the replicas itself, and keeps its state in `records`: objects of the namespace. */
export interface FailoverManager {
  readonly name: string;
  /** Undefined if the manager keeps its state elsewhere. */
  tenureIn(records: readonly KubeObject[]): Tenure | undefined;
  /** The state with which the converted database starts. It must keep an empty replica from starting a new database. */
  recordsFor(records: readonly KubeObject[], identity: string): readonly KubeObject[];
}

export interface DataFiles {
  readonly data: readonly { readonly name: string; readonly path: string; readonly volume?: string | undefined }[];
  readonly mounts: readonly { readonly name: string; readonly path: string }[];
}

export interface ConversionSource {
  readonly primary: {
    text(command: readonly string[]): Promise<string>;
    json(command: readonly string[]): Promise<unknown>;
  };
  readonly files: DataFiles;
  /** `from` and `to` are release series. */
  readonly from: string;
  readonly to: string;
  readonly image: string;
  readonly replicas: number;
  /** Where the user wants the converted data. */
  readonly dataPath: string | undefined;
  readonly isFromChart: boolean;
}

/** The database's ID before and after a conversion, in the form that backups record. */
export interface ChangedId {
  readonly from: string;
  readonly to: string;
}

export interface Converted {
  /** The new ID, as members report it. */
  readonly identity: string | undefined;
  readonly changedId: ChangedId | undefined;
  readonly warning: string | undefined;
}

/** The conversion of one server. Both containers mount its volumes, and share the directory /perdure-upgrade. */
export interface Recipe {
  readonly objections: readonly Objection[];
  readonly risks: readonly string[];
  /** The command of the old image's container. */
  readonly serveOld: readonly string[];
  /** `printVersion` and `convert` run in the new image's container. */
  readonly printVersion: readonly string[];
  readonly convert: readonly string[];
  /** Reads the database's new identity from the output of `convert`. */
  outcomeOf(printed: string): Converted;
  /** Points a container of the upgraded pod template at the converted data. */
  adapt(container: Container): Container;
}
