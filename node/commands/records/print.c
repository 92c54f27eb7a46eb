#include "commands/records/internal.h"

#include "base/codec.h"
#include "commands/records/byte_literal.h"
#include "events/signer.h"
#include "policy/delivery/quarantine.h"

enum { SHOWN_MAX_BYTES = 16 << 10 }; /* per value, in human-readable output */

static enum shown show(struct printer *p, const struct values_part *part,
                       const struct sign_record *s, struct slice *out)
{
    if (!p->raw)
        return values_show(&p->values, part, s, out);
    p->values.reading.outcome = READING_CERTAIN;
    *out = part->is_key ? s->key : s->value;
    return out->p == NULL ? SHOWN_NULL : SHOWN_BINARY;
}

static struct shown_key show_key(struct printer *p, const struct sign_record *s)
{
    struct slice text = SLICE_NULL;
    enum shown kind = show(p, &p->values.key, s, &text);
    if (kind == SHOWN_NULL || kind == SHOWN_BINARY)
        return (struct shown_key){.kind = kind, .text = text};
    return shown_key_of(sources_key_rules(&p->sources, &p->values, s->key), s->key, kind, text,
                        &p->warnings);
}

/* ---- human-readable output ---- */

/* Terminals interpret DEL and U+0080 to U+009F as controls. Values with lower control characters
 * are already classified as binary. */
static bool is_obeyed_at(struct slice s, size_t i)
{
    return s.p[i] == 0x7F || (s.p[i] == 0xC2 && i + 1 < s.n && s.p[i + 1] < 0xA0);
}

static bool is_obeyed(struct slice s)
{
    for (size_t i = 0; i < s.n; i++)
        if (is_obeyed_at(s, i))
            return true;
    return false;
}

/* In JSON these characters occur only within strings, so escaping them keeps the meaning. */
static void add_escaped(struct bytes *out, struct slice json)
{
    size_t copied = 0;
    for (size_t i = slice_find(json, 0x7F) || slice_find(json, '\xc2') ? 0 : json.n; i < json.n;
         i++) {
        if (!is_obeyed_at(json, i))
            continue;
        bytes_add(out, json.p + copied, i - copied);
        i += json.p[i] == 0xC2; /* the second byte equals the code point */
        bytes_printf(out, "\\u%04x", json.p[i]);
        copied = i + 1;
    }
    bytes_add_slice(out, slice_from(json, copied));
}

/* Indents continuation lines. Only a record's first line starts in column one, so a value cannot
 * imitate a record. */
static void add_lines(struct bytes *out, struct slice s)
{
    for (const uint8_t *end; (end = slice_find(s, '\n')) != NULL;) {
        size_t n = (size_t)(end - s.p) + 1;
        bytes_add(out, s.p, n);
        bytes_add_str(out, "  ");
        s = slice_from(s, n);
    }
    bytes_add_slice(out, s);
}

static void add_shown(struct bytes *out, enum shown kind, struct slice s)
{
    struct slice part = s;
    if (part.n > SHOWN_MAX_BYTES) {
        part.n = SHOWN_MAX_BYTES;
        while (kind != SHOWN_BINARY && (part.p[part.n] & 0xC0) == 0x80)
            part.n--;
    }
    if (kind == SHOWN_NULL)
        bytes_add_str(out, "null");
    else if (kind == SHOWN_JSON)
        add_escaped(out, part);
    else if (kind == SHOWN_BINARY || is_obeyed(part))
        byte_literal_add(out, part);
    else
        add_lines(out, part);
    if (part.n < s.n) {
        char size[TIME_TEXT_SIZE];
        size_text((int64_t)s.n, size);
        bytes_printf(out, " ... (%s in total; use -o json to see all of it)", size);
    }
}

/* Appends a key, header name or header value without breaking the line. */
static void add_short(struct bytes *out, enum shown kind, struct slice s)
{
    bool long_one = kind == SHOWN_TEXT && memchr(s.p, '\n', s.n) != NULL;
    add_shown(out, long_one ? SHOWN_BINARY : kind, s);
}

