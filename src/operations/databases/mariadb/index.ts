import type { Database } from '../database.ts';
import { mariadbGalera } from '../galera/profile.ts';
import { MYSQL } from '../mysql/index.ts';
import { SYMPTOMS } from '../mysql/service.ts';
import { tlsOf } from '../mysql/tls.ts';
import { FAMILIES } from './images.ts';
import { mariadb } from './profile.ts';

export const MARIADB: Database = {
  ...MYSQL,
  name: 'MariaDB',
  protocol: MYSQL.name,
  images: /^mariadb(-galera)?$/,
  server: /^(mariadbd|mysqld)$/,
  families: FAMILIES,
  noAuthentication: /^(MYSQL|MARIADB)_ALLOW_EMPTY_(ROOT_)?PASSWORD=(yes|true|1)$/i,
  symptoms: SYMPTOMS,
  profile: mariadb,
  variants: [mariadbGalera],
  tls: tlsOf('mariadb'),
};
