#include "catalogue/erasure/erasure_list.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erased_identity.h"
#include "catalogue/erasure/erasure_members.h"
#include "catalogue/erasure/erasure_report.h"
#include "catalogue/erasure/erasure_view.h"

/* Release 0.4.0 would miss records of erasures with kinds or several IDs, and of summaries. It
 * rejects the format that a list with those has. */
enum { LIST_FORMAT = 1, LIST_FORMAT_KINDS = 2 };
enum { RANGE_NUMBERS = 5, TEXT_MAX_BYTES = 4096 };

struct listed {
    struct view_erasure e;
    struct erasure_step *step;
    size_t steps_n, steps_cap;
    struct arena merged; /* the union of the steps, which `e` borrows; each merge replaces it */
};

struct erasure_list {
    struct arena arena;
    struct listed **item;
    size_t n, cap;
    bool needs_kinds;
    struct map known; /* an erasure's key, or that and the hash of a step -> struct listed */
};

static void listed_free(struct listed *x)
{
    mem_free(x->step);
    arena_free(&x->merged);
}

struct erasure_list *erasure_list_new(void)
{
    struct erasure_list *l = MEM_NEW(struct erasure_list);
    arena_init(&l->arena, 0);
    map_init(&l->known, 0);
    return l;
}

void erasure_list_free(struct erasure_list *l)
{
    if (!l)
        return;
    for (size_t i = 0; i < l->n; i++)
        listed_free(l->item[i]);
    mem_free((void *)l->item);
    map_free(&l->known);
    arena_free(&l->arena);
    mem_free(l);
}

/* --- adding --- */

static struct listed *add_head(struct erasure_list *l, const struct view_erasure *e)
{
    struct listed *x = map_get(&l->known, slice_of(e->key, sizeof e->key));
    if (x)
        return x;
    x = arena_zalloc(&l->arena, 1, sizeof *x);
    x->e = *e;
    arena_init(&x->merged, 0);
    struct slice *text[] = {&x->e.reference,    &x->e.requester,     &x->e.approver,
                            &x->e.more_digests, &x->e.kind,          &x->e.spared,
                            &x->e.members.keys, &x->e.members.index, &x->e.members.receipts};
    for (size_t i = 0; i < sizeof text / sizeof text[0]; i++)
        *text[i] = arena_copy(&l->arena, *text[i]);
    l->needs_kinds |= erasure_needs_kinds(e);
    erasure_take_steps(&x->e, &(struct erasure_step){0}, 0);
    map_put(&l->known, slice_of(e->key, sizeof e->key), x);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    MEM_ROOM(l->item, l->n, l->cap, 16);
    l->item[l->n++] = x;
    return x;
}

static void merge_steps(struct listed *x)
{
    if ((size_t)x->e.steps == x->steps_n)
        return;
    arena_free(&x->merged);
    const struct erasure_step merged =
        x->steps_n == 1 ? x->step[0] : erasure_steps_merge(x->step, x->steps_n, &x->merged);
    erasure_take_steps(&x->e, &merged, x->steps_n);
}

static void add_step(struct erasure_list *l, const struct view_erasure *e, struct erasure_step step)
{
    struct listed *x = add_head(l, e);
    uint8_t key[ERASURE_KEY_BYTES + ERASURE_HASH_BYTES];
    if (erasure_is_summary(e) && x->steps_n > 0) { /* its step is shortened as records expire */
        merge_steps(x);
        if (erasure_includes(&x->e, step.topic, step.topics_n))
            return;
    }
    step.sequence = 0;
    step = erasure_steps_merge(&step, 1, &l->arena);
    memcpy(key, e->key, ERASURE_KEY_BYTES);
    erasure_step_hash(&step, key + ERASURE_KEY_BYTES);
    if (map_put(&l->known, slice_of(key, sizeof key), x)) {
        x->e.done_ms = max_i64(x->e.done_ms, e->done_ms >= x->e.updated_ms ? e->done_ms : 0);
        return;
    }
    MEM_ROOM(x->step, x->steps_n, x->steps_cap, 1);
    x->step[x->steps_n++] = step;
    x->e.done_ms = e->done_ms;
}

