// Made of writ-sign.mjs by make-commonjs: edit that one.
'use strict';
/* Signs and verifies Kafka records for Writ (docs/reference/signatures.md): one detached JWS in the record
 * header SIGNATURE_HEADER. Install it (npm package writ-sign), or copy this file; needs nothing but node (>= 18).
 * SPDX-License-Identifier: Apache-2.0
 *
 *   const signer = Signer.fromFile('shop.key');                 // made by `writ key new --out`
 *   const headers = [['tenant', tenant]];
 *   const signature = signer.sign({topic, key, value, headers}, ['tenant']);
 *   await producer.send({topic, messages: [
 *     {key, value, headers: {tenant: tenant, [SIGNATURE_HEADER]: signature}}]});
 *
 *   const keys = new Keys('http://broker-1:9192');              // who wrote it, whatever brokers did with it
 *   (await keys.verify({topic, ...message})).kid;
 *
 *   refusal(error).action;                                      // what to do about a refused record
 *
 * Sign when sending: the broker compares the signature's time with its own. */
const crypto = require('node:crypto');
const fs = require('node:fs');
const https = require('node:https');

const SIGNATURE_HEADER = 'x-jws-signature';
const GROUP_MAX = 1024;

/** The signature does not hold. code: malformed, algorithm, key-unknown, context or invalid; of Keys.verify also
 * missing, duplicate, key-inactive or key-revoked. */
class Refused extends Error {
  constructor(code, why) {
    super(`${code}: ${why}`);
    this.code = code;
  }
}

const refuse = (code, why) => {
  throw new Refused(code, why);
};

// Text counts as UTF-8; undefined is null.
const bytes = (x) => (x === null || x === undefined ? null : Buffer.from(x));

const unb64 = (text) => {
  const data = Buffer.from(text, 'base64url');
  if (data.toString('base64url') !== text) refuse('malformed', 'not base64url');
  return data;
};

const u32 = (n) => {
  const b = Buffer.alloc(4);
  b.writeUInt32BE(n);
  return b;
};

const lp = (x) => {
  const b = bytes(x);
  return b === null ? u32(0xffffffff) : Buffer.concat([u32(b.length), b]);
};

// kafkajs' headers are an object, of which a member may hold several values.
const pairs = (headers) =>
  Array.isArray(headers)
    ? headers
    : Object.entries(headers ?? {}).flatMap(([name, value]) => [value].flat().map((one) => [name, one]));

/** SHA-256 over topic, key, null-ness and the covered headers. A record is {topic, key, value,
 * headers}, headers an array of [name, value] in record order, or an object as kafkajs has it. */
function context({topic, key, value, headers}, cover) {
  const h = crypto.createHash('sha256');
  h.update('ctx1').update(lp(topic)).update(lp(key));
  h.update(Buffer.from([bytes(value) === null ? 1 : 0]));
  for (const name of cover) {
    const values = pairs(headers).filter(([n]) => n === name);
    h.update(lp(name)).update(u32(values.length));
    for (const [, v] of values) h.update(lp(v));
  }
  return h.digest();
}

const message = (head, value) =>
  Buffer.concat([Buffer.from(`${head}.`), bytes(value) ?? Buffer.alloc(0)]);

// The Merkle tree of RFC 9162, section 2.1.
const leaf = (head, value) =>
  crypto.createHash('sha256').update('\x00').update(head).update(bytes(value) ?? '').digest();
const parent = (left, right) => crypto.createHash('sha256').update('\x01').update(left).update(right).digest();

function tree(nodes) {
  if (nodes.length === 1) return {root: nodes[0], paths: [[]]};
  const next = [];
  for (let i = 0; i < nodes.length; i += 2) next.push(nodes[i + 1] ? parent(nodes[i], nodes[i + 1]) : nodes[i]);
  const {root, paths} = tree(next);
  return {root, paths: nodes.map((_, i) => (nodes[i ^ 1] ? [nodes[i ^ 1], ...paths[i >> 1]] : paths[i >> 1]))};
}