static void check_signer(struct printer *p, const struct reader_record *r,
                         const struct sign_record *s, struct signer *out)
{
    const struct document *d = p->sources.document;
    struct signer_place at = {p->topic, d != NULL ? &d->topic : NULL, r->stamped ? r->time_ms : 0};
    signer_check(s, at, sources_find_key, &p->sources, out);
}

static void add_signer(struct printer *p, const struct reader_record *r,
                       const struct sign_record *s)
{
    struct signer signer;
    check_signer(p, r, s, &signer);
    switch (signer.state) {
    case SIGNER_NONE:
        break;
    case SIGNER_VALID:
        bytes_printf(&p->line, "  signed by %s", signer.kid);
        break;
    case SIGNER_INVALID:
        bytes_printf(&p->line, "  SIGNATURE DOES NOT HOLD%s%s", signer.kid[0] ? ": " : "",
                     signer.kid);
        break;
    case SIGNER_REVOKED:
        bytes_printf(&p->line, "  SIGNED WITH A REVOKED KEY: %s", signer.kid);
        break;
    case SIGNER_INACTIVE:
        bytes_printf(&p->line, "  SIGNED WITH AN INACTIVE KEY: %s", signer.kid);
        break;
    case SIGNER_UNKNOWN:
        bytes_printf(&p->line, "  signed by %s, which is not known", signer.kid);
        break;
    }
}

static void add_warning(struct printer *p)
{
    const char *warning = values_warning(&p->values, &p->warnings);
    if (warning != NULL)
        bytes_printf(&p->line, " (%s)", warning);
}

/* Appends what writ send --key takes for the same bytes, wherever a key replaces a value. */
static void add_key(struct printer *p, const struct sign_record *s)
{
    const struct document *d = p->sources.document;
    bool is_compacted = d != NULL && d->topic.retention.cleanup != CLEANUP_DELETE;
    struct shown_key key = show_key(p, s);
    struct bytes unused = {0};
    if (key.kind == SHOWN_TEXT && byte_literal_read(key.text, &unused))
        key.kind = SHOWN_BINARY;
    bytes_free(&unused);
    bytes_add_str(&p->line, "  key ");
    add_short(&p->line, key.kind, key.text);
    if (key.is_changed && is_compacted) {
        bytes_add_str(&p->line, " stored as ");
        add_short(&p->line, SHOWN_BINARY, s->key);
    }
    add_warning(p);
}

static void add_for_people(struct printer *p, const struct reader_record *r,
                           const struct sign_record *s)
{
    struct slice text = SLICE_NULL;
    struct bytes *out = &p->line;
    bytes_printf(out, "%s  partition %d  offset %lld", TIME_TEXT(r->time_ms), r->partition,
                 (long long)r->offset);
    if (s->key.p != NULL)
        add_key(p, s);
    add_signer(p, r, s);
    bytes_add_u8(out, '\n');
    for (size_t i = 0; i < s->headers_n; i++) {
        struct slice value = s->headers[i].value;
        if (slice_eq_str(s->headers[i].name, SIGN_HEADER_NAME))
            continue;
        bytes_add_str(out, "  ");
        add_short(out, values_kind(s->headers[i].name), s->headers[i].name);
        bytes_add_str(out, ": ");
        add_short(out, values_kind(value), value);
        bytes_add_u8(out, '\n');
    }
    enum shown kind = show(p, &p->values.value, s, &text);
    bytes_add_str(out, "  ");
    add_shown(out, kind, text);
    add_warning(p);
    bytes_add_str(out, kind == SHOWN_NULL ? " (deletes the key)\n" : "\n");
}

/* ---- machine-readable output ---- */

