import { contentType, KEY_FILE, lines, receiveUrl, sendUrl, VALUE_FILE, type Sample, type Snippets } from "./sample";

const AUTHORIZATION = '    .header("Authorization", "Bearer " + System.getenv("WRIT_TOKEN"))';
const HTTP = ["java.net.URI", "java.net.http.*"];
const SERVERS = '"bootstrap.servers", System.getenv("BOOTSTRAP")';

function program(name: string, imports: unknown[], ...body: unknown[]): string {
  return lines(
    ...imports.flatMap((one) => (typeof one === "string" ? [`import ${one};`] : [])),
    "",
    `class ${name} {`,
    "    public static void main(String[] args) throws Exception {",
    lines(...body).replace(/(^|\n)/g, "$1        "),
    "    }",
    "}",
  );
}

function sendImports({ value, signed }: Sample): unknown[] {
  return [(value === undefined || signed) && "java.nio.file.*", signed && "writ.sign.WritSign"];
}

function bytes(text: string): string {
  return `${JSON.stringify(text)}.getBytes("UTF-8")`;
}

function valueLine({ value }: Sample): string {
  if (value === undefined) return `byte[] value = Files.readAllBytes(Path.of("${VALUE_FILE}"));`;
  // In a text block, a quotation mark needs a backslash only before another one or at the end.
  return `byte[] value = """\n    ${value.replace(/\\|"(?="|$)/g, "\\$&")}""".getBytes("UTF-8");`;
}

function recordLines({ topic, key, headers, signed }: Sample): string {
  const list = headers
    .map(([name, value]) => `\n    new WritSign.Header(${JSON.stringify(name)}, ${bytes(value)})`)
    .join(",");
  return lines(
    `byte[] key = ${key === undefined ? "null" : bytes(key)};`,
    signed && `List<WritSign.Header> headers = List.of(${list});`,
    signed && `byte[] signature = WritSign.Signer.fromFile(Path.of("${KEY_FILE}"))`,
    signed &&
      `    .sign("${topic}", key, value, headers, List.of(${signed.map((name) => JSON.stringify(name)).join(", ")}));`,
  );
}

export function javaHttp(sample: Sample): Snippets {
  return {
    send: program(
      "Send",
      [...HTTP, sample.signed && "java.util.List", ...sendImports(sample)],
      valueLine(sample),
      sample.signed && recordLines(sample),
      `var request = HttpRequest.newBuilder(URI.create("${sendUrl(sample)}"))`,
      AUTHORIZATION,
      `    .header("Content-Type", "${contentType(sample)}")`,
      sample.signed && '    .header(WritSign.HEADER, new String(signature, "UTF-8"))',
      "    .POST(HttpRequest.BodyPublishers.ofByteArray(value)).build();",
      "System.out.println(HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).body());",
    ),
    receive: program(
      "Receive",
      HTTP,
      `var request = HttpRequest.newBuilder(URI.create("${receiveUrl(sample)}"))`,
      AUTHORIZATION,
      '    .header("Accept", "text/event-stream").build();',
      "HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofLines()).body()",
      "    .forEach(System.out::println);",
    ),
  };
}

export function javaKafka(sample: Sample): Snippets {
  const serialization = "org.apache.kafka.common.serialization.*";
  return {
    send: program(
      "Send",
      ["java.util.*", "org.apache.kafka.clients.producer.*", serialization, ...sendImports(sample)],
      valueLine(sample),
      recordLines(sample),
      `var record = new ProducerRecord<>("${sample.topic}", key, value);`,
      ...sample.headers.map(([name, value]) => `record.headers().add(${JSON.stringify(name)}, ${bytes(value)});`),
      sample.signed && "record.headers().add(WritSign.HEADER, signature);",
      `Map<String, Object> settings = Map.of(${SERVERS});`,
      "try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {",
      "    System.out.println(producer.send(record).get());",
      "}",
    ),
    receive: program(
      "Receive",
      ["java.time.Duration", "java.util.*", "org.apache.kafka.clients.consumer.*", serialization],
      `Map<String, Object> settings = Map.of(${SERVERS},`,
      '    "group.id", "my-group", "auto.offset.reset", "earliest");',
      "try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {",
      `    consumer.subscribe(List.of("${sample.topic}"));`,
      "    while (true) consumer.poll(Duration.ofSeconds(1)).forEach(record -> System.out.println(record.value()));",
      "}",
    ),
  };
}