// The levels at which this leaf's branch has a sibling.
const levels = (leaves, index) =>
  [...Array(10).keys()].filter((level) => ((index >> level) ^ 1) <= (leaves - 1) >> level);

// Validates the proof of a group signature, and adds its jti and ctx to the protected header.
function takeProof(p, proof) {
  const index = proof.readUInt16BE(0);
  if ('jti' in p || 'ctx' in p || !Number.isInteger(p.leaves) || index >= p.leaves || p.leaves > GROUP_MAX)
    refuse('malformed', 'the protected header does not match the proof');
  if (proof.length !== 46 + 32 * levels(p.leaves, index).length) refuse('malformed', 'the path has the wrong length');
  p.jti = proof.toString('base64url', 2, 14);
  p.ctx = proof.toString('base64url', 14, 46);
}

function rootOf(leaves, proof, value) {
  const index = proof.readUInt16BE(0);
  return levels(leaves, index).reduce((node, level, i) => {
    const sibling = proof.subarray(46 + 32 * i, 78 + 32 * i);
    return (index >> level) & 1 ? parent(sibling, node) : parent(node, sibling);
  }, leaf(proof.subarray(2, 46), value));
}

/** Signs with one Ed25519 key. kid is "<producer>/<key>"; jwk a secret key (RFC 8037). */
class Signer {
  #key;

