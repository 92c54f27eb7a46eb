// An application that writes GitHub's push events to a governed topic, with kafkajs: what it is shown of an
// accepted record and of each refusal. Snippets between "// guide:" and "// end" stand in
// docs/how-to/sign-records.md. Run by ./run.
import fs from 'node:fs';
import path from 'node:path';
import {createRequire} from 'node:module';
import {pathToFileURL} from 'node:url';

const {GOVERNED_FOLDER: folder, GOVERNED_NAME: name, GOVERNED_BOOTSTRAP: bootstrap} = process.env;
const {Kafka, Partitioners, logLevel} = createRequire(process.env.GOVERNED_WORK + '/')('kafkajs');
const {Keys, SIGNATURE_HEADER, Signer, refusal} =
  await import(pathToFileURL(path.join(process.env.GOVERNED_HELPERS, 'writ-sign.mjs')));
const topic = 'github.push', key = 'push';
const value = Object.fromEntries(['valid', 'invalid', 'large'].map(
  (n) => [n, fs.readFileSync(path.join(folder, `${n}.json`))]));
const report = (what, ...outcomes) => console.log(JSON.stringify({case: what, what: outcomes}));

// guide: send
const kafka = new Kafka({clientId: 'github-app', brokers: bootstrap.split(','), logLevel: logLevel.NOTHING,
  retry: {retries: 3}});
const signer = Signer.fromFile(path.join(folder, 'k1.key'));
const producer = kafka.producer({idempotent: true, createPartitioner: Partitioners.DefaultPartitioner});

// Returns a signed message for producer.send.
function signed(key, value, correlationId, {of = topic, by = signer} = {}) {
  const signature = by.sign({topic: of, key, value, headers: [['correlation-id', correlationId]]},
    ['correlation-id']);
  return {key, value, headers: {'correlation-id': correlationId, [SIGNATURE_HEADER]: signature}};
}
// end

// guide: react
// Returns the action for messages that failed together with this error. kafkajs shows only the error code; the
// ledger has the reason (writ rejections --correlation-id ID).
const react = (error, count = 1) => refusal(error, null, count).action;

// kafkajs does not say which message of a rejected batch is invalid, so resend them one at a time.
async function sendAll(messages) {
  const error = await producer.send({topic, messages}).then(() => null, (e) => e);
  if (error === null || react(error, messages.length) !== 'one by one') return messages.map(() => error);
  const each = [];
  for (const message of messages) each.push(...await sendAll([message]));
  return each; // null or an error for each message
}
// end

function shown(e) {
  const {code, type} = e.cause ?? e;
  return `\`${e.name}\`${code ? ` (${code}, ${type})` : ''}: ${e.message}`;
}

async function outcome(sent, count = 1) {
  try {
    await sent;
    return ['accepted', ''];
  } catch (e) {
    return [shown(e), react(e, count)];
  }
}

const send = (message, by = producer, to = topic) => by.send({topic: to, acks: -1, messages: [message]});
const id = (what) => `${name}-${what}`;
const one = (what, file, keyFile) => outcome(send(signed(key, value[file], id(what),
  keyFile && {by: Signer.fromFile(path.join(folder, keyFile))})));

async function withProducer(settings, act) {
  const mine = kafka.producer({createPartitioner: Partitioners.DefaultPartitioner, ...settings});
  await mine.connect();
  return act(mine).finally(() => mine.disconnect());
}

async function replayed(what) {
  const message = signed(key, value.valid, id(what));
  await send(message);
  return outcome(send({...message, headers: {...message.headers, attempt: '2'}}));
}

// guide: verify
// Reads the topic and verifies each record's signature.
async function readVerified(keys, onRecord) {
  const consumer = kafka.consumer({groupId: name});
  await consumer.connect();
  await consumer.subscribe({topic, fromBeginning: true});
  await consumer.run({eachMessage: async ({topic, message}) => {
    await keys.verify({topic, ...message}); // throws Refused
    onRecord(message.value);
  }});
  return consumer;
}
// end

await producer.connect();
report('accepted', await one('accepted', 'valid'));
report('payload.invalid', await one('payload.invalid', 'invalid'));
report('signature.missing', await outcome(send({key, value: value.valid,
  headers: {'correlation-id': id('signature.missing')}})));
report('signature.key-unknown', await one('signature.key-unknown', 'valid', 'stranger.key'));
report('signature.invalid', await one('signature.invalid', 'valid', 'forged.key'));
report('signature.key-revoked', await one('signature.key-revoked', 'valid', 'old.key'));
report('signature.not-granted', await one('signature.not-granted', 'valid', 'other.key'));
report('signature.replayed', await replayed('signature.replayed'));
report('record.too-large', await one('record.too-large', 'large'));
report('unknown topic', await withProducer({}, (mine) => outcome(send(
  signed(key, value.valid, id('unknown'), {of: 'github.unknown'}), mine, 'github.unknown'))));
const three = ['valid', 'invalid', 'valid'].map((f) => signed(key, value[f], id('batch')));
const all = await withProducer({idempotent: true}, (mine) => outcome(mine.send({topic, messages: three}), three.length));
report('batch', all, all, all); // one outcome for all that was sent together
report('batch, one by one', ...(await sendAll(['valid', 'invalid', 'valid'].map((f) => signed(key, value[f], id('batch')))))
  .map((e) => (e ? [shown(e), react(e)] : ['accepted', ''])));
const large = ['valid', 'large', 'valid'].map((f) => signed(key, value[f], id('batch-too-large')));
report('batch, one too large', ...(await sendAll(large)).map((e) => (e ? [shown(e), react(e)] : ['accepted', ''])));
const pipelined = (settings) => withProducer(settings, (mine) => Promise.all(
  ['valid', 'invalid', 'valid', 'valid'].map((f) => outcome(send(signed(key, value[f], id('pipelined')), mine)))));
report('pipelined', ...await pipelined({}));
report('pipelined, idempotent', ...await pipelined({idempotent: true}));
const keys = new Keys(process.env.GOVERNED_ADMIN, {token: process.env.GOVERNED_TOKEN});
const refs = new Set();
const consumer = await readVerified(keys, (text) => refs.add(JSON.parse(text).ref));
for (let i = 0; i < 200 && refs.size === 0; i++) await new Promise((resolve) => setTimeout(resolve, 100));
report('consumed', ...refs);
await consumer.disconnect();
await producer.disconnect();
