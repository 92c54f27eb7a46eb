// @platformatic/kafka: each step as an application does it with this client (../README.md).
import {play, queue} from '../lib/scenes.mjs';
import {BOOTSTRAP, check, load, login, sleep, told} from '../lib/steps.mjs';

// What it throws from its own callbacks would end the process.
process.on('uncaughtException', (e) => console.error('uncaught:', e));

const {Admin, Consumer, Producer, MessagesStreamModes, ListOffsetTimestamps} = await load('@platformatic/kafka');
const address = {clientId: 'platformatic', bootstrapBrokers: BOOTSTRAP.split(','), // it requires a client ID
  ...login.ca && {tls: {ca: login.ca, cert: login.cert, key: login.key}},
  ...login.mechanism && {sasl: {mechanism: login.mechanism, username: login.user, password: login.password, token: login.token}}};
const base = {...address, retries: 20, retryDelay: 500};
const admin = new Admin(base);
const TOPIC = 2; // the resource type in requests for configurations

async function withConsumer(act) {
  const consumer = new Consumer({...base, groupId: 'none'});
  return act(consumer).finally(() => consumer.close(true));
}

async function withProducer(options, act) {
  const producer = new Producer({...base, ...options});
  return act(producer).finally(() => producer.close());
}

async function offsetAt(topic, partition, timestamp) {
  const [found] = await admin.listOffsets({topics: [{name: topic, partitions: [{partitionIndex: partition, timestamp}]}]});
  return Number(found.partitions[0].offset);
}

