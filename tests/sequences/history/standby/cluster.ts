// One of the clusters that share a store: its objects, its operator, and what is on its volumes.
import { readFileSync } from 'node:fs';
import { InformerFactory } from '../../../../src/client/informer-factory.ts';
import { LocalClient } from '../../../../src/client/local.ts';
import { CLUSTER_ROLES, STATEFUL_SETS } from '../../../../src/client/resources.ts';
import { readRecord } from '../../../../src/operations/backup/standby/record.ts';
import { BACKUP_SCHEDULES } from '../../../../src/operations/base/backup-schedule.ts';
import { STANDBY_LABEL, STANDBYS } from '../../../../src/operations/base/standby.ts';
import { BACKUP_SCHEDULE_CRD } from '../../../../src/operations/crds/backup-schedule.ts';
import { DATA_POLICY_CRD } from '../../../../src/operations/crds/data-policy.ts';
import { STANDBY_CRD } from '../../../../src/operations/crds/standby.ts';
import { startRecovery } from '../../../../src/operations/recovery/controller.ts';
import { startHolds } from '../../../../src/operations/recovery/holds.ts';
import { decideStandby } from '../../../../src/operations/schedules/standby/decide.ts';
import { storageClass } from '../../chart.ts';
import { copyOf, NAMESPACE as namespace } from '../../database.ts';
import { attempt, Scene } from '../../scene.ts';
import { replay, timeText } from '../model.ts';
import { followed } from './model.ts';
import { ADDRESS } from './store.ts';

const here = (resource) => ({ ...resource, namespace });
const VERBS = ['get', 'list', 'create', 'createSub', 'update', 'patch', 'delete', 'watch'];
/** Commands take a cluster with this role to have its operator built in. */
const BUILT_IN = { metadata: { name: 'system:perdure:view-datapolicies' }, rules: [] };
/** The empty CA keeps commands from copying that of this host. */
const CREDENTIALS = { AWS_ACCESS_KEY_ID: 'model', AWS_SECRET_ACCESS_KEY: 'model', AWS_CA_BUNDLE: '' };
const secret = (name, stringData) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData });

export class Cluster extends Scene {
  /** Neither the store nor the user can reach it. */
  isLost = false;
  #stops = [];

  get model() {
    return followed;
  }

  static async startAs(name, seed, setup, { clock, clients, trace }) {
    const cluster = Object.assign(new Cluster(), { name });
    const outside = {
      serverOptions: () => ({}),
      up: (server) => Object.assign(cluster, { server }),
      down: () => {},
      controllers: { rootCa: name },
    };
    await Scene.start(seed, setup, trace && ((line) => trace(`${name}${line}`)), { clock, outside }, cluster);
    cluster.database.join(clients);
    // Its own oracle knows no other cluster, so it cannot tell which copy is the last.
    cluster.oracle.destroyed = () => {};
    cluster.oracle.fail = (...args) => clients.oracle.fail(...args);
    return cluster;
  }

  /** Installs what every cluster has before it gets a database. */
  async prepare(keyFile) {
    await this.until(() => this.database.object('core/serviceaccounts', 'default'), 60_000);
    for (const name of ['fast', 'cheap']) await this.apply(storageClass(name));
    for (const crd of [DATA_POLICY_CRD, BACKUP_SCHEDULE_CRD, STANDBY_CRD]) await this.apply(crd);
    await this.world.client.create(CLUSTER_ROLES, BUILT_IN);
    await this.apply(secret('store', CREDENTIALS));
    await this.useKey(keyFile);
    await this.pass(1000);
    const { clock } = this.world;
    const local = new LocalClient(this.server.resources, { name: 'operator', groups: ['system:masters'] });
    const client = {
      ...Object.fromEntries(VERBS.map((verb) => [verb, (...args) => this.world.client[verb](...args)])),
      exec: (request, streams) => this.containers.exec(request, streams),
    };
    const informers = new InformerFactory(local, clock);
    const onError = (_key, { message }) => this.trace?.(`  operator: ${message}`);
    const options = { client, informers, clock, onError };
    this.#stops = [startHolds(options), startRecovery(options)];
    await informers.start();
  }

