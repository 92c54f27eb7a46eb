/* Folders of files -> documents: what is read, in which order, and how errors name their place. */
#include "base/json.h"
#include "cli_help.h"
#include "documents/bundle.h"
#include "documents/documents.h"
#include "schema/files.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <cmocka.h>

static int enter(void **state)
{
    (void)state;
    help_folder_enter();
    return 0;
}

static int leave(void **state)
{
    (void)state;
    help_folder_leave();
    return 0;
}

static void loaded(const char *path, const char *json)
{
    struct documents d = {0};
    struct err err = {0};
    if (documents_add(&d, path, &err) != 0)
        fail_msg("%s", err.msg);
    assert_string_equal(bytes_cstr(&d.json), json);
    documents_free(&d);
}

static void refused(const char *path, const char *part)
{
    struct documents d = {0};
    struct err err = {0};
    assert_int_not_equal(documents_add(&d, path, &err), 0);
    if (strstr(err.msg, part) == NULL)
        fail_msg("%s (wanted %s)", err.msg, part);
    documents_free(&d);
}

static void test_folder(void **state)
{
    struct documents d = {0};
    struct err err = {0};
    (void)state;
    assert_int_equal(mkdir("c", 0700), 0);
    assert_int_equal(mkdir("c/sub", 0700), 0);
    assert_int_equal(mkdir("c/.git", 0700), 0);
    help_file("c/b.yaml", "# two\nkind: Team\nname: b1\n---\n\nkind: Team\nname: b2\n");
    help_file("c/a.yml", "kind: Team\nname: a\n");
    help_file("c/sub/z.yaml", "kind: Team\nname: z\n");
    help_file("c/.hidden.yaml", "kind: Team\nname: no\n");
    help_file("c/.git/x.yaml", "kind: Team\nname: no\n");
    help_file("c/notes.txt", "not YAML: [");
    help_file("c/schema.json", "{\"type\":\"object\"}");
    assert_int_equal(documents_add(&d, "c", &err), 0);
    assert_int_equal(d.n, 4);
    assert_int_equal(d.files_n, 3);
    assert_string_equal(bytes_cstr(&d.json),
                        "{\"kind\":\"Team\",\"name\":\"a\"},{\"kind\":\"Team\",\"name\":\"b1\"},"
                        "{\"kind\":\"Team\",\"name\":\"b2\"},{\"kind\":\"Team\",\"name\":\"z\"}");
    assert_string_equal(d.place[1].file, "c/b.yaml");
    assert_int_equal(d.place[1].line, 2);
    assert_int_equal(d.place[2].line, 6);
    assert_string_equal(d.place[3].file, "c/sub/z.yaml");
    documents_free(&d);
}

static void test_paths_become_files(void **state)
{
    (void)state;
    assert_int_equal(mkdir("c", 0700), 0);
    help_file("c/s.json", "{\n \"type\": \"object\"\n}\n");
    help_file("up.json", "{\"a\":1}");
    help_file("c/t.yaml", "kind: Topic\nname: t\nvalue:\n  format: json\n  schema: ./s.json\n"
                          "  examples: [../up.json, '{}', {b: 2}]\n");
    loaded("c/t.yaml", "{\"kind\":\"Topic\",\"name\":\"t\",\"value\":{\"format\":\"json\","
                       "\"schema\":\"{\\n \\\"type\\\": \\\"object\\\"\\n}\\n\","
                       "\"examples\":[\"{\\\"a\\\":1}\",\"{}\",{\"b\":2}]}}");
    /* Only there; a description may begin with a slash. */
    help_file("c/u.yaml", "description: /etc/passwd\nschema: ./s.json\nvalue: {x: ./s.json}\n");
    loaded("c/u.yaml", "{\"description\":\"/etc/passwd\",\"schema\":\"./s.json\","
                       "\"value\":{\"x\":\"./s.json\"}}");
    help_file("c/v.yaml", "---\n\nvalue: {schema: ./none.json}\n");
    refused("c/v.yaml", "c/v.yaml:3: c/none.json: No such file");
    help_file("c/bad.json", "\xff");
    help_file("c/w.yaml", "value: {schema: ./bad.json}\n");
    refused("c/w.yaml", "is not UTF-8");
}