static void add_stored(struct erasure_list *l, const struct view_erasure *e, size_t from, size_t to)
{
    struct arena a;
    arena_init(&a, 0);
    for (size_t i = from; i < to; i++) {
        add_step(l, e, erasure_step_at(e, i, &a));
        arena_reset(&a);
    }
    if (from < to)
        merge_steps(add_head(l, e));
    arena_free(&a);
}

void erasure_list_extend(struct erasure_list *l, const struct view_erasure *e,
                         const struct erasure_step *step)
{
    add_step(l, e, *step);
    merge_steps(add_head(l, e));
}

void erasure_list_add_step(struct erasure_list *l, const struct view_erasure *e, size_t step)
{
    add_stored(l, e, step, step + 1);
}

static void forget_listed(struct erasure_list *l, struct listed *x)
{
    uint8_t key[ERASURE_KEY_BYTES + ERASURE_HASH_BYTES];
    memcpy(key, x->e.key, ERASURE_KEY_BYTES);
    map_remove(&l->known, slice_of(key, ERASURE_KEY_BYTES));
    for (size_t i = 0; i < x->steps_n; i++) {
        erasure_step_hash(&x->step[i], key + ERASURE_KEY_BYTES);
        map_remove(&l->known, slice_of(key, sizeof key));
    }
    listed_free(x);
}

/* Otherwise the list in a backup's location would keep every erasure in full. */
static void drop_superseded(struct erasure_list *l)
{
    const struct view_erasure **summary =
        (const struct view_erasure **)mem_zalloc(l->n + 1, sizeof(void *));
    size_t summaries = 0, kept = 0;
    for (size_t i = 0; i < l->n; i++)
        if (erasure_is_summary(&l->item[i]->e))
            summary[summaries++] = &l->item[i]->e;
    for (size_t i = 0; i < l->n; i++) {
        size_t k = 0;
        while (k < summaries && !erasure_supersedes(summary[k], &l->item[i]->e))
            k++;
        if (k < summaries)
            forget_listed(l, l->item[i]);
        else
            l->item[kept++] = l->item[i];
    }
    l->n = kept;
    mem_free((void *)summary);
}

/* --- reading. The first error sticks. --- */

struct reading {
    struct json_doc d;
    struct arena arena;  /* of one erasure */
    const char *invalid; /* the name of a member */
};

static void require(struct reading *r, bool holds, const char *name)
{
    if (!holds && !r->invalid)
        r->invalid = name;
}

static uint32_t member(const struct reading *r, uint32_t object, const char *name)
{
    return json_type(&r->d, object) == JSON_OBJECT ? json_get(&r->d, object, name) : JSON_NONE;
}

static int64_t read_int(struct reading *r, uint32_t object, const char *name)
{
    uint32_t i = member(r, object, name);
    int64_t value = 0;
    require(r, i != JSON_NONE && json_int64(&r->d, i, &value), name);
    return value;
}

static int32_t read_partition_number(struct reading *r, uint32_t object)
{
    if (json_type(&r->d, member(r, object, "partition")) == JSON_NULL)
        return -1;
    int64_t value = read_int(r, object, "partition");
    require(r, value >= 0 && value <= INT32_MAX, "partition");
    return r->invalid ? 0 : (int32_t)value;
}

/* An optional string of any length. */
static struct slice read_long_text(struct reading *r, uint32_t i, const char *name)
{
    enum json_type type = json_type(&r->d, i);
    require(r, type == JSON_STRING || type == JSON_NULL, name);
    return type == JSON_STRING ? json_string(&r->d, i, &r->arena) : SLICE_NULL;
}

