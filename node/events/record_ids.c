#include "events/record_ids.h"

#include "base/codec.h"
#include "base/field_path.h"
#include "base/mem.h"
#include "base/text_encoding.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/schemas/subjects.h"
#include "events/id_forms.h"
#include "events/strays.h"
#include "events/value.h"
#include "policy/masks/erasure_digest.h"
#include "policy/masks/hidden_headers.h"
#include "policy/masks/personal.h"
#include "policy/masks/pseudonym.h"
#include "policy/trace/correlation.h"
#include "policy/trace/id_headers.h"
#include "policy/trace/trace_id.h"
#include "schema/field_path.h"

enum {
    RULES_VERSION = 7, /* raise it when the same record yields other IDs: indexes are rebuilt */
    SUBJECTS_RULES_VERSION = 2, /* the same, only for contracts with personal.subjects */
    SCHEMAS_KEPT = 8,
    BINARY_SEARCH_MAX_BYTES = 64 << 20, /* a record's IDs times the size of its key or value */
};

struct record_ids {
    const struct view *view;
    const struct contract *contract; /* NULL: it names no IDs */
    struct contract narrowed;        /* of record_ids_select_items */
    struct subject_items subjects;
    struct strays strays;
    uint64_t answered; /* the places at which `doc` has an ID, as bits */
    struct bytes canonical;
    enum topic_kind kind;
    bool expects_json, is_unlimited, undecodable, has_too_many;
    bool is_unread[2]; /* the value, the key */
    struct values values;
    struct json_doc doc;
    struct arena arena;
    struct record_id *id;
    size_t n, cap;
    size_t limited_n; /* those that count toward RECORD_IDS_MAX */
    struct {
        uint8_t guid[16];
        struct schema *schema; /* owned */
    } compiled[SCHEMAS_KEPT];
    size_t compiled_n;
};

static struct schema *find_schema(void *arg, const struct frame_name *name)
{
    struct record_ids *x = arg;
    const struct view_schema *s = name->id ? view_schema_by_id(x->view, SLICE_LIT(""), name->id)
                                           : view_schema_by_guid(x->view, name->guid, 0);
    if (!s)
        return NULL;
    for (size_t i = 0; i < x->compiled_n && i < SCHEMAS_KEPT; i++)
        if (memcmp(x->compiled[i].guid, s->guid, sizeof s->guid) == 0)
            return x->compiled[i].schema;
    size_t at = x->compiled_n++ % SCHEMAS_KEPT;
    if (x->compiled[at].schema)
        schema_unref(x->compiled[at].schema);
    memcpy(x->compiled[at].guid, s->guid, sizeof s->guid);
    return x->compiled[at].schema = view_schema_compile(x->view, s);
}

struct record_ids *record_ids_new(void)
{
    struct record_ids *x = MEM_NEW(struct record_ids);
    values_init(&x->values, find_schema, x);
    x->values.readable_avro = true;
    arena_init(&x->arena, 0);
    return x;
}

void record_ids_free(struct record_ids *x)
{
    if (!x)
        return;
    for (size_t i = 0; i < SCHEMAS_KEPT; i++)
        if (x->compiled[i].schema)
            schema_unref(x->compiled[i].schema);
    values_free(&x->values);
    strays_free(&x->strays);
    json_free(&x->doc);
    arena_free(&x->arena);
    bytes_free(&x->canonical);
    mem_free(x->id);
    mem_free(x);
}

const struct view_topic *record_ids_origin(const struct view *v, const struct view_topic *t)
{
    const struct view_topic *origin = view_is_derived(t) ? view_contract_origin(v, t) : NULL;
    return origin ? origin : t;
}

