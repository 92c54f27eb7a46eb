import { isOpen, usesOauth, type KafkaListener } from "../connection";
import {
  contentType,
  KEY_FILE,
  lines,
  literal,
  receiveUrl,
  sendUrl,
  servers,
  SETTINGS,
  VALUE_FILE,
  type Sample,
  type Snippets,
} from "./sample";

const AUTHORIZATION = 'Authorization: "Bearer " + process.env.WRIT_TOKEN';
const READ_FILE = 'import { readFileSync } from "node:fs";';

function imports({ value, signed }: Sample, readsSettings = false): unknown[] {
  return [
    (value === undefined || readsSettings) && READ_FILE,
    signed && 'import { SIGNATURE_HEADER, Signer } from "writ-sign";',
  ];
}

function valueLine({ value }: Sample): string {
  return `const value = ${value === undefined ? `readFileSync("${VALUE_FILE}")` : literal(value)};`;
}

function recordLines({ topic, key, headers, signed }: Sample): string {
  return lines(
    `const key = ${key === undefined ? "null" : literal(key)};`,
    `const headers = {${headers.map(([name, value]) => ` ${literal(name)}: "${value}" `).join(",")}};`,
    signed && `const signer = Signer.fromFile("${KEY_FILE}");`,
    signed &&
      `const signature = signer.sign({ topic: "${topic}", key, value, headers }, [${signed.map(literal).join(", ")}]);`,
  );
}

export function javascriptHttp(sample: Sample): Snippets {
  return {
    send: lines(
      ...imports(sample),
      "",
      valueLine(sample),
      sample.signed && recordLines(sample),
      `const url = "${sendUrl(sample)}";`,
      "const response = await fetch(url, {",
      '  method: "POST",',
      "  body: value,",
      "  headers: {",
      `    ${AUTHORIZATION},`,
      `    "Content-Type": "${contentType(sample)}",`,
      sample.signed && "    [SIGNATURE_HEADER]: signature,",
      "  },",
      "});",
      "console.log(response.status, await response.text());",
    ).trim(),
    receive: lines(
      'import { createInterface } from "node:readline";',
      'import { Readable } from "node:stream";',
      "",
      `const response = await fetch("${receiveUrl(sample)}", {`,
      `  headers: { ${AUTHORIZATION}, Accept: "text/event-stream" },`,
      "});",
      "if (!response.ok) throw new Error(await response.text());",
      "for await (const line of createInterface({ input: Readable.fromWeb(response.body) }))",
      `  if (line.startsWith('data: {"topic"')) console.log(line.slice(6));`,
    ),
  };
}

const TOKEN_PROVIDER = lines(
  "async function oauthBearerProvider() {",
  "  const { token_endpoint, client_id, client_secret, scope } = sasl;",
  '  const form = { grant_type: "client_credentials", client_id, client_secret, ...(scope && { scope }) };',
  '  const response = await fetch(token_endpoint, { method: "POST", body: new URLSearchParams(form) });',
  "  return { value: (await response.json()).access_token };",
  "}",
);

const CRC32_PRODUCER = lines(
  "// The contract partitions keys by CRC32.",
  "const createPartitioner = () => ({ message, partitionMetadata: { length } }) =>",
  "  message.key == null ? Math.floor(Math.random() * length) : crc32(message.key) % length;",
  "const producer = kafka.producer({ createPartitioner });",
);

function clientLines(listener: KafkaListener): string {
  if (isOpen(listener)) return `const kafka = new Kafka({ brokers: [${servers(listener).map(literal).join(", ")}] });`;
  return lines(
    `const { bootstrap_servers, tls, sasl } = JSON.parse(readFileSync("${SETTINGS.json.file}"));`,
    listener.tls && "const read = (file) => file && readFileSync(file);",
    usesOauth(listener) && TOKEN_PROVIDER,
    "const kafka = new Kafka({",
    "  brokers: bootstrap_servers,",
    listener.tls && "  ssl: { ca: tls.ca_pem, cert: read(tls.certificate_file), key: read(tls.key_file) },",
    usesOauth(listener) ? '  sasl: { mechanism: "oauthbearer", oauthBearerProvider },' : "  sasl,",
    "});",
  );
}

export function javascriptKafka(sample: Sample, listener: KafkaListener): Snippets {
  const library = 'import { Kafka } from "kafkajs";';
  const client = clientLines(listener);
  return {
    send: lines(
      library,
      sample.partitioner === "crc32" && 'import { crc32 } from "node:zlib";',
      ...imports(sample, !isOpen(listener)),
      "",
      valueLine(sample),
      recordLines(sample),
      sample.signed && "headers[SIGNATURE_HEADER] = signature;",
      client,
      sample.partitioner === "crc32" ? CRC32_PRODUCER : "const producer = kafka.producer();",
      "await producer.connect();",
      `console.log(await producer.send({ topic: "${sample.topic}", messages: [{ key, value, headers }] }));`,
      "await producer.disconnect();",
    ),
    receive: lines(
      library,
      !isOpen(listener) && READ_FILE,
      "",
      client,
      'const consumer = kafka.consumer({ groupId: "my-group" });',
      "await consumer.connect();",
      `await consumer.subscribe({ topic: "${sample.topic}", fromBeginning: true });`,
      "await consumer.run({ eachMessage: async ({ message }) => console.log(String(message.value)) });",
    ),
  };
}