static struct slice read_text(struct reading *r, uint32_t object, const char *name)
{
    struct slice text = read_long_text(r, member(r, object, name), name);
    require(r, text.n <= TEXT_MAX_BYTES, name);
    return text;
}

static void read_hex(struct reading *r, uint32_t object, const char *name, uint8_t *out, size_t n)
{
    size_t got = 0;
    require(r, hex_get(read_text(r, object, name), out, n, &got) && got == n, name);
}

/* Returns its first item, or JSON_NONE. The others follow by json_node.next. */
static uint32_t read_array(struct reading *r, uint32_t object, const char *name, size_t *n)
{
    uint32_t i = member(r, object, name);
    require(r, json_type(&r->d, i) == JSON_ARRAY, name);
    *n = r->invalid ? 0 : r->d.node[i].count;
    return *n ? json_first(&r->d, i) : JSON_NONE;
}

static struct erased_range read_range(struct reading *r, uint32_t array)
{
    int64_t v[RANGE_NUMBERS] = {0};
    require(r, json_type(&r->d, array) == JSON_ARRAY && r->d.node[array].count == RANGE_NUMBERS,
            "ranges");
    for (uint32_t i = 0; i < RANGE_NUMBERS && !r->invalid; i++)
        require(r, json_int64(&r->d, array + 1 + i, &v[i]), "ranges");
    require(r, v[2] >= ERASED_EPOCH_UNKNOWN && v[2] <= INT32_MAX, "ranges");
    return (struct erased_range){.first = v[0],
                                 .last = v[1],
                                 .leader_epoch = (int32_t)v[2],
                                 .min_timestamp = v[3],
                                 .max_timestamp = v[4]};
}

static struct erasure_start read_start(struct reading *r, uint32_t object)
{
    if (object == JSON_NONE)
        return (struct erasure_start){0};
    struct erasure_start start = {.term = read_int(r, object, "term")};
    int64_t epoch = read_int(r, object, "leader_epoch");
    require(r, epoch >= 0 && epoch <= INT32_MAX, "leader_epoch");
    start.leader_epoch = (int32_t)epoch;
    start.offset = read_int(r, object, "offset");
    return start;
}

static struct erasure_partition read_partition(struct reading *r, uint32_t object)
{
    struct erasure_partition p = {0};
    p.partition = read_partition_number(r, object);
    p.start = read_start(r, member(r, object, "start"));
    p.end = read_int(r, object, "end");
    p.records = read_int(r, object, "records");
    uint32_t at = read_array(r, object, "ranges", &p.range_n);
    struct erased_range *range = arena_zalloc(&r->arena, p.range_n + 1, sizeof *range);
    for (size_t i = 0; i < p.range_n; i++, at = r->d.node[at].next)
        range[i] = read_range(r, at);
    require(r,
            erased_identities_read(&r->d, member(r, object, ERASED_IDENTITIES), range, p.range_n),
            ERASED_IDENTITIES);
    p.range = range;
    return p;
}

static struct erasure_topic read_topic(struct reading *r, uint32_t object)
{
    struct erasure_topic t = {.name = read_text(r, object, "name")};
    t.subject = read_long_text(r, member(r, object, "subject"), "subject");
    read_hex(r, object, "id", t.id.bytes, sizeof t.id.bytes);
    read_hex(r, object, "origin", t.origin.bytes, sizeof t.origin.bytes);
    t.created_ms = read_int(r, object, "created_ms");
    uint32_t at = read_array(r, object, "partitions", &t.partitions_n);
    struct erasure_partition *p = arena_zalloc(&r->arena, t.partitions_n + 1, sizeof *p);
    for (size_t i = 0; i < t.partitions_n; i++, at = r->d.node[at].next)
        p[i] = read_partition(r, at);
    t.partition = p;
    return t;
}

