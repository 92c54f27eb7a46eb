// events_send_clients.mjs URL: sends what events_send_clients.py expects.
import assert from "node:assert";
import { CloudEvent, Mode, emitterFor, httpTransport } from "cloudevents";
import KafkaRest from "kafka-rest";

const base = process.argv[2];
const url = `${base}/v1/topics/node/records`;
const event = new CloudEvent({ id: "e-1", type: "shop.paid", source: "/shop", data: { total: 12 } });
for (const mode of [Mode.BINARY, Mode.STRUCTURED]) {
  const response = await emitterFor(httpTransport(url), { mode })(event);
  assert.equal(JSON.parse(response.body).records[0].partition, 0, response.body);
}
const headers = { "content-type": "application/cloudevents-batch+json" };
const batch = await fetch(url, { method: "POST", headers, body: JSON.stringify([event, event]) });
assert.equal(batch.status, 200, await batch.text());

const proxy = new KafkaRest({ url: base });
const produce = (topic, ...what) =>
  new Promise((resolve, reject) => {
    proxy.topic(topic).produce(...what, (error, result) => (error ? reject(error) : resolve(result)));
  });
const { offsets } = await produce("binary", { key: "k", value: "one" }, "two");
assert.deepEqual(offsets.map((o) => o.offset), [0, 1]);
const schema = { type: "record", name: "Order", fields: [{ name: "total", type: "long" }] };
await produce("avro", new KafkaRest.AvroSchema(schema), { total: 12 });
await assert.rejects(produce("absent", "x"), (error) => error.data.error_code === 40401);
