/* Converts keys and values that were sent as JSON to the format and framing of the contract. */
#include "events/send/parse.h"

#include "catalogue/schemas/view_converter.h"
#include "events/shown_key.h"
#include "events/topic_schema.h"
#include "schema/from_json.h"

/* Arrays have one element for values [0] and one for keys [1]. */
struct converting {
    struct send_parser *p;
    struct view_converter contract[2];
    struct converter registered[2]; /* for the last schema that a record named */
    struct schema *named[2];        /* that schema, owned */
    struct slice given_text[2];     /* of the last schema that a record gave as text */
    struct schema *given[2];        /* that schema, owned; NULL: it is not Avro */
    struct values keys;             /* decodes keys that were read; prepared when first needed */
    const struct view_schema *key_writer; /* the last schema that such a key named */
    struct schema *compiled_key_writer;   /* owned */
    size_t total_bytes;
};

static bool open_contract(struct converting *c, bool is_key)
{
    const struct send_input *in = c->p->in;
    if (c->contract[is_key].topic)
        return true;
    enum view_converter_state state =
        view_converter_open(&c->contract[is_key], in->view, in->topic, is_key);
    if (state == VIEW_CONVERTER_BROKEN)
        return send_reject(c->p->request, 500, "schema.broken",
                           "the contract's schema does not compile on this node: apply the "
                           "contract with a schema that writ plan accepts");
    return state == VIEW_CONVERTER_READY ||
           send_reject(c->p->request, 503, "registry.starting",
                       "the contract's schema has no ID yet; try again");
}

/* Returns NULL if the registry has no usable schema with this ID. */
static struct converter *converter_of_id(struct converting *c, bool is_key, int32_t id)
{
    struct converter *t = &c->registered[is_key];
    if (id == 0 || t->current.name.id == id)
        return id ? t : NULL;
    const struct view_schema *s = view_schema_by_id(c->p->in->view, SLICE_LIT(""), id);
    bool usable = s && topic_may_use_schema(c->p->in->view, c->p->in->topic, s);
    struct schema *schema = usable ? view_schema_compile(c->p->in->view, s) : NULL;
    if (!schema)
        return NULL;
    schema_unref(c->named[is_key]);
    c->named[is_key] = schema;
    t->format = s->format;
    t->framing = FRAMING_CONFLUENT;
    t->current = view_converter_version(s, schema);
    t->canonical = c->contract[is_key].converter.canonical;
    return t;
}

/* Returns NULL unless the request has an Avro schema for the data that can be compiled. */
static const struct schema *senders_schema(struct converting *c, const struct send_data *d,
                                           bool is_key)
{
    static const struct schema_options options = {.brief = true, .bounded = true, .lenient = true};
    struct slice *text = &c->given_text[is_key];
    if (d->schema_id || d->schema_text.n == 0) {
        const struct converter *t =
            converter_of_id(c, is_key, d->schema_id ? d->schema_id : d->version_id);
        return t ? t->current.schema : NULL;
    }
    if (text->p != d->schema_text.p && !slice_eq(*text, d->schema_text)) {
        schema_unref(c->given[is_key]);
        *text = d->schema_text;
        if (schema_compile(SCHEMA_AVRO, *text, NULL, 0, &options, &c->given[is_key], NULL, NULL))
            c->given[is_key] = NULL;
    }
    return c->given[is_key];
}

/* After `t` has converted the data: has it read what the sender meant? */
static bool is_as_meant(struct converting *c, const struct send_data *d, bool is_key,
                        const struct converter *t, struct schema_problem *problem)
{
    if (d->form != FORM_SCHEMA || t->format != SCHEMA_AVRO || t != &c->contract[is_key].converter ||
        (d->schema_id && d->schema_id == t->schema_id))
        return true;
    const struct schema *sent = senders_schema(c, d, is_key);
    return !sent || schema_json_agrees(t->schema, sent, d->bytes, problem);
}