uint64_t record_ids_digest(const struct view *v, const struct view_topic *t)
{
    bool is_ladder = view_is_ladder(t);
    t = record_ids_origin(v, t);
    const struct contract *c = t->contract;
    uint64_t digest = strays_digest(v, t, RULES_VERSION);
    if (is_ladder && c && c->personal.pseudonym_places.n > 0)
        digest = ~digest;
    for (size_t i = 0; c && i < c->personal.subject_places.n; i++)
        digest = hash_bytes(
            c->personal.subject_places.item[i],
            hash_bytes(c->personal.subject_kinds.item[i], digest + SUBJECTS_RULES_VERSION));
    for (size_t i = 0; c && i < c->index.n; i++) {
        struct slice detail;
        enum index_source source = index_item_parse(c->index.item[i], &detail);
        bool is_key = source == INDEX_KEY;
        enum schema_format format = is_key ? contract_key_schema(c) : c->value.format;
        enum framing framing = is_key ? c->key.framing : c->value.framing;
        digest = hash_bytes(c->index.item[i], digest);
        if (source == INDEX_HEADER)
            continue;
        digest += (uint64_t)format << 8 | framing;
        /* An unframed record names no schema. Under a framing, it precedes any new version. */
        if (framing != FRAMING_NONE || !schema_is_needed_to_decode(format))
            continue;
        const struct view_version *now = view_contract_version(view_topic_subject(v, t, is_key));
        digest = hash_bytes(is_key ? c->key.schema_text : c->type, digest + c->value.accept);
        digest += (uint64_t)(now ? now->version : 0) << 32 | (is_key ? 0 : (uint32_t)t->schema_id);
    }
    return digest;
}

void record_ids_select(struct record_ids *x, const struct view *v, const struct view_topic *t)
{
    x->kind = t ? t->kind : TOPIC_PLAIN;
    t = t ? record_ids_origin(v, t) : NULL;
    x->view = v;
    x->contract = t && t->contract && t->contract->index.n ? t->contract : NULL;
    x->subjects.n = 0;
    if (x->contract && x->contract->personal.subject_places.n > 0)
        x->subjects = personal_subjects(&x->contract->personal);
    strays_select(&x->strays, v, t, &x->subjects);
    values_use_topic(&x->values, v, x->contract ? t : NULL);
}

void record_ids_select_items(struct record_ids *x, const struct view *v, const struct view_topic *t,
                             const struct subject_items *items)
{
    x->kind = t->kind;
    t = record_ids_origin(v, t);
    x->view = v;
    x->subjects = *items;
    x->narrowed = t->contract ? *t->contract : (struct contract){.name = t->name};
    x->narrowed.index = (struct name_list){x->subjects.item, items->n};
    x->contract = &x->narrowed;
    strays_select(&x->strays, v, t, &x->subjects);
    values_use_topic(&x->values, v, t);
}

void record_ids_lift_limit(struct record_ids *x)
{
    x->is_unlimited = true;
}

struct values *record_ids_values(struct record_ids *x)
{
    return &x->values;
}

bool record_ids_reads_content(const struct record_ids *x)
{
    return x->contract != NULL;
}

void record_ids_expect_json(struct record_ids *x, bool on)
{
    x->expects_json = on;
}

/* The index of the ID's source among the places of personal.subjects, or SIZE_MAX. */
static size_t subject_place(const struct record_ids *x, struct slice source, bool is_content)
{
    for (size_t i = 0; subject_items_have_kinds(&x->subjects) && i < x->subjects.n; i++) {
        struct slice name, item = x->subjects.item[i];
        if (is_content
                ? slice_eq(source, item)
                : index_item_parse(item, &name) == INDEX_HEADER && slice_eq_nocase(source, name))
            return i;
    }
    return SIZE_MAX;
}

/* Every ID at such a place counts, so only the record's size limits their number. */
static void push_id(struct record_ids *x, struct record_id id)
{
    if (!id.text.n)
        return;
    size_t place = subject_place(x, id.source, id.is_content);
    if (place != SIZE_MAX) {
        x->answered |= UINT64_C(1) << place;
        if (stray_may_be_json(id.text))
            strays_add(&x->strays, id.text, UINT64_C(1) << place);
    } else if (!x->is_unlimited && !id.is_alias && x->limited_n++ >= RECORD_IDS_MAX) {
        x->undecodable = x->has_too_many = true;
        return;
    }
    MEM_ROOM(x->id, x->n, x->cap, 8);
    x->id[x->n++] = id;
}

