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

export function pythonHttp(sample: Sample): Snippets {
  const imports = "import os\nfrom urllib.request import Request, urlopen";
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
      "print(urlopen(request).read().decode())",
    ),
    receive: lines(
      `import json\n${imports}`,
      "",
      `request = Request("${receiveUrl(sample)}", headers={`,
      `    ${AUTHORIZATION},`,
      '    "Accept": "text/event-stream",',
      "})",
      "for line in urlopen(request):",
      `    if line.startswith(b'data: {"topic"'):`,
      "        print(json.loads(line[6:]), flush=True)",
    ),
  };
}

export function pythonKafka(sample: Sample): Snippets {
  const servers = 'bootstrap_servers=os.environ["BOOTSTRAP"]';
  return {
    send: lines(
      "import os\nfrom kafka import KafkaProducer  # kafka-python",
      sample.signed && SIGNER,
      "",
      valueLine(sample),
      recordLines(sample),
      sample.signed && "headers.append((SIGNATURE_HEADER, signature))",
      `producer = KafkaProducer(${servers}, acks="all")`,
      `print(producer.send("${sample.topic}", key=key, value=value, headers=headers).get())`,
    ),
    receive: lines(
      "import os\nfrom kafka import KafkaConsumer  # kafka-python",
      "",
      `consumer = KafkaConsumer("${sample.topic}", ${servers},`,
      '                         group_id="my-group", auto_offset_reset="earliest")',
      "for record in consumer:",
      "    print(record.key, record.value, flush=True)",
    ),
  };
}