static void test_json_files(void **state)
{
    (void)state;
    help_file("one.json", "{\"kind\":\"Team\", \"n\": 9007199254740993}");
    loaded("one.json", "{\"kind\":\"Team\",\"n\":9007199254740993}");
    help_file("list.json", "[{\"a\":1},\n{\"a\":2}]");
    loaded("list.json", "{\"a\":1},{\"a\":2}");
    help_file("export.json", "{\"version\":3,\"documents\":[{\"a\":1}]}");
    loaded("export.json", "{\"a\":1}");
    help_file("bad.json", "{\"a\":1,}");
    refused("bad.json", "bad.json:1: ");
}

static void test_refused(void **state)
{
    (void)state;
    refused("none", "none: No such file");
    assert_int_equal(mkdir("empty", 0700), 0);
    refused("empty", "contains no documents");
    help_file("list.yaml", "a: 1\n---\n- 1\n");
    refused("list.yaml", "list.yaml:3: a document must be a map");
    help_file("broken.yaml", "a: 1\nb: [\n");
    refused("broken.yaml", "broken.yaml:3: ");
    help_file("comment.yaml", "# nothing\n");
    refused("comment.yaml", "contains no documents");
    help_file("dup.yaml", "a:\n  b: 1\n  b: 2\n");
    refused("dup.yaml", "dup.yaml:3: b appears twice");
}

static void written(const char *name, const char *text, size_t n)
{
    FILE *f = fopen(name, "wb");
    assert_non_null(f);
    assert_int_equal(fwrite(text, 1, n, f), n);
    assert_int_equal(fclose(f), 0);
}

/* What is JSON is read as JSON, whatever the file's name: an emoji as Python writes it, one
 * document after another as jq prints them. */
static void test_json_anywhere(void **state)
{
    (void)state;
    help_file("a.yaml", "{\"kind\": \"Team\",\n\t\"d\": \"\\ud83d\\ude00\"}");
    loaded("a.yaml", "{\"kind\":\"Team\",\"d\":\"\\ud83d\\ude00\"}");
    help_file("b.yaml", "{\"a\":1}\n{\"a\":\n2}\n\n[{\"a\":3}]\n");
    loaded("b.yaml", "{\"a\":1},{\"a\":2},{\"a\":3}");
    help_file("c.yaml", "{\"a\":1, # as YAML has it\n}");
    loaded("c.yaml", "{\"a\":1}");
    help_file("d.yaml", "{a: 1}\n---\n{\"b\": 2}\n");
    loaded("d.yaml", "{\"a\":1},{\"b\":2}");
    help_file("e.JSON", "{\"a\":1}\n{\"a\":\n1,}\n");
    refused("e.JSON", "e.JSON:3: not JSON: ");
    refused("e.JSON", "remove the trailing comma");
    help_file("f.yaml", "kind: Team\nd: \"\\ud83d\\ude00\"\ne: '\\uD83D\\ude00'\n"
                        "f: |\n  \\\\ \\udBff\\udfff\n");
    loaded("f.yaml", "{\"kind\":\"Team\",\"d\":\"\xF0\x9F\x98\x80\",\"e\":\"\\\\uD83D\\\\ude00\","
                     "\"f\":\"\\\\\\\\ \\\\udbff\\\\udfff\\n\"}");
    help_file("g.yaml", "d: \"\\ud83d\"\n");
    refused("g.yaml", "valid only in pairs");
}

