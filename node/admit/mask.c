#include "admit/mask.h"

#include "admit/scratch.h"
#include "base/ascii_space.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/field_path.h"
#include "base/json.h"
#include "base/mem.h"
#include "events/versions.h"
#include "policy/hidden_headers.h"
#include "policy/personal.h"
#include "wire/batch_filter.h"

#define MASKED_TEXT "masked" /* the value of a header that must stay */

struct batch_masker {
    struct admit_masking *m;
    struct admit_scratch *scratch;
    struct view_mask *mask; /* NULL: records are only dropped */
    bool withholds_all;
    bool has_seen_event, can_mask_events; /* CloudEvents in structured mode */
    struct bytes value;
    struct wire_record_header *header; /* owned */
    size_t headers_cap;
};

/* ---- headers ---- */

static bool is_required_header(const struct contract *c, struct slice name)
{
    for (size_t i = 0; i < c->headers_required.n; i++)
        if (slice_eq(c->headers_required.item[i], name))
            return true;
    return false;
}

/* Returns whether the header remains. A required one does, so that the record can be retried. */
static bool mask_header(const struct contract *c, struct wire_record_header *h)
{
    bool is_marked = personal_marks_header(&c->personal, h->key);
    if (header_confirms_guess(c, h->key) || (is_marked && !is_required_header(c, h->key)))
        return false;
    if (is_marked || header_may_quote_record(h->key))
        h->value = SLICE_LIT(MASKED_TEXT);
    return true;
}

/* Sets the replacement's headers, and returns the value of the first that names the schema. */
static struct slice mask_headers(struct batch_masker *k, const struct wire_record *record,
                                 struct wire_replacement *to)
{
    const struct wire_record_header mark = {SLICE_LIT(HEADER_MASKED),
                                            view_topic_name(k->m->origin)};
    struct slice frame = SLICE_NULL;
    struct wire_header_iter it;
    struct wire_record_header h;
    size_t n = 0, room = (size_t)record->headers_count + 1;
    if (room > k->headers_cap) {
        k->headers_cap = room;
        k->header = mem_realloc(k->header, room * sizeof *k->header);
    }
    wire_header_iter_init(&it, record);
    while (wire_header_next(&it, &h)) {
        if (!frame.p && slice_eq_str(h.key, FRAME_VALUE_HEADER))
            frame = h.value;
        if (!(slice_eq(h.key, mark.key) && slice_eq(h.value, mark.value)) &&
            mask_header(k->m->origin->contract, &h))
            k->header[n++] = h;
    }
    k->header[n++] = mark;
    to->header = k->header;
    to->headers_n = n;
    return frame;
}

/* ---- CloudEvents in structured mode ---- */

/* Such a value has the attributes that are otherwise ce_ headers, and the usual value in `data`.
 * An open schema for that data accepts it too, and the marks would then match nothing. */
static bool marks_fit_events(const struct view_mask *mask, const struct personal *p)
{
    const struct schema_mask *m = view_mask_schema(mask);
    struct arena a = {0};
    /* An object that lists no members matches every name, so there only the marks can tell. */
    bool is_for_events = schema_mask_matches(m, SLICE_LIT("/specversion")) &&
                         (schema_mask_hides(m, SLICE_LIT("/data")) ||
                          !schema_mask_matches(m, SLICE_LIT(MASK_ANY_KEY)));
    bool fits =
        !schema_mask_has_marks(m) || is_for_events || schema_mask_covers(m, SLICE_LIT("/data"));
    for (size_t i = 0; i < p->fields.n && fits; i++) {
        struct slice name, prefix = SLICE_LIT("ce_");
        if (personal_item_parse(p->fields.item[i], &name) == PERSONAL_IN_HEADER &&
            name.n > prefix.n && field_names_alike(slice_of(name.p, prefix.n), prefix)) {
            struct slice attribute = slice_from(name, prefix.n);
            fits = schema_mask_hides(m, slice_str(arena_printf(&a, "/%.*s", SLICE_FMT(attribute))));
        }
    }
    arena_free(&a);
    return fits;
}

/* A quick test, so that most values need not be parsed. */
static bool may_be_event(struct slice value)
{
    struct slice name = SLICE_LIT("\"specversion\""), text = ascii_trim(value);
    return text.n > 0 && text.p[0] == '{' && memmem(text.p, text.n, name.p, name.n);
}

static bool has_event_attributes(struct slice value)
{
    static const char *const required[] = {"specversion", "id", "source", "type"};
    static const struct json_limits limits = {.allow_duplicates = true};
    struct json_doc d = {0};
    bool has_all = json_parse(&d, value, &limits, NULL) == 0;
    for (size_t i = 0; has_all && i < sizeof required / sizeof *required; i++)
        has_all = json_get(&d, 0, required[i]) != JSON_NONE;
    json_free(&d);
    return has_all;
}

/* The content type is not enough to tell: the Python SDK sends that of the data, or none. */
static bool is_unmaskable_event(struct batch_masker *k, const struct wire_record *record)
{
    struct wire_header_iter it;
    struct wire_record_header h;
    bool is_event = false;
    for (wire_header_iter_init(&it, record); !is_event && wire_header_next(&it, &h);)
        is_event = header_marks_structured_event(h.key, h.value);
    if (!is_event && !may_be_event(record->value))
        return false;
    if (!k->has_seen_event) {
        k->has_seen_event = true;
        k->can_mask_events = marks_fit_events(k->mask, &k->m->origin->contract->personal);
    }
    return !k->can_mask_events && (is_event || has_event_attributes(record->value));
}

