// Each number goes to a quorum queue and to a stream, and counts once the broker has confirmed both.
import { connect } from 'amqplib';

const URL = `amqp://admin:${process.env.PASSWORD}@${process.env.HOST ?? 'rabbitmq'}?heartbeat=5`;
const QUEUES = { numbers: 'quorum', ...(!process.env.NO_STREAM && { log: 'stream' }) };

async function open() {
  const connection = (await connect(URL, { timeout: 5000 })).on('error', () => {});
  return { connection, channel: (await connection.createConfirmChannel()).on('error', () => {}) };
}

const publish = (channel, queue, text) =>
  new Promise((resolve, reject) =>
    channel.sendToQueue(queue, Buffer.from(text), { persistent: true }, (error) => (error ? reject(error) : resolve())),
  );

let current;

export async function write(n) {
  // A write that times out must not leave its connection to the next.
  const used = current ?? (await open());
  current = undefined;
  try {
    await Promise.all(Object.keys(QUEUES).map((queue) => publish(used.channel, queue, `${n}`)));
    current = used;
  } catch (error) {
    used.connection.close().catch(() => {});
    throw error;
  }
}

/** A quorum queue gives each message away once, so those that earlier reads took are remembered. */
const taken = new Set();

/** Reads up to a marker that it publishes itself. */
async function read(queue, into) {
  const { connection, channel } = await open();
  const marker = `marker ${Date.now()}`;
  try {
    await channel.prefetch(1000);
    await publish(channel, queue, marker);
    await new Promise((resolve, reject) => {
      const onMessage = (message) => {
        into.add(`${message.content}`);
        channel.ack(message);
        if (`${message.content}` === marker) resolve();
      };
      const options = QUEUES[queue] === 'stream' ? { arguments: { 'x-stream-offset': 'first' } } : {};
      channel.on('close', () => reject(new Error('channel closed')));
      channel.consume(queue, onMessage, options).catch(reject);
    });
    return into;
  } finally {
    await connection.close().catch(() => {});
  }
}

export async function readAll() {
  const [queue, stream] = await Promise.all([read('numbers', taken), read('log', new Set())]);
  return [...queue].filter((n) => stream.has(n));
}

async function withChannel(use) {
  const { connection, channel } = await open();
  return use(channel).finally(() => connection.close().catch(() => {}));
}

export const send = (queue, text, count = 1) =>
  withChannel((channel) => Promise.all(Array.from({ length: count }, () => publish(channel, queue, text))));

/** The messages of a queue. They are not acknowledged, so the queue keeps them. */
export const peek = (queue) =>
  withChannel(async (channel) => {
    const texts = [];
    const { messageCount } = await channel.checkQueue(queue);
    // A quorum queue sends a consumer at most 2000 messages unless it has a limit.
    await channel.prefetch(60_000);
    if (messageCount > 0)
      await new Promise((resolve, reject) => {
        setTimeout(reject, 15_000, new Error('timed out'));
        channel.consume(queue, ({ content }) => texts.push(`${content}`) >= messageCount && resolve()).catch(reject);
      });
    return texts;
  });
