// The steps that every JavaScript client goes through; a program gives its client's words for each act.
//
// A program's object has (everything may be asynchronous):
//   lacks              {step: why}: what this client has no words for
//   dropsStaleCommits  true if it does not repeat a commit after STALE_MEMBER_EPOCH
//   keepsCoordinator   true if its consumers do not follow a coordinator that moves
//   create(topic, partitions, config)   topics() -> names   describe(topic) -> number of partitions
//   configs(topic) -> {name: text}      alter(topic, {name: text})         remove(topic)
//   produce(topic, records, {codec, partition, idempotent}): waits for all, throws what went wrong;
//                      a record is {key, value, headers: [[name, Buffer]], time: ms or undefined}
//   read(topic, partition, count, offset = 0) -> [{offset, time, key, value, headers}]
//   end(topic, partition) -> the offset behind the last record
//   byTime(topic, partition, ms) -> the offset that the client found
//   outcomes(topic, values) -> for each value, sent as one batch: null or what the client says of it
//   relay(topic) -> a function that sends a value with one idempotent producer, and throws if it fails
//   relayWithDefaults(topic) -> a function that sends values with a producer that has no settings, and throws if any fails
//   member(topic, group, onRecord) -> an object with partitions(), close(); calls
//                      onRecord(partition, offset, value) and commits as it goes
//                      With a fourth argument, true, it speaks KIP-848.
//   transactor(id, group, source) -> a producer with the transactional id, which it takes at begin() at the latest;
//                      send(topic, values), commit(), abort(), close(), and take(): as a member of the group it reads
//                      one record of source, and adds its offset to the transaction
//   committed(topic, count) -> the first values of partition 0, as read_committed shows them
//   groups() -> ids   group(id) -> [state, members]   offsets(id, topic) -> {partition: offset}
//   removeGroup(id)    close()
import assert from 'node:assert';
import {createInterface} from 'node:readline';
import * as steps from './steps.mjs';
import {PREFIX, RECORDS, Skip, check, order, record, step, until} from './steps.mjs';

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
const PARTITIONS = 6;
const ALL = Array.from({length: PARTITIONS}, (_, i) => i);

async function adminTopics(client) {
  const topic = PREFIX + 'admin';
  await client.create(topic, 3, {'retention.ms': '3600000'});
  await until(async () => (await client.topics()).includes(topic), 'the new topic is listed');
  check(await client.describe(topic) === 3, 'it has three partitions');
  if (!client.lacks.configs) {
    check((await client.configs(topic))['retention.ms'] === '3600000', 'it was created with its retention');
    await client.alter(topic, {'retention.ms': '7200000'});
    await until(async () => (await client.configs(topic))['retention.ms'] === '7200000', 'the retention is altered');
  }
  await client.remove(topic);
  await until(async () => !(await client.topics()).includes(topic), 'the topic is deleted');
  return `created, listed, described, ${client.lacks.configs ?? 'retention altered'}, deleted`;
}

async function codec(client, name) {
  const topic = `${PREFIX}codec-${name}`;
  if (client.lacks[`codec-${name}`]) throw new Skip(client.lacks[`codec-${name}`]);
  await client.create(topic, 1, {});
  const sent = Array.from({length: RECORDS}, (_, i) => record(i));
  await client.produce(topic, sent, {codec: name, partition: 0});
  const got = await client.read(topic, 0, RECORDS);
  assert.deepStrictEqual(got.map(({key, value, headers}) => ({key, value, headers})), sent);
  return `${RECORDS} records`;
}

async function idempotent(client) {
  if (client.lacks.idempotent) throw new Skip(client.lacks.idempotent);
  const topic = PREFIX + 'idempotent';
  await client.create(topic, 1, {});
  const sent = Array.from({length: RECORDS * 5}, (_, i) => ({key: null, value: Buffer.from(String(i)), headers: []}));
  await client.produce(topic, sent, {partition: 0, idempotent: true});
  const got = await client.read(topic, 0, sent.length);
  assert.deepStrictEqual(got.map((r) => String(r.value)), sent.map((r) => String(r.value)));
  return `${sent.length} records, each once and in order`;
}

