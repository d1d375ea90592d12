import type { Database } from '../database.ts';

export const NEO4J: Database = {
  name: 'Neo4j',
  images: /^neo4j$/,
  server: /^neo4j$/,
  hasLeader: true,
  votes: true,
  storage: {
    data: { variables: ['NEO4J_server_directories_data', 'NEO4J_dbms_directories_data'] },
    usualPaths: ['/data'],
  },
};