  constructor(kid, jwk) {
    this.kid = kid;
    this.#key = crypto.createPrivateKey({key: jwk, format: 'jwk'});
    if (this.#key.asymmetricKeyType !== 'ed25519') throw new Error('not an Ed25519 key');
  }

  static fromFile(path, kid) {
    const jwk = JSON.parse(fs.readFileSync(path, 'utf8'));
    return new Signer(kid ?? jwk.kid, jwk);
  }

  /** The header's value. cover: header names that the signature binds. */
  sign(record, cover = [], {iat = Date.now(), jti = crypto.randomBytes(12)} = {}) {
    const own = {jti: jti.toString('base64url'), ctx: context(record, cover).toString('base64url')};
    return this.#jws(['b64'], iat, own, cover, record.value);
  }

  /** The header's value for each record, with one signature for every GROUP_MAX records. The contracts need
   * `signing.groups: allow`. jti: 12 bytes for each record, if the application chooses the ids. */
  signMany(records, cover = [], {iat = Date.now(), jti} = {}) {
    if (jti && (jti.length !== records.length || jti.some((one) => one.length !== 12)))
      throw new Error('jti must have 12 bytes for each record');
    const made = [];
    for (let at = 0; at < records.length; at += GROUP_MAX) {
      const group = records.slice(at, at + GROUP_MAX);
      const random = crypto.randomBytes(12 * group.length);
      const heads = group.map((r, i) =>
        Buffer.concat([jti?.[at + i] ?? random.subarray(12 * i, 12 * i + 12), context(r, cover)]));
      const {root, paths} = tree(group.map((r, i) => leaf(heads[i], r.value)));
      const jws = this.#jws(['b64', 'leaves'], iat, {leaves: group.length}, cover, root);
      heads.forEach((head, i) =>
        made.push(`${jws}~${Buffer.concat([u32(i).subarray(2), head, ...paths[i]]).toString('base64url')}`));
    }
    return made;
  }

  /** signMany, under the name that the other helpers use. */
  sign_many(records, cover, given) {
    return this.signMany(records, cover, given);
  }

  #jws(crit, iat, own, cover, payload) {
    const sh = cover.length > 0 ? {sh: cover} : {};
    const text = Buffer.from(JSON.stringify({alg: 'EdDSA', b64: false, crit, kid: this.kid, iat, ...own, ...sh}));
    if (text.length > 512) throw new Error('key id and covered header names are too long');
    const head = text.toString('base64url');
    const sig = crypto.sign(null, message(head, payload), this.#key);
    return `${head}..${sig.toString('base64url')}`;
  }
}

function parse(text) {
  try {
    return JSON.parse(new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(text));
  } catch (error) {
    return refuse('malformed', `the protected header: ${error.message}`);
  }
}

function decode(signature) {
  const match = /^([A-Za-z0-9_-]+)\.\.([A-Za-z0-9_-]{86})(?:~([A-Za-z0-9_-]{62,488}))?$/.exec(signature);
  if (match === null || match[0].length !== signature.length || signature.length > 1536)
    refuse('malformed', 'not a detached JWS: protected..signature');
  const text = unb64(match[1]);
  const p = parse(text);
  const isText = (x, least, most) =>
    typeof x === 'string' && x.length >= least && x.length <= most;
  if (p === null || typeof p !== 'object' || Array.isArray(p) || text.length > 512)
    refuse('malformed', 'the protected header is no object of at most 512 bytes');
  const has = (name) => Object.hasOwn(p, name);
  if (has('alg') && typeof p.alg === 'string' && p.alg !== 'EdDSA' && p.alg !== 'Ed25519')
    refuse('algorithm', p.alg);
  const sh = has('sh') ? p.sh : [];
  const proof = match[3] && unb64(match[3]);
  if (proof) takeProof(p, proof);
  if (
    !['alg', 'b64', 'crit', 'kid', 'iat', 'jti', 'ctx'].every(has) ||
    typeof p.alg !== 'string' ||
    p.b64 !== false ||
    JSON.stringify(p.crit) !== (proof ? '["b64","leaves"]' : '["b64"]') ||
    !isText(p.kid, 1, 128) ||
    !Number.isSafeInteger(p.iat) || p.iat < 0 ||
    !isText(p.jti, 16, 16) ||
    !isText(p.ctx, 43, 43) ||
    !Array.isArray(sh) || sh.length > 16 || new Set(sh).size !== sh.length ||
    !sh.every((name) => typeof name === 'string')
  )
    refuse('malformed', 'a member of the protected header is missing or wrong');
  unb64(p.jti);
  return {protected: p, head: match[1], sig: unb64(match[2]), ctx: unb64(p.ctx), sh, proof};
}

/** Throws Refused, or returns the protected header (kid, iat, jti, ...). signature: the header's
 * value as text; findKey(kid, iatMs) returns the 32 bytes of the public key that was valid at that
 * time, or null. */
function verify(signature, record, findKey) {
  const e = decode(String(signature));
  return judge(e, record, findKey(e.protected.kid, e.protected.iat));
}

function judge(e, record, key) {
  if (!key) refuse('key-unknown', e.protected.kid);
  if (!e.ctx.equals(context(record, e.sh)))
    refuse('context', 'made for another topic, key or header value');
  const jwk = {kty: 'OKP', crv: 'Ed25519', x: Buffer.from(key).toString('base64url')};
  const publicKey = crypto.createPublicKey({key: jwk, format: 'jwk'});
  const payload = e.proof ? rootOf(e.protected.leaves, e.proof, record.value) : record.value;
  if (!crypto.verify(null, message(e.head, payload), publicKey, e.sig))
    refuse('invalid', 'does not fit the value and the key');
  return e.protected;
}

/** No node told the keys: nothing is known of the signature. Try again later. */
class KeysUnavailable extends Error {}

const KID = /^([A-Za-z0-9_.-]+)\/([A-Za-z0-9_.-]+)$/;

// fetch cannot be given an authority. This returns as much of its response as Keys needs, and follows no redirect.
function fetchTrusting(ca, url, {headers, signal}) {
  return new Promise((resolve, reject) => {
    const request = https.get(url, {ca, headers, signal}, (answer) => {
      const parts = [];
      const json = () => JSON.parse(Buffer.concat(parts));
      answer.on('data', (part) => parts.push(part)).on('error', reject);
      answer.on('end', () => resolve({status: answer.statusCode, ok: answer.statusCode === 200, json}));
    });
    request.on('error', reject);
  });
}

/** Verifies records with the public keys that the cluster has.
 *
 * servers: admin addresses of one node or several ('http://broker-1:9192'); the first that answers counts.
 * A producer's keys are asked for once in maxAge milliseconds, so a revocation is seen after that time at the
 * latest; a key that is new at once. The keys of `most` producers are kept.
 * caFile: a PEM file with the authorities to trust for https://, in place of Node's. */
class Keys {
  #known = new Map(); // producer -> {keys: promise of a Map, asked, missed}
  #servers;
  #headers;
  #options;