async function seekTime(client) {
  const topic = PREFIX + 'time', start = Date.now() - 600000;
  await client.create(topic, 1, {});
  await client.produce(topic, Array.from({length: 100}, (_, i) => (
    {key: null, value: Buffer.from(String(i)), headers: [], time: start + i * 1000})), {partition: 0});
  const offset = await client.byTime(topic, 0, start + 41500);
  check(offset === 42, `offset 42 is the first after the time, not ${offset}`);
  const [first] = await client.read(topic, 0, 1, offset);
  check(first.time === start + 42000 && String(first.value) === '42', 'the record there has that time');
  return 'offset 42 of 100 found and read';
}

async function signed(client) {
  if (!steps.SIGNED_TOPIC) throw new Skip('no contracts here');
  const {SIGNATURE_HEADER, Signer, verify} = await steps.helper();
  const signer = Signer.fromFile(steps.KEY_FILE), topic = steps.SIGNED_TOPIC, key = Buffer.from(PREFIX);
  const sent = Array.from({length: 20}, (_, i) => order(i));
  const before = await client.end(topic, 0);
  await client.produce(topic, sent.map((value) => ({key, value, headers: [
    [SIGNATURE_HEADER, Buffer.from(signer.sign({topic, key, value, headers: []}))]]})), {partition: 0});
  const got = await client.read(topic, 0, sent.length, before);
  assert.deepStrictEqual(got.map((r) => r.value), sent);
  for (const r of got) {
    const headers = Object.fromEntries(r.headers);
    verify(String(headers[SIGNATURE_HEADER]), {topic, ...r}, () => Buffer.from(steps.PUBLIC_KEY, 'base64url'));
  }
  const [said] = await client.outcomes(topic, [sent[0]]);
  check(said !== null, 'an unsigned record is refused');
  return `${sent.length} accepted and verified; unsigned: ${said}`;
}

async function refusal(client) {
  if (!steps.PLAIN_TOPIC) throw new Skip('no contracts here');
  const said = await client.outcomes(steps.PLAIN_TOPIC, [order(1), order(2, -5), order(3)]);
  check(said[1] !== null, 'the order with a negative total is refused');
  const again = await client.outcomes(steps.PLAIN_TOPIC, [order(1), order(3)]);
  check(again.every((s) => s === null), `the good ones are accepted alone: ${again}`);
  return said[0] === said[1] ? `the whole batch: ${said[1]}` : `bad record: ${said[1]}; others of its batch: ${said[0]}`;
}

// Where refused records stood there is none, at the end of a batch and in place of a whole one too.
async function quarantine(client) {
  const topic = steps.SPLIT_TOPIC;
  if (!topic) throw new Skip('no contracts here');
  for (const values of [[order(1), order(2, -5), order(3)], [order(4, -1)], [order(5), order(6, -1)], [order(7)]]) {
    const said = await client.outcomes(topic, values);
    check(said.every((s) => s === null), `the producer hears of no error: ${said}`);
  }
  for (const [from, place] of [[0, 0], [1, 2], [3, 4], [5, 6]]) {
    const [got] = await client.read(topic, 0, 1, from);
    check(Number(got.offset) === place && String(got.value) === String(order(place + 1)), `from ${from} on: ${got.offset}`);
  }
  return 'no error for the producer; consumers read the good records, also from an empty offset on';
}

async function gaps(client) {
  if (!process.env.CLIENTS_GAPS) throw new Skip('no contracts here');
  const got = [];
  for (const [topic, offset, count] of process.env.CLIENTS_GAPS.split(' ').map((item) => item.split(':'))) {
    const records = await client.read(topic, 0, Number(count), Number(offset)); // read_committed is their default
    got.push(records.map((r) => String(r.value)).join(''));
  }
  return got.join();
}

async function transactions(client) {
  const [source, topic, group, name] = ['in', 'out', 'readers', 'writer'].map((n) => `${PREFIX}txn-${n}`);
  await client.create(source, 1, {});
  await client.create(topic, 1, {});
  await client.produce(source, ['1', '2'].map((v) => ({key: null, value: Buffer.from(v), headers: []})), {partition: 0});
  const first = await client.transactor(name, group, source);
  for (const [values, end] of [[['a', 'b'], 'commit'], [['aborted'], 'abort']]) {
    await first.begin();
    await first.send(topic, values);
    await first.take();
    await first[end]();
  }
  await first.begin();
  await first.send(topic, ['fenced']);
  const second = await client.transactor(name);
  await second.begin();
  await second.send(topic, ['c']);
  const said = await first.commit().then(() => null, steps.told);
  check(said, 'the first producer is fenced');
  await second.commit();
  await until(async () => (await client.offsets(group, source))[0] === 1, "the group's offset is the committed one", 20);
  await Promise.race([Promise.allSettled([first.close(), second.close()]), steps.sleep(5000)]);
  const got = (await client.committed(topic, 3)).join();
  check(got === 'a,b,c', `what was committed is read, and nothing else: ${got}`);
  return said;
}

