import { shellWord as word } from "../text";
import { contentType, KEY_FILE, lines, receiveUrl, sendUrl, VALUE_FILE, type Sample, type Snippets } from "./sample";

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

const AUTHORIZATION = '-H "Authorization: Bearer $WRIT_TOKEN"';

export function curl(sample: Sample): Snippets {
  const send = command(
    `curl ${word(sendUrl(sample))}`,
    AUTHORIZATION,
    sample.signed && '-H "${signature/=/: }"',
    `-H 'Content-Type: ${contentType(sample)}'`,
    `--data-binary ${sample.value === undefined ? `@${VALUE_FILE}` : '"$value"'}`,
  );
  return {
    send: lines(prelude(sample), send).trim(),
    receive: command(`curl --no-buffer ${word(receiveUrl(sample))}`, AUTHORIZATION, "-H 'Accept: text/event-stream'"),
  };
}

export function kcat(sample: Sample): Snippets {
  const { topic, key, value, signed } = sample;
  const produce = `kcat -P -b "$BOOTSTRAP" -t ${word(topic)}${key === undefined ? "" : ` -k ${word(key)}`}`;
  // kcat sends a named file as one record, and standard input as one record for each line.
  const send = command(
    value === undefined ? produce : `${input(sample)} | ${produce}`,
    ...headerOptions(sample),
    signed && '-H "$signature"',
    value === undefined && VALUE_FILE,
  );
  return {
    send: lines(prelude(sample), send).trim(),
    receive: `kcat -b "$BOOTSTRAP" -G my-group -X auto.offset.reset=earliest -u ${word(topic)}`,
  };
}