static struct erasure_step read_step(struct reading *r, uint32_t object)
{
    struct erasure_step s = {.time_ms = read_int(r, object, "time_ms")};
    uint32_t at = read_array(r, object, "topics", &s.topics_n);
    struct erasure_topic *topic = arena_zalloc(&r->arena, s.topics_n + 1, sizeof *topic);
    for (size_t i = 0; i < s.topics_n; i++, at = r->d.node[at].next)
        topic[i] = read_topic(r, at);
    at = read_array(r, object, "not_covered", &s.gaps_n);
    struct erasure_gap *gap = arena_zalloc(&r->arena, s.gaps_n + 1, sizeof *gap);
    for (size_t i = 0; i < s.gaps_n; i++, at = r->d.node[at].next) {
        gap[i].topic = read_text(r, at, "topic");
        gap[i].partition = read_partition_number(r, at);
        gap[i].reason = read_text(r, at, "reason");
        gap[i].records = read_int(r, at, "records");
    }
    s.topic = topic;
    s.gap = gap;
    require(r, r->invalid || !erasure_step_problem(&s), "steps");
    return s;
}

static struct slice read_base64(struct reading *r, uint32_t i, const char *name)
{
    struct slice text = read_long_text(r, i, name);
    uint8_t *data = arena_alloc(&r->arena, text.n + 1);
    size_t n = 0;
    require(r, text.n == 0 || base64url_get(text, data, text.n, &n), name);
    return n > 0 && !r->invalid ? slice_of(data, n) : SLICE_NULL;
}

static void read_subjects(struct reading *r, uint32_t object, struct view_erasure *e)
{
    e->kind = read_text(r, object, "kind");
    e->spared = read_long_text(r, member(r, object, "spared"), "spared");
    e->more_digests = read_base64(r, member(r, object, "more_digests"), "more_digests");
    if (member(r, object, "subjects") != JSON_NONE)
        e->people = read_int(r, object, "subjects");
    require(r, r->invalid || erasure_head_is_valid(e), "kind");
}

static void read_summary(struct erasure_list *l, struct reading *r, uint32_t string)
{
    struct erasure_pack pack;
    struct erasure_head head;
    struct erasure_step step;
    require(r,
            erasure_pack_read(read_base64(r, string, "summary"), &r->arena, &pack) && pack.n == 1 &&
                packed_erasure_head(pack.item, &head) && erasure_is_summary(&head.e),
            "summary");
    for (size_t i = 0; !r->invalid && i < pack.item->steps_n; i++) {
        head.e.done_ms = head.done_steps >= (int64_t)pack.item->steps_n ? head.e.done_ms : 0;
        require(r, packed_step_read(pack.item->step[i], &r->arena, &step), "summary");
        if (!r->invalid)
            add_step(l, &head.e, step);
    }
}

static void read_erasure(struct erasure_list *l, struct reading *r, uint32_t object)
{
    struct view_erasure e = {.id = read_int(r, object, "id")};
    size_t steps;
    require(r, e.id > 0 && e.id <= ERASURE_ID_MAX, "id");
    read_hex(r, object, "key", e.key, sizeof e.key);
    e.reference = read_text(r, object, "reference");
    require(r, erasure_reference_is_valid(e.reference), "reference");
    e.requester = read_text(r, object, "requester");
    e.approver = read_text(r, object, "approver");
    e.created_ms = read_int(r, object, "created_ms");
    e.done_ms = read_int(r, object, "done_ms");
    e.all_topics = json_type(&r->d, member(r, object, "all_topics")) == JSON_TRUE;
    e.has_digest = json_type(&r->d, member(r, object, "digest")) != JSON_NULL;
    if (e.has_digest) {
        read_hex(r, object, "salt", e.salt, sizeof e.salt);
        read_hex(r, object, "digest", e.digest, sizeof e.digest);
    }
    read_subjects(r, object, &e);
    uint32_t at = read_array(r, object, "steps", &steps);
    require(r, steps > 0, "steps");
    for (size_t i = 0; i < steps && !r->invalid; i++, at = r->d.node[at].next) {
        const struct erasure_step step = read_step(r, at);
        if (!r->invalid)
            add_step(l, &e, step);
    }
}

