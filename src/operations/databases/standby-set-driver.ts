// What the operator needs from a database in order to run standbys of a single server, from that server's own template.
import type { Random } from '../../base/random.ts';
import type { Container, StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import type { Exec, Term } from './standby-driver.ts';

/** The account under which the standbys replicate. The verifier can check the password, but does not reveal it. */
export interface ReplicationLogin {
  readonly password: string;
  readonly verifier: string;
}

export interface SourceReport {
  /** The account exists, with the verifier that was asked about. */
  readonly hasAccount: boolean;
  /** The file that says which connections the server admits. */
  readonly rulesFile: string;
  /** That file has the rule that `admit` adds. */
  readonly hasOwnRule: boolean;
  /** It has some rule under which the standbys may connect. */
  readonly hasAnyRule: boolean;
  readonly rules: string;
  readonly ownRule: string;
  /** Changes when the settings on the leader's volume do, and when the leader restarts. */
  readonly configuration: string;
  /** Some of those settings take effect only at its next start. */
  readonly awaitsRestart: boolean;
  /** Its next start raises limits that a standby must have first, and lowers none. */
  readonly raisesLimits: boolean;
  /** A setting that rules out replication. */
  readonly obstacle: Reason | null;
}

export interface StandbyPlace {
  readonly host: string;
  readonly port: number;
  readonly directory: string;
  readonly password: { readonly name: string; readonly key: string };
  /** An empty directory in memory, which the init container shares with the server. */
  readonly scratch: string;
}

export interface StandbySetDriver {
  newLogin(random: Random): ReplicationLogin;
  /** Changes nothing. */
  inspect(leader: Exec, verifier: string | undefined): Promise<SourceReport>;
  /** Creates or updates the account, appends the rule if there is one, and makes the server keep its log for a new standby. */
  admit(
    leader: Exec,
    step: { readonly verifier: string; readonly rule: string | undefined; readonly keepBytes: number },
  ): Promise<void>;
  /** Takes the account and the rule away again. */
  dismiss(leader: Exec): Promise<void>;
  /** What to change in a chart or a manifest that supplies the rules file itself. */
  askForRule(
    report: SourceReport,
    origin: { readonly set: StatefulSet; readonly server: Container; readonly configMap: string | undefined },
  ): Reason;
  /** How many milliseconds a commit takes to reach the leader's disk. */
  measureFlush(leader: Exec): Promise<number>;
  /** Makes a standby use the copy that it keeps of the leader's settings. Returns whether that needs a restart. */
  adoptSettings(standby: Exec, step: Term): Promise<boolean>;
  /** `clone` has what differs between the server's container and the init container that copies the database. */
  containersFor(
    server: Container,
    place: StandbyPlace,
  ): { readonly server: Container; readonly clone: Pick<Container, 'command' | 'env'> };
}