static void test_encodings(void **state)
{
    static const char little[] = "\xFF\xFE"
                                 "a\0:\0 \0=\xD8\0\xDE\n";
    static const char big[] = "\xFE\xFF\0a\0:\0 \0b";
    (void)state;
    help_file("bom.yaml", "\xEF\xBB\xBF"
                          "a: b\r\n");
    loaded("bom.yaml", "{\"a\":\"b\"}");
    help_file("bom.json", "\xEF\xBB\xBF{\"a\":1}");
    loaded("bom.json", "{\"a\":1}");
    written("little.yml", little, sizeof little); /* its last zero byte belongs to the \n */
    loaded("little.yml", "{\"a\":\"\xF0\x9F\x98\x80\"}");
    written("big.yml", big, sizeof big - 1);
    loaded("big.yml", "{\"a\":\"b\"}");
    help_file("old.yaml", "kind: Team\r\nname: a\r\ndescription: K\xFC"
                          "che\r\n");
    refused("old.yaml", "old.yaml:3: is not UTF-8 text; save it as UTF-8");
    written("unmarked.yml", big + 2, sizeof big - 3);
    refused("unmarked.yml", "unmarked.yml:1: is not UTF-8 text; save it as UTF-8");
    written("cut.yml", little, sizeof little - 1);
    refused("cut.yml", "cut.yml:1: is not UTF-16LE text; save it as UTF-8");
    assert_int_equal(mkdir("upper", 0700), 0);
    help_file("upper/A.YML", "a: 1\n");
    help_file("upper/B.Yaml", "b: 1\n");
    loaded("upper", "{\"a\":1},{\"b\":1}");
    help_file("marks.yaml", "\xFF\xFE");
    refused("marks.yaml", "marks.yaml contains no documents");
    help_file("space.yaml", "kind:\xC2\xA0Team\nname: a\n");
    refused("space.yaml", "space.yaml:2: ");
    help_file("nan.json", "{\"a\":\nNaN}");
    refused("nan.json", "nan.json:2: not JSON: unexpected character; JSON has neither NaN");
    help_file("zipped.yaml", "\x1f\x8b\x08");
    refused("zipped.yaml", "zipped.yaml:1: is not UTF-8 text");
    help_file("latin.proto", "\n// K\xFC\n");
    help_file("main.proto", "import \"latin.proto\";\n");
    help_file("p.yaml", "value: {format: protobuf, schema: ./main.proto}\n");
    refused("p.yaml", "latin.proto:2: is not UTF-8 text");
    help_file("s.json", "\xEF\xBB\xBF{}");
    help_file("t.yaml", "value: {format: json, schema: ./s.json, examples: [./s.json]}\n");
    loaded("t.yaml", "{\"value\":{\"format\":\"json\",\"schema\":\"{}\",\"examples\":[\"{}\"]}}");
    help_file("s.json", "{\n\"title\": \"K\xFC"
                        "che\"}");
    refused("t.yaml", "t.yaml:1: s.json:2: is not UTF-8 text");
}

/* What stands where the JSON of a schema or an example should. */
static void test_sources(void **state)
{
    (void)state;
    assert_int_equal(mkdir("c", 0700), 0);
    help_file("c/a.yaml", "kind: Topic\nvalue:\n  format: json\n  schema: orders.json\n");
    refused("c/a.yaml", "c/a.yaml:4: orders.json is treated as inline JSON; a file path must "
                        "begin with ./ (./orders.json)");
    help_file("c/a.yaml", "value:\n  format: json\n  examples:\n  - '{}'\n  - .\\x\\y.JSON\n");
    refused("c/a.yaml", "c/a.yaml:5: .\\x\\y.JSON is treated");
    refused("c/a.yaml", "(./x/y.JSON)");
    help_file("c/a.yaml", "value: {format: bytes, examples: [x.json]}\n"); /* as good as any */
    loaded("c/a.yaml", "{\"value\":{\"format\":\"bytes\",\"examples\":[\"x.json\"]}}");
    help_file("c/s.yaml", "type: object\n");
    help_file("c/b.yml", "value:\n  schema: ./s.yaml\n  format: json\n");
    loaded("c/b.yml",
           "{\"value\":{\"schema\":\"{\\\"type\\\":\\\"object\\\"}\",\"format\":\"json\"}}");
    help_file("c/s.json", "{\n 'type': 1}\n");
    help_file("c/b.yml", "value: {schema: ./s.json, format: json}\n");
    refused("c/b.yml", "c/b.yml:1: c/s.json:2: not JSON: ");
    refused("c/b.yml", "strings must be in double quotes");
}

static void placed(const struct documents *d, const char *pointer, const char *text)
{
    struct bytes out = {0};
    documents_put_place(d, pointer, &out);
    assert_string_equal(bytes_cstr(&out), text);
    bytes_free(&out);
}

