import type { ClientDriver } from '../../client-driver.ts';
import { postgresqlClient } from '../../postgresql/diagnosis/client.ts';

export const patroniClient: ClientDriver = {
  ...postgresqlClient,
  conventions: [
    {
      passwords: ['PATRONI_SUPERUSER_PASSWORD', 'PGPASSWORD_SUPERUSER'],
      users: ['PATRONI_SUPERUSER_USERNAME', 'PGUSER_SUPERUSER'],
      defaultUser: 'postgres',
      mayAdminister: true,
    },
  ],
  // The port and login of a DataPolicy are those of the REST API.
  restrictions: ['env', 'PERDURE_PORT=', 'PERDURE_USERNAME=', 'PERDURE_PASSWORD=', ...postgresqlClient.restrictions!],
};
