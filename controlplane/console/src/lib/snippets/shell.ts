import { isOpen, type KafkaListener } from "../connection";
import { shellWord as word } from "../text";
import {
  AUTHORITY_FILE,
  contentType,
  KEY_FILE,
  LIBRDKAFKA_PARTITIONERS,
  lines,
  receiveUrl,
  sendUrl,
  servers,
  SETTINGS,
  VALUE_FILE,
  type Sample,
  type Snippets,
} from "./sample";

function command(...parts: unknown[]): string {
  return parts.filter((part) => typeof part === "string").join(" \\\n  ");
}

function headerOptions({ headers }: Sample): string[] {
  return headers.map(([name, value]) => `-H ${word(`${name}=${value}`)}`);
}

function prelude(sample: Sample): string {
  const { topic, key, value, signed } = sample;
  const sign = `writ sign --key ${KEY_FILE} --topic ${word(topic)}${key === undefined ? "" : ` --record-key ${word(key)}`}`;
  const covered = signed?.map((name) => `--sign-header ${word(name)}`) ?? [];
  return lines(
    value !== undefined && `value=${word(value)}`,
    signed && `signature=$(${input(sample)} | ${command(sign, ...headerOptions(sample), ...covered)})`,
  );
}

function input({ value }: Sample): string {
  return value === undefined ? `cat ${VALUE_FILE}` : `printf %s "$value"`;
}

// echo is part of the shell, so other users cannot see the token in the list of processes.
const AUTHORIZATION = '-H @<(echo "Authorization: Bearer $WRIT_TOKEN")';

export function curl(sample: Sample, needsAuthority: boolean): Snippets {
  const authority = needsAuthority && `--cacert ${AUTHORITY_FILE}`;
  const send = command(
    `curl ${word(sendUrl(sample))}`,
    authority,
    AUTHORIZATION,
    sample.signed && '-H "${signature/=/: }"',
    `-H 'Content-Type: ${contentType(sample)}'`,
    `--data-binary ${sample.value === undefined ? `@${VALUE_FILE}` : '"$value"'}`,
  );
  return {
    send: lines(prelude(sample), send).trim(),
    receive: command(
      `curl --no-buffer ${word(receiveUrl(sample))}`,
      authority,
      AUTHORIZATION,
      "-H 'Accept: text/event-stream'",
    ),
  };
}

export function kcat(sample: Sample, listener: KafkaListener): Snippets {
  const cluster = isOpen(listener) ? `-b ${word(servers(listener).join(","))}` : `-F ${SETTINGS.kcat.file}`;
  const { topic, key, value, signed } = sample;
  const produce = `kcat -P ${cluster} -t ${word(topic)}${key === undefined ? "" : ` -k ${word(key)}`}`;
  // kcat sends a named file as one record, and standard input as one record for each line.
  const send = command(
    value === undefined ? produce : `${input(sample)} | ${produce}`,
    sample.partitioner && `-X partitioner=${LIBRDKAFKA_PARTITIONERS[sample.partitioner]}`,
    ...headerOptions(sample),
    signed && '-H "$signature"',
    value === undefined && VALUE_FILE,
  );
  return {
    send: lines(prelude(sample), send).trim(),
    receive: `kcat ${cluster} -G my-group -X auto.offset.reset=earliest -u ${word(topic)}`,
  };
}
