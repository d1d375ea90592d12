// The clients of all clusters. They write wherever a database lets them, and tell the oracle what they see.
import { StandbyOracle } from './oracle.ts';

export class Clients {
  oracle = new StandbyOracle(() => []);
  clusters = [];
  /** The number of the last acknowledged write. */
  lastRow = 0;
  #ids = 0;

  constructor(clock) {
    this.clock = clock;
  }

  newId = () => `id-${++this.#ids}`;
  #clusterOf = (database) => this.clusters.find((each) => each.database === database);

  /** The clusters that take writes, except those that a promotion has replaced without their knowing. */
  get writers() {
    return this.clusters.filter(({ database, isReplaced }) => database.takesWrites && !isReplaced);
  }

  write() {
    for (const { database } of this.clusters) database.write();
  }

  acknowledged(database) {
    this.oracle.oneWriter(this.writers.map(({ name }) => name));
    this.#clusterOf(database).fork?.push(this.lastRow + 1);
    return ++this.lastRow;
  }

  saw(rows, workload, { isLast = false } = {}) {
    const last = this.oracle.states.findLast((each) => each.workload === workload);
    if (isLast || last?.rows.length !== rows.length || last.rows.at(-1) !== rows.at(-1))
      this.oracle.states.push({ time: this.clock.now(), rows: [...rows], workload, isLast });
  }

  started(database, { rows, isRecovering }) {
    const cluster = this.#clusterOf(database);
    this.oracle.startedOn(cluster.name, { isEmpty: rows.length === 0 && !database.mayStartEmpty, isRecovering });
    this.onStart?.(cluster, [...rows]);
  }
}
