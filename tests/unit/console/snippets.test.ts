import assert from "node:assert/strict";
import { test } from "node:test";
import type { KafkaListener } from "../../../controlplane/console/src/lib/connection";
import type { Contract } from "../../../controlplane/console/src/lib/contract";
import { LANGUAGES, sampleOf } from "../../../controlplane/console/src/lib/snippets";

const LISTENER = { name: "kafka", addresses: [{ address: "broker:9092" }], mechanisms: [] } as unknown as KafkaListener;

function hashesNamed(partitioner?: "murmur2" | "crc32"): (string | undefined)[] {
  const contract: Contract = { team: "t", value: { format: "json" }, key: { format: "string", partitioner } };
  const sample = sampleOf("t", contract, "http://broker", "kafka");
  return LANGUAGES.map(({ kafka }) => /\w+_random|CRC32/.exec(kafka(sample, LISTENER).send)?.[0]);
}

test("the programs that send use the contract's partitioner", () => {
  assert.deepEqual(hashesNamed(), [undefined, "murmur2_random", undefined, undefined]);
  assert.deepEqual(hashesNamed("murmur2"), ["murmur2_random", "murmur2_random", undefined, undefined]);
  assert.deepEqual(hashesNamed("crc32"), ["consistent_random", "consistent_random", "CRC32", "CRC32"]);
});

test("a JSON key has the spelling that the HTTP route stores", () => {
  const keyOf = (format: "json" | "string") => {
    const contract: Contract = {
      team: "t",
      value: { format: "json" },
      key: { format, examples: ['{"id": "\\u0061 b"}'] },
    };
    return sampleOf("t", contract, "http://broker", "http").key;
  };
  assert.equal(keyOf("json"), '{"id":"a b"}');
  assert.equal(keyOf("string"), '{"id": "\\u0061 b"}');
});
