// kafkajs: each step as an application does it with this client (../README.md).
import {play, queue} from '../lib/scenes.mjs';
import {BOOTSTRAP, ENTERING, check, load, login, require, told} from '../lib/steps.mjs';

const {CompressionCodecs, CompressionTypes, ConfigResourceTypes, Kafka, Partitioners, logLevel} = require('kafkajs');
const sasl = login.mechanism && {mechanism: login.mechanism.toLowerCase(), username: login.user, password: login.password,
  oauthBearerProvider: async () => ({value: login.token})};
const address = {brokers: BOOTSTRAP.split(','), ssl: login.ca && {ca: [login.ca], cert: login.cert, key: login.key}, sasl};
const kafka = new Kafka({...address, clientId: 'kafkajs', logLevel: logLevel.WARN,
  // By default it waits up to 30 s between attempts at a node that is gone.
  retry: {initialRetryTime: 100, maxRetryTime: 1000, retries: 8}});

// gzip is built in; the others are plugged in from packages.
const lz4 = require('lz4-napi'), zstd = await load('@bokuweb/zstd-wasm');
await zstd.init();
CompressionCodecs[CompressionTypes.Snappy] = require('kafkajs-snappy');
CompressionCodecs[CompressionTypes.LZ4] = () => ({
  compress: (encoder) => lz4.compressFrame(encoder.buffer),
  decompress: (buffer) => lz4.decompressFrame(buffer),
});
CompressionCodecs[CompressionTypes.ZSTD] = () => ({
  compress: async (encoder) => Buffer.from(zstd.compress(encoder.buffer)),
  decompress: async (buffer) => Buffer.from(zstd.decompress(buffer)),
});
const COMPRESSION = {none: CompressionTypes.None, gzip: CompressionTypes.GZIP, snappy: CompressionTypes.Snappy,
  lz4: CompressionTypes.LZ4, zstd: CompressionTypes.ZSTD};

const producers = new Map(); // by idempotent: an application's producers live long
const admin = kafka.admin();
if (!ENTERING) await admin.connect();

// Headers come as an object: a value, or an array of values.
const headersOut = (headers) => Object.fromEntries(headers);
const headersIn = (headers) => Object.entries(headers).flatMap(([n, v]) => [v].flat().map((one) => [n, one]));

async function producerFor(idempotent) {
  if (!producers.has(idempotent)) {
    const producer = kafka.producer({idempotent, createPartitioner: Partitioners.DefaultPartitioner});
    await producer.connect();
    producers.set(idempotent, producer);
  }
  return producers.get(idempotent);
}

async function withConsumer(groupId, act) {
  const consumer = kafka.consumer({groupId, sessionTimeout: 10000, heartbeatInterval: 1000, maxWaitTimeInMs: 300});
  await consumer.connect();
  return act(consumer).finally(() => consumer.disconnect());
}

