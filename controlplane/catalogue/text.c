#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalogue/internal.h"
#include "policy/plan_code.h"

#include <sodium.h>
#include <zstd.h>

void digest_of(struct slice s, uint8_t out[DIGEST_BYTES])
{
    crypto_generichash(out, DIGEST_BYTES, s.p, s.n, NULL, 0);
}

void schema_key(enum schema_format format, struct slice text, uint8_t out[DIGEST_BYTES])
{
    crypto_generichash_state st;
    uint8_t f = (uint8_t)format;
    crypto_generichash_init(&st, NULL, 0, DIGEST_BYTES);
    crypto_generichash_update(&st, &f, 1);
    crypto_generichash_update(&st, text.p, text.n);
    crypto_generichash_final(&st, out, DIGEST_BYTES);
}

/* A value as it stands in the text, with a string's quotes. */
static struct slice raw_value(const struct json_doc *doc, uint32_t i)
{
    struct slice s = json_raw(doc, i);
    if (json_type(doc, i) == JSON_STRING)
        s = slice_of(s.p - 1, s.n + 2);
    return s;
}

/* The two places that are cut out, in the order of the text. */
static size_t find_cuts(const struct json_doc *doc, struct slice cut[2], bool is_schema[2])
{
    uint32_t value = json_get(doc, 0, "value");
    uint32_t at[2] = {json_get(doc, value, "schema"), json_get(doc, value, "examples")};
    size_t n = 0;
    for (int i = 0; i < 2; i++) {
        if (at[i] == JSON_NONE)
            continue;
        cut[n] = raw_value(doc, at[i]);
        is_schema[n] = i == 0;
        n++;
    }
    if (n == 2 && cut[0].p > cut[1].p) {
        struct slice s = cut[0];
        cut[0] = cut[1];
        cut[1] = s;
        is_schema[0] = false;
        is_schema[1] = true;
    }
    return n;
}

/* The same, but for what is empty, with what is to stand there instead. */
static size_t find_parts(const struct json_doc *doc, struct slice cut[2], struct slice with[2],
                         bool is_schema[2])
{
    size_t n = find_cuts(doc, cut, is_schema), kept = 0;
    for (size_t i = 0; i < n; i++) {
        if (slice_eq_str(cut[i], "null") || slice_eq_str(cut[i], "[]"))
            continue;
        cut[kept] = cut[i];
        is_schema[kept] = is_schema[i];
        with[kept++] = is_schema[i] ? slice_str("null") : slice_str("[]");
    }
    return kept;
}

/* text with each cut replaced. */
static struct slice splice(struct slice text, const struct slice *cut, const struct slice *with,
                           size_t n, struct arena *a)
{
    size_t size = text.n;
    for (size_t i = 0; i < n; i++)
        size += with[i].n - cut[i].n;
    uint8_t *out = arena_alloc(a, size ? size : 1), *p = out;
    const uint8_t *from = text.p;
    for (size_t i = 0; i < n; i++) {
        memcpy(p, from, (size_t)(cut[i].p - from));
        p += cut[i].p - from;
        if (with[i].n > 0)
            memcpy(p, with[i].p, with[i].n);
        p += with[i].n;
        from = cut[i].p + cut[i].n;
    }
    memcpy(p, from, (size_t)(text.p + text.n - from));
    return slice_of(out, size);
}

/* Splits p->text into the parts that rows hold. */
static struct request_prepared *prepared_split(struct request_prepared *p)
{
    arena_init(&p->arena, 0);
    int rc = json_parse(&p->json, bytes_slice(&p->text), NULL, NULL);
    ASSERT(rc == 0);
    struct slice cut[2], with[2];
    bool is_schema[2];
    size_t n = find_parts(&p->json, cut, with, is_schema);
    for (size_t i = 0; i < n; i++) {
        struct text_part *part = is_schema[i] ? &p->schema : &p->examples;
        part->text = cut[i];
        digest_of(cut[i], part->digest);
    }
    p->skeleton = splice(bytes_slice(&p->text), cut, with, n, &p->arena);
    return p;
}

struct request_prepared *prepared_new(const struct document *d)
{
    struct request_prepared *p = MEM_NEW(struct request_prepared);
    document_write_stored(d, &p->text);
    digest_of(bytes_slice(&p->text), p->content);
    return prepared_split(p);
}

struct request_prepared *prepared_of_stored(struct slice text)
{
    struct request_prepared *p = MEM_NEW(struct request_prepared);
    struct bytes audited = {0};
    bytes_add_slice(&p->text, text);
    document_write_audited(text, &audited);
    digest_of(bytes_slice(&audited), p->content);
    bytes_free(&audited);
    return prepared_split(p);
}

void text_compress(struct text_part *part, struct arena *a)
{
    if (!part->text.p || part->row.table)
        return;
    struct row *r = &part->row;
    *r = row_new(TABLE_TEXT);
    r->cell[TEXT_DIGEST].b = slice_of(part->digest, sizeof part->digest);
    r->cell[TEXT_SIZE].i = (int64_t)part->text.n;
    r->cell[TEXT_CONTENT].b = part->text;
    if (part->text.n < CATALOGUE_TEXT_COMPRESS_BYTES)
        return;
    size_t bound = ZSTD_compressBound(part->text.n);
    uint8_t *out = arena_alloc(a, bound);
    size_t n = ZSTD_compress(out, bound, part->text.p, part->text.n, 3);
    if (!ZSTD_isError(n) && n < part->text.n) {
        r->cell[TEXT_CODEC].i = 1;
        r->cell[TEXT_CONTENT].b = slice_of(out, n);
    }
}

