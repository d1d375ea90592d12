// A Helm release with a database, and what its user does without Perdure.
import { targetOf } from '../../../src/client/target-of.ts';
import { storageClass } from '../chart.ts';
import { NAMESPACE as namespace } from '../database.ts';
import { attempt, Scene } from '../scene.ts';
import { CHARTS, chartOf, EXTERNAL, namesOf, RELEASE, released, render } from './charts.ts';
import { MigratingContainers, useModelDriver } from './containers.ts';
import { MigratingDatabase } from './database.ts';

const addressOf = (object) => targetOf({ ...object, metadata: { namespace } });
const keyOf = ({ kind, metadata }) => `${kind}/${metadata.name}`;

export class MigrationScene extends Scene {
  /** The charts of the latest migration, or of the first one before it begins. */
  route = {};
  /** The commands that are running. */
  running = new Set();
  /** The user has applied a chart without its data, at a time when no later run has to repair that. */
  isMisapplied = false;
  /** Helm has deleted the volume in service, as it would without Perdure. */
  hasDeletedData = false;
  /** The objects that Helm deletes when they leave the chart. */
  #release = new Map();

  get model() {
    return { useModelProfile: useModelDriver, Database: MigratingDatabase, Containers: MigratingContainers };
  }

  names = (chart) => namesOf(chart, this.setup);
  after = (chart) =>
    chart === EXTERNAL ? undefined : chart === this.setup.leavesFrom ? EXTERNAL : CHARTS[CHARTS.indexOf(chart) + 1];

  live(object) {
    const { group, resource } = addressOf(object);
    return this.database.object(`${group || 'core'}/${resource}`, object.metadata.name);
  }

  workload(chart) {
    const { kind, name } = this.names(chart);
    return this.database.object(`apps/${kind.toLowerCase()}s`, name);
  }

  /** The records of kept volumes, newest first. */
  get kept() {
    return this.database
      .all('core/configmaps')
      .filter(({ metadata }) => metadata.name.startsWith('perdure-volumes-'))
      .map(({ metadata, data }) => ({ ...JSON.parse(data.set), name: metadata.name.slice('perdure-volumes-'.length) }))
      .sort((a, b) => b.createdAt.localeCompare(a.createdAt));
  }

  /** The command lines of the releases that have deleted a claim. */
  get releasesBegun() {
    return [...this.deletedClaims.values()].flatMap(({ step, line }) => (step.command === 'release' ? line : []));
  }

  get isSwapping() {
    const { kept } = this;
    return kept.some(({ incomingId }) => kept.some(({ id }) => id === incomingId));
  }

  get lock() {
    return [...this.locks.keys()].find((name) => this.database.object('core/configmaps', name));
  }

  /** The chart whose claim has the real database. In the middle of a swap there may be none. */
  get home() {
    return [...CHARTS, EXTERNAL].find((chart) => {
      const data = this.database.volumeIn(this.names(chart).claim)?.directories[chart];
      return data && !data.stray && !data.isClosed;
    });
  }

  /** The user keeps the class in their values as `move` has left it. */
  storageClassOf(chart) {
    const template = this.workload(chart)?.spec.volumeClaimTemplates?.[0];
    const claim = template ?? this.database.object('core/persistentvolumeclaims', this.names(chart).claim);
    return claim?.spec.storageClassName === 'cheap' ? 'cheap' : 'fast';
  }

  async install() {
    const { database, setup } = this;
    this.route = { from: 'first', to: this.after('first') };
    await this.until(() => database.object('core/serviceaccounts', 'default'), 60_000);
    for (const name of ['fast', 'cheap']) await this.apply(storageClass(name, setup));
    if (setup.leavesFrom) for (const each of render(EXTERNAL, setup)) await this.apply(each);
    const rejection = await this.helm('first');
    if (!(await this.until(() => this.whyNotWhole() === null, 60_000)))
      throw new Error(`it did not start: ${rejection}`);
    await this.pass(2000);
    if (setup.hasPolicy) await this.act({ action: 'add-policy' });
  }