static int read_list(struct erasure_list *l, struct reading *r, struct err *err)
{
    size_t n;
    int64_t format = read_int(r, 0, "format");
    if (format > LIST_FORMAT_KINDS)
        return err_set(err, ERR_UNSUPPORTED, "the list of erasures is from a newer release");
    require(r, format >= LIST_FORMAT, "format");
    uint32_t at = read_array(r, 0, "erasures", &n);
    if (r->invalid)
        return err_set(err, ERR_INVALID,
                       "this is not a list of erasures: \"%s\" is missing or invalid", r->invalid);
    for (size_t i = 0; i < n; i++, at = r->d.node[at].next) {
        if (member(r, at, "summary") != JSON_NONE)
            read_summary(l, r, member(r, at, "summary"));
        else
            read_erasure(l, r, at);
        if (r->invalid)
            return err_set(err, ERR_INVALID,
                           "item %zu of the list of erasures has a missing or invalid \"%s\"", i,
                           r->invalid);
        arena_reset(&r->arena);
    }
    for (size_t i = 0; i < l->n; i++)
        merge_steps(l->item[i]);
    drop_superseded(l);
    return 0;
}

int erasure_list_read(struct erasure_list *l, struct slice text, struct err *err)
{
    struct reading r = {0};
    arena_init(&r.arena, 0);
    int rc = json_parse(&r.d, text, NULL, NULL) == 0
                 ? read_list(l, &r, err)
                 : err_set(err, ERR_INVALID, "the list of erasures is not JSON: %s at byte %u",
                           r.d.error, r.d.error_offset);
    json_free(&r.d);
    arena_free(&r.arena);
    return rc;
}

/* --- writing --- */

static void put_hex(struct json_writer *w, const char *name, const uint8_t *data, size_t n)
{
    struct bytes text = {0};
    hex_add(&text, slice_of(data, n));
    json_member_text(w, name, bytes_slice(&text));
    bytes_free(&text);
}

/* The digits need no escaping. */
static void put_base64(struct json_writer *w, const char *name, struct slice data)
{
    struct bytes text = {0};
    bytes_add_u8(&text, '"');
    base64url_add(&text, data);
    bytes_add_u8(&text, '"');
    json_name(w, name);
    json_put_raw(w, bytes_slice(&text));
    bytes_free(&text);
}

static void put_partition(struct json_writer *w, const struct erasure_partition *p)
{
    json_begin_object(w);
    json_member_int(w, "partition", p->partition);
    if (p->start.term || p->start.leader_epoch || p->start.offset) {
        json_name(w, "start");
        json_begin_object(w);
        json_member_int(w, "term", p->start.term);
        json_member_int(w, "leader_epoch", p->start.leader_epoch);
        json_member_int(w, "offset", p->start.offset);
        json_end_object(w);
    }
    json_member_int(w, "end", p->end);
    json_member_int(w, "records", p->records);
    json_name(w, "ranges");
    json_begin_array(w);
    for (size_t i = 0; i < p->range_n; i++) {
        const struct erased_range *r = &p->range[i];
        const int64_t v[RANGE_NUMBERS] = {r->first, r->last, r->leader_epoch, r->min_timestamp,
                                          r->max_timestamp};
        json_begin_array(w);
        for (size_t k = 0; k < RANGE_NUMBERS; k++)
            json_put_int(w, v[k]);
        json_end_array(w);
    }
    json_end_array(w);
    erased_identities_put(w, p->range, p->range_n);
    json_end_object(w);
}

