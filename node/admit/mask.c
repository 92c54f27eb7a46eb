#include "admit/mask.h"

#include "admit/scratch.h"
#include "admit/written_back.h"
#include "base/ascii_space.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/field_path.h"
#include "base/json.h"
#include "base/mem.h"
#include "events/versions.h"
#include "policy/delivery/dead_letters.h"
#include "policy/delivery/failure_headers.h"
#include "policy/frameworks.h"
#include "policy/masks/hidden_headers.h"
#include "policy/masks/personal.h"
#include "policy/masks/pseudonym.h"
#include "policy/masks/undeclared.h"
#include "wire/batch_filter.h"

#define MASKED_TEXT "masked" /* the value of a header that must stay */

enum { FRAME_INDEX_MAX_BYTES = 16 }; /* Protobuf's, in a header that `show` does not list */

struct batch_masker {
    struct admit_masking *m;
    struct admit_scratch *scratch;
    struct view_mask *mask; /* NULL: records are only dropped */
    const struct contract *contract;
    bool withholds_all, masks_key, drops_key;
    bool has_seen_event, can_mask_events; /* CloudEvents in structured mode */
    struct bytes value, key;
    struct wire_record_header *header; /* owned */
    struct mask_pseudonym *header_id;  /* owned; parallel to `header` */
    size_t headers_cap;
    struct mask_ids own_ids; /* without a secret if the contract has no pseudonyms */
    uint8_t stamp[PSEUDONYM_STAMP_BYTES];
    /* Of the current record. */
    const struct mask_ids *ids;
    struct slice frame[2]; /* the first headers that name the schemas of its value and its key */
};

/* ---- headers ---- */

static bool is_required_header(const struct contract *c, struct slice name)
{
    for (size_t i = 0; i < c->headers_required.n; i++)
        if (slice_eq(c->headers_required.item[i], name))
            return true;
    return false;
}

/* Does it name a schema of the cluster, and hold nothing else? */
static bool is_frame_header(const struct view *v, const struct wire_record_header *h)
{
    struct frame f = {0};
    char why[1];
    if ((!slice_eq_str(h->key, FRAME_VALUE_HEADER) && !slice_eq_str(h->key, FRAME_KEY_HEADER)) ||
        !frame_read(FRAMING_HEADER, false, h->value, SLICE_LIT(""), &f, why, sizeof why))
        return false;
    enum schema_format format;
    return view_mask_knows_schema(v, f.name.id, f.name.guid, &format) &&
           f.index.n <= (format == SCHEMA_PROTOBUF ? FRAME_INDEX_MAX_BYTES : 0);
}

static bool is_retry_header(struct slice name)
{
    for (int i = 0; i < LADDER_HEADERS; i++)
        if (slice_eq_str(name, ladder_header_name[i]))
            return true;
    return false;
}

/* `show` need not list the headers that a reader needs to decode a record or to retry it. */
static bool is_hidden_header(const struct batch_masker *k, const struct wire_record_header *h)
{
    const struct personal *p = &k->contract->personal;
    if (!contract_hides_header(k->contract, h->key))
        return false;
    bool is_own = personal_is_closed(p) && !personal_names_header(p, h->key) &&
                  (is_frame_header(k->m->view, h) ||
                   (view_is_ladder(k->m->topic) &&
                    (is_retry_header(h->key) || dead_letters_is_own_header(h->key) ||
                     failure_header_is_progress(h->key, h->value))));
    return !is_own;
}

/* Returns whether the header remains. A required one does, so that the record can be retried. */
static bool mask_header(const struct batch_masker *k, struct wire_record_header *h,
                        struct mask_pseudonym *made)
{
    const struct contract *c = k->contract;
    if (header_confirms_guess(c, h->key))
        return false;
    struct mask_id id = {personal_header_kind(&c->personal, h->key), h->value, MASK_STORED_UNTYPED,
                         MASK_ID_STRINGS};
    enum mask_id_action action = id.kind.p ? mask_id_convert(k->ids, id, made) : MASK_ID_HIDE;
    if (action == MASK_ID_WRITE)
        h->value = mask_pseudonym_text(made);
    if (action != MASK_ID_HIDE)
        return true;
    bool is_hidden = is_hidden_header(k, h);
    if (is_hidden && !is_required_header(c, h->key))
        return false;
    if (is_hidden || header_may_quote_record(h->key))
        h->value = SLICE_LIT(MASKED_TEXT);
    return true;
}

/* A reader without clearance sends masked records to its retry topics. Their pseudonyms stay if
 * they are those of the present contract and secret. Otherwise it is unknown which places hold real
 * IDs, and all are hidden. */
static const struct mask_ids *ids_of_record(struct batch_masker *k,
                                            const struct wire_record *record)
{
    struct slice stamp;
    k->own_ids.are_pseudonyms = k->own_ids.secret && view_is_ladder(k->m->topic) &&
                                admit_is_masked_by(k->m->origin, record);
    if (!k->own_ids.are_pseudonyms)
        return &k->own_ids;
    return wire_record_header_find(record, HEADER_PSEUDONYMS, &stamp) &&
                   slice_eq(stamp, slice_of(k->stamp, sizeof k->stamp))
               ? &k->own_ids
               : NULL;
}

