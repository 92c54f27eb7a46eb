#include "catalogue/schemas/schema_history.h"

#include "catalogue/schemas/subject.h"

struct slice view_schema_starts(const struct view_topic *t)
{
    return leaf_of(t)->body->schema_starts;
}

/* Takes a number and the separator after it. Returns -1 if there is no number. */
static int64_t take_start_field(struct slice *text)
{
    int64_t number = slice_take_int(text, INT64_MAX);
    *text = slice_from(*text, text->n > 0);
    return number;
}

/* Finds the last line of this kind for a version, and returns the rest from its time on. */
static struct slice change_after(const struct view_topic *t, int kind, int32_t version)
{
    struct slice rest = view_schema_starts(t), found = SLICE_NULL;
    for (const uint8_t *end; (end = slice_find(rest, '\n')) != NULL;) {
        struct slice line = slice_of(rest.p, (size_t)(end - rest.p));
        rest = slice_from(rest, line.n + 1);
        int64_t its_kind = take_start_field(&line);
        if (its_kind == kind && take_start_field(&line) == version)
            found = line;
    }
    return found;
}

static void take_starts(struct schema_period *p, const struct view_topic *t, struct slice offsets,
                        struct arena *a)
{
    p->start = arena_zalloc(a, (size_t)t->partitions_n, sizeof *p->start);
    for (; offsets.n && p->starts_n < (size_t)t->partitions_n; p->starts_n++) {
        struct partition_history h = view_history(t, (int32_t)p->starts_n);
        int64_t offset = take_start_field(&offsets);
        struct schema_start s = {offset < 0 ? 0 : offset, offset < 0 ? INT64_MAX : offset};
        for (int32_t i = 0; i < h.n; i++)
            if (h.change[i].time_ms >= p->time_ms && h.change[i].offset != HISTORY_OFFSET_PENDING &&
                h.change[i].offset < s.from)
                s.from = h.change[i].offset;
        p->start[p->starts_n] = s;
    }
}

/* If value.accept became latest during the last period, a new period begins there, and all earlier
 * ones accept older versions. */
static void split_at_latest(struct schema_history *h, const struct view_topic *t, bool is_key,
                            const int32_t *oldest_read, struct arena *a)
{
    struct schema_period p = h->period[h->n - 1];
    struct slice line = change_after(t, SCHEMA_STARTS_LATEST + is_key, p.version);
    int64_t time_ms = line.n ? take_start_field(&line) : -1;
    if (time_ms < p.time_ms)
        return;
    for (size_t i = 0; i < h->n; i++)
        h->period[i].oldest_accepted = oldest_read[i];
    if (h->period[h->n - 1].oldest_accepted == p.oldest_accepted)
        return;
    p.time_ms = time_ms;
    p.starts_n = 0;
    take_starts(&p, t, line, a);
    h->period[h->n++] = p;
}

/* The versions of a deleted topic that is kept stay under its name, marked as deleted. */
static const struct view_version *last_version(const struct view *v, const struct view_topic *t,
                                               bool is_key)
{
    const struct view_subject *s =
        view_topic_subject(v, &(struct view_topic){.name = view_topic_name(t)}, is_key);
    if (!t->kept_until_ms)
        return view_contract_version(s);
    for (size_t i = s ? s->versions_n : 0; i-- > 0;)
        if (s->version[i].deleted && s->version[i].since && s->version[i].time_ms <= t->updated_ms)
            return &s->version[i];
    return NULL;
}

struct schema_history view_schema_history(const struct view *v, const struct view_topic *t,
                                          bool is_key, struct arena *a)
{
    const struct view_version *last = t->contract ? last_version(v, t, is_key) : NULL;
    const struct view_subject *s = last ? last->subject : NULL;
    struct schema_history h = {0};
    struct slice change = SLICE_NULL;
    bool needed = false;
    if (!s || !last || last == s->version)
        return h;
    h.period = arena_zalloc(a, 2 * s->versions_n, sizeof *h.period);
    int32_t *oldest_read = arena_zalloc(a, 2 * s->versions_n, sizeof *oldest_read);
    for (const struct view_version *x = s->version; x <= last; x++) {
        struct slice offsets = change, next = change_after(t, is_key, x->version);
        bool has_starts = offsets.n && take_start_field(&offsets) == x->time_ms;
        /* Other deleted versions are those of an earlier topic with this name. */
        bool is_own = t->kept_until_ms && x->time_ms >= t->created_ms;
        if (!x->since || (x->deleted && !is_own && !has_starts && !next.n))
            continue;
        oldest_read[h.n] = oldest_read[h.n + 1] = x->since;
        struct schema_period *p = &h.period[h.n++];
        *p = (struct schema_period){
            .version = x->version,
            .schema_id = x->schema->id,
            .oldest_accepted = t->contract->value.accept == ACCEPT_LATEST ? x->version : x->since,
            .time_ms = x->time_ms};
        if (has_starts)
            take_starts(p, t, offsets, a);
        split_at_latest(&h, t, is_key, oldest_read, a);
        needed |= schema_is_needed_to_decode(x->schema->format) ||
                  x->schema->format != last->schema->format;
        change = next;
    }
    return needed && h.n > 1 ? h : (struct schema_history){0};
}