/* ---- records ---- */

static int withhold_record(struct admit_masking *m, int64_t offset, enum mask_outcome why)
{
    if (m->on_withheld)
        m->on_withheld(m->arg, offset, why);
    return WIRE_FILTER_DROP;
}

/* Of several headers that name the schema, validation and some deserializers read the first, and
 * others the last. Both must therefore give the masked value that k->value has. */
static bool last_frame_agrees(struct batch_masker *k, const struct wire_record *record,
                              struct view_mask_position at, struct slice first)
{
    struct slice last;
    if (!wire_record_header_find(record, FRAME_VALUE_HEADER, &last) || slice_eq(last, first))
        return true;
    struct bytes other = {0};
    bool agrees = view_mask_value(k->mask, at, last, record->value, k->scratch->masking, &other) ==
                      MASK_DONE &&
                  slice_eq(bytes_slice(&other), bytes_slice(&k->value));
    bytes_free(&other);
    return agrees;
}

static enum mask_outcome mask_record_value(struct batch_masker *k, const struct wire_record *record,
                                           struct record_place place, struct slice frame,
                                           struct wire_replacement *to)
{
    struct view_mask_position at = {place.offset < 0 ? -1 : place.partition, place.offset,
                                    place.time_ms};
    bytes_clear(&k->value);
    enum mask_outcome outcome =
        view_mask_value(k->mask, at, frame, record->value, k->scratch->masking, &k->value);
    if (outcome == MASK_DONE && frame.p && !last_frame_agrees(k, record, at, frame))
        return MASK_AMBIGUOUS;
    to->value = k->value.n ? bytes_slice(&k->value) : SLICE_LIT(""); /* null is a tombstone */
    return outcome;
}

static int decide_record(void *ctx, const struct wire_batch *b, const struct wire_record *record,
                         struct wire_replacement *to)
{
    struct batch_masker *k = ctx;
    struct admit_masking *m = k->m;
    int64_t offset = wire_record_offset(b, record);
    const struct record_identity identity = wire_record_identity(b, record);
    m->plain_bytes += record->bytes.n;
    if (m->is_erased && m->is_erased(m->arg, &identity))
        return WIRE_FILTER_DROP;
    if (k->withholds_all)
        return withhold_record(m, offset, MASK_NO_REPLACEMENT);
    if (!k->mask)
        return WIRE_FILTER_KEEP;
    struct slice frame = mask_headers(k, record, to);
    enum mask_outcome outcome = MASK_DONE;
    if (to->headers_n > WIRE_RECORD_HEADERS_MAX)
        outcome = MASK_NO_REPLACEMENT;
    else if (record->value.p && is_unmaskable_event(k, record))
        outcome = MASK_ENVELOPE;
    else if (record->value.p)
        outcome =
            mask_record_value(k, record,
                              record_place_of(m->topic->kind, view_topic_name(m->origin), record,
                                              m->partition, offset, identity.timestamp),
                              frame, to);
    if (outcome != MASK_DONE)
        return withhold_record(m, offset, outcome);
    return WIRE_FILTER_REPLACE;
}

/* ---- batches ---- */

/* Keys cannot be hidden, and the records of an object store are pieces of attachments. */
static void begin_masking(struct batch_masker *k)
{
    const struct personal *p = &k->m->origin->contract->personal;
    bool is_store = view_is_object_store(k->m->topic);
    k->withholds_all = is_store ? personal_marks_attachments(p) : personal_marks_key(p);
    if (is_store)
        return;
    k->mask = view_mask_open(k->m->view, k->m->origin);
    if (!k->scratch->masking)
        k->scratch->masking = schema_scratch_new();
}

static bool has_whole_batch(struct slice batches)
{
    enum { LENGTH_OFFSET = 8 };
    if (batches.n < WIRE_BATCH_PREFIX_BYTES)
        return false;
    int32_t length = (int32_t)be32_get(batches.p + LENGTH_OFFSET);
    return length < 0 || (size_t)length <= batches.n - WIRE_BATCH_PREFIX_BYTES;
}

int admit_mask_batches(struct admit_masking *m, struct slice batches, struct admit_scratch *scratch,
                       struct bytes *out, struct err *err)
{
    ASSERT(m->view && m->topic && (!m->origin || m->origin->contract));
    struct batch_masker k = {.m = m, .scratch = scratch};
    struct wire_filter filter = {.decide = decide_record,
                                 .ctx = &k,
                                 .max_bytes = ADMIT_RECORDS_MAX_BYTES,
                                 .codec = scratch->codec};
    int code = 0;
    if (m->origin)
        begin_masking(&k);
    while (code == 0 && has_whole_batch(batches)) {
        struct wire_batch b;
        code = wire_batch_parse(batches, &b, err);
        if (code == 0) /* a new CRC must not vouch for damaged bytes */
            code = wire_batch_check(&b, err);
        if (code == 0)
            code = wire_batch_filter(&filter, &b, out, err);
        if (code == 0)
            batches = slice_from(batches, b.bytes.n);
    }
    wire_filter_free(&filter);
    view_mask_close(k.mask);
    bytes_free(&k.value);
    mem_free(k.header);
    return code;
}
