/** Bytes as Kafka clients take and give them; text counts as UTF-8. */
export type Bytes = Uint8Array | string | null | undefined;
/** In the order of the record, or as kafkajs has them. */
export type Headers = Array<[string, Bytes]> | {[name: string]: Bytes | Array<Uint8Array | string>};

export interface SignedRecord {
  topic: string;
  key?: Bytes;
  value: Bytes;
  headers?: Headers;
}

/** The signed head of a signature. */
export interface Protected {
  alg: string;
  b64: false;
  crit: ['b64'] | ['b64', 'leaves'];
  /** Who signed: "<producer>/<key>". */
  kid: string;
  /** When, in milliseconds since 1970. */
  iat: number;
  jti: string;
  ctx: string;
  /** The size of the group, in a group signature. Its jti and ctx come from the record's proof. */
  leaves?: number;
  /** Headers that the signature covers. */
  sh?: string[];
  [other: string]: unknown;
}

export const SIGNATURE_HEADER: 'x-jws-signature';
export const GROUP_MAX: 1024;

export class Refused extends Error {
  constructor(code: string, why: string);
  /** malformed, algorithm, key-unknown, context, invalid; missing, duplicate, key-inactive, key-revoked */
  code: string;
}

export class Signer {
  /** jwk: a secret Ed25519 key (RFC 8037). */
  constructor(kid: string, jwk: {[member: string]: unknown});
  /** Reads what `writ key new --out FILE` writes. */
  static fromFile(path: string, kid?: string): Signer;
  readonly kid: string;
  /** The header's value. cover: header names that the signature binds. */
  sign(record: SignedRecord, cover?: string[], given?: {iat?: number; jti?: Buffer}): string;
  /** The header's value for each record, with one signature for every GROUP_MAX records. */
  signMany(records: SignedRecord[], cover?: string[], given?: {iat?: number; jti?: Buffer[]}): string[];
  /** signMany, under the name that the other helpers use. */
  sign_many(records: SignedRecord[], cover?: string[], given?: {iat?: number; jti?: Buffer[]}): string[];
}

/** The SHA-256 over topic, key, null-ness and the covered headers. */
export function context(record: SignedRecord, cover: string[]): Buffer;

/** Throws Refused, or returns the protected header. findKey gives the 32 bytes of the public key that was valid at that
 * time. Keys.verify finds it in the cluster. */
export function verify(
  signature: Uint8Array | string,
  record: SignedRecord,
  findKey: (kid: string, iatMs: number) => Uint8Array | null | undefined,
): Protected;

export class KeysUnavailable extends Error {}

export class Keys {
  /** servers: admin addresses of one node or several. Times are in milliseconds. caFile: a PEM file with the
   * authorities to trust for https://. */
  constructor(
    servers: string | string[],
    options?: {token?: string; maxAge?: number; timeout?: number; most?: number; caFile?: string},
  );
  /** Verifies a record with its signature among its headers. Rejects with Refused or KeysUnavailable. */
  verify(record: SignedRecord): Promise<Protected>;
}

export type Action =
  | 'again'
  | 'later'
  | 'one by one'
  | 'new producer'
  | 'dead letter'
  | 'never'
  | 'ask the ledger'
  | 'stop';

export interface Refusal {
  action: Action;
  /** May the same record be accepted when it is sent again? */
  retry: boolean;
  /** The verdict, "payload.invalid"; "" when the client does not tell it. */
  code: string;
  path: string;
  detail: string;
  topic: string;
  /** The contract's. */
  version: number;
}

/** What to do about records that were not accepted. together: how many share this outcome. */
export function refusal(error: unknown, message?: string | null, together?: number): Refusal;
