import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const BACKUP = fileURLToPath(new URL('../src/operations/databases/kafka/backup', import.meta.url));

/** Two lines: the hash of the sources, and the jar in base64. */
export const KAFKA_PROGRAM = join(BACKUP, 'program.txt');

export const kafkaSources = () =>
  readdirSync(join(BACKUP, 'java'))
    .sort()
    .map((name) => join(BACKUP, 'java', name));

export const kafkaSourceHash = () =>
  kafkaSources()
    .reduce((hash, path) => hash.update(readFileSync(path)), createHash('sha256'))
    .digest('hex');