/* The IDs from this one on are spellings of one, and the last is the usual one. */
static void note_spellings(struct record_ids *x, size_t first)
{
    for (size_t i = first; i + 1 < x->n; i++)
        x->id[i].is_respelled = true;
}

static bool add_normal(struct record_ids *x, struct slice text, struct slice source,
                       bool is_content)
{
    char room[TRACE_ID_SIZE];
    struct slice normal = trace_id_normal(text, room);
    if (normal.n)
        push_id(x, (struct record_id){.text = arena_copy(&x->arena, normal),
                                      .source = source,
                                      .is_content = is_content,
                                      .is_normal = true});
    return normal.n > 0;
}

/* An ID may be any text, so case is ignored only in a UUID and in 32 hexadecimal digits. */
static bool ignores_case(struct slice text)
{
    char room[TRACE_ID_SIZE];
    return text.n >= TRACE_ID_DIGITS && text.n < TRACE_ID_SIZE &&
           slice_eq_nocase(text, trace_id_normal(text, room));
}

static void add(struct record_ids *x, struct slice text, struct slice source, bool is_content)
{
    if (text.n == UUID_BYTES && values_kind(text) == SHOWN_BINARY) /* as Spring writes them */
        add_normal(x, id_uuid_text(&x->arena, text.p), source, is_content);
    else if (correlation_canonical(text).n != text.n || ignores_case(text))
        add_normal(x, correlation_canonical(text), source, is_content);
    else
        push_id(x, (struct record_id){.text = text, .source = source, .is_content = is_content});
}

/* As Kafka's IntegerSerializer and LongSerializer write it: signed and big-endian. */
static void add_integer(struct record_ids *x, struct slice data, struct slice source,
                        bool is_content)
{
    if ((data.n != sizeof(int32_t) && data.n != sizeof(int64_t)) ||
        values_kind(data) != SHOWN_BINARY)
        return;
    long long number =
        data.n == sizeof(int32_t) ? (int32_t)be32_get(data.p) : (int64_t)be64_get(data.p);
    add(x, slice_str(arena_printf(&x->arena, "%lld", number)), source, is_content);
}

/* ---- IDs in headers ---- */

bool record_ids_is_id_header(struct slice name)
{
    return id_header_kind(name) != HEADER_OTHER;
}

static void add_header_id(struct record_ids *x, struct slice value, struct slice source,
                          bool is_content)
{
    struct slice text = correlation_canonical(trace_id_unquote(value));
    if (ignores_case(text)) {
        add_normal(x, text, source, is_content);
        return;
    }
    size_t first = x->n;
    add(x, value, source, is_content);
    add_integer(x, value, source, is_content);
    if (text.n != value.n)
        add(x, text, source, is_content);
    note_spellings(x, first);
}

/* Datadog sends the lower 64 bits in decimal, and the upper ones in a tag. Its logs show either
 * that number or all bits in hexadecimal. */
static void add_datadog(struct record_ids *x, const struct wire_record_header *h, struct slice tags)
{
    struct slice digits = trace_id_unquote(h->value);
    struct slice high = trace_id_field(trace_id_unquote(tags), "_dd.p.tid=");
    unsigned long long low = 0;
    add_header_id(x, h->value, h->key, false);
    for (size_t i = 0; i < digits.n; i++)
        if (digits.p[i] < '0' || digits.p[i] > '9' || __builtin_mul_overflow(low, 10, &low) ||
            __builtin_add_overflow(low, digits.p[i] - '0', &low))
            return;
    add_normal(x, slice_str(arena_printf(&x->arena, "%016llx", low)), h->key, false);
    if (high.n == TRACE_ID_DIGITS / 2)
        add_normal(x, slice_str(arena_printf(&x->arena, "%.*s%016llx", SLICE_FMT(high), low)),
                   h->key, false);
}

static void add_named_header(struct record_ids *x, const struct wire_record_header *h)
{
    for (size_t i = 0; x->contract && i < x->contract->index.n; i++) {
        struct slice name, item = x->contract->index.item[i];
        if (index_item_parse(item, &name) == INDEX_HEADER && slice_eq_nocase(name, h->key))
            add_header_id(x, h->value, item, true);
    }
}

