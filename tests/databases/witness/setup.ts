import type { History } from './history.ts';

export const PASSWORD = `s3cr3t 'x" $y\\z:#`;

const CLAIM = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };

/** The StatefulSet `db`, how to back it up, and what to expect. Traits change it before it is applied. */
export abstract class Setup {
  readonly container = { name: 'db', image: '', env: [], envFrom: [], volumeMounts: [] };
  readonly pod = { containers: [this.container], initContainers: [], volumes: [] };
  readonly claimTemplates = [];
  readonly objects = [];
  /** What holds the data. */
  dataVolume: 'template' | 'existingClaim' | 'emptyDir' | 'none' = 'template';
  abstract readonly dataMount: { mountPath: string; subPath?: string };
  abstract port: number;

  encrypted = false;
  /** Restore into a namespace of another name. */
  moved = false;
  /** Also run `restore --test`. */
  tested = false;
  /** The restored data must survive the deletion of the pod. */
  restarted = false;
  /** The backup must fail with this reason. */
  refused: RegExp | undefined;
  /** Backup and restore must name each of these as not saved. */
  readonly notSaved: string[] = [];
  /** Files on other claims, by container, that get a line at each start. A restore must keep their lines. */
  readonly startLogs: [string, string][] = [];

  constructor(image: string) {
    this.container.image = image;
  }

  abstract history(seed: string): History;
  /** Turns the database's settings into arguments and files. */
  protected abstract configure(): void;

  env(name: string, value: string): void {
    this.container.env.push({ name, value });
  }

  envFromSecret(name: string, value: string): void {
    const secret = name.toLowerCase().replaceAll('_', '-');
    this.secret(secret, { value });
    this.container.env.push({ name, valueFrom: { secretKeyRef: { name: secret, key: 'value' } } });
  }

  secret(name: string, stringData: object): void {
    // Only an encrypted backup has the value.
    this.encrypted = true;
    this.objects.push({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData });
  }

  mount(name: string, mountPath: string, source: object): void {
    this.pod.volumes.push({ name, ...source });
    this.container.volumeMounts.push({ name, mountPath });
  }

  mountSecret(name: string, mountPath: string, files: object): void {
    this.secret(name, files);
    this.mount(name, mountPath, { secret: { secretName: name } });
  }

  mountConfigMap(name: string, mountPath: string, data: object): void {
    this.objects.push({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data });
    this.mount(name, mountPath, { configMap: { name } });
  }

  claimTemplate(name: string, mountPath: string, container = this.container): void {
    this.claimTemplates.push({ metadata: { name }, spec: CLAIM });
    container.volumeMounts.push({ name, mountPath });
  }

  existingClaim(name: string): object {
    this.objects.push({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name }, spec: CLAIM });
    return { persistentVolumeClaim: { claimName: name } };
  }

  /** Call it once. */
  manifests(): object[] {
    this.configure();
    const { container, dataVolume, port } = this;
    if (dataVolume !== 'none') container.volumeMounts.unshift({ name: 'data', ...this.dataMount });
    if (dataVolume === 'template') this.claimTemplates.push({ metadata: { name: 'data' }, spec: CLAIM });
    if (dataVolume === 'existingClaim') this.pod.volumes.push({ name: 'data', ...this.existingClaim('my-data') });
    if (dataVolume === 'emptyDir') this.pod.volumes.push({ name: 'data', emptyDir: {} });
    container.ports = [{ containerPort: port }];
    container.readinessProbe = { tcpSocket: { port }, periodSeconds: 1 };
    const labels = { app: 'db' };
    const service = { clusterIP: 'None', selector: labels, ports: [{ port }] };
    const set = {
      serviceName: 'db',
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: this.pod },
      volumeClaimTemplates: this.claimTemplates,
    };
    return [
      ...this.objects,
      { apiVersion: 'v1', kind: 'Service', metadata: { name: 'db' }, spec: service },
      { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec: set },
    ];
  }
}