struct schema *view_period_schema(const struct view *v, const struct view_topic *t, int32_t id)
{
    const struct view_schema *s = view_schema_by_id(v, SLICE_LIT(""), id);
    struct schema *compiled = NULL;
    if (s)
        (void)schema_leaf_compiled(v, (const struct leaf_schema *)s,
                                   contract_variant(t->contract, s), &compiled);
    return compiled;
}

/* ---- as JSON ---- */

static void write_period(struct json_writer *w, const struct schema_period *p)
{
    json_begin_object(w);
    json_member_int(w, "version", p->version);
    json_member_int(w, "schema_id", p->schema_id);
    json_member_int(w, "oldest_accepted", p->oldest_accepted);
    json_member_int(w, "time_ms", p->time_ms);
    json_name(w, "starts");
    json_begin_array(w);
    for (size_t i = 0; i < p->starts_n; i++) {
        json_begin_object(w);
        json_member_int(w, "from", p->start[i].from);
        if (p->start[i].to != INT64_MAX)
            json_member_int(w, "to", p->start[i].to);
        json_end_object(w);
    }
    json_end_array(w);
    json_end_object(w);
}

void schema_history_write(struct json_writer *w, const struct view *v, const struct view_topic *t)
{
    struct arena a = {0};
    struct schema_history of[] = {view_schema_history(v, t, false, &a),
                                  view_schema_history(v, t, true, &a)};
    if (of[0].n || of[1].n) {
        json_name(w, "schema_versions");
        json_begin_object(w);
        for (int is_key = 0; is_key < 2; is_key++) {
            json_name(w, is_key ? "key" : "value");
            json_begin_array(w);
            for (size_t i = 0; i < of[is_key].n; i++)
                write_period(w, &of[is_key].period[i]);
            json_end_array(w);
        }
        json_end_object(w);
    }
    arena_free(&a);
}

static int64_t member_or(const struct json_doc *d, uint32_t object, const char *name,
                         int64_t otherwise)
{
    uint32_t i = json_get(d, object, name);
    int64_t number;
    return i != JSON_NONE && json_int64(d, i, &number) ? number : otherwise;
}

static struct schema_period read_period(const struct json_doc *d, uint32_t node, struct arena *a)
{
    struct schema_period p = {.version = (int32_t)member_or(d, node, "version", 0),
                              .schema_id = (int32_t)member_or(d, node, "schema_id", 0),
                              .oldest_accepted = (int32_t)member_or(d, node, "oldest_accepted", 0),
                              .time_ms = member_or(d, node, "time_ms", 0)};
    uint32_t list = json_get(d, node, "starts");
    if (json_type(d, list) != JSON_ARRAY)
        return p;
    p.start = arena_zalloc(a, d->node[list].count + 1, sizeof *p.start);
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i))
        p.start[p.starts_n++] =
            (struct schema_start){member_or(d, i, "from", 0), member_or(d, i, "to", INT64_MAX)};
    return p;
}

struct schema_history schema_history_read(const struct json_doc *topic, bool is_key,
                                          struct arena *a)
{
    struct schema_history h = {0};
    uint32_t list =
        json_get(topic, json_get(topic, 0, "schema_versions"), is_key ? "key" : "value");
    if (json_type(topic, list) != JSON_ARRAY)
        return h;
    h.period = arena_zalloc(a, topic->node[list].count + 1, sizeof *h.period);
    for (uint32_t i = json_first(topic, list); i != JSON_NONE; i = json_sibling(topic, list, i))
        h.period[h.n++] = read_period(topic, i, a);
    return h;
}