static void put_step(struct json_writer *w, const struct erasure_step *s)
{
    json_begin_object(w);
    json_member_int(w, "time_ms", s->time_ms);
    json_name(w, "topics");
    json_begin_array(w);
    for (size_t i = 0; i < s->topics_n; i++) {
        const struct erasure_topic *t = &s->topic[i];
        json_begin_object(w);
        json_member_text(w, "name", t->name);
        json_member_text(w, "subject", t->subject);
        put_hex(w, "id", t->id.bytes, sizeof t->id.bytes);
        put_hex(w, "origin", t->origin.bytes, sizeof t->origin.bytes);
        json_member_int(w, "created_ms", t->created_ms);
        json_name(w, "partitions");
        json_begin_array(w);
        for (size_t k = 0; k < t->partitions_n; k++)
            put_partition(w, &t->partition[k]);
        json_end_array(w);
        json_end_object(w);
    }
    json_end_array(w);
    erasure_put_gaps(w, s->gap, s->gaps_n);
    json_end_object(w);
}

static void put_head(struct json_writer *w, const struct view_erasure *e)
{
    json_member_int(w, "id", e->id);
    put_hex(w, "key", e->key, sizeof e->key);
    json_member_text(w, "reference", e->reference);
    json_member_text(w, "requester", e->requester);
    json_member_text(w, "approver", e->approver);
    json_member_int(w, "created_ms", e->created_ms);
    json_member_int(w, "done_ms", e->done_ms);
    json_member_bool(w, "all_topics", e->all_topics);
    put_hex(w, "salt", e->salt, e->has_digest ? sizeof e->salt : 0);
    put_hex(w, "digest", e->digest, e->has_digest ? sizeof e->digest : 0);
    if (e->kind.n > 0)
        json_member_text(w, "kind", e->kind);
    if (e->spared.n > 0)
        json_member_text(w, "spared", e->spared);
    if (e->people > 0)
        json_member_int(w, "subjects", e->people);
    if (e->more_digests.n > 0)
        put_base64(w, "more_digests", e->more_digests);
}

static void put_packed_summary(struct json_writer *w, struct packed_erasure packed)
{
    struct arena a;
    arena_init(&a, 0);
    struct packed_step *step = arena_zalloc(&a, packed.steps_n + 1, sizeof *step);
    for (size_t i = 0; i < packed.steps_n; i++)
        step[i].content = packed.step[i].content; /* sequences are local */
    packed.step = step;
    json_begin_object(w);
    json_member_int(w, "id", packed.id);
    /* Every item has these members, although the summary includes them. */
    struct erasure_head head = {0};
    (void)packed_erasure_head(&packed, &head);
    put_hex(w, "key", packed.key, sizeof packed.key);
    json_member_int(w, "created_ms", head.e.created_ms);
    json_member_int(w, "done_ms", head.e.done_ms);
    json_name(w, "steps");
    json_begin_array(w);
    json_end_array(w);
    put_base64(w, "summary", erasure_pack_write((struct erasure_pack){&packed, 1}, false, &a));
    json_end_object(w);
    arena_free(&a);
}

static void put_summary(struct json_writer *w, const struct listed *x)
{
    struct arena a;
    const struct erasure_head head = erasure_head_of(&x->e);
    arena_init(&a, 0);
    put_packed_summary(w, packed_erasure_of(&head, x->step, x->steps_n, &a));
    arena_free(&a);
}

static void begin_list(struct json_writer *w, bool needs_kinds, struct bytes *out)
{
    json_writer_init(w, out);
    json_begin_object(w);
    json_member_int(w, "format", needs_kinds ? LIST_FORMAT_KINDS : LIST_FORMAT);
    json_name(w, "erasures");
    json_begin_array(w);
}

static void end_list(struct json_writer *w)
{
    json_end_array(w);
    json_end_object(w);
}

/* Stops after the step or summary with which the output reaches end_bytes. */
static void put_items(struct json_writer *w, const struct erasure_list *l,
                      struct erasure_cursor *at, size_t end_bytes)
{
    while (at->erasure < l->n && w->out->n < end_bytes) {
        const struct listed *x = l->item[at->erasure];
        if (erasure_is_summary(&x->e)) {
            put_summary(w, x);
            at->erasure++;
            continue;
        }
        json_begin_object(w);
        put_head(w, &x->e);
        json_name(w, "steps");
        json_begin_array(w);
        do
            put_step(w, &x->step[at->step++]);
        while (at->step < x->steps_n && w->out->n < end_bytes);
        json_end_array(w);
        json_end_object(w);
        if (at->step == x->steps_n)
            *at = (struct erasure_cursor){.erasure = at->erasure + 1};
    }
}