/* Sets the replacement's headers, and k->frame. */
static void mask_headers(struct batch_masker *k, const struct wire_record *record,
                         struct wire_replacement *to)
{
    const struct wire_record_header mark = {SLICE_LIT(HEADER_MASKED),
                                            view_topic_name(k->m->origin)};
    struct wire_header_iter it;
    struct wire_record_header h;
    size_t n = 0, room = (size_t)record->headers_count + 2;
    if (room > k->headers_cap) {
        k->headers_cap = room;
        k->header = mem_realloc(k->header, room * sizeof *k->header);
        k->header_id = mem_realloc(k->header_id, room * sizeof *k->header_id);
    }
    k->frame[0] = k->frame[1] = SLICE_NULL;
    wire_header_iter_init(&it, record);
    while (wire_header_next(&it, &h)) {
        if (!k->frame[0].p && slice_eq_str(h.key, FRAME_VALUE_HEADER))
            k->frame[0] = h.value;
        if (!k->frame[1].p && slice_eq_str(h.key, FRAME_KEY_HEADER))
            k->frame[1] = h.value;
        if (!(slice_eq(h.key, mark.key) && slice_eq(h.value, mark.value)) &&
            !(k->own_ids.secret && slice_eq_str(h.key, HEADER_PSEUDONYMS)) &&
            mask_header(k, &h, &k->header_id[n]))
            k->header[n++] = h;
    }
    if (k->own_ids.secret)
        k->header[n++] = (struct wire_record_header){SLICE_LIT(HEADER_PSEUDONYMS),
                                                     slice_of(k->stamp, sizeof k->stamp)};
    k->header[n++] = mark;
    to->header = k->header;
    to->headers_n = n;
}

/* ---- CloudEvents in structured mode ---- */

/* Does the value hide the attributes whose ce_ headers the list hides? */
static bool hides_attributes(const struct schema_mask *m, const struct name_list *items)
{
    struct arena a = {0};
    bool hides = true;
    for (size_t i = 0; i < items->n && hides; i++) {
        struct slice name, prefix = SLICE_LIT("ce_");
        if (personal_item_parse(items->item[i], &name) == PERSONAL_IN_HEADER && name.n > prefix.n &&
            field_names_alike(slice_of(name.p, prefix.n), prefix)) {
            struct slice attribute = slice_from(name, prefix.n);
            hides =
                schema_mask_hides(m, slice_str(arena_printf(&a, "/%.*s", SLICE_FMT(attribute))));
        }
    }
    arena_free(&a);
    return hides;
}

/* Such a value has the attributes that are otherwise ce_ headers, and the usual value in `data`.
 * An open schema for that data accepts it too. Marks would then match nothing, and `show` would
 * match the attributes. */
