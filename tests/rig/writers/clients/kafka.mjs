import { randomUUID } from 'node:crypto';
import { connect } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import kafkajs from 'kafkajs';

const TOPIC = 'orders';
const kafka = new kafkajs.Kafka({
  brokers: process.env.BROKERS.split(','),
  sasl: process.env.PASSWORD && { mechanism: 'plain', username: 'user', password: process.env.PASSWORD },
  logLevel: kafkajs.logLevel.NOTHING,
  connectionTimeout: 3000,
  requestTimeout: 10_000,
});
let producer;

export async function write(n, topic = TOPIC, bytes = 0) {
  try {
    if (producer === undefined) {
      producer = kafka.producer({
        allowAutoTopicCreation: process.env.CREATES_TOPIC === 'true',
        retry: { retries: 2 },
      });
      await producer.connect();
    }
    await producer.send({
      topic,
      acks: -1,
      timeout: 8000,
      messages: [{ key: String(n), value: String(n).padEnd(bytes) }],
    });
  } catch (error) {
    producer?.disconnect().catch(() => {});
    producer = undefined;
    throw error;
  }
}

export async function readAll(topic = TOPIC) {
  const [admin, consumer] = [kafka.admin(), kafka.consumer({ groupId: randomUUID(), maxWaitTimeInMs: 200 })];
  try {
    await admin.connect();
    const ends = await admin.fetchTopicOffsets(topic);
    const unread = new Map(ends.filter(({ high }) => high !== '0').map(({ partition, high }) => [partition, high - 1]));
    const numbers = [];
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    await new Promise((resolve, reject) => {
      const eachMessage = async ({ partition, message }) => {
        numbers.push(Number(message.value));
        if (Number(message.offset) >= unread.get(partition)) unread.delete(partition);
        if (unread.size === 0) resolve();
      };
      consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
      consumer.run({ autoCommit: false, eachMessage }).catch(reject);
      if (unread.size === 0) resolve();
    });
    return numbers;
  } finally {
    await Promise.allSettled([admin.disconnect(), consumer.disconnect()]);
  }
}

/** Calls a method of the admin client. */
export async function administer(method, options) {
  const admin = kafka.admin({ retry: { retries: 1 } });
  await admin.connect();
  return admin[method](options).finally(() => admin.disconnect());
}

const METADATA_TOPIC = '__cluster_metadata';
/** DescribeQuorum v0 for partition 0, which kafkajs lacks: size, key, version, correlation ID, client ID, then the body. */
const DESCRIBE_QUORUM = Buffer.from(
  `00000027 0037 0000 00000001 ffff 00 02 13 ${Buffer.from(METADATA_TOPIC).toString('hex')} 02 00000000 00 00 00`.replaceAll(
    ' ',
    '',
  ),
  'hex',
);

/** The high watermark of the metadata log. A broker forwards the request to the active controller. */
async function committedOffset(signal) {
  const [host, port] = process.env.BROKERS.split(',')[0].split(':');
  const socket = connect({ host, port, signal });
  socket.write(DESCRIBE_QUORUM);
  let response = Buffer.alloc(0);
  for await (const chunk of socket) {
    response = Buffer.concat([response, chunk]);
    if (response.length >= 4 && response.length >= 4 + response.readInt32BE(0)) break;
  }
  // A partition starts with its index, error code, leader, epoch and high watermark.
  const partition = response.indexOf(METADATA_TOPIC) + METADATA_TOPIC.length + 1;
  const error = response.readInt16BE(9) || response.readInt16BE(partition + 4);
  if (error !== 0) throw new Error(`DescribeQuorum failed with code ${error}`);
  return response.readBigInt64BE(partition + 14);
}

/** Whether the controllers commit a record in time. That takes a majority, and an idle leader appends two each second. */
export async function hasQuorum(timeoutMs) {
  const signal = AbortSignal.timeout(timeoutMs);
  let first;
  while (!signal.aborted) {
    const offset = await committedOffset(signal).catch(() => -1n);
    if (offset >= 0n) first ??= offset;
    if (offset > first) return true;
    await pause(600);
  }
  return false;
}
