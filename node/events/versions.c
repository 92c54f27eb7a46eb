#include "events/versions.h"

#include "base/codec.h"
#include "base/mem.h"
#include "policy/delivery/quarantine.h"
#include "schema/branches.h"
#include "schema/numbers.h"
#include "schema/plain.h"

enum {
    IN_FLIGHT_MS = 2000,      /* from a record's creation to its storage */
    TAKES_EFFECT_MS = 2000,   /* from the request for a change until all leaders apply it */
    CLOCK_AHEAD_MS = 3600000, /* how far a producer's clock is assumed to be ahead at most */
};

static const struct json_limits reading_limits = {.max_depth = 1024, .allow_duplicates = true};

struct record_place record_place_of(enum topic_kind kind, struct slice origin,
                                    const struct wire_record *r, int32_t partition, int64_t offset,
                                    int64_t time_ms)
{
    struct record_place p = {PLACE_CREATED, partition, offset, time_ms};
    struct slice text;
    if (kind == TOPIC_QUARANTINE) {
        p.offset = -1;
        if (wire_record_header_find(r, quarantine_header_name[QUARANTINE_TIME], &text) &&
            time_parse(text, &p.time_ms))
            p.kind = PLACE_ARRIVED;
    } else if (kind == TOPIC_RETRY || kind == TOPIC_DEAD_LETTERS) {
        p = (struct record_place){PLACE_COPIED, -1, -1, time_ms};
        if (!wire_record_header_find(r, ladder_header_name[LADDER_ORIGIN], &text) ||
            !slice_starts(text, origin))
            return p;
        text = slice_from(text, origin.n);
        if (slice_take(&text, "/"))
            p.partition = (int32_t)slice_take_int(&text, INT32_MAX);
        if (p.partition >= 0 && slice_take(&text, "/"))
            p.offset = slice_to_int(text, INT64_MAX);
    }
    return p;
}

/* ---- how likely each version is ---- */

enum side { SIDE_BEFORE, SIDE_LIKELY_BEFORE, SIDE_UNKNOWN, SIDE_LIKELY_AFTER, SIDE_AFTER };
enum rank { RANK_LIKELY, RANK_POSSIBLE, RANK_OLDER, RANK_NEWER, RANKS };

struct version_state {
    struct schema *schema; /* a reference, once `found` is set; NULL: unavailable */
    bool found;
    enum rank rank; /* for the record that is being read */
    int8_t *agrees; /* owned; by older version: 1, -1, or 0 if not compared yet */
};

/* Was the record written before or after the i-th version began? */
static enum side side_of(const struct schema_history *h, size_t i, const struct record_place *at)
{
    const struct schema_period *p = &h->period[i];
    bool is_earlier = at->time_ms < p->time_ms;
    enum side after =
        !is_earlier && at->time_ms < p->time_ms + TAKES_EFFECT_MS ? SIDE_LIKELY_AFTER : SIDE_AFTER;
    if (i == 0 || at->kind == PLACE_NOW)
        return SIDE_AFTER;
    if (at->offset >= 0 && p->starts_n) {
        struct schema_start s = (size_t)at->partition < p->starts_n ? p->start[at->partition]
                                                                    : (struct schema_start){0};
        if (at->offset < s.from)
            return SIDE_BEFORE;
        if (at->offset >= s.to)
            return is_earlier && at->time_ms >= p->time_ms - IN_FLIGHT_MS ? SIDE_UNKNOWN : after;
    }
    if (at->kind != PLACE_CREATED)
        return is_earlier ? SIDE_BEFORE : at->kind == PLACE_ARRIVED ? after : SIDE_UNKNOWN;
    if (at->time_ms < h->period[0].time_ms) /* it need not be the time of writing */
        return SIDE_UNKNOWN;
    if (is_earlier)
        return SIDE_LIKELY_BEFORE;
    return at->time_ms - CLOCK_AHEAD_MS > p->time_ms ? SIDE_AFTER : SIDE_LIKELY_AFTER;
}

static void rank_versions(struct versions *v, const struct record_place *at)
{
    enum side newer = SIDE_BEFORE; /* the highest among the newer versions */
    int32_t accepted = INT32_MAX;
    for (size_t i = v->history.n; i-- > 0;) {
        const struct schema_period *p = &v->history.period[i];
        enum side side = side_of(&v->history, i, at);
        if (newer == SIDE_AFTER) {
            v->state[i].rank = p->version >= accepted ? RANK_POSSIBLE : RANK_OLDER;
        } else if (side == SIDE_BEFORE) {
            v->state[i].rank = RANK_NEWER;
            newer = SIDE_BEFORE;
            for (size_t k = i + 1; k < v->history.n && v->state[k].rank != RANK_NEWER; k++)
                v->state[k].rank = RANK_NEWER;
        } else {
            v->state[i].rank =
                side >= SIDE_UNKNOWN && newer <= SIDE_UNKNOWN ? RANK_LIKELY : RANK_POSSIBLE;
            accepted = p->oldest_accepted;
            newer = side > newer ? side : newer;
        }
    }
}

/* ---- comparing versions ---- */

static const struct schema *version_schema(struct versions *v, size_t i)
{
    struct version_state *s = &v->state[i];
    if (i + 1 == v->history.n)
        return v->current;
    if (!s->found) {
        struct schema *whole = v->find(v->arg, v->history.period[i].schema_id);
        s->schema = whole ? schema_select_type(whole, v->type) : NULL;
        s->found = true;
    }
    return s->schema;
}