/* Returns whether the record is a CloudEvent in structured mode. */
static bool add_header_ids(struct record_ids *x, const struct wire_record *r)
{
    struct wire_header_iter it;
    struct wire_record_header h, datadog = {0};
    struct slice tags = SLICE_NULL;
    bool structured = false;
    wire_header_iter_init(&it, r);
    while (wire_header_next(&it, &h)) {
        enum header_kind kind = id_header_kind(h.key);
        size_t first = x->n;
        if (kind == HEADER_ID)
            add_header_id(x, h.value, h.key, false);
        else
            add_named_header(x, &h);
        if (kind == HEADER_TRACE)
            add_normal(x, h.value, h.key, false);
        else if (kind == HEADER_DATADOG)
            datadog = h;
        else if (kind == HEADER_DATADOG_TAGS)
            tags = h.value;
        note_spellings(x, first);
        structured |= header_marks_structured_event(h.key, h.value);
    }
    size_t i = x->n;
    if (datadog.value.n)
        add_datadog(x, &datadog, tags);
    for (; i < x->n; i++) /* the usual spelling is that of add_named_header */
        x->id[i].is_respelled = true;
    return structured;
}

/* ---- IDs in keys and values ---- */

static void add_scalar(struct record_ids *x, uint32_t node, struct slice source)
{
    enum json_type type = json_type(&x->doc, node);
    if (type != JSON_STRING && type != JSON_NUMBER)
        return;
    struct slice text =
        type == JSON_STRING ? json_string(&x->doc, node, &x->arena) : json_raw(&x->doc, node);
    size_t first = x->n;
    add(x, arena_copy(&x->arena, text), source, true);
    if (type == JSON_STRING || x->doc.node[node].integer)
        return;
    struct bytes shortest = {0}; /* 42.0 is also 42 */
    json_canonical(&x->doc, node, &shortest);
    if (!slice_eq(bytes_slice(&shortest), text))
        add(x, arena_copy(&x->arena, bytes_slice(&shortest)), source, true);
    bytes_free(&shortest);
    note_spellings(x, first);
}

/* The key or the value of a record, and one item of `index` that names it. */
struct indexed_part {
    bool is_key;
    enum schema_format format;
    struct slice item;
};

struct indexed_search {
    struct record_ids *x;
    const struct indexed_part *part;
    struct slice pointer;
    size_t place; /* see subject_place */
};

static struct stray_miss miss_at(const struct indexed_search *s, uint32_t node, struct slice step)
{
    return (struct stray_miss){node, s->place, (size_t)(step.p - s->pointer.p)};
}

static uint32_t member_of_step(void *user, uint32_t node, struct slice step)
{
    const struct indexed_search *s = user;
    struct record_ids *x = s->x;
    const struct indexed_part *part = s->part;
    const struct versions *v = &x->values.versions[part->is_key];
    struct slice name = slice_from(step, 1), alias;
    uint32_t member = json_at(&x->doc, node, step);
    if (member == JSON_NONE && part->format == SCHEMA_PROTOBUF)
        member = id_member_like(&x->doc, node, name);
    if (member == JSON_NONE && s->place != SIZE_MAX && schema_is_needed_to_decode(part->format))
        return strays_find_renamed(&x->strays, &x->doc, miss_at(s, node, step));
    if (member != JSON_NONE && s->place != SIZE_MAX && !schema_is_needed_to_decode(part->format) &&
        stray_is_blank(&x->doc, member))
        strays_note_miss(&x->strays, miss_at(s, node, step));
    for (size_t i = 0; member == JSON_NONE && v->history.n && v->current &&
                       (alias = schema_field_alias(v->current, name, i)).p;
         i++)
        member = json_get_slice(&x->doc, node, alias);
    return member;
}

static bool is_branch_name(void *user, struct slice name)
{
    const struct indexed_search *s = user;
    const struct values *v = &s->x->values;
    return schema_names_container(s->part->is_key ? v->key.schema : v->value.schema, name);
}