/* The node names a field; the message has that field's line. */
static void test_places(void **state)
{
    struct documents d = {0};
    struct err err = {0};
    (void)state;
    help_file("s.json", "{\n}\n");
    help_file("a.yaml",
              "kind: Team\n---\nkind: Topic\nvalue:\n  format: json\n  schema: ./s.json\n"
              "  examples:\n    - {a: 1,\n       b: 2}\n    - x\ntags: {c: d,\n  e: f}\n");
    help_file("b.json", "[{\"a\":1},\n{\n\"a\":\n{\"b\": 3}}]");
    assert_int_equal(documents_add(&d, "a.yaml", &err), 0);
    assert_int_equal(documents_add(&d, "b.json", &err), 0);
    placed(&d, "/documents/0", "a.yaml:1");
    placed(&d, "/documents/1/kind", "a.yaml:3 /kind");
    placed(&d, "/documents/1/value", "a.yaml:4 /value");
    placed(&d, "/documents/1/value/schema", "a.yaml:6 /value/schema");
    placed(&d, "/documents/1/value/examples/0/b", "a.yaml:9 /value/examples/0/b");
    placed(&d, "/documents/1/value/examples/1", "a.yaml:10 /value/examples/1");
    placed(&d, "/documents/1/tags/e", "a.yaml:12 /tags/e");
    placed(&d, "/documents/1/value/framing", "a.yaml:4 /value/framing"); /* missing in value */
    placed(&d, "/documents/1/team", "a.yaml:3 /team");
    placed(&d, "/documents/3/a/b", "b.json:4 /a/b");
    placed(&d, "/documents/3/a", "b.json:3 /a");
    placed(&d, "/documents/9/a", "/documents/9/a");
    placed(&d, "/scope", "/scope");
    documents_free(&d);
}

/* A folder that contains itself ends at the depth's limit. */
static void test_links(void **state)
{
    (void)state;
    assert_int_equal(mkdir("c", 0700), 0);
    help_file("c/a.yaml", "a: 1\n");
    assert_int_equal(system("ln -s . c/loop"), 0);
    refused("c", "nested too deep");
}

/* The document's text, with what its schema refers to. */
static void bundled(const char *schema, const char *wanted)
{
    const char *format = strstr(schema, ".avsc")    ? "avro"
                         : strstr(schema, ".proto") ? "protobuf"
                                                    : "json";
    struct bytes yaml = {0}, json = {0};
    struct json_writer w;
    json_writer_init(&w, &json);
    json_put_cstr(&w, wanted);
    bytes_printf(&yaml, "kind: Topic\nvalue: {format: %s, schema: ./%s}\n", format, schema);
    help_file("c/a.yaml", bytes_cstr(&yaml));
    bytes_clear(&yaml);
    bytes_printf(&yaml, "{\"kind\":\"Topic\",\"value\":{\"format\":\"%s\",\"schema\":%s}}", format,
                 bytes_cstr(&json));
    loaded("c/a.yaml", bytes_cstr(&yaml));
    bytes_free(&yaml);
    bytes_free(&json);
}

static void test_json_bundle(void **state)
{
    (void)state;
    assert_int_equal(mkdir("c", 0700), 0);
    assert_int_equal(mkdir("common", 0700), 0);
    help_file("common/money.json", "{\"properties\":{\"amount\":{\"$ref\":\"#/definitions/n\"},"
                                   "\"of\":{\"$ref\":\"../c/order.json\"}},"
                                   "\"definitions\":{\"n\":{\"type\":\"number\"}}}\n");
    help_file("c/order.json", "{\"properties\":{\"total\":{\"$ref\":\"../common/money.json\"},"
                              "\"enum\":{\"$ref\":\"../common/money.json#/definitions/n\"}},"
                              "\"const\":{\"$ref\":\"../common/money.json\"}}");
    bundled("order.json",
            "{\"$defs\":{\"common/money.json\":{\"properties\":{\"amount\":{\"$ref\":"
            "\"#/$defs/common~1money.json/definitions/n\"},\"of\":{\"$ref\":\"#\"}},"
            "\"definitions\":{\"n\":{\"type\":\"number\"}}}},\"properties\":{\"total\":{\"$ref\":"
            "\"#/$defs/common~1money.json\"},\"enum\":{\"$ref\":"
            "\"#/$defs/common~1money.json/definitions/n\"}},"
            "\"const\":{\"$ref\":\"../common/money.json\"}}");
    /* With an $id the references say it all; older drafts have another word. */
    help_file("common/money.json", "{\"type\":\"number\"}");
    help_file("c/id.json", "{\"$schema\":\"http://json-schema.org/draft-07/schema#\","
                           "\"$id\":\"https://example.com/c/id.json\",\"definitions\":{\"a\":{}},"
                           "\"items\":{\"$ref\":\"../common/money.json\"}}");
    bundled("id.json", "{\"$schema\":\"http://json-schema.org/draft-07/schema#\","
                       "\"$id\":\"https://example.com/c/id.json\",\"definitions\":{"
                       "\"common/money.json\":{\"$id\":\"https://example.com/common/money.json\","
                       "\"type\":\"number\"},\"a\":{}},"
                       "\"items\":{\"$ref\":\"../common/money.json\"}}");
    /* What is no file is the node's to refuse, and the text stays as it is. */
    help_file("c/none.json", "{ \"$ref\": \"nowhere.json\" }\n");
    bundled("none.json", "{ \"$ref\": \"nowhere.json\" }\n");
    help_file("c/bad.json", "{\"type\":");
    help_file("c/none.json", "{\"$ref\":\"bad.json\"}");
    refused("c/a.yaml", "c/bad.json:1: not JSON");
}

