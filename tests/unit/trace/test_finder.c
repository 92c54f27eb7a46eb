/* The complete search against a full scan of the log. It takes the smallest steps, and between them
 * the log grows, is compacted and indexed, and index files are lost. */
#include "clean_model.h"

#include "base/mem.h"
#include "base/random.h"
#include "decide/decide.h"
#include "trace/finder.h"

#include <stdio.h>

enum { PERSONS = 6, KEYS = 40, SEEDS = 12, STEPS_MAX = 100000, UNREADABLE = PERSONS, NOBODY };

struct finder_play {
    struct model *m;
    struct catalogue *catalogue;
    const struct view *view;
    const struct view_topic *topic;
    struct index *index;
    struct disk *disk;
    struct arena arena;
    struct plog_segments log;
    uint64_t rng;
    size_t batches_read;
    int64_t unreplicated; /* records above the high watermark */
    struct {
        int person, key;
    } record[MODEL_OFFSETS];
};

static uint32_t pick(struct finder_play *p, uint32_t n)
{
    return (uint32_t)(random_next(&p->rng) % n);
}

static void commit_request(struct catalogue *c, uint64_t index, struct request *r)
{
    struct bytes facts = {0}, audit = {0};
    struct result result = {0};
    r->now_ms = 1790000000000;
    r->principal = SLICE_LIT("node");
    memset(r->random, (int)index, sizeof r->random);
    decide_request(c, r, &facts, &result);
    if (result.code)
        fail_msg("%s %s", result.message, bytes_cstr(&result.body));
    result_free(&result);
    result = (struct result){0};
    catalogue_apply(c, index, bytes_slice(&facts), r, &result, &audit);
    assert_int_equal(result.code, ERR_OK);
    result_free(&result);
    request_free(r);
    bytes_free(&facts);
    bytes_free(&audit);
}

static struct request *contract_request(void)
{
    static const char *const text[] = {
        "{\"kind\":\"Team\",\"name\":\"u\"}",
        "{\"kind\":\"Topic\",\"name\":\"u.a\",\"team\":\"u\",\"replicas\":1,"
        "\"retention\":{\"cleanup\":\"compact\"},\"index\":[\"/order\",\"/id\"],"
        "\"value\":{\"format\":\"json\",\"schema\":{\"properties\":{\"id\":{},\"order\":{}}}},"
        "\"personal\":{\"mode\":\"label\",\"fields\":[\"/id\"],\"subject\":\"/id\"}}"};
    struct request *r = request_new(REQUEST_APPLY);
    r->apply.documents_n = sizeof text / sizeof *text;
    r->apply.documents = mem_zalloc(r->apply.documents_n, sizeof *r->apply.documents);
    for (size_t i = 0; i < r->apply.documents_n; i++) {
        struct request_document *d = &r->apply.documents[i];
        struct document_errors errors = {0};
        struct json_doc doc = {0};
        assert_int_equal(json_parse(&doc, slice_str(text[i]), NULL, NULL), 0);
        d->document = document_parse(&doc, 0, &errors);
        assert_non_null(d->document);
        assert_int_equal(document_compile(d->document, &d->schema, &errors), 0);
        json_free(&doc);
    }
    return r;
}

static struct finder_play *play_new(uint64_t seed)
{
    struct finder_play *p = MEM_NEW(struct finder_play);
    struct err err;
    assert_int_equal(catalogue_open(&p->catalogue, &err), 0);
    struct request *r = request_new(REQUEST_BOOTSTRAP);
    r->bootstrap.ca_cert_pem = SLICE_LIT("certificate");
    r->bootstrap.ca_key_pem = SLICE_LIT("key");
    commit_request(p->catalogue, 1, r);
    r = request_new(REQUEST_NODE_REGISTER);
    r->registration.node = (struct view_node){.id = 1,
                                              .kafka_host = SLICE_LIT("127.0.0.1"),
                                              .kafka_port = 9092,
                                              .role = SLICE_LIT("voter"),
                                              .state = SLICE_LIT("active")};
    commit_request(p->catalogue, 2, r);
    commit_request(p->catalogue, 3, contract_request());
    p->view = catalogue_view(p->catalogue);
    p->topic = view_topic_by_name(p->view, SLICE_LIT("u.a"));
    assert_true(p->topic->compaction.on);
    p->m = model_new(p->rng = seed);
    p->disk = sim_disk_disk(p->m->fx.sd);
    p->index = index_new(p->disk, seed);
    arena_init(&p->arena, 0);
    return p;
}

