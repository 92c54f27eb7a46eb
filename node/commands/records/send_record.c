/* Builds the records of writ send. The node converts unsigned values. A signature covers the stored
 * bytes, so signed values are converted here, and so are generated ones, to validate them. */
#include "commands/records/send.h"

#include "base/codec.h"
#include "base/json_write.h"
#include "commands/records/byte_literal.h"

#include <sodium.h>

static const struct json_limits limits = {.max_depth = 1000, .allow_duplicates = true};

static const struct values_part *part_of(const struct send_writer *w, bool is_key)
{
    return is_key ? &w->values.key : &w->values.value;
}

static bool has_schema(const struct send_writer *w, bool is_key)
{
    const struct schema *schema = part_of(w, is_key)->schema;
    return schema && schema_format_of(schema) != SCHEMA_BYTES && (is_key || !w->raw);
}

static int64_t ask_version(struct send_writer *w, bool is_key, int64_t version,
                           struct frame_name *name)
{
    return sources_find_version(&w->sources, w->cli->argument[0], is_key, version, name);
}

/* The versions since the last incompatible change. The node has the last word on each record. */
static size_t list_older(const struct converter *c, struct converter_version *out)
{
    struct send_writer *w = c->arg;
    struct frame_name name = {0};
    int64_t version = ask_version(w, c->is_key, 0, &name);
    bool accepted = c->accepts_older;
    size_t n = 0;
    for (size_t i = 0; i < CONVERTER_OLDER_MAX && --version > 0; i++) {
        const struct schema *older = ask_version(w, c->is_key, version, &name)
                                         ? named_find(&w->sources.named, &name).schema
                                         : NULL;
        if (!older || schema_format_of(older) != c->format)
            continue;
        accepted = accepted && schema_reads(c->current.schema, older, NULL);
        if (accepted || schema_interchangeable(older, c->current.schema))
            out[n++] = (struct converter_version){older, name};
    }
    return n;
}

static int open_converter(struct send_writer *w, bool is_key)
{
    struct converter *c = &w->converter[is_key];
    if (!has_schema(w, is_key))
        return 0;
    const struct contract *k = &w->sources.document->topic;
    *c = contract_converter(k, is_key);
    c->current.schema = part_of(w, is_key)->schema;
    c->list_older = list_older;
    c->arg = w;
    c->is_generated = w->generates;
    if (!w->converts_here || c->framing == FRAMING_NONE)
        return 0;
    return sources_find_current(&w->sources, w->cli->argument[0], is_key, &c->current.name);
}

static int cover_header(struct send_writer *w, struct slice name)
{
    size_t k = 0;
    while (k < w->covered_n && !slice_eq(w->covered[k], name))
        k++;
    if (k == SIGN_SH_MAX)
        return cli_usage(w->cli, "a signature covers at most %d headers", SIGN_SH_MAX);
    w->covered[k] = name;
    w->covered_n += k == w->covered_n;
    return 0;
}

int send_read_key(const struct cli *c, struct key_file *key, const char **kid)
{
    const char *path = cli_value(c, "sign");
    struct err err = {0};
    if (key_file_read(path, key, &err) != 0)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    if (!key->has_secret)
        return cli_fail(CLI_USAGE, "%s contains a public key; signing requires the secret key",
                        path);
    *kid = cli_value(c, "kid") ? cli_value(c, "kid") : key->kid;
    if (!strchr(*kid, '/'))
        return cli_usage(
            c, "specify the key with --kid PRODUCER/KEY, as named in the Producer document");
    return 0;
}

static int take_signer(struct send_writer *w)
{
    int rc = send_read_key(w->cli, &w->key, &w->kid);
    for (size_t i = 0; rc == 0 && i < w->given.r.headers_n; i++)
        rc = cover_header(w, w->given.header[i].name);
    return rc;
}

int send_writer_default_header(struct send_writer *w, struct slice name, struct slice value)
{
    struct sign_record *r = &w->given.r;
    for (size_t i = 0; i < r->headers_n; i++)
        if (slice_eq(w->given.header[i].name, name))
            return 0;
    if (r->headers_n == CLI_HEADERS_MAX)
        return cli_usage(w->cli, "a record can have at most %d headers", CLI_HEADERS_MAX);
    w->given.header[r->headers_n++] = (struct sign_header){name, value};
    r->headers = w->given.header;
    return w->kid ? cover_header(w, name) : 0;
}

int send_writer_open(struct send_writer *w, const struct cli *c)
{
    const char *key_file = cli_value(c, "sign");
    bool generates = cli_value(c, "generate") != NULL;
    *w = (struct send_writer){.cli = c,
                              .record_key = slice_str(cli_value(c, "key")),
                              .raw = cli_flag(c, "raw"),
                              .generates = generates,
                              .converts_here = key_file || generates};
    w->has_key_bytes = byte_literal_read(w->record_key, &w->key_bytes);
    int rc = record_take(c, &w->given);
    if (rc == 0 && key_file)
        rc = take_signer(w);
    if (rc == 0)
        rc = sources_open(&w->sources, &w->values, c, slice_str(c->argument[0]), false);
    if (rc == 0)
        rc = open_converter(w, false);
    if (rc == 0 && (w->record_key.p || generates))
        rc = open_converter(w, true);
    return rc;
}