const client = {
  lacks: typeof (await import('node:zlib')).zstdCompressSync === 'function' ? {} :
    {'codec-zstd': `needs node 22.15 or later, this is ${process.version}`},

  // A fetch that was sent before a rebalance still delivers the revoked partitions, and their offsets join the
  // next automatic commit. If that commit races with the heartbeat that returns those partitions, Writ and Kafka
  // answer STALE_MEMBER_EPOCH. The client keeps its positions, but does not send the offsets again.
  dropsStaleCommits: true,
  keepsCoordinator: true,

  create: (topic, partitions, config) => admin.createTopics({topics: [topic], partitions, replicas: 3,
    configs: Object.entries(config).map(([name, value]) => ({name, value}))}),
  topics: () => admin.listTopics(),
  describe: async (topic) => (await admin.metadata({topics: [topic], forceUpdate: true})).topics.get(topic).partitions.length,
  remove: (topic) => admin.deleteTopics({topics: [topic]}),

  async configs(topic) {
    const [{configs}] = await admin.describeConfigs({resources: [{resourceType: TOPIC, resourceName: topic}]});
    return Object.fromEntries(configs.map((c) => [c.name, c.value]));
  },

  alter: (topic, config) => admin.incrementalAlterConfigs({resources: [{resourceType: TOPIC, resourceName: topic,
    configs: Object.entries(config).map(([name, value]) => ({name, value, configOperation: 0}))}]}),

  produce: (topic, records, {codec = 'none', partition, idempotent = false}) =>
    withProducer({idempotent}, (producer) => producer.send({acks: -1, compression: codec,
      messages: records.map(({key, value, headers, time}) => ({topic, key: key ?? undefined, value, partition,
        headers: new Map(headers.map(([n, v]) => [Buffer.from(n), v])), timestamp: time && BigInt(time)}))})),

  read: (topic, partition, count, offset = 0) => withConsumer(async (consumer) => {
    const stream = await consumer.consume({topics: [topic], mode: MessagesStreamModes.MANUAL, autocommit: false,
      offsets: [{topic, partition, offset: BigInt(offset)}]});
    const got = [];
    for await (const m of stream) {
      if (m.partition === partition)
        got.push({offset: Number(m.offset), time: Number(m.timestamp), key: m.key ?? null, value: m.value,
          headers: [...m.headers].map(([n, v]) => [String(n), v])});
      if (got.length === count) break;
    }
    return got;
  }),

  end: (topic, partition) => offsetAt(topic, partition, ListOffsetTimestamps.LATEST),
  byTime: (topic, partition, ms) => offsetAt(topic, partition, BigInt(ms)),

  relayWithDefaults(topic) {
    const producer = new Producer(address);
    return (values) => producer.send({messages: values.map((value) => ({topic, value}))});
  },

  // It gives concurrent sends the same sequence number, so each must wait for the one before it.
  relay(topic) {
    const producer = new Producer({...base, idempotent: true});
    let last = Promise.resolve();
    return (value) => last = last.catch(() => {}).then(() => producer.send({messages: [{topic, partition: 0, value}]}));
  },

  async outcomes(topic, values) {
    const said = await withProducer({retries: 2}, (producer) => producer.send({acks: -1,
      messages: values.map((value) => ({topic, partition: 0, key: Buffer.from('k'), value}))}).then(() => null, told));
    return values.map(() => said); // one outcome for all that was sent together
  },

  // A stream that has met an error is over, and so is its consumer: an application makes new ones.
  async member(topic, groupId, onRecord, isNew) {
    let consumer, closed = false;
    const open = async () => {
      consumer = new Consumer({...base, groupId,
        ...isNew ? {groupProtocol: 'consumer'} : {sessionTimeout: 6000, heartbeatInterval: 1000, rebalanceTimeout: 10000}});
      const mine = consumer;
      const again = async (e) => {
        console.error('member:', told(e));
        if (closed || mine !== consumer) return;
        consumer = undefined;
        setTimeout(() => mine.close(true).catch(() => {}), 0); // may throw, when its coordinator is the dead node
        await sleep(500);
        await open();
      };
      try {
        const stream = await mine.consume({topics: [topic], mode: MessagesStreamModes.COMMITTED,
          fallbackMode: 'earliest', autocommit: 500});
        stream.on('data', (m) => onRecord(m.partition, m.offset, m.value));
        stream.on('autocommit', (e) => e && console.error('autocommit:', told(e)));
        stream.on('error', again);
      } catch (e) {
        await again(e);
      }
    };
    await open();
    return {
      partitions: () => consumer?.assignments?.find((a) => a.topic === topic)?.partitions ?? [],
      close: async () => { closed = true; await consumer?.close(true); },
    };
  },

  async transactor(transactionalId, groupId, source) {
    const producer = new Producer({...base, transactionalId, idempotent: true});
    const consumer = groupId && new Consumer({...base, groupId, maxWaitTime: 300}), read = queue();
    let txn;
    if (consumer)
      (await consumer.consume({topics: [source], mode: MessagesStreamModes.EARLIEST, autocommit: false})).on('data', read.put);
    return {
      begin: async () => { txn = await producer.beginTransaction(); },
      send: (topic, values) => txn.send({messages: values.map((value) => ({topic, value: Buffer.from(value)}))}),
      async take() {
        const message = await read.next();
        await txn.addConsumer(consumer);
        await txn.addOffset(message);
      },
      commit: () => txn.commit(),
      abort: () => txn.abort(),
      close: () => Promise.all([producer.close(), consumer?.close(true)]),
    };
  },

  committed: async (topic, count) => (await client.read(topic, 0, count)).map((r) => r.value), // its default

  groups: async () => [...(await admin.listGroups()).keys()],

  async group(id) {
    const g = (await admin.describeGroups({groups: [id]})).get(id);
    check(g, 'the group is described');
    return [g.state, g.members.size];
  },

  async offsets(groupId, topic) {
    const [{topics}] = await admin.listConsumerGroupOffsets({groups: [groupId]});
    const mine = topics.find((t) => t.name === topic)?.partitions ?? [];
    return Object.fromEntries(mine.map((p) => [p.partitionIndex, Number(p.committedOffset)]));
  },

  removeGroup: (id) => admin.deleteGroups({groups: [id]}),
  close: () => admin.close(),
};

await play(client);
