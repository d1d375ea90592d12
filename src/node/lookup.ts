import type { InformerFactory } from '../client/informer-factory.ts';
import {
  CONFIG_MAPS,
  PERSISTENT_VOLUME_CLAIMS,
  PERSISTENT_VOLUMES,
  SERVICES,
  STORAGE_CLASSES,
} from '../client/resources.ts';
import type { KubeObject, ResourceId } from '../schema/object.ts';

export const SECRETS: ResourceId = { group: '', version: 'v1', resource: 'secrets' };

/** Objects that pods refer to, read from informers. */
export interface Lookup {
  configMap(namespace: string, name: string): KubeObject | undefined;
  secret(namespace: string, name: string): KubeObject | undefined;
  claim(namespace: string, name: string): KubeObject | undefined;
  /** The revision up to which the claim cache is current. */
  claimsRevision(): number;
  volume(name: string): KubeObject | undefined;
  storageClass(name: string): KubeObject | undefined;
  services(namespace: string): readonly KubeObject[];
  /**
   * Whether a simulated pod may start even though this ConfigMap or Secret is missing (see assumed-objects.ts).
   * Omitting the method is the same as always returning false.
   */
  isAssumed?(kind: 'ConfigMap' | 'Secret', namespace: string, name: string): boolean;
}

/** A reference that cannot be resolved, at least for now. Reported as CreateContainerConfigError. */
export class ConfigError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'ConfigError';
  }
}

export function informerLookup(informers: InformerFactory): Lookup {
  const configMaps = informers.informer(CONFIG_MAPS);
  const secrets = informers.informer(SECRETS);
  const claims = informers.informer(PERSISTENT_VOLUME_CLAIMS);
  const volumes = informers.informer(PERSISTENT_VOLUMES);
  const classes = informers.informer(STORAGE_CLASSES);
  const services = informers.informer(SERVICES);
  return {
    configMap: (namespace, name) => configMaps.get(namespace, name),
    secret: (namespace, name) => secrets.get(namespace, name),
    claim: (namespace, name) => claims.get(namespace, name),
    claimsRevision: () => claims.revision,
    volume: (name) => volumes.get(undefined, name),
    storageClass: (name) => classes.get(undefined, name),
    services: (namespace) => services.list(namespace),
  };
}