static void play_free(struct finder_play *p)
{
    index_free(p->index);
    arena_free(&p->arena);
    model_free(p->m);
    view_unref(p->view);
    catalogue_close(p->catalogue);
    mem_free(p);
}

/* With `person` below 0, the records are of anybody. Each names another person as its order. */
static void add_records(struct finder_play *p, int person)
{
    struct model *m = p->m;
    struct wire_batch_builder bb;
    struct bytes out = {0};
    wire_batch_builder_init(&bb, (int)pick(p, WIRE_CODECS_N));
    for (uint32_t n = 1 + pick(p, 5); n > 0; n--) {
        int of = person < 0 ? (int)pick(p, NOBODY + 1) : person;
        uint8_t key = (uint8_t)pick(p, KEYS);
        char value[64];
        (void)snprintf(value, sizeof value, "{\"order\":%u,\"%s\":%d%s", pick(p, PERSONS),
                       of == NOBODY ? "n" : "id", of, of == UNREADABLE ? "" : "}");
        p->record[m->end + bb.records_count].person = of;
        p->record[m->end + bb.records_count].key = key;
        wire_batch_builder_add(&bb, m->fx.now_ms, slice_of(&key, 1), slice_str(value), NULL, 0);
    }
    struct store_batch b = {
        .records_n = bb.records_count, .max_timestamp_ms = m->fx.now_ms, .producer_id = -1};
    assert_int_equal(wire_batch_builder_finish(&bb, &out, NULL), 0);
    b.buf = buf_from(out.p, out.n);
    b.bytes = buf_bytes(b.buf);
    m->end = store_append(m->fx.s, m->p, &b, m->epoch, m->fx.now_ms) + b.records_n;
    buf_unref(b.buf);
    bytes_free(&out);
    wire_batch_builder_free(&bb);
    fx_drain(&m->fx);
}

static struct index_replica indexed_replica(struct finder_play *p)
{
    return (struct index_replica){.log = &p->log,
                                  .view = p->view,
                                  .topic = p->topic,
                                  .digest = record_ids_digest(p->view, p->topic),
                                  .headerless_to = p->m->end};
}

static void list_segments(struct finder_play *p)
{
    arena_reset(&p->arena);
    p->log = plog_list_segments(p->m->p, &p->arena);
}

static void build_index(struct finder_play *p, uint32_t max_bytes)
{
    list_segments(p);
    struct index_replica r = indexed_replica(p);
    for (size_t i = 0; i < p->log.n; i++)
        (void)index_extend(p->index, &r, i, max_bytes);
}

/* A compaction leaves the list outdated, as it is in a node until the next round. */
static void disturb(struct finder_play *p)
{
    uint32_t what = pick(p, 60);
    if (what < 3) {
        build_index(p, 1 + pick(p, 600));
    } else if (what < 6 && p->m->end < MODEL_OFFSETS - 10) {
        add_records(p, -1);
    } else if (what == 6) {
        model_replicated(p->m);
        (void)model_compact(p->m);
    } else if (what == 7) {
        index_sweep(p->index); /* removes all files */
    }
}

static bool the_replica(void *arg, const struct topic_id *topic, int32_t partition,
                        struct finder_replica *out)
{
    struct finder_play *p = arg;
    (void)topic;
    *out = (struct finder_replica){.indexed = indexed_replica(p),
                                   .high_watermark = p->m->end - p->unreplicated,
                                   .stable = p->m->end,
                                   .end = p->m->end,
                                   .leads = true};
    return partition == 0;
}

static bool is_always_late(void *arg)
{
    ((struct finder_play *)arg)->batches_read++;
    return true;
}