/* The verdict is the one that the broker gives for the same fault. */
static void fail_conversion(struct converting *c, struct send_record *r, bool is_key,
                            bool malformed, const struct schema_problem *why)
{
    struct send_parser *p = c->p;
    struct send_problem *problem = arena_alloc(p->arena, sizeof *problem);
    enum verdict_code code = malformed ? VERDICT_PAYLOAD_MALFORMED : VERDICT_PAYLOAD_INVALID;
    *problem = (struct send_problem){
        .status = 422,
        .code = slice_str(verdict_code_name(is_key ? VERDICT_KEY_INVALID : code)),
        .path = arena_copy(p->arena, slice_str(why->path)),
        .rule =
            slice_str(arena_printf(p->arena, "%s.%s%s", is_key ? "key" : "value",
                                   malformed ? "format" : "schema#", malformed ? "" : why->rule)),
        .detail =
            slice_str(arena_printf(p->arena, "%s%s", is_key ? "the key: " : "", why->message)),
    };
    r->problem = problem;
    r->state = p->in->topic->governed ? SEND_UNCONVERTED : SEND_FAILED;
}

static bool check_json(struct converting *c, struct send_record *r, bool is_key, struct slice text)
{
    struct schema_problem problem = {0};
    const char *why = send_parse_json(c->p, text);
    if (!why)
        return true;
    memcpy(problem.message, why, strnlen(why, sizeof problem.message - 1));
    fail_conversion(c, r, is_key, true, &problem);
    return false;
}

/* A CloudEvent declares the format of its data. */
static void correct_content_type(struct send_record *r, enum schema_format format)
{
    static const char *const types[] = {[SCHEMA_AVRO] = "application/avro",
                                        [SCHEMA_PROTOBUF] = "application/protobuf",
                                        [SCHEMA_MSGPACK] = "application/msgpack"};
    struct wire_record_header *h = send_find_header(r, SLICE_LIT("content-type"));
    if (types[format] && h && send_is_json_type(h->value) && r->value.form == FORM_JSON)
        h->value = slice_str(types[format]);
}

static void set_schema_header(struct converting *c, struct send_record *r, bool is_key,
                              struct slice value)
{
    struct slice name = slice_str(is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER);
    for (size_t i = r->headers_n; i-- > 0;) {
        if (slice_eq(r->header[i].key, name)) {
            r->header[i].value = value;
            return;
        }
    }
    send_add_header(c->p, r, name, value);
}

/* A record that was read from another topic may name the schema that it had before conversion. */
static void drop_schema_headers(struct send_record *r, bool is_key)
{
    struct frame unused;
    size_t kept = 0;
    for (size_t i = 0; i < r->headers_n; i++)
        if (!slice_eq_str(r->header[i].key, is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER) ||
            frame_choose(FRAMING_HEADER, r->header[i].value, SLICE_LIT(""), &unused) ==
                FRAMING_NONE)
            r->header[kept++] = r->header[i];
    r->headers_n = kept;
}

static enum dialect dialect_of_data(const struct send_data *d)
{
    if (d->form == FORM_SCHEMA)
        return DIALECT_CONFLUENT;
    return d->form == FORM_READ ? DIALECT_PRINTED : DIALECT_NATIVE;
}

static void convert_to(struct converting *c, struct send_record *r, bool is_key,
                       struct converter *t)
{
    struct send_data *d = is_key ? &r->key : &r->value;
    struct schema_problem problem;
    enum dialect dialect = dialect_of_data(d);
    bool broker_validates = c->p->in->topic->governed && t == &c->contract[is_key].converter;
    if (t->format == SCHEMA_JSON && d->form != FORM_TEXT && !broker_validates &&
        !check_json(c, r, is_key, d->bytes))
        return;
    enum schema_verdict v = d->form == FORM_TEXT ? converter_text(t, d->bytes, &problem)
                                                 : converter_json(t, d->bytes, dialect, &problem);
    if (v != SCHEMA_VALID || !is_as_meant(c, d, is_key, t, &problem)) {
        fail_conversion(c, r, is_key, v == SCHEMA_MALFORMED, &problem);
        return;
    }
    if (t->data.p != d->bytes.p) {
        d->source = d->bytes;
        d->bytes = t->data.n ? arena_copy(c->p->arena, t->data) : SLICE_LIT("");
        c->total_bytes += d->bytes.n;
    }
    if (t->schema_id)
        c->p->request->schema_id[is_key] = t->schema_id;
    if (t->framing == FRAMING_HEADER)
        set_schema_header(c, r, is_key, arena_copy(c->p->arena, bytes_slice(&t->header)));
    else if (t->framing == FRAMING_CONFLUENT)
        drop_schema_headers(r, is_key);
    if (!is_key && r->headers_n > 0)
        correct_content_type(r, t->format);
}

