import { createHash, randomUUID } from 'node:crypto';
import kafkajs from 'kafkajs';

const [ANY, TOPIC, GROUP] = [1, 2, 'billing ä/1'];
const BYTES = Buffer.from(Array.from({ length: 256 }, (_, n) => n));
const SETTINGS = {
  'Odd.name-1': { 'max.message.bytes': '3000000', 'retention.ms': '-1' },
  compacted: { 'cleanup.policy': 'compact' },
  stamped: { 'message.timestamp.type': 'LogAppendTime' },
  payments: {},
};

const kafkaIn = (namespace = 'source') =>
  new kafkajs.Kafka({
    brokers: [`kafka-0.kafka.${namespace}.svc:9092`],
    sasl: { mechanism: 'plain', username: 'admin', password: 'change-me' },
    logLevel: kafkajs.logLevel.NOTHING,
    connectionTimeout: 10_000,
    retry: { retries: 8, maxRetryTime: 3000 },
  });

async function using(client, work) {
  await client.connect();
  return work(client).finally(() => client.disconnect());
}

export const administer = (method, options, namespace) =>
  using(kafkaIn(namespace).admin(), (admin) => admin[method](options));

export async function ready() {
  if ((await administer('describeCluster')).brokers.length < Number(process.env.NODES))
    throw new Error('a broker is missing');
}

const transactional = () =>
  kafkaIn().producer({ transactionalId: randomUUID(), transactionTimeout: 600_000, maxInFlightRequests: 1 });

async function begin(producer, topic, value) {
  const transaction = await producer.transaction();
  await transaction.send({ topic, messages: [1, 2].map((n) => ({ partition: 0, value: `${value}${n}` })) });
  return transaction;
}

export const leaveOpen = () => using(transactional(), (producer) => begin(producer, 'payments', 'open').then(() => {}));

export async function seed() {
  const topics = Object.entries({ ...SETTINGS, orders: {} }).map(([topic, settings]) => ({
    topic,
    numPartitions: 2,
    configEntries: Object.entries(settings).map(([name, value]) => ({ name, value })),
  }));
  await administer('createTopics', { topics, waitForLeaders: false, timeout: 30_000 });
  await using(transactional(), async (producer) => {
    for (const [n, end] of ['commit', 'abort', 'commit'].entries())
      await (await begin(producer, 'payments', `${end}${n}`))[end]();
  });
  await using(kafkaIn().producer(), async (producer) => {
    const send = (topic, ...messages) =>
      producer.send({ topic, messages: messages.map((each) => ({ partition: 0, ...each })) });
    await send(
      'Odd.name-1',
      { value: 'deleted' },
      { key: null, value: BYTES, timestamp: '1000' },
      { key: '', value: '' },
    );
    await send('Odd.name-1', { key: BYTES, value: null, headers: { 'ä\n': BYTES, twice: ['a', 'b'] } });
    await send('Odd.name-1', { partition: 1, value: Buffer.alloc(2_000_000, BYTES) });
    await send('compacted', { key: 'a', value: '1' }, { key: 'b', value: '2' }, { key: 'a', value: null });
    await send('stamped', { value: 'now', timestamp: '1000' });
    await send('payments', { value: 'last' });
  });
  await using(kafkaIn().admin(), async (admin) => {
    // The deletion does not load the topic's metadata itself.
    await admin.fetchTopicOffsets('Odd.name-1');
    await admin.deleteTopicRecords({ topic: 'Odd.name-1', partitions: [{ partition: 0, offset: '1' }] });
  });
  // The second record of the third transaction.
  await administer('setOffsets', { groupId: GROUP, topic: 'payments', partitions: [{ partition: 0, offset: '7' }] });
  const entry = { principal: 'User:ä b', host: '*', operation: 3, permissionType: 3 };
  await administer('createAcls', {
    acl: [{ resourceType: TOPIC, resourceName: 'pay', resourcePatternType: 4, ...entry }],
  });
}

/** The committed records, by partition. */
async function read(admin, topics, namespace) {
  const [unread, records] = [new Map(), {}];
  for (const topic of topics)
    for (const { partition, high } of await admin.fetchTopicOffsets(topic)) {
      records[`${topic}-${partition}`] = [];
      if (high !== '0') unread.set(`${topic}-${partition}`, high - 1);
    }
  await using(kafkaIn(namespace).consumer({ groupId: randomUUID(), maxWaitTimeInMs: 200 }), async (consumer) => {
    await consumer.subscribe({ topics, fromBeginning: true });
    await new Promise((resolve, reject) => {
      const eachMessage = async ({ topic, partition, message }) => {
        const name = `${topic}-${partition}`;
        records[name].push(message);
        if (Number(message.offset) >= unread.get(name)) unread.delete(name);
        if (unread.size === 0) resolve();
      };
      consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
      consumer.run({ autoCommit: false, eachMessage }).catch(reject);
    });
  });
  return records;
}

const shown = ({ key, value, timestamp, headers }) => [
  key,
  value && createHash('sha256').update(value).digest('hex'),
  timestamp,
  headers,
];

export const dump = (namespace) =>
  using(kafkaIn(namespace).admin(), async (admin) => {
    const topics = Object.keys(SETTINGS);
    const records = await read(admin, topics, namespace);
    const [{ partitions }] = await admin.fetchOffsets({ groupId: GROUP, topics: ['payments'] });
    const { offset } = partitions.find(({ partition }) => partition === 0);
    const { resources } = await admin.describeConfigs({ resources: topics.map((name) => ({ type: TOPIC, name })) });
    const filter = { resourceType: ANY, resourcePatternType: ANY, operation: ANY, permissionType: ANY };
    return {
      records: Object.fromEntries(Object.entries(records).map(([name, all]) => [name, all.map(shown)])),
      next: records['payments-0'].find((each) => each.offset === offset).value.toString(),
      settings: resources
        .flatMap(({ resourceName, configEntries }) =>
          configEntries.map((each) => [resourceName, each.configName, each.configValue, each.configSource].join()),
        )
        .sort(),
      replicas: (await admin.fetchTopicMetadata({ topics })).topics.map((each) => each.partitions[0].replicas.length),
      acls: (await admin.describeAcls(filter)).resources,
    };
  });

const writer = kafkaIn().producer();

export async function write(n, namespace) {
  const send = (producer) => producer.send({ topic: 'orders', messages: [{ key: `${n}`, value: `${n}` }] });
  if (namespace) return using(kafkaIn(namespace).producer(), send);
  await writer.connect();
  return send(writer);
}

export const readAll = (namespace) =>
  using(kafkaIn(namespace).admin(), async (admin) =>
    Object.values(await read(admin, ['orders'], namespace))
      .flat()
      .map(({ value }) => Number(value))
      .sort(),
  );
