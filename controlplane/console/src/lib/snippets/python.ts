import { isOpen, type KafkaListener } from "../connection";
import {
  AUTHORITY_FILE,
  contentType,
  KEY_FILE,
  LIBRDKAFKA_PARTITIONERS,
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

const SIGNER = "from writ_sign import SIGNATURE_HEADER, Signer";
const AUTHORIZATION = '"Authorization": "Bearer " + os.environ["WRIT_TOKEN"]';

function valueLine({ value }: Sample): string {
  return `value = ${value === undefined ? `open("${VALUE_FILE}", "rb").read()` : `${literal(value)}.encode()`}`;
}

function recordLines({ topic, key, headers, signed }: Sample): string {
  return lines(
    `key = ${key === undefined ? "None" : `${literal(key)}.encode()`}`,
    `headers = [${headers.map(([name, value]) => `(${literal(name)}, b"${value}")`).join(", ")}]`,
    signed && `signer = Signer.from_file("${KEY_FILE}")`,
    signed && `signature = signer.sign("${topic}", key, value, headers, cover=[${signed.map(literal).join(", ")}])`,
  );
}

export function pythonHttp(sample: Sample, needsAuthority: boolean): Snippets {
  const imports = lines("import os", needsAuthority && "import ssl", "from urllib.request import Request, urlopen");
  const open = `urlopen(request${needsAuthority ? `, context=ssl.create_default_context(cafile="${AUTHORITY_FILE}")` : ""})`;
  return {
    send: lines(
      imports,
      sample.signed && SIGNER,
      "",
      valueLine(sample),
      sample.signed && recordLines(sample),
      `url = "${sendUrl(sample)}"`,
      "request = Request(url, value, {",
      `    ${AUTHORIZATION},`,
      `    "Content-Type": "${contentType(sample)}",`,
      sample.signed && "    SIGNATURE_HEADER: signature,",
      "})",
      `print(${open}.read().decode())`,
    ),
    receive: lines(
      `import json\n${imports}`,
      "",
      `request = Request("${receiveUrl(sample)}", headers={`,
      `    ${AUTHORIZATION},`,
      '    "Accept": "text/event-stream",',
      "})",
      `for line in ${open}:`,
      `    if line.startswith(b'data: {"topic"'):`,
      "        print(json.loads(line[6:]), flush=True)",
    ),
  };
}

export function pythonKafka(sample: Sample, listener: KafkaListener): Snippets {
  const imports = (name: string) => lines(!isOpen(listener) && "import json", `from confluent_kafka import ${name}`);
  const settings = isOpen(listener)
    ? `settings = {"bootstrap.servers": ${literal(servers(listener).join(","))}}`
    : `settings = json.load(open("${SETTINGS.json.file}"))["librdkafka"]`;
  return {
    send: lines(
      imports("Producer"),
      sample.signed && SIGNER,
      "",
      valueLine(sample),
      recordLines(sample),
      sample.signed && "headers.append((SIGNATURE_HEADER, signature))",
      settings,
      `producer = Producer({**settings, "partitioner": "${LIBRDKAFKA_PARTITIONERS[sample.partitioner ?? "murmur2"]}"})` +
        (sample.partitioner ? "  # as the contract says" : "  # as in Java"),
      `producer.produce("${sample.topic}", key=key, value=value, headers=headers,`,
      "                 on_delivery=lambda error, record: print(error or record.offset()))",
      "producer.flush()",
    ),
    receive: lines(
      imports("Consumer"),
      "",
      settings,
      'consumer = Consumer({**settings, "group.id": "my-group", "auto.offset.reset": "earliest"})',
      `consumer.subscribe(["${sample.topic}"])`,
      "while True:",
      "    if (record := consumer.poll(1)) is not None:",
      "        print(record.error() or (record.key(), record.value()), flush=True)",
    ),
  };
}