static void add_json(struct printer *p, const struct reader_record *r, const struct sign_record *s)
{
    struct json_writer w;
    struct signer signer;
    struct slice text = SLICE_NULL;
    json_writer_init(&w, &p->line);
    json_begin_object(&w);
    json_member_text(&w, "topic", p->topic);
    json_member_int(&w, "partition", r->partition);
    json_member_int(&w, "offset", r->offset);
    json_member_time(&w, "time", r->time_ms);
    shown_key_put(&w, show_key(p, s), s->key);
    const char *key_warning = values_warning(&p->values, &p->warnings);
    values_put_headers(&w, s);
    check_signer(p, r, s, &signer);
    signer_put(&w, signer.state, signer.kid);
    enum shown kind = show(p, &p->values.value, s, &text);
    values_put(&w, "value", kind, text);
    if (kind == SHOWN_NULL)
        json_member_bool(&w, "tombstone", true);
    values_put_warnings(&w, key_warning, values_warning(&p->values, &p->warnings));
    json_end_object(&w);
}

enum topic_kind printer_topic_kind(const struct printer *p)
{
    struct slice of;
    if (quarantine_name(p->topic, &of) && slice_eq(of, p->origin))
        return TOPIC_QUARANTINE;
    return p->origin.n == p->topic.n ? TOPIC_PLAIN : TOPIC_RETRY;
}

static struct sign_record select_record(struct printer *p, const struct reader_record *r)
{
    enum topic_kind kind = printer_topic_kind(p);
    if (p->warnings.used_bytes)
        arena_reset(&p->warnings);
    p->values.place =
        record_place_of(kind, p->origin, &r->wire, r->partition, r->offset, r->time_ms);
    return values_record(&p->values, p->origin, &r->wire);
}

void printer_record(struct printer *p, const struct reader_record *r)
{
    struct sign_record s = select_record(p, r);
    bytes_clear(&p->line);
    if (p->c->format == CLI_TABLE) {
        add_for_people(p, r, &s);
        (void)fwrite(p->line.p, 1, p->line.n, stdout);
        return;
    }
    add_json(p, r, &s);
    if (p->c->format == CLI_YAML)
        (void)printf("---\n");
    (void)output_value(p->c, bytes_slice(&p->line));
}

/* A key shown as JSON matches any equivalent JSON text. A JSON string also matches without its
 * quotes. */
static bool means(struct printer *p, struct slice json, struct slice key)
{
    struct json_doc *doc = &p->values.doc;
    return json_texts_equal(json, key, NULL) ||
           (json_parse(doc, json, NULL, NULL) == 0 && json_string_is(doc, 0, key));
}

static bool has_key(struct printer *p, const struct reader_record *r, struct slice key)
{
    if (r->wire.key.p == NULL)
        return false;
    if (slice_eq(r->wire.key, key) || shown_key_spells(key, r->wire.key))
        return true;
    if (byte_literal_read(key, &p->line) && slice_eq(bytes_slice(&p->line), r->wire.key))
        return true;
    struct sign_record s = select_record(p, r);
    struct slice text = SLICE_NULL;
    enum shown kind = values_show(&p->values, &p->values.key, &s, &text);
    if (kind == SHOWN_JSON) {
        bool found = means(p, text, key);
        p->values.readable ^= true; /* `key` may come from the other output format */
        found = found || (values_show(&p->values, &p->values.key, &s, &text) == SHOWN_JSON &&
                          means(p, text, key));
        p->values.readable ^= true;
        return found;
    }
    bytes_clear(&p->line);
    if (slice_starts(key, SLICE_LIT("b\"")))
        byte_literal_add(&p->line, r->wire.key);
    else if (kind == SHOWN_BINARY)
        base64_add(&p->line, text);
    return p->line.n > 0 && slice_eq(bytes_slice(&p->line), key);
}

bool printer_has_key(struct printer *p, const struct reader_record *r, struct slice key)
{
    bool found = has_key(p, r, key);
    p->skipped_doubtful |=
        !found && r->wire.key.p != NULL && p->values.reading.outcome != READING_CERTAIN;
    return found;
}

void printer_free(struct printer *p)
{
    arena_free(&p->warnings);
    sources_close(&p->sources, &p->values);
    bytes_free(&p->line);
}