static void test_published_json_bundle(void **state)
{
    (void)state;
    assert_int_equal(mkdir("c", 0700), 0);
    assert_int_equal(mkdir("c/common", 0700), 0);
    /* An $id that is relative to the collection's root is not resolved against its own directory.
     */
    help_file("c/common/a.json", "{\"$id\":\"common/a.json\",\"items\":{\"$ref\":\"b.json\"}}");
    help_file("c/common/b.json", "{\"$id\":\"common/b.json\"}");
    help_file("c/push.json", "{\"$id\":\"push\",\"items\":{\"$ref\":\"common/a.json\"}}");
    bundled(
        "push.json",
        "{\"$defs\":{\"common/a.json\":{\"$id\":\"common/a.json\",\"items\":{\"$ref\":\"b.json\"}},"
        "\"b.json\":{\"$id\":\"common/b.json\"}},\"$id\":\"push\",\"items\":{\"$ref\":\"common/"
        "a.json\"}}");
    help_file("c/self.json",
              "{\"items\":{\"$ref\":\"file://self.json#/$defs/a\"},\"$defs\":{\"a\":{}}}");
    bundled("self.json", "{\"items\":{\"$ref\":\"#/$defs/a\"},\"$defs\":{\"a\":{}}}");
    help_file("c/common/c", "{}");
    help_file("c/url.json", "{\"$ref\":\"https://example.com/c/common/c\"}");
    bundled("url.json", "{\"$defs\":{\"c/common/c\":{}},\"$ref\":\"#/$defs/c~1common~1c\"}");
    help_file("c/url.json", "{\"$ref\":\"https://example.com/self.json\"}");
    bundled("url.json", "{\"$ref\":\"https://example.com/self.json\"}");
    help_file("c/twice.json", "{\"a\":[1],\n\"b\":2,\"a\":3}");
    bundled("twice.json", "{        \n\"b\":2,\"a\":3}");
}

/* Imports are written from a folder above; those of Protobuf itself stay out. */
static void test_protobuf_bundle(void **state)
{
    (void)state;
    assert_int_equal(mkdir("c", 0700), 0);
    assert_int_equal(mkdir("common", 0700), 0);
    help_file("common/money.proto", "import 'common/unit.proto'; message Money {}\n");
    help_file("common/unit.proto", "message Unit {}");
    help_file("c/order.proto", "import \"google/protobuf/any.proto\";\n"
                               "/* import \"no.proto\"; */ import public \"common/money.proto\";\n"
                               "import \"nowhere.proto\";\n");
    bundled("order.proto", "import \"google/protobuf/any.proto\";\n"
                           "/* import \"no.proto\"; */ import public \"common/money.proto\";\n"
                           "import \"nowhere.proto\";\n\n//// file common/money.proto\n"
                           "import 'common/unit.proto'; message Money {}\n\n"
                           "//// file common/unit.proto\nmessage Unit {}");
}

/* Each file imports the next one and an earlier one. Returns the number of files that are added. */
static size_t bundle_chain(int files)
{
    for (int i = 0; i < files; i++) {
        char name[32], text[96];
        (void)snprintf(name, sizeof name, "f%d.proto", i);
        (void)snprintf(text, sizeof text, "import 'f%d.proto'; import 'f%d.proto';", i / 2,
                       (i + 1) % files);
        help_file(name, text);
    }
    struct bytes text = {0};
    bytes_add_str(&text, "import 'f0.proto';");
    assert_int_equal(bundle_protobuf("f0.proto", &text, NULL), 0);
    assert_null(strstr(strstr(bytes_cstr(&text), "file f1.proto") + 1, "file f1.proto"));
    size_t n = schema_files(bytes_slice(&text), &(struct schema_file){0}, 1) - 1;
    bytes_free(&text);
    return n;
}

