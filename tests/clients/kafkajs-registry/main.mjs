// The registry client that kafkajs applications use. It knows one node, and registers before it writes.
import {pathToFileURL} from 'node:url';

const {require} = await import(pathToFileURL(`${process.env.CLIENTS_LIB}/steps.mjs`));
const {URLS, play} = await import(pathToFileURL(`${process.env.CLIENTS_LIB}/registry.mjs`));
const {SchemaRegistry} = require('@kafkajs/confluent-schema-registry');

// Behind the schema's number Protobuf values name their message, which this client leaves out: the first one.
const indexed = (bytes) => Buffer.concat([bytes.subarray(0, 5), Buffer.from([0]), bytes.subarray(5)]);
const client = (turn) => new SchemaRegistry({host: URLS[turn]});
// This client refuses to register unless it names the subject's level, which is FULL for a contract.
const options = (subject) => ({subject, compatibility: subject.startsWith('clients.') ? 'FULL' : 'BACKWARD'});

await play({
  oneNode: true,
  asIs: "; the message's index, which it leaves out, is put in by the application",
  async writer(turn, topic, type, schema, latest) {
    const registry = client(turn), subject = `${topic}-value`;
    const id = latest ? await registry.getLatestSchemaId(subject)
      : (await registry.register({type, schema}, options(subject))).id;
    const encode = (value) => registry.encode(id, value);
    return type === 'PROTOBUF' ? async (value) => indexed(await encode(value)) : encode;
  },
  async reader(turn) {
    const registry = client(turn);
    return (bytes) => registry.decode(bytes);
  },
  register: async (turn, subject, type, schema) => (await client(turn).register({type, schema}, options(subject))).id,
  schema: (turn, id) => client(turn).getSchema(id),
});
