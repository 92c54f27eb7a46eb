// What the JavaScript clients of the registry do (README.md, "Clients of the registry"). Each program gives its
// client's words for it; records travel by kafkajs.
import {BOOTSTRAP, PREFIX, RECORDS, Skip, check, hurt, require, step, told, until} from './steps.mjs';

export const URLS = process.env.CLIENTS_REGISTRY.split(',');
export const TOKEN = process.env.WRIT_TOKEN;
// All nodes, with another one first.
export const from = (turn) => [...URLS.slice(turn), ...URLS.slice(0, turn)];

const field = (name, type, more = {}) => ({name, type, ...more});
const avro = (...fields) => JSON.stringify({type: 'record', name: 'Order', namespace: 'shop', fields});
const [id, total] = [field('id', 'string'), field('total', 'double')];
const note = field('note', ['null', 'string'], {default: null});
const ORDERS = Array.from({length: RECORDS}, (_, i) => ({id: `o-${i}`, total: i / 4}));
const JSON_SCHEMA = JSON.stringify({title: 'Order', type: 'object', required: ['id'],
  properties: {id: {type: 'string'}, total: {type: 'number'}}});

async function exchange(kafka, topic, write, read, values) {
  const producer = kafka.producer();
  await producer.connect();
  const messages = await Promise.all(values.map(async (value) => ({value: await write(value)})));
  await producer.send({topic, messages});
  await producer.disconnect();
  const consumer = kafka.consumer({groupId: topic, maxWaitTimeInMs: 100});
  await consumer.connect();
  await consumer.subscribe({topic, fromBeginning: true});
  const found = [];
  await consumer.run({eachMessage: async ({message}) => found.push(await read(message.value))});
  await until(() => found.length >= values.length, `${values.length} records`);
  await consumer.disconnect();
  const text = (list) => list.map((v) => JSON.stringify({id: v.id, total: v.total})).sort().join();
  check(text(found) === text(values), 'what was read is not what was written');
}

async function refused(act) {
  const began = performance.now();
  try {
    await act();
  } catch (e) {
    check(performance.now() - began < 2000, 'refused only after it was tried again');
    return e;
  }
  throw new Error('not refused');
}

// client: writer(turn, topic, type, schema, latest), reader(turn, topic, type): functions that make a serializer and
// a deserializer; register(turn, subject, type, schema): the id; schema(turn, id); administer(subject), optional.
export async function play(client) {
  const {Kafka, logLevel} = require('kafkajs');
  const kafka = new Kafka({brokers: BOOTSTRAP.split(','), logLevel: logLevel.NOTHING});
  const same = async (name, type, schema, latest = false) => {
    const topic = PREFIX + name;
    if (latest) await client.register(0, `${topic}-value`, type, schema);
    await exchange(kafka, topic, await client.writer(0, topic, type, schema, latest),
      await client.reader(1, topic, type), ORDERS);
    return `${RECORDS} records`;
  };
  await step('avro', () => same('avro', 'AVRO', avro(id, total)));
  await step('json', () => same('json', 'JSON', JSON_SCHEMA));
  await step('protobuf', async () => {
    if (!(await (await fetch(`${URLS[0]}/schemas/types`)).json()).includes('PROTOBUF'))
      throw new Skip('the registry has no Protobuf');
    return same('protobuf', 'PROTOBUF',
      'syntax = "proto3"; package shop; message Order { string id = 1; double total = 2; }');
  });
  await step('latest', () => same('latest', 'AVRO', avro(id, total), true));
  await step('evolve', async () => {
    const subject = `${PREFIX}evolve-value`;
    const first = await client.register(0, subject, 'AVRO', avro(id, total));
    check(first !== await client.register(1, subject, 'AVRO', avro(id, total, note)), 'one id for two schemas');
    const e = await refused(() => client.register(2, subject, 'AVRO', avro(id, total, field('customer', 'string'))));
    check(told(e).includes('customer'), told(e));
    return told(e);
  });
  await step('contract', async () => {
    const topic = process.env.CLIENTS_AVRO_TOPIC;
    const known = JSON.stringify({type: 'record', name: 'Order', fields: [id, total]});
    const values = [{id: PREFIX, total: 1}];
    const write = await client.writer(0, topic, 'AVRO', known, false);
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({topic, messages: [{value: await write(values[0])}]});
    await producer.disconnect();
    const e = await refused(async () => {
      const other = await client.writer(0, topic, 'AVRO',
        JSON.stringify({type: 'record', name: 'Order', fields: [id, total, note]}), false);
      await other({...values[0], note: null});
    });
    check(told(e).includes('proposal'), told(e));
    return told(e);
  });
  await step('files', async () => {
    const topic = process.env.CLIENTS_FILES_TOPIC, value = {id: PREFIX, total: {amount: 9.5, unit: 1}};
    const write = await client.writer(0, topic, 'PROTOBUF', '', true);
    const read = await client.reader(1, topic, 'PROTOBUF');
    const data = await write(value), found = await read(data);
    check(found.id === value.id && found.total.amount === 9.5, `read: ${JSON.stringify(found)}`);
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({topic, messages: [{value: data}]});
    await producer.disconnect();
    return `written with the latest version, whose references the client has read${client.asIs ?? ''}`;
  });
  await step('administration', async () => {
    if (!client.administer) throw new Skip('this client only reads and registers');
    return client.administer(`${PREFIX}gone-value`, avro(id, total));
  });
  await step('node-killed', async () => {
    const subject = `${PREFIX}killed-value`;
    const number = await client.register(0, subject, 'AVRO', avro(id, total));
    const killed = await hurt('kill', `${PREFIX}killed`);
    const began = performance.now();
    for (const turn of client.turns ?? [0, 1, 2])
      await client.schema(turn, number).catch((e) => {
        if (!client.oneNode) throw e;
      });
    const read = performance.now() - began;
    let done = false;
    for (let turn = 0; turn < (client.oneNode ? 3 : 1) && !done; turn++)
      done = await client.register(turn, subject, 'AVRO', avro(id, total, note)).then(() => true, (e) => {
        if (!client.oneNode) throw e;
        return false;
      });
    check(done, 'no node registers');
    const took = performance.now() - began;
    await hurt('start');
    return `node ${killed} killed: read within ${(read / 1000).toFixed(1)} s, registered after ` +
      `${(took / 1000).toFixed(1)} s${client.oneNode ? '; it knows one node at a time' : ''}`;
  });
  process.exit(0); // these clients keep connections open
}