static bool keeps_meaning(const struct schema *newer, const struct schema *older)
{
    if (!newer || !older || schema_format_of(newer) != schema_format_of(older))
        return false;
    if (schema_format_of(newer) == SCHEMA_PROTOBUF)
        return schema_reads(newer, older, NULL) && schema_keeps_numbers(newer, older, NULL);
    return schema_format_of(newer) != SCHEMA_AVRO || schema_takes_shape(newer, older, SLICE_NULL);
}

/* Do bytes that fit both of these different versions mean the same in them, apart from Avro
 * branches that have changed places? */
static bool versions_agree(struct versions *v, size_t a, size_t b)
{
    size_t newer = a > b ? a : b, older = a > b ? b : a;
    struct version_state *s = &v->state[newer];
    if (!s->agrees)
        s->agrees = mem_zalloc(newer, sizeof *s->agrees);
    if (!s->agrees[older])
        s->agrees[older] =
            keeps_meaning(version_schema(v, newer), version_schema(v, older)) ? 1 : -1;
    return s->agrees[older] > 0;
}

/* Does `whole` have all scalars of `part`, in order? Protobuf skips the fields that it lacks. */
static bool has_all_values(struct versions *v, struct slice whole, struct slice part)
{
    struct json_doc *w = &v->doc[0], *p = &v->doc[1];
    if (json_parse(w, whole, &reading_limits, NULL) || json_parse(p, part, &reading_limits, NULL))
        return false;
    for (uint32_t i = 0, k = 0; i < p->n; i++) {
        if (p->node[i].is_name || p->node[i].type >= JSON_ARRAY)
            continue;
        while (k < w->n && (w->node[k].is_name || !slice_eq(json_raw(w, k), json_raw(p, i))))
            k++;
        if (k++ == w->n)
            return false;
    }
    return true;
}

/* ---- reading ---- */

struct attempt {
    struct versions *v;
    versions_print *print;
    struct unframed *arg;
    struct bytes *text;
    struct reading *out;
    size_t tried, writer;
};

static void try_rival(struct attempt *a, size_t i)
{
    struct versions *v = a->v;
    const struct schema *schema = version_schema(v, i);
    if (versions_agree(v, a->writer, i) ||
        (schema &&
         (!a->print(a->arg, schema, &v->other) ||
          json_texts_equal(bytes_slice(a->text), bytes_slice(&v->other), &reading_limits))))
        return;
    if (schema)
        a->out->also[a->out->also_n++] = schema;
    if (a->out->outcome != READING_CERTAIN)
        return;
    a->out->rival = v->history.period[i].version;
    a->out->outcome =
        v->state[i].rank == v->state[a->writer].rank ? READING_UNDECIDED : READING_LIKELY;
}

/* Returns false if no further version may be tried. */
static bool try_rank(struct attempt *a, enum rank rank)
{
    struct versions *v = a->v;
    for (size_t i = v->history.n; i-- > 0;) {
        if (v->state[i].rank != rank)
            continue;
        if (a->tried++ == VERSIONS_TRIED_MAX)
            return false;
        if (a->out->outcome != READING_FAILED) {
            try_rival(a, i);
        } else if (!version_schema(v, i)) {
            return false;
        } else if (a->print(a->arg, version_schema(v, i), a->text)) {
            a->writer = i;
            a->out->writer = version_schema(v, i);
            a->out->outcome = READING_CERTAIN;
            a->out->version = v->history.period[i].version;
        }
    }
    return rank == RANK_LIKELY || a->out->outcome == READING_FAILED;
}

/* Filters and consumers use the current names, so a field that was only renamed gets its new one.
 */
static void prefer_current(struct attempt *a)
{
    struct versions *v = a->v;
    size_t last = v->history.n - 1;
    if (a->writer == last || !versions_agree(v, last, a->writer) ||
        !schema_keeps_branches(v->current, version_schema(v, a->writer), a->arg->bytes) ||
        !a->print(a->arg, v->current, &v->other))
        return;
    struct slice now = bytes_slice(&v->other), then = bytes_slice(a->text);
    if (slice_eq(now, then))
        return;
    bool loses = schema_format_of(v->current) == SCHEMA_PROTOBUF && !has_all_values(v, now, then);
    a->out->also[a->out->also_n++] = loses ? v->current : version_schema(v, a->writer);
    if (loses)
        return;
    bytes_clear(a->text);
    bytes_add_slice(a->text, now);
}

void versions_read(struct versions *v, const struct record_place *place, versions_print *print,
                   struct unframed *arg, struct bytes *text, struct reading *out)
{
    struct attempt a = {.v = v, .print = print, .arg = arg, .text = text, .out = out};
    if (!v->state)
        v->state = mem_zalloc(v->history.n, sizeof *v->state);
    out->outcome = READING_FAILED;
    out->also_n = 0;
    rank_versions(v, place);
    for (enum rank rank = RANK_LIKELY; rank < RANKS && try_rank(&a, rank);)
        rank++;
    if (out->outcome != READING_FAILED)
        prefer_current(&a);
}

void versions_free(struct versions *v)
{
    for (size_t i = 0; v->state && i < v->history.n; i++) {
        schema_unref(v->state[i].schema);
        mem_free(v->state[i].agrees);
    }
    mem_free(v->state);
    bytes_free(&v->other);
    json_free(&v->doc[0]);
    json_free(&v->doc[1]);
    *v = (struct versions){0};
}