static void test_large_protobuf_tree(void **state)
{
    (void)state;
    assert_int_equal(bundle_chain(150), 150);
    assert_int_equal(bundle_chain(256), 256);
    assert_int_equal(bundle_chain(300), 257); /* enough for the node to report its limit */
}

static void test_avro_bundle(void **state)
{
    (void)state;
    assert_int_equal(mkdir("c", 0700), 0);
    help_file("c/money.avsc", "{\"type\":\"record\",\"name\":\"Money\",\"namespace\":\"x\","
                              "\"fields\":[{\"name\":\"in\",\"type\":\"Currency\"}]}\n");
    help_file("c/other.avsc", "{\"type\":\"enum\",\"name\":\"x.Currency\",\"symbols\":[\"EUR\"]}");
    help_file("c/order.avsc", "{\"type\":\"record\",\"name\":\"x.Order\",\"fields\":["
                              "{\"name\":\"a\",\"type\":[\"null\",\"Money\"]},"
                              "{\"name\":\"b\",\"type\":\"x.Money\"}]}");
    bundled("order.avsc",
            "{\"type\":\"record\",\"name\":\"x.Order\",\"fields\":[{\"name\":\"a\",\"type\":"
            "[\"null\",{\"type\":\"record\",\"name\":\"Money\",\"namespace\":\"x\",\"fields\":["
            "{\"name\":\"in\",\"type\":{\"type\":\"enum\",\"name\":\"x.Currency\",\"symbols\":"
            "[\"EUR\"]}}]}]},{\"name\":\"b\",\"type\":\"x.Money\"}]}");
}

static void test_avro_references_before_files(void **state)
{
    (void)state;
    assert_int_equal(mkdir("c", 0700), 0);
    help_file("c/a.avsc", "{\"type\":\"fixed\",\"name\":\"A\",\"size\":1}");
    help_file("c/b.avsc", "{\"type\":\"fixed\",\"name\":\"B\",\"size\":2}");
    help_file("c/a.yaml", "kind: Topic\n"
                          "value: {format: avro, schema: [A, B], references: {X: B, A: a@1}}\n");
    loaded("c/a.yaml", "{\"kind\":\"Topic\",\"value\":{\"format\":\"avro\",\"schema\":[\"A\","
                       "{\"type\":\"fixed\",\"name\":\"B\",\"size\":2}],"
                       "\"references\":{\"X\":\"B\",\"A\":\"a@1\"}}}");
}

static void test_avro_tag_on_embedded_type(void **state)
{
    (void)state;
    assert_int_equal(mkdir("c", 0700), 0);
    help_file("c/a.avsc", "{\"type\":\"fixed\",\"name\":\"A\",\"size\":1}");
    help_file("c/r.avsc", "[{\"type\":\"A\",\"confluent:tags\":[\"PII\"]}]");
    bundled("r.avsc", "[{\"type\":\"fixed\",\"name\":\"A\",\"size\":1}]");
    help_file("c/a.yaml", "kind: Topic\nvalue: {format: avro, schema: ./r.avsc}\n"
                          "personal: {mode: mask, tags: [PII]}\n");
    refused("c/a.yaml", "c/r.avsc: a tag next to the name of a type is lost");
}

/* Files as editors on Windows save them: the mark at the beginning is no part of the schema. */
static void test_marks_in_bundles(void **state)
{
    (void)state;
    assert_int_equal(mkdir("c", 0700), 0);
    help_file("c/unit.avsc", "\xEF\xBB\xBF{\"type\":\"enum\",\"name\":\"Unit\",\"symbols\":[]}");
    help_file("c/order.avsc", "\xEF\xBB\xBF{\"type\":\"array\",\"items\":\"Unit\"}");
    bundled("order.avsc", "{\"type\":\"array\",\"items\":"
                          "{\"type\":\"enum\",\"name\":\"Unit\",\"symbols\":[]}}");
    help_file("c/unit.proto", "\xEF\xBB\xBFmessage Unit {}");
    help_file("c/order.proto", "\xEF\xBB\xBFimport \"unit.proto\";\n");
    bundled("order.proto", "import \"unit.proto\";\n\n//// file unit.proto\nmessage Unit {}");
}

