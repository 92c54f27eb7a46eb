// @confluentinc/kafka-javascript: each step as an application does it with this client (../README.md): its
// promises for producers, groups and administration, its callbacks to read without a group.
import {play, queue} from '../lib/scenes.mjs';
import {BOOTSTRAP, ENTERING, check, login, rdkafka, require, sleep, told, until} from '../lib/steps.mjs';

const {KafkaJS, KafkaConsumer} = require('@confluentinc/kafka-javascript');
const secure = rdkafka();
let tokens = 0;
if (login.token) {
  secure.oauthbearer_token_refresh_cb = async () => {
    tokens++;
    return {tokenValue: login.token, lifetime: Date.now() + 3000000, principal: 'alice'};
  };
}
const kafka = new KafkaJS.Kafka({...secure, kafkaJS: {clientId: 'confluent', brokers: BOOTSTRAP.split(','),
  logLevel: KafkaJS.logLevel.WARN}});
const admin = kafka.admin();
if (!ENTERING) await admin.connect();
// An admin client is "connected" before it has its token, and cannot take one while a request waits: that would time out.
if (login.token && !ENTERING) await until(() => tokens > 0, 'the admin client asks for a token');

const headersOut = (headers) => Object.fromEntries(headers);

async function send(topic, records, {codec = 'none', partition, idempotent = false, lingerMs = 20}) {
  const producer = kafka.producer({'linger.ms': lingerMs, kafkaJS: {idempotent, acks: -1, compression: codec}});
  await producer.connect();
  const messages = records.map(({key, value, headers, time}) => ({
    key, value, headers: headersOut(headers), partition, timestamp: time && String(time)}));
  return producer.send({topic, messages}).finally(() => producer.disconnect());
}

const client = {
  lacks: {configs: 'its admin client cannot read or alter configurations'},

  create: (topic, numPartitions, config) => admin.createTopics({topics: [{topic, numPartitions, replicationFactor: 3,
    configEntries: Object.entries(config).map(([name, value]) => ({name, value}))}]}),
  topics: () => admin.listTopics(),
  describe: async (topic) => (await admin.fetchTopicMetadata({topics: [topic]}))[0].partitions.length,
  remove: (topic) => admin.deleteTopics({topics: [topic]}),
  produce: (topic, records, options) => send(topic, records, options),

  async read(topic, partition, count, offset = 0) {
    const consumer = new KafkaConsumer({...secure, 'bootstrap.servers': BOOTSTRAP, 'group.id': 'none', 'enable.auto.commit': false}, {});
    await new Promise((resolve, reject) => consumer.connect({}, (e) => e ? reject(e) : resolve()));
    consumer.assign([{topic, partition, offset}]);
    const got = [], end = performance.now() + 30000;
    while (got.length < count) {
      check(performance.now() < end, `${got.length} of ${count} came in 30 s`);
      const messages = await new Promise((resolve, reject) =>
        consumer.consume(count - got.length, (e, m) => e ? reject(e) : resolve(m)));
      got.push(...messages.map((m) => ({offset: m.offset, time: m.timestamp, key: m.key ?? null, value: m.value,
        headers: (m.headers ?? []).flatMap((h) => Object.entries(h))})));
      if (!messages.length) await sleep(20);
    }
    await new Promise((resolve) => consumer.disconnect(resolve));
    return got;
  },

  async end(topic, partition) {
    return Number((await admin.fetchTopicOffsets(topic)).find((o) => o.partition === partition).high);
  },

  async byTime(topic, partition, ms) {
    return Number((await admin.fetchTopicOffsetsByTimestamp(topic, ms)).find((o) => o.partition === partition).offset);
  },

  async relayWithDefaults(topic) {
    const producer = new KafkaJS.Kafka({...secure, 'bootstrap.servers': BOOTSTRAP}).producer();
    await producer.connect();
    return (values) => producer.send({topic, messages: values.map((value) => ({value}))});
  },

  async relay(topic) {
    const producer = kafka.producer({'batch.num.messages': 1, kafkaJS: {idempotent: true, acks: -1}});
    await producer.connect();
    return (value) => producer.send({topic, messages: [{value}]});
  },

  // One promise for all that is sent in a call, so each record is a call of its own; librdkafka puts them
  // into one batch.
  outcomes: async (topic, values) => {
    const producer = kafka.producer({'linger.ms': 500, kafkaJS: {acks: -1}});
    await producer.connect();
    const said = await Promise.all(values.map((value) =>
      producer.send({topic, messages: [{key: 'k', value, partition: 0}]})
        .then(() => null, (e) => `${told(e)} (code ${e.code})`)));
    await producer.disconnect();
    return said;
  },

  async member(topic, groupId, onRecord, isNew) {
    const consumer = kafka.consumer({'auto.commit.interval.ms': 500, ...isNew && {'group.protocol': 'consumer'},
      kafkaJS: {groupId, fromBeginning: true, ...!isNew && {sessionTimeout: 6000, heartbeatInterval: 1000}}});
    await consumer.connect();
    await consumer.subscribe({topics: [topic]});
    await consumer.run({eachMessage: async ({partition, message}) => onRecord(partition, message.offset, message.value)});
    return {
      partitions: () => consumer.assignment().filter((a) => a.topic === topic).map((a) => a.partition),
      close: () => consumer.disconnect(),
    };
  },

  async transactor(transactionalId, groupId, source) {
    const producer = kafka.producer({kafkaJS: {transactionalId}});
    const consumer = groupId && kafka.consumer({kafkaJS: {groupId, fromBeginning: true, autoCommit: false}}), read = queue();
    let txn;
    await producer.connect();
    if (consumer) {
      await consumer.connect();
      await consumer.subscribe({topics: [source]});
      await consumer.run({eachMessage: read.put});
    }
    return {
      begin: async () => { txn = await producer.transaction(); },
      send: (topic, values) => txn.send({topic, messages: values.map((value) => ({value}))}),
      async take() {
        const offset = String(Number((await read.next()).message.offset) + 1);
        await txn.sendOffsets({consumer, topics: [{topic: source, partitions: [{partition: 0, offset}]}]});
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
    if (g.error) throw new Error(g.error.message);
    const names = ['unknown', 'preparing rebalance', 'completing rebalance', 'stable', 'dead', 'empty'];
    return [names[g.state] ?? g.state, g.members.length];
  },

  async offsets(groupId, topic) {
    const [{partitions}] = await admin.fetchOffsets({groupId, topics: [topic]});
    return Object.fromEntries(partitions.map((p) => [p.partition, Number(p.offset)]).sort((a, b) => a[0] - b[0]));
  },

  removeGroup: (id) => admin.deleteGroups([id]),
  close: () => admin.disconnect(),
};

await play(client);