void erasure_list_write(const struct erasure_list *l, struct bytes *out)
{
    struct json_writer w;
    begin_list(&w, l->needs_kinds, out);
    put_items(&w, l, &(struct erasure_cursor){0}, SIZE_MAX);
    end_list(&w);
}

bool erasure_list_write_piece(const struct erasure_list *l, struct erasure_cursor *at,
                              struct bytes *out)
{
    struct json_writer w;
    size_t end_bytes = out->n + ERASURE_PIECE_BYTES;
    if (at->erasure >= l->n)
        return false;
    begin_list(&w, l->needs_kinds, out);
    put_items(&w, l, at, end_bytes);
    end_list(&w);
    return true;
}

/* Summaries are written as they are stored, which saves decoding them. */
static struct erasure_list *list_without_summaries(const struct view *v)
{
    struct erasure_list *l = erasure_list_new();
    for (size_t i = 0; i < view_erasures_n(v); i++)
        if (!erasure_is_summary(view_erasure_at(v, i)))
            add_stored(l, view_erasure_at(v, i), 0, (size_t)view_erasure_at(v, i)->steps);
    return l;
}

void view_erasures_write(const struct view *v, struct bytes *out)
{
    struct erasure_list *l = list_without_summaries(v);
    struct json_writer w;
    begin_list(&w, view_erasure_totals(v).later_n > 0, out);
    for (size_t i = 0; view_erasure_summary(v, i); i++)
        put_packed_summary(&w, erasure_as_packed(view_erasure_summary(v, i)));
    put_items(&w, l, &(struct erasure_cursor){0}, SIZE_MAX);
    end_list(&w);
    erasure_list_free(l);
}

void view_erasures_write_pieces(const struct view *v, struct bytes *out)
{
    struct erasure_list *l = list_without_summaries(v);
    struct erasure_cursor at = {0};
    struct json_writer w;
    bytes_add_u8(out, '[');
    for (size_t i = 0; view_erasure_summary(v, i); i++) {
        begin_list(&w, true, out);
        put_packed_summary(&w, erasure_as_packed(view_erasure_summary(v, i)));
        end_list(&w);
        bytes_add_u8(out, ',');
    }
    while (erasure_list_write_piece(l, &at, out))
        bytes_add_u8(out, ',');
    out->n -= out->p[out->n - 1] == ',';
    bytes_add_u8(out, ']');
    erasure_list_free(l);
}

/* --- looking up --- */

size_t erasure_list_n(const struct erasure_list *l)
{
    return l->n;
}

const struct view_erasure *erasure_list_at(const struct erasure_list *l, size_t i)
{
    ASSERT(i < l->n);
    return &l->item[i]->e;
}

const struct erasure_step *erasure_list_step(const struct erasure_list *l, size_t i, size_t step)
{
    ASSERT(i < l->n && step < l->item[i]->steps_n);
    return &l->item[i]->step[step];
}

static bool is_same_id(const struct topic_id *a, const struct topic_id *b)
{
    static const struct topic_id unknown;
    return memcmp(a, b, sizeof *a) == 0 && memcmp(a, &unknown, sizeof *a) != 0;
}

bool erasure_topics_are_related(const struct erasure_topic *a, const struct erasure_topic *b)
{
    return is_same_id(&a->id, &b->id) || is_same_id(&a->origin, &b->origin) ||
           is_same_id(&a->id, &b->origin) || is_same_id(&a->origin, &b->id) ||
           (a->created_ms != 0 && a->created_ms == b->created_ms && slice_eq(a->name, b->name));
}