/* The type is there, and its file cannot be read: that is what has to be put right. */
static void test_comment_beside(void **state)
{
    (void)state;
    assert_int_equal(mkdir("c", 0700), 0);
    help_file("c/other.avsc", "// another one\n{\"type\":\"enum\",\"name\":\"x.Other\"}");
    help_file("c/unit.avsc", "{\n# of goods\n\"type\":\"enum\",\"name\" : \"Unit\"}");
    help_file("c/order.avsc", "{\"type\":\"array\",\"items\":\"x.Unit\"}");
    help_file("c/a.yaml", "kind: Topic\nvalue: {format: avro, schema: ./order.avsc}\n");
    refused("c/a.yaml", "c/unit.avsc:2: not JSON: unexpected character; JSON has no comments");
}

/* Places in a bundle are told as places in the files, and lines below it stay right. */
static void test_places_in_bundles(void **state)
{
    struct documents d = {0};
    struct err err = {0};
    struct bytes out = {0};
    (void)state;
    help_file("money.json", "{\"type\":\"number\",\"minimum\":0,\"maximum\":\"x\"}");
    help_file("a.yaml", "kind: Topic\nvalue:\n  format: json\n  schema:\n    $ref: ./money.json\n"
                        "team: t\n");
    assert_int_equal(documents_add(&d, "a.yaml", &err), 0);
    documents_put_place(&d, "/documents/0/team", &out);
    assert_string_equal(bytes_cstr(&out), "a.yaml:6 /team");
    bytes_clear(&out);
    documents_put_detail(&d, "/documents/0/value/schema",
                         "schema at /$defs/money.json/maximum: must be a number", &out);
    assert_string_equal(bytes_cstr(&out), "schema at money.json /maximum: must be a number");
    bytes_free(&out);
    documents_free(&d);
}

static void test_asyncapi_after_a_bundle(void **state)
{
    struct documents d = {.team = "t"};
    struct err err = {0};
    struct bytes text = {0};
    (void)state;
    help_file("money.json", "{\"type\":\"number\"}");
    bytes_add_str(&text, "kind: Topic\nvalue:\n  format: json\n  schema:\n    properties:\n");
    for (int i = 0; i < 50; i++)
        bytes_printf(&text, "      p%d: {$ref: ./money.json}\n", i);
    bytes_add_str(&text, "---\nasyncapi: 3.0.0\nchannels: {c: {address: t.a}}\n");
    help_file("a.yaml", bytes_cstr(&text));
    assert_int_equal(documents_add(&d, "a.yaml", &err), 0);
    assert_int_equal(d.n, 2);
    bytes_clear(&text);
    documents_put_place(&d, "/documents/1/name", &text);
    assert_string_equal(bytes_cstr(&text), "a.yaml:58 /name");
    bytes_free(&text);
    documents_free(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_folder, enter, leave),
        cmocka_unit_test_setup_teardown(test_paths_become_files, enter, leave),
        cmocka_unit_test_setup_teardown(test_json_files, enter, leave),
        cmocka_unit_test_setup_teardown(test_refused, enter, leave),
        cmocka_unit_test_setup_teardown(test_json_anywhere, enter, leave),
        cmocka_unit_test_setup_teardown(test_encodings, enter, leave),
        cmocka_unit_test_setup_teardown(test_sources, enter, leave),
        cmocka_unit_test_setup_teardown(test_places, enter, leave),
        cmocka_unit_test_setup_teardown(test_links, enter, leave),
        cmocka_unit_test_setup_teardown(test_json_bundle, enter, leave),
        cmocka_unit_test_setup_teardown(test_published_json_bundle, enter, leave),
        cmocka_unit_test_setup_teardown(test_avro_bundle, enter, leave),
        cmocka_unit_test_setup_teardown(test_avro_references_before_files, enter, leave),
        cmocka_unit_test_setup_teardown(test_avro_tag_on_embedded_type, enter, leave),
        cmocka_unit_test_setup_teardown(test_marks_in_bundles, enter, leave),
        cmocka_unit_test_setup_teardown(test_comment_beside, enter, leave),
        cmocka_unit_test_setup_teardown(test_protobuf_bundle, enter, leave),
        cmocka_unit_test_setup_teardown(test_large_protobuf_tree, enter, leave),
        cmocka_unit_test_setup_teardown(test_places_in_bundles, enter, leave),
        cmocka_unit_test_setup_teardown(test_asyncapi_after_a_bundle, enter, leave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
