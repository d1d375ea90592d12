import type { ApiServer, ApiServerOptions } from '../../apiserver/server.ts';
import type { Clock } from '../../base/clock.ts';
import type { ControllersOptions } from '../../cluster/controllers.ts';

/**
 * Exposes a simulated cluster's API server to external clients. Reproducible runs do not use it, because external requests arrive
 * at unpredictable times.
 */
export interface Outside {
  /** Additional API server options. `clock` is the clock of the server's process. */
  serverOptions(clock: Clock): Partial<ApiServerOptions>;
  /**
   * Called when the API server starts serving. The method must not wait for anything, because virtual time does not
   * advance during the call.
   */
  up(server: ApiServer): void;
  /** Called when the server's process has died. */
  down(): void;
  /** The CA and signing keys for the controllers. */
  readonly controllers: Pick<ControllersOptions, 'rootCa' | 'keys'>;
}