void send_writer_close(struct send_writer *w)
{
    sodium_memzero(&w->key, sizeof w->key);
    if (w->values.scratch)
        sources_close(&w->sources, &w->values);
    converter_free(&w->converter[0]);
    converter_free(&w->converter[1]);
    bytes_free(&w->key_bytes);
}

static bool reject(struct verdict *why, enum verdict_code code, const char *path,
                   const char *detail)
{
    *why = (struct verdict){.code = code};
    (void)snprintf(why->path, sizeof why->path, "%s", path);
    (void)snprintf(why->detail, sizeof why->detail, "%.255s", detail);
    return false;
}

static bool check_json(struct send_writer *w, struct slice text, struct verdict *why)
{
    struct err err = {0};
    return json_parse(&w->values.doc, text, &limits, &err) == 0 ||
           reject(why, VERDICT_PAYLOAD_MALFORMED, "", err.msg);
}

/* Replaces *data by the bytes that are stored. */
static bool convert(struct send_writer *w, bool is_key, struct slice *data, struct verdict *why)
{
    struct converter *c = &w->converter[is_key];
    struct schema_problem problem = {0};
    bytes_clear(&c->header);
    if (!data->p || !has_schema(w, is_key))
        return true;
    enum dialect dialect = w->generates ? DIALECT_PRINTED : DIALECT_NATIVE;
    if ((is_key ? converter_text(c, *data, &problem)
                : converter_json(c, *data, dialect, &problem)) != SCHEMA_VALID)
        return reject(why, is_key ? VERDICT_KEY_INVALID : VERDICT_PAYLOAD_INVALID, problem.path,
                      problem.message);
    *data = c->data;
    return true;
}

bool send_writer_convert(struct send_writer *w, struct sign_record *r, struct verdict *why)
{
    if (w->has_key_bytes) {
        r->key = w->key_bytes.n > 0 ? bytes_slice(&w->key_bytes) : SLICE_LIT("");
        return convert(w, false, &r->value, why);
    }
    r->key = w->record_key;
    return convert(w, true, &r->key, why) && convert(w, false, &r->value, why);
}

static void put_base64(struct json_writer *j, const char *name, struct slice data)
{
    struct bytes text = {0};
    base64_add(&text, data);
    json_member_cstr(j, name, data.p ? bytes_cstr(&text) : NULL);
    bytes_free(&text);
}

static void put_header(struct json_writer *j, struct slice name, struct slice value)
{
    json_begin_object(j);
    json_member_string(j, "name", name);
    put_base64(j, "value_base64", value);
    json_end_object(j);
}

static bool sign(struct send_writer *w, struct sign_record *r, struct bytes *signature,
                 struct verdict *why)
{
    uint8_t jti[SIGN_JTI_BYTES];
    struct err err = {0};
    r->topic = slice_str(w->cli->argument[0]);
    randombytes_buf(jti, sizeof jti);
    return sign_make(r, slice_str(w->kid), w->key.secret, clock_now_ms(), jti, w->covered,
                     w->covered_n, signature, &err) == 0 ||
           reject(why, VERDICT_SIGNATURE_MALFORMED, "", err.msg);
}

bool send_writer_put(struct send_writer *w, struct slice value, struct bytes *out,
                     struct verdict *why)
{
    struct sign_record r = w->given.r;
    struct bytes signature = {0};
    struct json_writer j;
    bool is_json = value.p && has_schema(w, false);
    r.value = value;
    if ((is_json && !check_json(w, value, why)) ||
        (w->converts_here && !send_writer_convert(w, &r, why)) ||
        (w->kid && !sign(w, &r, &signature, why))) {
        bytes_free(&signature);
        return false;
    }
    json_writer_init(&j, out);
    json_begin_object(&j);
    if (is_json && !w->converts_here) {
        json_member_bool(&j, "tombstone", false);
        json_name(&j, "value");
        json_put_raw(&j, value);
    } else {
        put_base64(&j, "value_base64", r.value);
    }
    if (w->converts_here)
        put_base64(&j, "key_base64", r.key);
    json_name(&j, "headers");
    json_begin_array(&j);
    for (size_t i = 0; i < r.headers_n; i++)
        put_header(&j, r.headers[i].name, r.headers[i].value);
    for (int is_key = 0; is_key < 2 && w->converts_here; is_key++)
        if (w->converter[is_key].header.n > 0)
            put_header(&j, slice_str(is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER),
                       bytes_slice(&w->converter[is_key].header));
    if (w->kid)
        put_header(&j, SLICE_LIT(SIGN_HEADER_NAME), bytes_slice(&signature));
    json_end_array(&j);
    json_end_object(&j);
    bytes_free(&signature);
    return true;
}