static void add_found(void *user, uint32_t node)
{
    const struct indexed_search *s = user;
    struct record_ids *x = s->x;
    add_scalar(x, node, s->part->item);
    if (s->place != SIZE_MAX && json_type(&x->doc, node) == JSON_OBJECT)
        strays_add(&x->strays, arena_copy(&x->arena, json_raw(&x->doc, node)),
                   UINT64_C(1) << s->place);
}

/* A string in place of the whole value has an unknown encoding, unless it is JSON again. */
static void add_missed(void *user, uint32_t node, struct slice rest)
{
    const struct indexed_search *s = user;
    struct record_ids *x = s->x;
    if (s->place == SIZE_MAX)
        return;
    strays_note_miss(&x->strays, miss_at(s, node, rest));
    if ((s->part->format == SCHEMA_PROTOBUF && id_is_in_undecoded_any(&x->doc, node)) ||
        (node == 0 && json_type(&x->doc, 0) == JSON_STRING &&
         !stray_may_be_json(json_raw(&x->doc, 0))))
        x->is_unread[s->part->is_key] = true;
}

static void add_at(struct record_ids *x, const struct indexed_part *part, struct slice pointer)
{
    unsigned options = subject_items_path_options(&x->subjects, part->item);
    struct indexed_search search = {x, part, pointer, subject_place(x, part->item, true)};
    field_path_resolve(&(struct field_resolver){.doc = &x->doc,
                                                .options = options,
                                                .unwraps_unions = part->format == SCHEMA_AVRO,
                                                .find_member = member_of_step,
                                                .names_branch = is_branch_name,
                                                .found = add_found,
                                                .missed = add_missed,
                                                .user = &search},
                       pointer);
}

/* A byte order mark makes JSON invalid, but the rejection must still be found. */
static bool parse_json(struct record_ids *x, struct slice text)
{
    (void)text_take_mark(&text);
    return text.n && json_parse(&x->doc, text, &values_limits, NULL) == 0;
}

/* Returns false if the text is not JSON. */
static bool add_fields(struct record_ids *x, struct indexed_part *part, struct slice text)
{
    if (!parse_json(x, text))
        return false;
    x->answered = 0;
    for (size_t i = 0; i < x->contract->index.n; i++) {
        struct slice pointer;
        part->item = x->contract->index.item[i];
        if (index_item_parse(part->item, &pointer) == (part->is_key ? INDEX_KEY : INDEX_VALUE) &&
            (pointer.n || part->format != SCHEMA_BYTES))
            add_at(x, part, pointer);
    }
    if (x->kind == TOPIC_QUARANTINE) /* one ID at its place says nothing about the others */
        x->answered = 0;
    if (x->strays.misses_n > 0)
        strays_settle(&x->strays, &x->doc, ~subject_items_alike(&x->subjects, x->answered),
                      &x->arena);
    return true;
}

/* If several versions may have written the record, it has the IDs of each. */
static void add_decoded(struct record_ids *x, struct indexed_part *part,
                        const struct wire_record *r)
{
    struct values *v = &x->values;
    struct sign_record whole = values_record(v, SLICE_NULL, r);
    struct slice text;
    size_t first = x->n;
    enum shown kind = values_show(v, part->is_key ? &v->key : &v->value, &whole, &text);
    if (kind != SHOWN_JSON && v->reading.outcome != READING_UNDECIDED) {
        x->undecodable |= part->format > SCHEMA_JSON;
        x->is_unread[part->is_key] = true;
        return;
    }
    if (!add_fields(x, part, bytes_slice(&v->text)))
        x->undecodable = x->is_unread[part->is_key] = true;
    size_t likely_end = v->reading.outcome == READING_UNDECIDED ? first : x->n;
    for (size_t i = 0; i < v->reading.also_n; i++)
        if (values_print_by(v, v->reading.also[i], part->is_key ? r->key : r->value))
            add_fields(x, part, bytes_slice(&v->text));
    for (size_t i = first; i < x->n; i++) {
        x->id[i].is_ambiguous =
            v->reading.outcome == READING_LIKELY || v->reading.outcome == READING_UNDECIDED;
        x->id[i].is_doubtful = x->id[i].is_ambiguous && i >= likely_end;
    }
}

