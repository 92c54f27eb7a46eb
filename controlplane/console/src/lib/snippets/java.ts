import { isOpen, type KafkaListener } from "../connection";
import {
  AUTHORITY_FILE,
  contentType,
  KEY_FILE,
  lines,
  receiveUrl,
  sendUrl,
  servers,
  SETTINGS,
  VALUE_FILE,
  type Sample,
  type Snippets,
} from "./sample";

const AUTHORIZATION = '    .header("Authorization", "Bearer " + System.getenv("WRIT_TOKEN"))';
const TLS_IMPORTS = [
  "java.io.FileInputStream",
  "java.security.KeyStore",
  "java.security.cert.CertificateFactory",
  "javax.net.ssl.*",
];
const TLS_CLIENT = lines(
  'var trusted = KeyStore.getInstance("PKCS12");',
  "trusted.load(null, null);",
  `for (var one : CertificateFactory.getInstance("X.509").generateCertificates(new FileInputStream("${AUTHORITY_FILE}")))`,
  '    trusted.setCertificateEntry("ca" + trusted.size(), one);',
  'var managers = TrustManagerFactory.getInstance("PKIX");',
  "managers.init(trusted);",
  'var tls = SSLContext.getInstance("TLS");',
  "tls.init(null, managers.getTrustManagers(), null);",
  "var client = HttpClient.newBuilder().sslContext(tls).build();",
);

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

export function javaHttp(sample: Sample, needsAuthority: boolean): Snippets {
  const imports = ["java.net.URI", "java.net.http.*", ...(needsAuthority ? TLS_IMPORTS : [])];
  const client = needsAuthority ? TLS_CLIENT : "var client = HttpClient.newHttpClient();";
  return {
    send: program(
      "Send",
      [...imports, sample.signed && "java.util.List", ...sendImports(sample)],
      valueLine(sample),
      sample.signed && recordLines(sample),
      client,
      `var request = HttpRequest.newBuilder(URI.create("${sendUrl(sample)}"))`,
      AUTHORIZATION,
      `    .header("Content-Type", "${contentType(sample)}")`,
      sample.signed && '    .header(WritSign.HEADER, new String(signature, "UTF-8"))',
      "    .POST(HttpRequest.BodyPublishers.ofByteArray(value)).build();",
      "System.out.println(client.send(request, HttpResponse.BodyHandlers.ofString()).body());",
    ),
    receive: program(
      "Receive",
      imports,
      client,
      `var request = HttpRequest.newBuilder(URI.create("${receiveUrl(sample)}"))`,
      AUTHORIZATION,
      '    .header("Accept", "text/event-stream").build();',
      "client.send(request, HttpResponse.BodyHandlers.ofLines()).body()",
      "    .forEach(System.out::println);",
    ),
  };
}

/** Java's client has no partitioner for CRC32, so the program chooses the partition. */
function crc32Lines({ topic }: Sample): string {
  return lines(
    "    if (key != null) { // the contract partitions keys by CRC32",
    "        var crc = new java.util.zip.CRC32();",
    "        crc.update(key);",
    `        int partition = (int) (crc.getValue() % producer.partitionsFor("${topic}").size());`,
    "        record = new ProducerRecord<>(record.topic(), partition, key, value, record.headers());",
    "    }",
  );
}

export function javaKafka(sample: Sample, listener: KafkaListener): Snippets {
  const input = !isOpen(listener) && "java.io.FileInputStream";
  const settings = lines(
    "var settings = new Properties();",
    input
      ? `settings.load(new FileInputStream("${SETTINGS.java.file}"));`
      : `settings.put("bootstrap.servers", ${JSON.stringify(servers(listener).join(","))});`,
  );
  const serialization = "org.apache.kafka.common.serialization.*";
  return {
    send: program(
      "Send",
      [input, "java.util.*", "org.apache.kafka.clients.producer.*", serialization, ...sendImports(sample)],
      valueLine(sample),
      recordLines(sample),
      `var record = new ProducerRecord<>("${sample.topic}", key, value);`,
      ...sample.headers.map(([name, value]) => `record.headers().add(${JSON.stringify(name)}, ${bytes(value)});`),
      sample.signed && "record.headers().add(WritSign.HEADER, signature);",
      settings,
      "try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {",
      sample.partitioner === "crc32" && crc32Lines(sample),
      "    System.out.println(producer.send(record).get());",
      "}",
    ),
    receive: program(
      "Receive",
      [input, "java.time.Duration", "java.util.*", "org.apache.kafka.clients.consumer.*", serialization],
      settings,
      'settings.put("group.id", "my-group");',
      'settings.put("auto.offset.reset", "earliest");',
      "try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {",
      `    consumer.subscribe(List.of("${sample.topic}"));`,
      "    while (true) consumer.poll(Duration.ofSeconds(1)).forEach(record -> System.out.println(record.value()));",
      "}",
    ),
  };
}
