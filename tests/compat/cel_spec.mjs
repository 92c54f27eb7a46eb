// Runs CEL's conformance cases through cel_values. Each must pass, or have a reason below.
import { execFileSync } from "node:child_process";
import { tests } from "@bufbuild/cel-spec/testdata/conformance.js";

// A case has the first reason that applies, even if it expects an error and gets one. The counts
// keep a reason from hiding further cases.
const named = (pattern) => (test) => pattern.test(test.path);
const reasons = [
  ["other extensions", 263, named(/^(bindings|block|encoders|math|proto2)_ext\//)],
  ["optional types", 76, (t) => /^optionals\//.test(t.path) || /optional\./.test(t.expr)],
  ["constructing messages", 550, (t) => /[A-Z]\w+\s*(\/\/.*\s*)*\{/.test(t.expr)],
  ["Protobuf's test types", 102, (t) => /Enum/.test(t.expr) || Object.values(variables(t)).includes(undefined)],
  ["functions that the case declares", 5, (t) => t.typeEnv?.some((d) => d.function)],
  ["named time zones", 5, (t) => /\.get\w+\('\w+\/\w+'\)/.test(t.expr)],
  ["containers", 2, (t) => t.container && /^namespace\//.test(t.path)],
  ["the inferred element type of an empty list", 2, named(/_assignment\/list_parameter/)],
];

function* cases(suite, path) {
  for (const { original } of suite.tests ?? []) yield { ...original, path: path + original.name };
  for (const inner of suite.suites ?? []) yield* cases(inner, `${path}${inner.name}/`);
}

const hex = (text, encoding) => Buffer.from(text, encoding).toString("hex");

function bits(number) {
  const bytes = Buffer.alloc(8);
  bytes.writeDoubleBE(number);
  return Number.isNaN(number) ? "" : bytes.toString("hex");
}

function convert(value, kinds) {
  const [[kind, content]] = Object.entries(value);
  return kinds[kind]?.(content);
}

// As cel_values prints it.
const show = (value) =>
  convert(value, {
    nullValue: () => "null_type()",
    boolValue: (v) => `bool(${v})`,
    int64Value: (v) => `int(${v})`,
    uint64Value: (v) => `uint(${v})`,
    doubleValue: (v) => `double(${bits(Number(v))})`,
    stringValue: (v) => `string(${hex(v, "utf8")})`,
    bytesValue: (v) => `bytes(${hex(v, "base64")})`,
    typeValue: (v) => `type(${v})`,
    listValue: ({ values = [] }) => `list(${values.map(show).join("")})`,
    mapValue: ({ entries = [] }) => `map(${entries.map((e) => show(e.key) + show(e.value)).sort().join("")})`,
  });

// As an expression; undefined for a message or an enum.
const source = (value) =>
  convert(value, {
    nullValue: () => "null",
    boolValue: String,
    int64Value: String,
    uint64Value: (v) => `${v}u`,
    doubleValue: (v) => `double("${v}")`,
    stringValue: JSON.stringify,
    bytesValue: (v) => `b"${hex(v, "base64").replace(/../g, "\\x$&")}"`,
    listValue: ({ values = [] }) => `[${values.map(source)}]`,
    mapValue: ({ entries = [] }) => `{${entries.map((e) => `${source(e.key)}: ${source(e.value)}`)}}`,
    objectValue: (v) => (v["@type"].endsWith(".Duration") ? `duration("${v.value}")` : undefined),
  });

const typeText = (type) =>
  convert(type, {
    dyn: () => "dyn",
    null: () => "null",
    primitive: (name) => name.toLowerCase().replace("64", ""),
    listType: (t) => `list(${typeText(t.elemType)})`,
    mapType: (t) => `map(${typeText(t.keyType)}, ${typeText(t.valueType)})`,
  });

function variables(test) {
  const declared = (test.typeEnv ?? []).filter((d) => d.ident).map((d) => [d.name, undefined]);
  const bound = Object.entries(test.bindings ?? {}).map(([name, v]) => [name, source(v.value)]);
  return Object.fromEntries([...declared, ...bound]);
}

function passes(test, answer) {
  const [status, value, type] = answer.split("\t");
  // Writ finds some errors, such as an invalid format, when it compiles.
  if (test.evalError) return status === "error" || status === "invalid";
  if (test.typedResult && type !== typeText(test.typedResult.deducedType)) return false;
  return test.checkOnly || value === show(test.value ?? test.typedResult?.result ?? { boolValue: true });
}

const all = [...cases(tests, "")];
for (const test of all) test.reason = reasons.find(([, , applies]) => applies(test))?.[0];
const supported = all.filter((test) => !test.reason);
const input = supported
  .map((t) => JSON.stringify({ expression: t.expr, variables: variables(t), standard: true, unchecked: t.disableCheck }))
  .join("\n");
const answers = execFileSync(process.argv[2], { input, encoding: "utf8" }).split("\n");

let passed = 0;
supported.forEach((test, i) => {
  if (passes(test, answers[i])) passed++;
  else console.log(`FAIL ${test.path}: ${test.expr} gives ${answers[i]}`);
});
console.log(`${passed} of ${all.length} cases pass`);
if (passed === 0 || passed < supported.length) process.exitCode = 1;
for (const [reason, count] of reasons) {
  const listed = all.filter((test) => test.reason === reason);
  console.log(`${listed.length} need ${reason}${listed.length === count ? "" : `: FAIL, expected ${count}`}`);
  if (listed.length !== count) process.exitCode = 1;
  if (process.argv.includes("--list")) for (const test of listed) console.log(`  ${test.path}`);
}