static bool marks_fit_events(const struct view_mask *mask, const struct personal *p)
{
    const struct schema_mask *m = view_mask_schema(mask);
    const struct slice data = SLICE_LIT("/data"), version = SLICE_LIT("/specversion");
    bool is_closed = personal_is_closed(p);
    /* An object that lists no members matches every name, so there only the marks can tell. */
    bool names_event = is_closed ? !schema_mask_covers(m, data) || !schema_mask_covers(m, version)
                                 : schema_mask_hides(m, data);
    bool is_for_events = schema_mask_matches(m, version) &&
                         (names_event || !schema_mask_matches(m, SLICE_LIT(MASK_ANY_KEY)));
    bool hides_data = schema_mask_covers(m, SLICE_LIT("")) ||
                      (!is_closed && schema_mask_matches(m, data) && schema_mask_covers(m, data));
    return (!schema_mask_has_marks(m) || is_for_events || hides_data) &&
           hides_attributes(m, &p->fields) && hides_attributes(m, &p->pseudonym_places);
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

/* Of several headers that name the schema, the last decides. Releases before 0.7.0 validated by the
 * first, so if the mask can read the data by that one too, both must give the same masked data. */
static enum mask_outcome mask_data(struct batch_masker *k, const struct wire_record *record,
                                   struct view_mask_input in, struct bytes *out)
{
    struct slice first = k->frame[in.is_key];
    in.frame_header = SLICE_NULL;
    if (first.p)
        (void)wire_record_header_find(record, in.is_key ? FRAME_KEY_HEADER : FRAME_VALUE_HEADER,
                                      &in.frame_header);
    bytes_clear(out);
    enum mask_outcome outcome = view_mask_apply(k->mask, &in, k->scratch->masking, out);
    if (outcome != MASK_DONE || !first.p || slice_eq(first, in.frame_header))
        return outcome;
    struct bytes other = {0};
    in.frame_header = first;
    outcome = view_mask_apply(k->mask, &in, k->scratch->masking, &other);
    bool agrees = outcome == MASK_UNREADABLE ||
                  (outcome == MASK_DONE && slice_eq(bytes_slice(&other), bytes_slice(out)));
    bytes_free(&other);
    return agrees ? MASK_DONE : MASK_AMBIGUOUS;
}

/* The window of Kafka Streams stays after the masked key. */
static enum mask_outcome mask_record_key(struct batch_masker *k, const struct wire_record *record,
                                         struct view_mask_position at, struct wire_replacement *to)
{
    struct view_mask_input in = {.is_key = true, .data = record->key, .at = at, .ids = k->ids};
    if (k->drops_key) {
        to->key = SLICE_NULL;
        return MASK_DONE;
    }
    (void)frameworks_strip_window(k->contract->key.window, record->key, &in.data);
    enum mask_outcome outcome = mask_data(k, record, in, &k->key);
    /* An adopted contract also accepts windows that it does not declare. */
    for (enum contract_window w = KEY_WINDOW_TIME; w <= KEY_WINDOW_SESSION; w++)
        if (outcome == MASK_UNREADABLE && frameworks_infers_window(k->contract, record->key) &&
            frameworks_strip_window(w, record->key, &in.data))
            outcome = mask_data(k, record, in, &k->key);
    bytes_add_slice(&k->key, slice_from(record->key, in.data.n));
    to->key = k->key.n ? bytes_slice(&k->key) : SLICE_LIT("");
    return outcome;
}

static enum mask_outcome mask_record(struct batch_masker *k, const struct wire_record *record,
                                     struct record_place place, struct wire_replacement *to)
{
    struct view_mask_position at = {place.offset < 0 ? -1 : place.partition, place.offset,
                                    place.time_ms};
    k->ids = ids_of_record(k, record);
    mask_headers(k, record, to);
    if (to->headers_n > WIRE_RECORD_HEADERS_MAX)
        return MASK_NO_REPLACEMENT;
    enum mask_outcome outcome =
        k->masks_key && record->key.p ? mask_record_key(k, record, at, to) : MASK_DONE;
    if (outcome != MASK_DONE || !record->value.p) /* null is a tombstone */
        return outcome;
    if (is_unmaskable_event(k, record))
        return MASK_ENVELOPE;
    outcome = mask_data(k, record,
                        (struct view_mask_input){.data = record->value, .at = at, .ids = k->ids},
                        &k->value);
    to->value = k->value.n ? bytes_slice(&k->value) : SLICE_LIT("");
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
    if (m->blanks) {
        *to = (struct wire_replacement){0};
        return WIRE_FILTER_REPLACE;
    }
    if (k->withholds_all)
        return withhold_record(m, offset, MASK_NO_REPLACEMENT);
    if (!k->mask)
        return WIRE_FILTER_KEEP;
    enum mask_outcome outcome =
        mask_record(k, record,
                    record_place_of(m->topic->kind, view_topic_name(m->origin), record,
                                    m->partition, offset, identity.timestamp),
                    to);
    if (outcome != MASK_DONE)
        return withhold_record(m, offset, outcome);
    return WIRE_FILTER_REPLACE;
}

/* ---- batches ---- */

/* The records of an object store are pieces of attachments. */
static void begin_masking(struct batch_masker *k)
{
    k->contract = k->m->origin->contract;
    const struct personal *p = &k->contract->personal;
    if (view_is_object_store(k->m->topic)) {
        k->withholds_all = personal_marks_attachments(p);
        return;
    }
    k->masks_key = personal_masks_key(p) || contract_limits_key(k->contract);
    k->drops_key = personal_drops_key(p);
    k->own_ids.make = pseudonym_make;
    k->own_ids.secret = p->pseudonym_places.n > 0 ? view_pseudonym_secret(k->m->view) : NULL;
    if (k->own_ids.secret)
        pseudonym_stamp(k->own_ids.secret, p, k->stamp);
    k->withholds_all = (!personal_masks_key(p) && personal_marks_key(p)) ||
                       (p->pseudonym_places.n > 0 && !k->own_ids.secret);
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
                                 .codec = scratch->codec,
                                 /* Their checksums would confirm guesses of hidden fields. */
                                 .omits_ids = m->origin != NULL};
    int code = 0;
    m->rest_offset = 0;
    if (m->origin && !m->blanks)
        begin_masking(&k);
    while (code == 0 && !filter.rest_delta && has_whole_batch(batches)) {
        struct wire_batch b;
        code = wire_batch_parse(batches, &b, err);
        if (code == 0) /* a new CRC must not vouch for damaged bytes */
            code = wire_batch_check(&b, err);
        if (code == 0)
            code = wire_batch_filter(&filter, &b, out, err);
        if (code == 0)
            batches = slice_from(batches, b.bytes.n);
        if (code == 0 && filter.rest_delta)
            m->rest_offset = b.base_offset + filter.rest_delta;
    }
    wire_filter_free(&filter);
    view_mask_close(k.mask);
    bytes_free(&k.value);
    bytes_free(&k.key);
    mem_free(k.header);
    mem_free(k.header_id);
    return code;
}
