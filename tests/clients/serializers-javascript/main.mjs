// Confluent's serializers for JavaScript.
import {pathToFileURL} from 'node:url';

const {Skip, check, require} = await import(pathToFileURL(`${process.env.CLIENTS_LIB}/steps.mjs`));
const {TOKEN, from, play} = await import(pathToFileURL(`${process.env.CLIENTS_LIB}/registry.mjs`));
const sr = require('@confluentinc/schemaregistry');

const client = (turn, more = {}) => new sr.SchemaRegistryClient({baseURLs: from(turn), ...more});
const classes = {AVRO: [sr.AvroSerializer, sr.AvroDeserializer], JSON: [sr.JsonSerializer, sr.JsonDeserializer]};

await play({
  async writer(turn, topic, type, schema, latest) {
    if (type === 'PROTOBUF') throw new Skip('this client writes messages of generated code only, and there is none here');
    const registry = client(turn);
    if (!latest) await registry.register(`${topic}-value`, {schemaType: type, schema});
    const serializer = new classes[type][0](registry, sr.SerdeType.VALUE, {useLatestVersion: true});
    return (value) => serializer.serialize(topic, value);
  },
  async reader(turn, topic, type) {
    const deserializer = new classes[type][1](client(turn), sr.SerdeType.VALUE, {});
    return (bytes) => deserializer.deserialize(topic, bytes);
  },
  register: (turn, subject, type, schema) => client(turn).register(subject, {schemaType: type, schema}),
  schema: (turn, id) => client(turn).getBySubjectAndId('', id),
  async administer(subject, schema) {
    const admin = client(0, {basicAuthCredentials: {credentialsSource: 'USER_INFO', userInfo: `operator:${TOKEN}`}});
    await admin.register(subject, {schemaType: 'AVRO', schema});
    await admin.updateCompatibility(subject, 'FULL');
    check(await client(1).getCompatibility(subject) === 'FULL', 'the level');
    check(String(await admin.deleteSubject(subject)) === '1', 'deleted');
    await admin.deleteSubject(subject, true);
    return 'level set, subject deleted softly and for good; the token is the password';
  },
});
