#include "finished.h"

#include "base/codec.h"
#include "catalogue/erasure/erasure_progress.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum { MS_PER_PERSON = 432000 }; /* 200 a day */

void finished_add_topics(struct world *w, struct shape s)
{
    struct bytes text = {0};
    bytes_add_str(&text, "[" TEAM("t"));
    for (int i = 0; i < s.topics; i++)
        bytes_printf(&text,
                     "," JSON_TOPIC("t%d", "{}",
                                    ",\"replicas\":1,\"partitions\":%d,\"index\":[\"/id\"],"
                                    "\"personal\":{\"mode\":\"label\",\"subject\":\"/id\"}"),
                     i, s.partitions);
    bytes_add_u8(&text, ']');
    world_must(w, bytes_cstr(&text), true);
    bytes_free(&text);
}

const struct view_topic *finished_topic(const struct view *v, int topic)
{
    char name[16];
    (void)snprintf(name, sizeof name, "t%d", topic);
    return view_topic_by_name(v, slice_str(name));
}

static uint64_t mix(int64_t person, uint64_t seed)
{
    return hash_bytes(slice_of(&person, sizeof person), seed);
}

struct finished_place finished_place(struct shape s, int64_t person, int i)
{
    int at = (int)((mix(person, 1) + (uint64_t)i) % (uint64_t)(s.topics * s.partitions));
    int64_t first = 2 * (int64_t)(mix(person, 2) % (OFFSETS_PER_PERSON / 4));
    return (struct finished_place){at / s.partitions, at % s.partitions,
                                   person * OFFSETS_PER_PERSON + first + (int64_t)2 * i};
}

static void add_record(struct erasure_partition *p, struct shape s, int64_t person, int64_t offset,
                       struct arena *a)
{
    int64_t time_ms = person * MS_PER_PERSON + (int64_t)(mix(offset, 3) % MS_PER_PERSON);
    if (!p->range)
        p->range = arena_zalloc(a, (size_t)s.records, sizeof *p->range);
    ((struct erased_range *)p->range)[p->range_n++] =
        (struct erased_range){.first = offset,
                              .last = offset,
                              .min_timestamp = time_ms,
                              .max_timestamp = time_ms,
                              .history = 77,
                              .salt = 99,
                              .digest = mix(offset, 4) | 1};
    p->records++;
}

struct erasure_step finished_step(const struct view *v, struct shape s, int64_t person,
                                  struct arena *a)
{
    struct erasure_topic *topic = arena_zalloc(a, (size_t)s.topics, sizeof *topic);
    struct erasure_partition *all =
        arena_zalloc(a, (size_t)s.topics * (size_t)s.partitions, sizeof *all);
    int64_t start = s.kept && person > s.kept ? (person - s.kept) * OFFSETS_PER_PERSON : 0;
    for (int i = 0; i < s.topics; i++) {
        const struct view_topic *t = finished_topic(v, i);
        struct erasure_partition *p = all + (size_t)i * (size_t)s.partitions;
        topic[i] = (struct erasure_topic){.id = t->id,
                                          .origin = t->origin,
                                          .created_ms = t->created_ms,
                                          .name = t->name,
                                          .subject = SLICE_LIT("/id"),
                                          .partition = p,
                                          .partitions_n = (size_t)s.partitions};
        for (int k = 0; k < s.partitions; k++)
            p[k] = (struct erasure_partition){
                .partition = k,
                .end = (person + 1) * OFFSETS_PER_PERSON +
                       (int64_t)(mix(person, (uint64_t)(p + k - all)) % 100),
                .start = {.term = v->site.status.term,
                          .leader_epoch = t->partition[k].leader_epoch,
                          .offset = start}};
    }
    for (int i = 0; i < s.records; i++) {
        const struct finished_place at = finished_place(s, person, i);
        add_record(&all[at.topic * s.partitions + at.partition], s, person, at.offset, a);
    }
    return (struct erasure_step){
        .time_ms = person * MS_PER_PERSON, .topic = topic, .topics_n = (size_t)s.topics};
}

void finished_digest(int64_t person, uint8_t out[32])
{
    for (size_t i = 0; i < 4; i++)
        be64_put(out + 8 * i, mix(person, 10 + i));
}

struct request *finished_request(struct world *w, struct shape s, int64_t person)
{
    struct request *r = accepting(world_request(w, REQUEST_ERASE));
    const struct erasure_step step = finished_step(cat_view(w->a), s, person, &r->arena);
    r->erasure = (struct request_erasure){
        .reference = slice_str(arena_printf(&r->arena, "DSR-%lld", (long long)person)),
        .has_digest = true,
        .all_topics = true,
        .topic = step.topic,
        .topics_n = step.topics_n};
    finished_digest(person, r->erasure.digest);
    return r;
}

static void confirm_all(struct world *w)
{
    for (size_t i = 0; i < cat_view(w->a)->nodes_n; i++)
        for (enum erasure_part part = ERASURE_LOGS; part < ERASURE_PARTS; part++)
            sites_try(w, erasure_confirmation(w, cat_view(w->a)->node[i].id, part));
    struct request *r = world_request(w, REQUEST_ERASURE_CONFIRM);
    r->erasure = (struct request_erasure){.node_id = ERASURE_STANDBY,
                                          .sequence = view_erasure_sequence(cat_view(w->a))};
    sites_try(w, r);
}

void finished_complete(struct world *w)
{
    if (view_pending_erasure(cat_view(w->a), 0))
        confirm_all(w);
    for (const struct view_erasure *e; (e = view_pending_erasure(cat_view(w->a), 0));) {
        struct request *r = world_request(w, REQUEST_ERASURE_EXTEND);
        r->erasure = (struct request_erasure){.id = e->id, .sequence = e->sequence};
        sites_try(w, r);
        cluster_do(w, world_request(w, REQUEST_ERASURE_FINISH), true);
    }
    while (view_erasures_need_archiving(cat_view(w->a)))
        cluster_do(w, world_request(w, REQUEST_ERASURE_FINISH), true);
}

bool finished_is_erased(const struct view *v, struct finished_place at)
{
    return erasures_overlap(view_erased(finished_topic(v, at.topic), at.partition), at.offset,
                            at.offset, 0);
}

size_t finished_import(struct world *w, struct slice text)
{
    struct erasure_list *list = erasure_list_new();
    struct erasure_cursor at = {0};
    struct bytes piece = {0};
    size_t changed = 0;
    assert_int_equal(erasure_list_read(list, text, NULL), 0);
    for (; erasure_list_write_piece(list, &at, &piece); bytes_clear(&piece)) {
        struct request *r = world_request(w, REQUEST_ERASURE_IMPORT);
        r->erasure.list = bytes_slice(&piece);
        struct result out = world_do(w, r);
        assert_string_equal(out.reason, "");
        changed += out.changed;
        result_free(&out);
        while (view_erasures_need_archiving(cat_view(w->a)))
            cluster_do(w, world_request(w, REQUEST_ERASURE_FINISH), true);
    }
    bytes_free(&piece);
    erasure_list_free(list);
    return changed;
}