// What a consumer that runs by itself has read, one after the other.
export function queue() {
  const waiting = [];
  return {
    put: async (item) => { waiting.push(item); },
    next: () => until(() => waiting.length, 'a record is read').then(() => waiting.shift()),
  };
}

async function newProtocol(client) {
  if (client.lacks['new-protocol']) throw new Skip(client.lacks['new-protocol']);
  // If the client drops a commit that races with a new epoch, everything is committed before a member
  // leaves. The other member then gets new records, so that it must commit all partitions in the new epoch.
  const leave = client.dropsStaleCommits ? ['commits', 'leave', 'consumeAlone'] : ['leave'];
  const faults = client.keepsCoordinator ? [] : ['nodeKilled'];
  const said = await new Group(client, 'new-', true).play(['join', 'rebalance', 'consume', ...faults, ...leave, 'commits']);
  return said.join('; ');
}

async function failoverApart(client) {
  const group = new Group(client, 'failover-');
  try {
    for (const act of ['join', 'rebalance', 'consume']) await group[act]();
    return await group.nodeKilled();
  } finally {
    await group.close().catch(console.error); // such a client tries to leave at the old coordinator
  }
}

// Two members of one group over six partitions, and what they have read.
class Group {
  constructor(client, kind = '', isNew = false) {
    const name = PREFIX + kind;
    Object.assign(this, {client, isNew, topic: name + 'group', id: name + 'readers'});
    Object.assign(this, {seen: new Map(), sent: 0, members: []});
  }

  // Calls the named methods, closes the members, and returns what the methods have returned.
  async play(acts) {
    const said = [];
    try {
      for (const act of acts) said.push(await this[act]());
    } finally {
      await this.close();
    }
    return said;
  }

  async close() {
    for (const member of this.members) await Promise.race([member.close(), steps.sleep(10000)]);
  }

  async add() {
    this.members.push(await this.client.member(this.topic, this.id, (partition, offset, value) => {
      const places = this.seen.get(String(value)) ?? new Set();
      this.seen.set(String(value), places.add(`${partition}/${offset}`));
    }, this.isNew));
  }

  shares() {
    return this.members.map((m) => [...m.partitions()]);
  }

  sharedOut() {
    const shares = this.shares();
    return shares.every((s) => s.length) && shares.flat().sort().join() === ALL.join();
  }

  async send(n) {
    for (const partition of ALL) { // each by a new producer; all have some, whatever the partitioner does
      const records = Array.from({length: n / PARTITIONS}, () => (
        {key: null, value: Buffer.from(String(this.sent++)), headers: []}));
      await this.client.produce(this.topic, records, {partition, idempotent: !this.client.lacks.idempotent});
    }
  }

  allRead() {
    return until(() => this.seen.size >= this.sent, `all ${this.sent} records are read`, 70);
  }

  needs(n) {
    check(this.members.length >= n, 'too few members joined');
  }

  async join() {
    await this.client.create(this.topic, PARTITIONS, {'min.insync.replicas': '2'});
    const began = performance.now();
    await this.add();
    await until(() => this.sharedOut(), 'the first member has all partitions');
    return `all ${PARTITIONS} partitions after ${since(began)} s`;
  }

  async rebalance() {
    this.needs(1);
    const began = performance.now();
    await this.add();
    await until(() => this.sharedOut(), 'two members share the partitions');
    return `${this.shares().map((s) => s.length).join(' and ')} partitions after ${since(began)} s`;
  }

  async consume() {
    this.needs(2);
    await this.send(RECORDS);
    await this.allRead();
    return `${RECORDS} records read by two members`;
  }

  async consumeAlone() {
    await this.send(RECORDS);
    await this.allRead();
    return `${RECORDS} more records read`;
  }