  constructor(servers, {token, maxAge = 60_000, timeout = 5_000, most = 1000, caFile} = {}) {
    const ca = caFile === undefined || caFile === null ? null : fs.readFileSync(caFile);
    if (ca && !ca.includes('CERTIFICATE-----')) throw new Error(`${caFile} contains no certificate`);
    this.#servers = [servers].flat().map((server) => server.replace(/\/+$/, ''));
    this.#headers = token ? {authorization: `Bearer ${token}`} : {};
    this.#options = {maxAge, timeout, most, ca};
  }

  /** Verifies a record as a consumer got it, with its signature among its headers. Resolves to the signature's
   * protected header: kid says who wrote the record, iat when. Rejects with Refused, or with KeysUnavailable
   * when no node answers. */
  async verify(record) {
    const found = pairs(record.headers).filter(([name]) => name === SIGNATURE_HEADER);
    if (found.length !== 1)
      refuse(found.length > 0 ? 'duplicate' : 'missing', `${found.length} headers ${SIGNATURE_HEADER}`);
    const e = decode(String(found[0][1] ?? ''));
    return judge(e, record, await this.#find(e.protected.kid, e.protected.iat));
  }

  async #find(kid, iat) {
    const [, producer, id] = KID.exec(kid) ?? [];
    if (producer === undefined || producer === '.' || producer === '..') return null;
    const key = await this.#key(producer, id);
    if (!key) return null;
    if (key.revoked_at !== null && iat >= Date.parse(key.revoked_at))
      refuse('key-revoked', `${kid} was revoked before this was signed`);
    if (
      (key.not_before !== null && iat < Date.parse(key.not_before)) ||
      (key.not_after !== null && iat > Date.parse(key.not_after))
    )
      refuse('key-inactive', `${kid} was not valid when this was signed`);
    return unb64(key.public_key);
  }

