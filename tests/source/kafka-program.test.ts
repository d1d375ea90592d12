import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { KAFKA_PROGRAM, kafkaSourceHash } from '../../tools/kafka-program-sources.mjs';

const [hash, jar] = readFileSync(KAFKA_PROGRAM, 'utf8').split('\n');

it("Kafka's backup program is built from its sources", () => {
  expect(hash, 'run node tools/build-kafka-program.mjs').toBe(kafkaSourceHash());
});

it("Kafka's backup program fits in one argument", () => {
  expect(jar.length).toBeLessThan(128 * 1024);
});
