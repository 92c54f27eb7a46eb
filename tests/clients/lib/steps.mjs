// What the JavaScript programs share: where the cluster is, and one JSON line for each step (README.md).
import {execFile} from 'node:child_process';
import {readFileSync} from 'node:fs';
import {createRequire} from 'node:module';
import {pathToFileURL} from 'node:url';
import {promisify} from 'node:util';

const env = process.env;
export const BOOTSTRAP = env.CLIENTS_BOOTSTRAP;
export const PREFIX = env.CLIENTS_PREFIX;
export const RECORDS = Number(env.CLIENTS_RECORDS);
export const SIGNED_TOPIC = env.CLIENTS_SIGNED_TOPIC;
export const PLAIN_TOPIC = env.CLIENTS_PLAIN_TOPIC;
export const SPLIT_TOPIC = env.CLIENTS_SPLIT_TOPIC;
export const KEY_FILE = env.CLIENTS_KEY_FILE;
export const PUBLIC_KEY = env.CLIENTS_PUBLIC_KEY;
// How to log in (doors.py); ca is undefined when not at all.
const text = (path) => path && readFileSync(path, 'utf8');
export const login = {ca: text(env.CLIENTS_CA), mechanism: env.CLIENTS_MECHANISM, user: env.CLIENTS_USER,
  password: env.CLIENTS_PASSWORD, token: env.CLIENTS_TOKEN, cert: text(env.CLIENTS_CERTIFICATE),
  key: text(env.CLIENTS_CERTIFICATE_KEY)};
export const rdkafka = () => Object.fromEntries((text(env.KCAT_CONFIG) ?? '').trim().split('\n').filter(Boolean)
  .map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]));
const WANTED = (env.CLIENTS_STEPS || '').split(' ').filter(Boolean);
export const DEFAULTS = Boolean(process.env.CLIENTS_DEFAULTS);
export const ENTERING = WANTED.join() === 'enter';

// The packages lie in the client's work folder, this file does not.
export const require = createRequire(env.CLIENTS_WORK + '/');
export const load = (name) => import(pathToFileURL(require.resolve(name)));
export const helper = () => import(pathToFileURL(env.CLIENTS_HELPERS + '/javascript/writ-sign.mjs'));

export class Skip extends Error {} // the step cannot be done with this client, and why

export function check(good, what) {
  if (!good) throw new Error(what);
}

export const say = (step, more) => console.log(JSON.stringify({step, ...more}));
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

// Does one step; what the function returns is the detail.
export async function step(name, act, more = {}) {
  if (WANTED.length && !WANTED.includes(name)) return;
  const began = performance.now();
  const seconds = () => Math.round((performance.now() - began) / 100) / 10;
  try {
    const detail = await act();
    say(name, {ok: true, detail: detail || '', s: seconds(), ...more});
  } catch (e) {
    if (e instanceof Skip) return say(name, {skip: e.message});
    console.error(e);
    say(name, {ok: false, detail: told(e).slice(0, 600), s: seconds(), ...more});
  }
}

// What an error says, with the errors that it stands for.
export function told(e) {
  const inner = e.errors?.map(told) ?? (e.cause ? [told(e.cause)] : []);
  return [`${e.name}: ${e.message}`, ...new Set(inner)].join(' <- ');
}

export async function until(done, what, timeoutS = 40) {
  const end = performance.now() + timeoutS * 1000;
  while (!await done()) {
    check(performance.now() < end, `${what}: not within ${timeoutS} s`);
    await sleep(20);
  }
}

// Kills the node that coordinates a group ('kill', group), or starts it again ('start'). Its words.
export async function hurt(...words) {
  return (await promisify(execFile)(env.CLIENTS_HURT, words)).stdout.trim();
}

// A value that the contracts accept, unless the total is negative.
export const order = (number, total = number) => Buffer.from(JSON.stringify({id: `o-${number}`, total}));

// The i-th record of a topic without a contract.
export const record = (i) => ({
  key: i % 7 === 0 ? null : Buffer.from(`key-${i}`),
  value: Buffer.from(`value ${i} `.repeat(i % 20 + 1)),
  headers: i % 2 ? [['n', Buffer.from(String(i))], ['empty', Buffer.alloc(0)]] : [],
});