void prepared_compress(struct request_prepared *p)
{
    text_compress(&p->schema, &p->arena);
    text_compress(&p->examples, &p->arena);
}

void prepared_free(struct request_prepared *p)
{
    if (!p)
        return;
    json_free(&p->json);
    bytes_free(&p->text);
    arena_free(&p->arena);
    mem_free(p);
}

struct packed_text text_of_row(const struct row *r)
{
    return (struct packed_text){.packed = r->cell[TEXT_CONTENT].b,
                                .n = (uint32_t)r->cell[TEXT_SIZE].i,
                                .compressed = r->cell[TEXT_CODEC].i != 0};
}

struct packed_text text_find(struct catalogue *c, struct slice digest)
{
    if (digest.n == 0)
        return (struct packed_text){0};
    struct row r = row_new(TABLE_TEXT);
    r.cell[TEXT_DIGEST].b = digest;
    bool found = rows_get(&c->rows, &r, &c->scratch);
    ASSERT(found);
    return text_of_row(&r);
}

struct slice text_unpack(const struct packed_text *t, struct arena *a)
{
    if (!t->compressed)
        return t->packed;
    uint8_t *p = arena_alloc(a, t->n);
    size_t got = ZSTD_decompress(p, t->n, t->packed.p, t->packed.n);
    ASSERT(got == t->n);
    return slice_of(p, t->n);
}

struct slice text_splice(struct slice skeleton, struct slice schema, struct slice examples,
                         struct arena *a)
{
    struct json_doc doc = {0};
    struct slice cut[2], with[2], out = skeleton;
    bool is_schema[2];
    if ((schema.n || examples.n) && json_parse(&doc, skeleton, NULL, NULL) == 0 &&
        json_type(&doc, 0) == JSON_OBJECT &&
        json_type(&doc, json_get(&doc, 0, "value")) == JSON_OBJECT) {
        size_t n = find_cuts(&doc, cut, is_schema);
        for (size_t i = 0; i < n; i++) {
            struct slice text = is_schema[i] ? schema : examples;
            with[i] = text.n ? text : cut[i];
        }
        out = splice(skeleton, cut, with, n, a);
    }
    json_free(&doc);
    return out;
}

struct slice text_join(struct catalogue *c, struct slice skeleton, struct slice schema_digest,
                       struct slice examples_digest, struct arena *a)
{
    struct packed_text schema = text_find(c, schema_digest);
    struct packed_text examples = text_find(c, examples_digest);
    return text_splice(skeleton, text_unpack(&schema, a), text_unpack(&examples, a), a);
}

bool text_used(struct catalogue *c, struct slice digest)
{
    sqlite3_stmt *st = rows_query(
        &c->rows, c->rows.later
                      ? "SELECT EXISTS(SELECT 1 FROM topic_history WHERE schema=?1)"
                        " OR EXISTS(SELECT 1 FROM topic_history WHERE examples=?1)"
                        " OR EXISTS(SELECT 1 FROM schema WHERE length(text)>0 AND text=?1)"
                        " OR EXISTS(SELECT 1 FROM proposal WHERE text=?1)"
                      : "SELECT EXISTS(SELECT 1 FROM topic_history WHERE schema=?1)"
                        " OR EXISTS(SELECT 1 FROM topic_history WHERE examples=?1)");
    rows_bind_slice(st, 1, digest, false);
    bool used = rows_step(st) && sqlite3_column_int(st, 0) != 0;
    sqlite3_finalize(st);
    return used;
}

/* `schema` is NULL for a whole text. */
static struct document *try_stored(struct json_doc *doc, struct slice text,
                                   const struct packed_text *schema, struct document_errors *errors)
{
    if (json_parse(doc, text, NULL, NULL) != 0) {
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "", "%s", doc->error);
        return NULL;
    }
    if (!schema)
        return document_parse_stored(doc, 0, errors);
    struct arena a;
    arena_init(&a, 0);
    struct slice plain = document_needs_schema(doc, 0) ? text_unpack(schema, &a) : SLICE_NULL;
    struct document *d = document_parse_cut(doc, 0, plain, errors);
    arena_free(&a);
    return d;
}

struct document *document_try_stored(struct json_doc *doc, struct slice text, bool cut,
                                     struct document_errors *errors)
{
    static const struct packed_text none;
    return try_stored(doc, text, cut ? &none : NULL, errors);
}

static struct document *parse_stored(struct json_doc *doc, struct slice text,
                                     const struct packed_text *schema)
{
    struct document_errors errors = {0};
    struct document *d = try_stored(doc, text, schema, &errors);
    if (!d && errors.n)
        log_event(LOG_ERROR, "catalogue", "a stored document is not valid",
                  LOG_T("code", errors.item[0].code), LOG_T("pointer", errors.item[0].pointer),
                  LOG_T("detail", errors.item[0].detail));
    ASSERT(d != NULL);
    document_errors_free(&errors);
    return d;
}

struct document *document_of(struct slice text)
{
    struct json_doc doc = {0};
    struct document *d = parse_stored(&doc, text, NULL);
    json_free(&doc);
    return d;
}

struct document *document_of_cut(struct json_doc *doc, struct slice skeleton,
                                 const struct packed_text *schema)
{
    return parse_stored(doc, skeleton, schema);
}
