// asyncapi.mjs FILE...: each AsyncAPI document judged by the official parser (@asyncapi/parser), with
// its parsers for Avro and Protobuf. No finding is accepted but the advice to use a newer AsyncAPI than
// 3.0, which is the one that most tools read.
import fs from 'node:fs';
import {createRequire} from 'node:module';

const require = createRequire(process.cwd() + '/'); // the packages are installed there
const {Parser} = require('@asyncapi/parser');
const {AvroSchemaParser} = require('@asyncapi/avro-schema-parser');
const {ProtoBuffSchemaParser} = require('@asyncapi/protobuf-schema-parser');

let failed = 0;
for (const file of process.argv.slice(2)) {
  const parser = new Parser();
  parser.registerSchemaParser(AvroSchemaParser());
  parser.registerSchemaParser(ProtoBuffSchemaParser());
  const {document, diagnostics} = await parser.parse(fs.readFileSync(file, 'utf8'));
  const findings = diagnostics.filter(found => found.code !== 'asyncapi-latest-version');
  for (const found of findings)
    console.log(`${file}: ${found.path.join('/')}: ${found.message.slice(0, 400)} (${found.code})`);
  const channels = document ? document.channels().all().length : 0;
  if (findings.length || !document) failed++;
  else console.log(`ok   ${file}: ${channels} channels`);
}
process.exit(failed ? 1 : 0);
