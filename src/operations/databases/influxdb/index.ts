import type { Database } from '../database.ts';
import { option } from '../patterns.ts';

export const INFLUXDB: Database = {
  name: 'InfluxDB',
  images: /^influxdb$/,
  server: /^(influxd|influxdb3)$/,
  hasLeader: false,
  votes: false,
  // Version 3 can keep everything in an object store.
  role: (_container, settings) => ({ storesData: !/object[-_]store[= ]+(s3|google|azure)/i.test(settings) }),
  storage: {
    data: { option: option('--engine-path|--data-dir'), variables: ['INFLUXD_ENGINE_PATH', 'INFLUXDB_DATA_DIR'] },
    usualPaths: ['/var/lib/influxdb', '/var/lib/influxdb2', '/var/lib/influxdb3'],
    configPaths: ['/etc/influxdb', '/etc/influxdb2'],
    optional: true,
  },
  knownImage({ tag }) {
    // Match only plain version tags. That excludes the Enterprise images, which have `data` or `meta` in their tags.
    const major = /^([12])(\.[\d.]+)?(-alpine)?$/.exec(tag)?.[1];
    const path = major === '1' ? '/var/lib/influxdb' : '/var/lib/influxdb2';
    return major === undefined ? undefined : { repository: 'influxdb', data: path, volumes: [path] };
  },
};