  async nodeKilled() {
    this.needs(2);
    const node = await steps.hurt('kill', this.id), began = performance.now();
    let sent, whole;
    try {
      await this.send(RECORDS);
      sent = since(began);
      await this.allRead();
      await until(() => this.sharedOut(), 'two members share the partitions again');
      whole = since(began);
    } finally {
      await steps.hurt('start');
    }
    const places = [...this.seen.values()].reduce((n, p) => n + p.size, 0);
    return `node ${node}, the coordinator, killed: ${RECORDS} more sent within ${sent} s, all read within ` +
      `${whole} s, ${places - this.sent} stored twice`;
  }

  async leave() {
    this.needs(2);
    const began = performance.now();
    await this.members.pop().close();
    await until(() => this.sharedOut(), 'the other has all partitions');
    return `all ${PARTITIONS} partitions again after ${since(began)} s`;
  }

  async commits() {
    this.needs(1);
    const ends = Object.fromEntries(await Promise.all(ALL.map(async (p) => [p, await this.client.end(this.topic, p)])));
    const want = JSON.stringify(ends);
    let seen;
    await until(async () => (seen = JSON.stringify(await this.client.offsets(this.id, this.topic))) === want,
      `the committed offsets are the ends ${want}`, 20).catch((e) => check(false, `${e.message}; they are ${seen}`));
    return 'every partition is committed up to its end';
  }

  async admin() {
    this.needs(1);
    const {client, id} = this;
    await until(async () => (await client.groups()).includes(id), 'the group is listed', 20);
    const [state, members] = await client.group(id);
    check(members === 1, `one member is described, not ${members}`);
    await this.members.pop().close();
    await until(async () => (await client.group(id))[1] === 0, 'no member is left', 20);
    await client.removeGroup(id);
    await until(async () => !(await client.groups()).includes(id), 'the group is deleted', 20);
    return `listed, described (${state}), deleted`;
  }
}

const since = (began) => ((performance.now() - began) / 1000).toFixed(1);

// One record; or what an application is told of why it is not let in.
async function enter(client) {
  const [said] = await client.outcomes(process.env.CLIENTS_ENTER_TOPIC, [order(1)]).catch((e) => [steps.told(e)]);
  steps.say('enter', {ok: !said, detail: said ?? ''});
  process.exit(0);
}

async function relay(client) {
  const send = await client[steps.DEFAULTS ? 'relayWithDefaults' : 'relay'](process.env.CLIENTS_RELAY_TOPIC);
  for await (const line of createInterface({input: process.stdin})) {
    const values = line.split(' ').map((value) => Buffer.from(value));
    const sent = await Promise.allSettled(steps.DEFAULTS ? Array(values.length).fill(send(values)) : values.map((value) => send(value)));
    console.error(line, sent.map(({reason}) => reason && steps.told(reason)));
    console.log('relayed', ...sent.map(({status}) => status === 'fulfilled' ? 'stored' : 'failed'));
  }
  process.exit(0);
}

export async function play(client) {
  if (process.env.CLIENTS_STEPS === 'relay') await relay(client);
  if (steps.ENTERING) await enter(client);
  await step('gaps', () => gaps(client));
  await step('admin-topics', () => adminTopics(client));
  for (const name of CODECS)
    await step(`codec-${name}`, () => codec(client, name), {topic: `${PREFIX}codec-${name}`, codec: name});
  await step('idempotent', () => idempotent(client), {topic: PREFIX + 'idempotent'});
  await step('seek-time', () => seekTime(client));
  await step('signed', () => signed(client));
  await step('refusal', () => refusal(client));
  await step('quarantine', () => quarantine(client));
  await step('transactions', () => transactions(client));
  const group = new Group(client);
  await step('group-join', () => group.join());
  await step('group-rebalance', () => group.rebalance());
  await step('group-consume', () => group.consume());
  if (!client.keepsCoordinator) await step('group-node-killed', () => group.nodeKilled());
  await step('group-leave', () => group.leave());
  await step('group-commits', () => group.commits());
  await step('admin-groups', () => group.admin());
  await group.close();
  await step('new-protocol', () => newProtocol(client));
  // No step may follow: coordinators move again some seconds after the node has restarted.
  if (client.keepsCoordinator) await step('group-node-killed', () => failoverApart(client));
  await Promise.race([client.close(), steps.sleep(5000)]);
  process.exit(0); // some clients leave a timer behind
}