static void keep_without_schema(struct converting *c, struct send_record *r, bool is_key,
                                struct converter *t)
{
    struct send_data *d = is_key ? &r->key : &r->value;
    bool is_string = (d->form == FORM_MEMBER || d->form == FORM_READ) && d->bytes.p[0] == '"';
    bool may_be_broken = d->form == FORM_JSON || (d->form != FORM_TEXT && c->p->had_broken);
    if ((may_be_broken || is_string) && !check_json(c, r, is_key, d->bytes))
        return;
    if (is_string)
        d->bytes = json_string(&c->p->doc, 0, c->p->arena);
    else if (t->canonical && d->form != FORM_TEXT)
        convert_to(c, r, is_key, t);
}

/* A key that names a schema of another topic must be converted to this topic's. */
static struct schema *find_key_writer(void *arg, const struct frame_name *name)
{
    struct converting *c = arg;
    const struct send_input *in = c->p->in;
    const struct view_schema *s = topic_find_schema(in->view, in->topic, name);
    if (!s || (c->keys.key.schema && !topic_has_key_schema(in->view, in->topic, s)))
        return NULL;
    if (s != c->key_writer) {
        schema_unref(c->compiled_key_writer);
        c->compiled_key_writer = view_schema_compile(in->view, s);
        c->key_writer = s;
    }
    return c->compiled_key_writer;
}

/* A read shows some keys both decoded and as bytes. The bytes count only while the two agree, so
 * that a script can change the decoded key, or copy it to a topic with another format. */
static void choose_key(struct converting *c, struct send_record *r)
{
    if (r->state != SEND_WAITING || !r->key.shown.p)
        return;
    if (!c->keys.scratch) {
        values_init(&c->keys, find_key_writer, c);
        values_use_topic(&c->keys, c->p->in->view, c->p->in->topic);
    }
    const struct wire_record_header *h = send_find_header(r, SLICE_LIT(FRAME_KEY_HEADER));
    const struct sign_header header = {SLICE_LIT(FRAME_KEY_HEADER), h ? h->value : SLICE_NULL};
    const struct sign_record record = {
        .key = r->key.bytes, .headers = &header, .headers_n = h != NULL};
    if (!shown_key_matches(&c->keys, &record, r->key.shown))
        r->key = (struct send_data){.bytes = r->key.shown, .form = FORM_READ};
}

static bool convert(struct converting *c, struct send_record *r, bool is_key)
{
    const struct send_data *d = is_key ? &r->key : &r->value;
    if (r->state != SEND_WAITING || !d->bytes.p || d->form == FORM_BYTES)
        return true;
    if (!open_contract(c, is_key))
        return false;
    struct converter *t = &c->contract[is_key].converter;
    if (t->format == SCHEMA_BYTES && d->form == FORM_SCHEMA)
        t = converter_of_id(c, is_key, d->schema_id);
    if (!t)
        send_fail(c->p, r, d->schema_id ? "schema.unknown" : "schema.missing", SLICE_NULL,
                  "the topic has no contract with a schema for its %s, so the request must give "
                  "the ID of a registered schema",
                  is_key ? "keys" : "values");
    else if (t->format == SCHEMA_BYTES)
        keep_without_schema(c, r, is_key, t);
    else
        convert_to(c, r, is_key, t);
    return c->total_bytes <= SEND_RECORDS_MAX_BYTES ||
           send_reject(c->p->request, 413, "records.too-large",
                       "the converted records exceed %d MiB", SEND_RECORDS_MAX_BYTES >> 20);
}

bool send_convert(struct send_parser *p)
{
    struct converting c = {.p = p};
    bool ok = true;
    for (size_t i = 0; ok && i < p->request->records_n; i++) {
        struct send_record *r = &p->request->record[i];
        choose_key(&c, r);
        ok = convert(&c, r, true) && convert(&c, r, false);
    }
    if (c.keys.scratch)
        values_free(&c.keys);
    schema_unref(c.compiled_key_writer);
    for (int i = 0; i < 2; i++) {
        converter_free(&c.contract[i].converter);
        converter_free(&c.registered[i]);
        schema_unref(c.named[i]);
        schema_unref(c.given[i]);
    }
    return ok;
}