static struct search_report run_finder(struct finder_play *p, const struct record_search *s,
                                       bool is_disturbed)
{
    struct bytes text = {0};
    struct search_report report;
    struct finder_host host = {.index = p->index,
                               .disk = p->disk,
                               .view = p->view,
                               .replica = the_replica,
                               .is_late = is_always_late,
                               .arg = p};
    record_search_encode(s, &text);
    for (size_t n = 0; n < text.n; n++)
        assert_null(finder_new(slice_of(text.p, n)));
    struct finder *f = finder_new(bytes_slice(&text));
    list_segments(p);
    enum finder_state state;
    for (int i = 0; (state = finder_step(f, &host)) != FINDER_DONE; i++) {
        assert_true(i < STEPS_MAX);
        if (state == FINDER_STALE)
            list_segments(p);
        else if (is_disturbed)
            disturb(p);
    }
    bytes_clear(&text);
    finder_report(f, &text);
    finder_free(f);
    struct unpack u = unpack_of(bytes_slice(&text));
    search_report_decode(&u, s->places_n, &report);
    assert_true(!u.failed && report.is_finished && report.done == report.total);
    bytes_free(&text);
    return report;
}

static struct search_place *add_person(struct finder_play *p, struct record_search *s, int person,
                                       unsigned wants)
{
    struct search_query q = {.has_digest = true, .salt = {(uint8_t)person}};
    erasure_digest(q.salt, slice_of(&"0123456789"[person], 1), q.digest);
    record_search_add_query(s, &q);
    struct search_place *place =
        record_search_add_place(s, (uint32_t)s->queries_n - 1, &p->topic->id, 0);
    place->wants = wants;
    return place;
}

static bool note_present(void *arg, int64_t base_offset, struct slice bytes)
{
    struct wire_batch b;
    struct bytes plain = {0};
    struct wire_record_iter it;
    struct wire_record r;
    assert_int_equal(wire_batch_parse(bytes, &b, NULL), 0);
    assert_int_equal(wire_record_iter_open(&it, &b, 1 << 20, NULL, &plain, NULL), 0);
    while (wire_record_next(&it, &r, NULL) == 1)
        ((bool *)arg)[base_offset + r.offset_delta] = true;
    bytes_free(&plain);
    return true;
}

static bool is_selected(const struct finder_play *p, const struct search_place *place, int64_t at)
{
    return place->wants & SEARCH_OFFSETS
               ? search_ranges_overlap(&place->asked, at, at)
               : p->record[at].person == (int)place->query && at < place->below;
}

/* What was there throughout must be found, and nothing that never matched. */
static int64_t compare_place(const struct finder_play *p, const struct search_place *place,
                             const struct search_finding *found, const bool *is_present,
                             int64_t end)
{
    bool key_must[KEYS] = {false}, key_may[KEYS] = {false};
    int64_t unreadable = 0;
    assert_int_equal(found->coverage, SEARCH_COVERED);
    for (int64_t at = p->m->end; at-- > 0;) {
        int key = p->record[at].key;
        bool may = is_selected(p, place, at) || key_may[key];
        bool must = is_present[at] && at < end && (is_selected(p, place, at) || key_must[key]);
        bool is_found = search_ranges_overlap(&found->ranges, at, at);
        assert_true(is_found ? may : !must);
        key_may[key] |= may && (place->wants & SEARCH_KEYS);
        key_must[key] |= must && (place->wants & SEARCH_KEYS);
        unreadable += is_present[at] && at < end && p->record[at].person == UNREADABLE;
    }
    assert_true(place->wants & SEARCH_UNREADABLE ? found->unreadable_records >= unreadable
                                                 : !found->unreadable_records);
    return search_finding_records(found);
}

static int64_t search_and_compare(struct finder_play *p)
{
    struct record_search s = {0};
    bool *is_present = mem_zalloc(MODEL_OFFSETS, sizeof *is_present);
    int64_t end = p->m->end, records = 0;
    for (int person = 0; person < PERSONS - 1; person++)
        add_person(p, &s, person, SEARCH_SUBJECT | (pick(p, 2) ? SEARCH_KEYS : SEARCH_UNREADABLE))
            ->below = end - pick(p, 10);
    if (pick(p, 3) == 0) {
        int64_t first = pick(p, (uint32_t)end);
        search_ranges_add(&add_person(p, &s, PERSONS - 1, SEARCH_OFFSETS | SEARCH_KEYS)->asked,
                          (struct erased_range){.first = first, .last = first + pick(p, 20)});
    }
    (void)record_search_add_place(&s, 0, &p->topic->id, 1); /* is on another node */
    struct search_report report = run_finder(p, &s, pick(p, 2));
    assert_int_equal(plog_scan(p->m->fx.s, p->m->p, 0, note_present, is_present, NULL), 0);
    assert_int_equal(report.n, s.places_n - 1);
    for (size_t i = 0; i < report.n; i++)
        records += compare_place(p, &s.place[i], &report.item[i].found, is_present, end);
    search_report_free(&report);
    record_search_free(&s);
    mem_free(is_present);
    return records;
}

