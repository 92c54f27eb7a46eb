import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { diffLines } from "../../../controlplane/console/src/lib/diff";
import { digest } from "../../../controlplane/console/src/lib/digest";
import { ago, bytes, count, duration, short, sizeSetting } from "../../../controlplane/console/src/lib/format";
import { Exact } from "../../../controlplane/console/src/lib/json";
import { shellCommand, shorten, splitHidden, visible, webUrl } from "../../../controlplane/console/src/lib/text";
import { withQuery } from "../../../controlplane/console/src/lib/urls";

test("a digest depends on the whole text", () => {
  assert.notEqual(digest(`${"x".repeat(5000)}😀`), digest(`${"x".repeat(5000)}😁`));
});

test("hidden characters become visible", () => {
  assert.equal(visible("a\u202eb\0\u200b\ud800\n é😀"), "a‹U+202E›b‹U+0000›‹U+200B›‹U+D800›‹U+000A› é😀");
  assert.deepEqual(splitHidden("a\n\tb", true), [{ text: "a\n\tb", escaped: false }]);
});

test("a shell reads each quoted word back unchanged", () => {
  const words = ["plain.name", "two words", "it's", "$(echo x)", "`echo x`", "*", "~", "", "a\nb'\\!", "é\u202e1"];
  const printed = execFileSync("bash", ["-c", shellCommand(["printf", "%s\\0", false, ...words])]).toString();
  assert.deepEqual(printed.split("\0").slice(0, -1), words);
});

test("only web addresses are links", () => {
  assert.equal(webUrl("https://example.com/a"), "https://example.com/a");
  for (const text of ["javascript:void(0)", " JaVaScRiPt:void(0)", "data:text/html,x", "/v1/topics"])
    assert.equal(webUrl(text), undefined);
});

test("names survive in a query", () => {
  assert.equal(
    withQuery("/p", { name: "a&b=c/#+ ", none: "", off: false, zero: 0 }),
    "/p?name=a%26b%3Dc%2F%23%2B%20&zero=0",
  );
  assert.equal(shorten("warehouse.shipments", 9), "ware…ents");
});

test("figures", () => {
  assert.equal(count(new Exact("9223372036854775807")), "9,223,372,036,854,775,807");
  assert.deepEqual([0, 0.001, 0.256, 999.6, 12345, null].map(short), ["0", "<0.01", "0.26", "1k", "12.3k", "–"]);
  assert.deepEqual([0, 1536, 5 * 2 ** 30].map(bytes), ["0 B", "1.5 KiB", "5 GiB"]);
  assert.deepEqual([0, 0.25, 59.7, 200, 90000].map(duration), ["0 s", "250 ms", "1 min", "3 min 20 s", "1 d 1 h"]);
  assert.deepEqual([ago(0, 200_000), ago(7_200_000, 0), ago("never", 0)], ["3 min ago", "in 2 h", "–"]);
});

test("a difference shows the changed lines with their context", () => {
  const shown = diffLines("a\nb\nc\nd\ne\nf", "a\nb\nc\nX\ne\nf\ng", 1).map(({ kind, text }) => `${kind} ${text}`);
  assert.deepEqual(shown, ["skipped ", "same c", "removed d", "added X", "same e", "same f", "added g"]);
});

test("a size in a contract has a unit", () => {
  const sizes = ["1000000000", "1MiB", "unlimited", undefined];
  assert.deepEqual(sizes.map(sizeSetting), ["1,000,000,000 bytes", "1MiB", "unlimited", undefined]);
});
