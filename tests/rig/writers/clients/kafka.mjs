import { randomUUID } from 'node:crypto';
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