static void add_named(struct record_ids *x, const struct wire_record *r, bool is_key)
{
    const struct contract *c = x->contract;
    struct indexed_part part = {.is_key = is_key,
                                .format = is_key ? contract_key_schema(c) : c->value.format};
    struct slice stored = is_key ? r->key : r->value, pointer;
    bool has_fields = false;
    for (size_t i = 0; stored.n && i < c->index.n; i++) {
        if (index_item_parse(c->index.item[i], &pointer) != (is_key ? INDEX_KEY : INDEX_VALUE))
            continue;
        size_t first = x->n;
        if (!pointer.n && (part.format == SCHEMA_BYTES || x->expects_json))
            add(x, stored, c->index.item[i], true);
        if (is_key && !pointer.n && part.format == SCHEMA_BYTES)
            add_integer(x, stored, c->index.item[i], true);
        note_spellings(x, first);
        has_fields |= pointer.n || part.format != SCHEMA_BYTES;
    }
    bool may_be_json = part.format <= SCHEMA_JSON || x->expects_json;
    if (has_fields && !(may_be_json && add_fields(x, &part, stored)))
        add_decoded(x, &part, r);
}

/* In CloudEvents' structured mode, the attributes are members of the value. */
static void add_attributes(struct record_ids *x, struct slice value)
{
    struct slice pointer;
    if (!parse_json(x, value))
        return;
    for (size_t i = 0; (pointer = record_ids_attribute(i)).p; i++)
        add_scalar(x, json_at(&x->doc, 0, pointer), pointer);
}

struct slice record_ids_attribute(size_t i)
{
    static const char pointers[][16] = {"/id", "/correlationid", "/traceparent"};
    return i < sizeof pointers / sizeof *pointers ? slice_str(pointers[i]) : SLICE_NULL;
}

/* A string can look like the JSON form of bytes, but only a binary field is stored as those bytes.
 * This holds for every schema version and union branch, and for MessagePack, whose schema has no
 * binary type. Where it cannot be checked, the format decides, so that an erasure misses nothing.
 */
static bool is_binary_field(const struct record_ids *x, const struct wire_record *r,
                            struct slice item, const uint8_t uuid[UUID_BYTES], size_t ids_n)
{
    struct slice detail;
    enum index_source source = index_item_parse(item, &detail);
    bool is_key = source == INDEX_KEY;
    struct slice stored = is_key ? r->key : r->value;
    if (source == INDEX_HEADER || stored.n < UUID_BYTES)
        return false;
    if (x->expects_json || stored.n > BINARY_SEARCH_MAX_BYTES / ids_n)
        return (is_key ? contract_key_schema(x->contract) : x->contract->value.format) >
               SCHEMA_JSON;
    return memmem(stored.p, stored.n, uuid, UUID_BYTES) != NULL;
}

/* These come last, and do not count toward RECORD_IDS_MAX. */
static void add_binary_uuids(struct record_ids *x, const struct wire_record *r)
{
    for (size_t i = 0, n = x->n; i < n; i++) {
        struct record_id id = x->id[i];
        uint8_t uuid[UUID_BYTES];
        if (!id.is_content || id.is_normal || !id_read_binary_uuid(id.text, uuid) ||
            !is_binary_field(x, r, id.source, uuid, n))
            continue;
        id.text = id_uuid_text(&x->arena, uuid);
        id.is_normal = id.is_alias = x->id[i].is_respelled = true;
        push_id(x, id);
    }
}

/* An address also has its spelling in lower case, which does not count toward RECORD_IDS_MAX. */
static void add_canonical_ids(struct record_ids *x, struct slice item, struct slice kind)
{
    for (size_t i = 0, n = x->n; i < n; i++) {
        struct record_id id = x->id[i];
        if (!id.is_content || id.is_normal || !slice_eq(id.source, item))
            continue;
        struct slice canonical = subject_canonical(kind, id.text, &x->canonical);
        if (slice_eq(canonical, id.text))
            continue;
        id.text = arena_copy(&x->arena, canonical);
        id.is_alias = true;
        push_id(x, id);
    }
}