  /** Whether the user has started this server empty, behind its own Services, from a chart that is in no record. */
  isUnrelated(server) {
    const { database } = this;
    const parts = this.kept.flatMap((each) => [each, ...(each.migration?.replaces ?? [])]);
    const charts = [database.serving.chart, ...parts.map(({ workload }) => chartOf(workload))];
    const reaches = (chart) =>
      database.behind(database.object('core/services', this.names(chart).service)).includes(server);
    return Boolean(server.data.stray?.isUnguarded) && !charts.includes(server.chart) && !charts.some(reaches);
  }

  /** Why clients do not reach the real database and only that, through each Service and with its read replica, or null. */
  whyNotWhole(isExcused = () => false, isIgnored = () => false) {
    const { database } = this;
    const { serving, writable } = database;
    if (serving === undefined || database.isStopping(serving)) return 'clients do not reach the database';
    if (writable.filter((each) => !isIgnored(each)).length > 1) return 'clients reach two databases';
    const { name, service, hasReaders } = this.names(serving.chart);
    // The former Services must answer too, until the user releases volumes or applies a chart that points them elsewhere.
    const former =
      this.releasesBegun.length > 0 || database.misapplied.size > 0
        ? []
        : this.kept.filter((each) => each.migration && each.workloadUid);
    const dead = [service, ...former.map(({ workload }) => this.names(chartOf(workload)).service)].find(
      (each) => database.behind(database.object('core/services', each)).length === 0,
    );
    if (dead !== undefined) return `Service ${dead} leads nowhere`;
    if (isExcused(`${name}-read`)) return null;
    database.sync();
    const replica = database.servers.get(`${name}-read-0`);
    return hasReaders && !replica?.isLinked && !replica?.volume.promoted ? 'the read replica is missing' : null;
  }