static void test_finder_agrees_with_a_full_scan(void **state)
{
    int64_t records = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct finder_play *p = play_new(seed);
        for (int round = 0; round < 6; round++) {
            for (int i = 0; i < 20; i++) {
                add_records(p, -1);
                disturb(p);
            }
            records += search_and_compare(p);
        }
        play_free(p);
    }
    assert_true(records > 2000);
}

static void test_only_batches_with_hits_are_read(void **state)
{
    enum { BATCHES = 600, EVERY = 200 };
    struct finder_play *p = play_new(1);
    struct record_search s = {0};
    size_t read[2];
    (void)state;
    for (int i = 0; i < BATCHES; i++)
        add_records(p, i % EVERY == 0 ? NOBODY + 1 : 0);
    (void)add_person(p, &s, NOBODY + 1, SEARCH_SUBJECT | SEARCH_UNREADABLE);
    for (int i = 0; i < 2; i++) {
        p->batches_read = 0;
        struct search_report report = run_finder(p, &s, false);
        assert_int_equal(report.item->found.ranges.n, BATCHES / EVERY);
        read[i] = p->batches_read;
        search_report_free(&report);
        build_index(p, UINT32_MAX);
    }
    assert_true(read[0] >= BATCHES && read[1] <= 2 * (p->log.n + BATCHES / EVERY + 2));
    record_search_free(&s);
    play_free(p);
}

static void test_a_damaged_batch_is_a_gap(void **state)
{
    struct finder_play *p = play_new(1);
    struct record_search s = {0};
    struct plog_range r;
    (void)state;
    for (int i = 0; i < 10; i++)
        add_records(p, 0);
    assert_int_equal(plog_read(p->m->fx.s, p->m->p, 12, 1, INT64_MAX, &r, NULL), 0);
    assert_true(sim_disk_poke(p->m->fx.sd, r.path, r.position + r.size_bytes - 1, 1));
    (void)add_person(p, &s, 0, SEARCH_SUBJECT);
    struct search_report report = run_finder(p, &s, false);
    assert_int_equal(report.item->found.coverage, SEARCH_DAMAGED);
    search_report_free(&report);
    record_search_free(&s);
    play_free(p);
}

static void test_an_unreplicated_record_takes_no_key(void **state)
{
    struct finder_play *p = play_new(1);
    struct record_search s = {0};
    (void)state;
    for (int i = 0; i < 2 * KEYS; i++)
        add_records(p, 0);
    int64_t replicated = p->m->end;
    add_records(p, 1);
    p->unreplicated = p->m->end - replicated;
    (void)add_person(p, &s, 1, SEARCH_SUBJECT | SEARCH_KEYS);
    struct search_report report = run_finder(p, &s, false);
    assert_int_equal(report.item->found.ranges.n, 0);
    assert_int_equal(report.item->found.more_records, p->unreplicated);
    search_report_free(&report);
    p->unreplicated = 0;
    report = run_finder(p, &s, false);
    assert_true(search_ranges_overlap(&report.item->found.ranges, 0, replicated - 1));
    assert_int_equal(report.item->found.more_records, 0);
    search_report_free(&report);
    record_search_free(&s);
    play_free(p);
}

static void test_a_reference_that_has_the_id(void **state)
{
    (void)state;
    assert_true(erasure_text_has_id(SLICE_LIT("DSR-42"), SLICE_LIT("42")));
    assert_true(erasure_text_has_id(SLICE_LIT("C-42 asked"), SLICE_LIT("c-42")));
    assert_true(erasure_text_has_id(SLICE_LIT("DSR1234567"), SLICE_LIT("123456")));
    assert_false(erasure_text_has_id(SLICE_LIT("DSR-142"), SLICE_LIT("42")));
    assert_false(erasure_text_has_id(SLICE_NULL, SLICE_LIT("42")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_finder_agrees_with_a_full_scan),
                                       cmocka_unit_test(test_only_batches_with_hits_are_read),
                                       cmocka_unit_test(test_a_damaged_batch_is_a_gap),
                                       cmocka_unit_test(test_an_unreplicated_record_takes_no_key),
                                       cmocka_unit_test(test_a_reference_that_has_the_id)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