/* A consumer without clearance hands back masked records, whose IDs may be pseudonyms. */
static void add_pseudonyms(struct record_ids *x)
{
    if ((x->kind != TOPIC_RETRY && x->kind != TOPIC_DEAD_LETTERS) ||
        x->contract->personal.pseudonym_places.n == 0)
        return;
    for (size_t i = 0, n = x->n; i < n; i++) {
        struct record_id id = x->id[i];
        if (subject_place(x, id.source, id.is_content) == SIZE_MAX)
            continue;
        id.text = arena_copy(&x->arena, pseudonym_as_id(id.text, &x->canonical));
        id.is_alias = id.is_pseudonym = true;
        id.is_normal = false;
        push_id(x, id);
    }
}

static size_t read_all_ids(struct record_ids *x, const struct wire_record *r,
                           const struct record_id **out)
{
    if (x->arena.used_bytes)
        arena_reset(&x->arena);
    x->n = x->limited_n = x->strays.n = 0;
    x->undecodable = x->has_too_many = x->is_unread[0] = x->is_unread[1] = false;
    if (add_header_ids(x, r))
        add_attributes(x, r->value);
    if (x->contract) {
        add_named(x, r, true);
        add_named(x, r, false);
        add_binary_uuids(x, r);
        for (size_t i = 0; i < x->subjects.n; i++)
            if (subject_kind_ignores_case(x->subjects.kind[i]))
                add_canonical_ids(x, x->subjects.item[i], x->subjects.kind[i]);
        add_pseudonyms(x);
    }
    *out = x->id;
    return x->n;
}

size_t record_ids_read(struct record_ids *x, const struct wire_record *r,
                       const struct record_id **out)
{
    x->values.place = (struct record_place){.kind = PLACE_NOW};
    return read_all_ids(x, r, out);
}

size_t record_ids_read_stored(struct record_ids *x, int32_t partition, const struct wire_batch *b,
                              const struct wire_record *r, const struct record_id **out,
                              bool *undecodable)
{
    if (x->contract)
        x->values.place = record_place_of(
            x->kind, x->contract->name, r, partition, wire_record_offset(b, r),
            b->attributes & WIRE_BATCH_LOG_APPEND_TIME ? b->max_timestamp
                                                       : wire_record_timestamp(b, r));
    size_t n = read_all_ids(x, r, out);
    *undecodable = x->undecodable;
    return n;
}

bool record_id_is_from(const struct record_id *id, struct slice place)
{
    struct slice name;
    if (id->is_content)
        return slice_eq(id->source, place);
    return index_item_parse(place, &name) == INDEX_HEADER && slice_eq_nocase(id->source, name);
}

bool record_ids_lacks(const struct record_ids *x, enum index_source part)
{
    return (x->has_too_many && !subject_items_have_kinds(&x->subjects)) ||
           (part != INDEX_HEADER && x->is_unread[part == INDEX_KEY]);
}

const struct strays *record_ids_strays(const struct record_ids *x)
{
    return &x->strays;
}

bool record_ids_needs_headers(const struct record_ids *x)
{
    return x->kind == TOPIC_PLAIN && !x->contract;
}

bool record_ids_lacks_any(const struct record_ids *x)
{
    return record_ids_lacks(x, INDEX_KEY) || record_ids_lacks(x, INDEX_VALUE) || x->strays.n > 0;
}

uint32_t record_ids_rehash(uint32_t index_hash, uint64_t key)
{
    uint8_t bytes[sizeof index_hash];
    be32_put(bytes, index_hash);
    return (uint32_t)hash_bytes(slice_of(bytes, sizeof bytes), key);
}

uint32_t record_ids_hash(struct slice id, uint64_t key)
{
    return record_ids_rehash(erasure_index_hash(id), key);
}