  /** Once a command has stopped a workload, it must have made its volume outlive the claim. */
  #noteDeletion(live) {
    const chart = live.metadata.labels?.['helm.sh/chart'];
    if (chart === undefined) return;
    const { name, claim, hasOwnClaim } = this.names(chart);
    const isReplica = live.metadata.name === `${name}-read`;
    const takesClaim =
      !hasOwnClaim &&
      (live.metadata.name === name || isReplica) &&
      live.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete';
    const taken = isReplica ? claim.replace(/-0$/, '-read-0') : claim;
    const volume = (takesClaim || live.kind === 'PersistentVolumeClaim') && this.database.volumeIn(taken);
    const workload = isReplica ? live : this.workload(chart);
    const stored = this.database.all('core/persistentvolumes').find(({ metadata }) => metadata.name === volume?.key);
    if (stored?.spec.persistentVolumeReclaimPolicy !== 'Delete' || workload?.spec.replicas === 0) return;
    const isMigrated = this.kept.some(({ migration, phase }) => migration && phase === 'kept');
    const mustSurvive = isMigrated && chart === this.home && !isReplica && this.releasesBegun.length === 0;
    if (mustSurvive) return;
    this.hasDeletedData ||= chart === this.home && !isReplica;
    volume.isDoomed = true;
    this.oracle.excuse({ isQuiet: true });
  }

  /** Upgrades the release, and returns why that failed, or null. A failed upgrade deletes nothing. */
  async helm(chart, { force = true } = {}) {
    const objects = chart === EXTERNAL ? [] : render(chart, this.setup, this.storageClassOf(chart)).map(released);
    const foreign = objects.find(
      (each) => !this.#release.has(keyOf(each)) && this.live(each) && !this.live(each).metadata.annotations?.[RELEASE],
    );
    let rejection = foreign ? `${keyOf(foreign)} cannot be imported into the release` : null;
    for (const each of foreign ? [] : objects)
      await this.apply(each, { force }).then(
        () => this.#release.set(keyOf(each), each),
        ({ message }) => {
          rejection ??= message.split('\n')[0].slice(0, 160);
        },
      );
    this.trace?.(`  helm applies the ${chart} chart: ${rejection ?? 'done'}`);
    if (rejection !== null) return rejection;
    for (const [key, each] of this.#release) {
      if (objects.map(keyOf).includes(key)) continue;
      this.#release.delete(key);
      const live = this.live(each);
      if (live === null || live.metadata.annotations?.['helm.sh/resource-policy'] === 'keep') continue;
      this.#noteDeletion(live);
      this.trace?.(`  helm deletes ${key}`);
      await attempt(this.world.client.delete(addressOf(each), each.metadata.name));
    }
    return null;
  }

  /** Whether a DataPolicy has recorded the claim in service. */
  get isProtected() {
    const { home, database } = this;
    const claim = home && database.object('core/persistentvolumeclaims', this.names(home).claim);
    const locations = database.all('perdure.dev/datapolicies').flatMap(({ status }) => status?.locations ?? []);
    return locations.some(({ claimUid }) => claimUid === claim?.metadata.uid);
  }

  /** Whether Perdure promises that this chart starts no empty database now. */
  #isGuarded(chart) {
    const { home } = this;
    const source = home && this.workload(home);
    if (this.isProtected && this.lock === undefined && !this.isMisapplied) return true;
    const isReleased = ({ name }) => this.releasesBegun.some((line) => line.includes(name));
    const isKept = this.kept
      .filter((each) => !isReleased(each))
      .some(
        ({ workload, migration, phase }) =>
          migration && chartOf(workload) === chart && !(phase === 'staged' && source?.spec.replicas),
      );
    return isKept && (home === undefined || this.names(home).claim !== this.names(chart).claim);
  }

  async #applyChart(chart) {
    const { home, isSwapping } = this;
    if (chart !== home || isSwapping) {
      const isUnguarded = this.hasDeletedData || !this.#isGuarded(chart);
      this.database.misapplied.set(chart, { isUnguarded, isDuringSwap: isSwapping });
      this.isMisapplied ||= !isSwapping || this.running.size > 0;
    }
    await this.helm(chart);
  }

  async act(step) {
    const { action } = step;
    const scale = (live, replicas) =>
      attempt(
        this.world.client.patch(addressOf(live), live.metadata.name, 'merge', { spec: { replicas } }, undefined, {
          fieldManager: 'helm',
        }),
      );
    if (!/^(apply|scale|start|add|promote)-/.test(action)) return super.act(step);
    this.trace?.(action);
    if (action.startsWith('apply-')) return this.#applyChart(this.route[action === 'apply-new' ? 'to' : 'from']);
    if (action === 'promote-replica') return this.database.promoteReplica();
    if (action === 'add-policy') {
      const { name, kind } = this.names(this.home ?? this.route.from);
      return this.controller || kind === 'Deployment' || name === EXTERNAL ? undefined : this.addPolicy(name);
    }
    const stopped = CHARTS.map((chart) => this.workload(chart)).find((each) => each?.spec.replicas === 0);
    if (stopped === undefined) return;
    await scale(stopped, 1);
    if (action === 'scale-up') return;
    await this.pass(5000);
    await scale(stopped, 0);
    await this.pass(2000);
  }

  /** The user takes back a chart that they applied by mistake, and deletes its workload if that is in the way. */
  async correct() {
    const { home, database, world } = this;
    if (!this.isMisapplied || home === undefined || this.lock !== undefined) return;
    this.trace?.('the user corrects the release');
    const live = this.workload(home);
    if ((await this.helm(home)) !== null && live !== null && chartOf(live) !== home) {
      this.#noteDeletion(live);
      await attempt(world.client.delete(addressOf(live), live.metadata.name));
      await this.pass(3000);
      await this.helm(home);
    }
    // A StatefulSet does not replace a pod that has never been Ready.
    for (const pod of database.all('core/pods'))
      if (pod.status.phase === 'Pending') await attempt(world.client.delete(addressOf(pod), pod.metadata.name));
    await this.until(() => this.whyNotWhole() === null, 30_000);
    await this.pass(2000);
    this.isMisapplied = false;
  }
}
