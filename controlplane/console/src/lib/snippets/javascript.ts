import {
  contentType,
  KEY_FILE,
  lines,
  literal,
  receiveUrl,
  sendUrl,
  VALUE_FILE,
  type Sample,
  type Snippets,
} from "./sample";

const AUTHORIZATION = 'Authorization: "Bearer " + process.env.WRIT_TOKEN';

function imports({ value, signed }: Sample): unknown[] {
  return [
    value === undefined && 'import { readFileSync } from "node:fs";',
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

export function javascriptKafka(sample: Sample): Snippets {
  const library = 'import { Kafka } from "kafkajs";';
  const client = 'const kafka = new Kafka({ brokers: process.env.BOOTSTRAP.split(",") });';
  return {
    send: lines(
      library,
      ...imports(sample),
      "",
      valueLine(sample),
      recordLines(sample),
      sample.signed && "headers[SIGNATURE_HEADER] = signature;",
      client,
      "const producer = kafka.producer();",
      "await producer.connect();",
      `console.log(await producer.send({ topic: "${sample.topic}", messages: [{ key, value, headers }] }));`,
      "await producer.disconnect();",
    ),
    receive: lines(
      library,
      "",
      client,
      'const consumer = kafka.consumer({ groupId: "my-group" });',
      "await consumer.connect();",
      `await consumer.subscribe({ topic: "${sample.topic}", fromBeginning: true });`,
      "await consumer.run({ eachMessage: async ({ message }) => console.log(String(message.value)) });",
    ),
  };
}