  async #key(producer, id) {
    const now = performance.now();
    let known = this.#known.get(producer);
    if (!known || now - known.asked >= this.#options.maxAge) known = this.#remember(producer, now, -Infinity);
    const key = (await known.keys).get(id);
    if (key || known.asked === now || now - known.missed < 1000) return key;
    const latest = this.#known.get(producer); // it may be new: one asks for all that wait here
    return (await (latest && latest !== known ? latest : this.#remember(producer, now, now)).keys).get(id);
  }

  // The promise is kept, so that records that are verified side by side ask once.
  #remember(producer, asked, missed) {
    const known = {keys: this.#ask(producer), asked, missed};
    this.#known.delete(producer); // to the end: the oldest go first
    this.#known.set(producer, known);
    known.keys.catch(() => this.#known.get(producer) === known && this.#known.delete(producer));
    if (this.#known.size > this.#options.most) this.#known.delete(this.#known.keys().next().value);
    return known;
  }

  async #ask(producer) {
    const faults = [];
    for (const server of this.#servers) {
      try {
        const {ca} = this.#options;
        const get = ca && /^https:/i.test(server) ? fetchTrusting.bind(null, ca) : fetch;
        const answer = await get(`${server}/v1/producers/${producer}/keys`, {
          headers: this.#headers,
          redirect: 'error',
          signal: AbortSignal.timeout(this.#options.timeout),
        });
        if (answer.status === 404) return new Map(); // no such producer
        if (answer.ok) return new Map((await answer.json()).items.map((key) => [key.id, key]));
        faults.push(`${server}: status ${answer.status}`);
      } catch (error) {
        faults.push(`${server}: ${error.cause?.message ?? error.message}`);
      }
    }
    throw new KeysUnavailable(faults.join('; ') || 'no server was named');
  }
}

// Generated from the broker's table by make-verdicts.
const VERDICTS_FAMILIES = "access|catalogue|header|key|object|once|payload|rate|record|rule|schema|" +
  "signature|timestamp|tombstone|topic|type|write";
const VERDICTS_DEAD_LETTER = "header|key|once|payload|record|rule|object.invalid|object.not-allowed";
const VERDICTS_LATER = "catalogue|rate";
const VERDICTS_NEVER = "signature.replayed";
// End of the generated lists.
const pattern = (families, end) => new RegExp(
  String.raw`(?<![\w.-])((?:${families})\.[a-z-]+)(?: at (.+?))?: (.*?)` +
  String.raw`(?: \((?:contract|topic) ([\w.-]+)(?: v(\d+))?\))${end}\s*$`, 's');
const VERDICT = pattern(VERDICTS_FAMILIES, '?');
// A family of a later release is recognized by the contract or topic at the end of its message.
const NEWER_VERDICT = pattern('[a-z]+', '');
const listed = (names, verdict) => names.split('|').some((name) => name === verdict || verdict.startsWith(`${name}.`));
const LATER = [2, 5, 6, 7, 8, 13, 19, 20, 41, 56, 74, 75, 89, 100, -184, -185, -187, -192, -195];
const NEW_PRODUCER = [45, 47, 59, -150];

function action(number, text, verdict, together, retriable) {
  if (text.includes('part of a batch') || number === -138) return 'again'; // another record of its batch is at fault
  if (together > 1 && (number === 10 || number === 87)) return 'one by one'; // one of them is, the others are good
  if (listed(VERDICTS_NEVER, verdict)) return 'never'; // it is stored already
  if (listed(VERDICTS_DEAD_LETTER, verdict)) return 'dead letter';
  if (verdict) return listed(VERDICTS_LATER, verdict) ? 'later' : 'stop';
  if (number === 87 || number === -1) return 'ask the ledger'; // -1: clients that do not know 87
  if (number === 10) return 'dead letter';
  if (NEW_PRODUCER.includes(number)) return 'new producer';
  return LATER.includes(number) || (retriable && number !== 3) ? 'later' : 'stop';
}

/** What to do about records that were not accepted. error: what the Kafka client threw, or Kafka's error number with
 * the message. together: how many records share this outcome: with kafkajs, all that one send() held.
 *
 * action: again (another record of its batch was at fault), later (the cluster could not take it now), one by one
 * (one of those sent together is at fault), new producer (this one is at its end), dead letter (it breaks the
 * contract and will tomorrow), never (it is stored already), ask the ledger (the client hides the reason, `writ
 * rejections` has it), stop (keys, grants, clocks or topics; a person must change something). retry: may the same
 * record be accepted when it is sent again? code, path, detail, topic, version: the verdict, where the client tells
 * it (docs/reference/verdicts.md). */
function refusal(error, message, together = 1) {
  const inner = typeof error === 'number' ? {code: error, message: ''} : (error?.cause ?? error ?? {});
  const text = String(message ?? inner.message ?? '');
  const [, code = '', path = '', detail = '', topic = '', version = '0'] =
    VERDICT.exec(text) ?? NEWER_VERDICT.exec(text) ?? [];
  const what = action(inner.code, text, code, together, inner.retriable === true);
  const retry = ['again', 'later', 'one by one', 'new producer'].includes(what);
  return {action: what, retry, code, path, detail, topic, version: Number(version)};
}

module.exports = {SIGNATURE_HEADER, GROUP_MAX, Refused, context, Signer, verify, KeysUnavailable, Keys, refusal};