const client = {
  lacks: {'new-protocol': 'it has only the classic protocol of groups'},

  create: (topic, numPartitions, config) => admin.createTopics({waitForLeaders: true, topics: [{
    topic, numPartitions, replicationFactor: 3,
    configEntries: Object.entries(config).map(([name, value]) => ({name, value}))}]}),
  topics: () => admin.listTopics(),
  describe: async (topic) => (await admin.fetchTopicMetadata({topics: [topic]})).topics[0].partitions.length,
  remove: (topic) => admin.deleteTopics({topics: [topic]}),

  async configs(topic) {
    const {resources} = await admin.describeConfigs({includeSynonyms: false,
      resources: [{type: ConfigResourceTypes.TOPIC, name: topic}]});
    return Object.fromEntries(resources[0].configEntries.map((e) => [e.configName, e.configValue]));
  },

  alter: (topic, config) => admin.alterConfigs({validateOnly: false, resources: [{
    type: ConfigResourceTypes.TOPIC, name: topic,
    configEntries: Object.entries(config).map(([name, value]) => ({name, value}))}]}),

  async produce(topic, records, {codec = 'none', partition, idempotent = false}) {
    const producer = await producerFor(idempotent);
    const messages = records.map(({key, value, headers, time}) => ({
      key, value, headers: headersOut(headers), partition, timestamp: time && String(time)}));
    await producer.send({topic, messages, acks: -1, compression: COMPRESSION[codec]});
  },

  // kafkajs has no consumer without a group: seek() moves one that has joined.
  read: (topic, partition, count, offset = 0) => withConsumer(`${topic}.reader.${Date.now()}`, async (consumer) => {
    const got = [];
    await consumer.subscribe({topic, fromBeginning: true});
    await new Promise((resolve, reject) => {
      const late = setTimeout(() => reject(new Error(`${got.length} of ${count} came in 30 s`)), 30000);
      consumer.run({autoCommit: false, eachMessage: async ({partition: p, message: m}) => {
        if (p !== partition || Number(m.offset) < offset || got.length === count) return;
        got.push({offset: Number(m.offset), time: Number(m.timestamp), key: m.key, value: m.value,
          headers: headersIn(m.headers)});
        if (got.length < count) return;
        clearTimeout(late);
        resolve();
      }}).catch(reject);
      if (offset) consumer.seek({topic, partition, offset: String(offset)});
    });
    return got;
  }),

  async end(topic, partition) {
    return Number((await admin.fetchTopicOffsets(topic)).find((o) => o.partition === partition).high);
  },

  async byTime(topic, partition, ms) {
    return Number((await admin.fetchTopicOffsetsByTimestamp(topic, ms)).find((o) => o.partition === partition).offset);
  },

  async relayWithDefaults(topic) {
    const producer = new Kafka(address).producer();
    await producer.connect();
    return (values) => producer.send({topic, messages: values.map((value) => ({value}))});
  },

  // It has one batch in flight, and concurrent sends take their turns in any order.
  async relay(topic) {
    const producer = await producerFor(true);
    let last = Promise.resolve();
    return (value) => last = last.catch(() => {}).then(() => producer.send({topic, messages: [{value}], acks: -1}));
  },

  async outcomes(topic, values) {
    const producer = kafka.producer({createPartitioner: Partitioners.DefaultPartitioner, retry: {retries: 2}});
    await producer.connect();
    const said = await producer.send({topic, messages: values.map((value) => ({key: 'k', value, partition: 0}))})
      .then(() => null, (e) => `${told(e)}${e.type ? ` (${e.type})` : ''}`);
    await producer.disconnect();
    return values.map(() => said); // one outcome for all that was sent together
  },

  async member(topic, groupId, onRecord) {
    const consumer = kafka.consumer({groupId, sessionTimeout: 6000, heartbeatInterval: 1000});
    let mine = [];
    consumer.on(consumer.events.GROUP_JOIN, ({payload}) => { mine = payload.memberAssignment[topic] ?? []; });
    await consumer.connect();
    await consumer.subscribe({topic, fromBeginning: true});
    await consumer.run({autoCommitInterval: 500, eachMessage: async ({partition, message}) =>
      onRecord(partition, message.offset, message.value)});
    // While it starts anew after a crash the first call may never end (seen once).
    const again = () => new Promise((resolve) => setTimeout(resolve, 10000).unref()).then(() => consumer.disconnect());
    return {partitions: () => mine, close: () => Promise.race([consumer.disconnect(), again()])};
  },

  async transactor(transactionalId, groupId, source) {
    const producer = kafka.producer({transactionalId, idempotent: true, maxInFlightRequests: 1,
      createPartitioner: Partitioners.DefaultPartitioner});
    const consumer = groupId && kafka.consumer({groupId, maxWaitTimeInMs: 300}), read = queue();
    let txn;
    await producer.connect();
    if (consumer) {
      await consumer.connect();
      await consumer.subscribe({topic: source, fromBeginning: true});
      await consumer.run({autoCommit: false, eachMessage: read.put});
    }
    return {
      begin: async () => { txn = await producer.transaction(); },
      send: (topic, values) => txn.send({topic, messages: values.map((value) => ({value}))}),
      async take() {
        const offset = String(Number((await read.next()).message.offset) + 1);
        await txn.sendOffsets({consumerGroupId: groupId, topics: [{topic: source, partitions: [{partition: 0, offset}]}]});
      },
      commit: () => txn.commit(),
      abort: () => txn.abort(),
      close: () => Promise.all([producer.disconnect(), consumer?.disconnect()]),
    };
  },

  committed: async (topic, count) => (await client.read(topic, 0, count)).map((r) => r.value), // its default

  groups: async () => (await admin.listGroups()).groups.map((g) => g.groupId),

  async group(id) {
    const {groups: [g]} = await admin.describeGroups([id]);
    check(g.errorCode === 0, `error ${g.errorCode}`);
    return [g.state, g.members.length];
  },

  async offsets(groupId, topic) {
    const [{partitions}] = await admin.fetchOffsets({groupId, topics: [topic]});
    return Object.fromEntries(partitions.map((p) => [p.partition, Number(p.offset)]));
  },

  removeGroup: (id) => admin.deleteGroups([id]),

  async close() {
    for (const producer of producers.values()) await producer.disconnect();
    await admin.disconnect();
  },
};

await play(client);