  async useKey(keyFile) {
    this.keyFile = keyFile;
    if (keyFile) await this.apply(secret('key', { key: readFileSync(keyFile, 'utf8') }));
  }

  declare(resource, kind, spec) {
    const object = { apiVersion: 'perdure.dev/v1alpha1', kind, metadata: { name: 'db' }, spec };
    return this.world.client.patch(here(resource), 'db', 'apply', object, undefined, {
      fieldManager: 'git',
      force: true,
    });
  }

  /** Creates what `protect` would. The search runs the schedule's Jobs itself. */
  async protect() {
    const spec = {
      target: { statefulSet: 'db' },
      store: ADDRESS,
      serviceAccountName: 'default',
      credentialsSecret: 'store',
      ...(this.keyFile && { encryptionKey: { secret: 'key' } }),
      backup: { schedule: '0 * * * *' },
      log: { schedule: '* * * * *' },
    };
    await this.declare(BACKUP_SCHEDULES, 'BackupSchedule', spec);
    if (this.setup.hasPolicy) await this.addPolicy();
  }

  /** What a GitOps controller does. It applies the chart, or only reverts the number of replicas. */
  async sync({ onlyScales }, password) {
    if (onlyScales)
      return attempt(this.world.client.patch(here(STATEFUL_SETS), 'db', 'merge', { spec: { replicas: 1 } }));
    if (!this.database.object('core/secrets', 'db')) await this.setSecret(password);
    await this.act({ action: 'apply-new', pick: 0 });
  }

  #setStatus(resource, status) {
    return attempt(this.world.client.patch(here(resource), 'db', 'merge', { status }, 'status'));
  }

  /** Passes on what a Job of the schedule has found, as its controller does. */
  reportReplaced(replaced) {
    const seenAt = timeText(this.world.clock.now());
    return this.#setStatus(BACKUP_SCHEDULES, { handled: { replaced: replaced ? { ...replaced, seenAt } : null } });
  }

  standby = () => attempt(this.world.client.get(here(STANDBYS), 'db'));

  async record() {
    const standby = await this.standby();
    return standby ? readRecord(this.world, standby) : undefined;
  }

  /** Sets the Standby's status after a Job, with the controller's own decision. Returns whether it is current. */
  async reportRun(job) {
    const now = this.world.clock.now();
    const live = await this.standby();
    const standby = { ...live, status: { ...live.status, run: { number: 1, job: 'job', startedAt: timeText(now) } } };
    const isHeld = this.claims.some(({ spec }) => spec.volumeMode === 'Block');
    const { status } = decideStandby({ standby, job, record: await this.record(), isUnserved: false, isHeld, now });
    await this.#setStatus(STANDBYS, { error: null, ...status });
    return status.conditions.find(({ type }) => type === 'Current').status === 'True';
  }

  get claims() {
    const all = [...this.world.history.all('core/persistentvolumeclaims').values()];
    return all.filter(({ metadata }) => !metadata.deletionTimestamp);
  }

  /** The rows that a volume would serve, which include the log that is loaded and not replayed yet. */
  rowsOn = (claim) => {
    const data = copyOf(this.database.volumes.get(claim?.spec.volumeName)?.data);
    if (data) replay(data);
    return data?.rows;
  };

  /** The rows on each volume that is, or is not, a standby's. */
  copies({ ofStandby }) {
    const own = this.claims.filter(({ metadata }) => Boolean(metadata.labels?.[STANDBY_LABEL]) === ofStandby);
    return own.map(this.rowsOn).filter(Boolean);
  }

  stop() {
    for (const stop of this.#stops) stop();
    super.stop();
  }
}
