/* The catalogue through a backup: after any history, a restore recreates every saved row. */
#include "../history.h"
#include "decide/decide.h"

#include "catalogue/access/tokens.h"
#include "catalogue/kinds.h"
#include "catalogue/restore/archive.h"
#include "catalogue/restore/saved.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static const struct archive_selection everything;

static void run(struct world *w, struct request *r)
{
    struct result out = world_do(w, r);
    result_free(&out);
    while (decide_subjects_due(w->a)) { /* as the controller does */
        r = world_request(w, REQUEST_SUBJECT);
        r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
        r->subject->change = SUBJECT_ADOPT;
        out = world_do(w, r);
        result_free(&out);
    }
}

static void must(struct world *w, struct request *r)
{
    struct result out = world_do(w, r);
    if (out.code != ERR_OK)
        fail_msg("%s: %s", out.reason, out.message);
    result_free(&out);
}

static void open_world(struct world *w, enum governance governance, uint64_t seed)
{
    world_open_empty(w);
    w->random = seed;
    w->check = false; /* restore() checks the invariants once */
    struct request *r = world_request(w, REQUEST_BOOTSTRAP);
    r->bootstrap.governance_off = governance != GOVERNANCE_ON;
    r->bootstrap.governance_optional = governance == GOVERNANCE_OPTIONAL;
    must(w, r);
    world_node(w, 1);
}

/* ---- saving, restoring, comparing ---- */

static struct archive *archive_of(struct world *w)
{
    struct bytes text = {0};
    struct archive *a = NULL;
    assert_int_equal(catalogue_save(w->a, &text, NULL), 0);
    assert_int_equal(archive_open(bytes_slice(&text), w->now_ms, &a, NULL), 0);
    bytes_free(&text);
    return a;
}

static struct request *step(struct world *w, enum restore_step what, struct slice units)
{
    struct request *r = world_request(w, REQUEST_RESTORE);
    r->restore.step = what;
    r->restore.backup_id = SLICE_LIT("backup");
    r->restore.units = arena_copy(&r->arena, units);
    return r;
}

static struct request *piece(struct world *w, enum archive_piece kind, struct slice body)
{
    if (kind == ARCHIVE_STATE)
        return step(w, RESTORE_STEP_UNITS, body);
    struct request *r = world_request(w, REQUEST_SUBJECT);
    r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
    r->subject->change = SUBJECT_RESTORE;
    r->subject->text = arena_copy(&r->arena, body);
    return r;
}

static void begin(struct world *w, bool beside)
{
    struct request *r = step(w, RESTORE_STEP_BEGIN, SLICE_NULL);
    r->restore.exclusive = !beside;
    must(w, r);
}

/* All responses, one after the other; the caller frees them. */
static struct bytes restore(struct world *w, struct archive *a, const struct archive_selection *s,
                            bool beside)
{
    struct bytes body = {0}, responses = {0};
    enum archive_piece kind;
    begin(w, beside);
    archive_select(a, s);
    while ((kind = archive_next(a, &body)) != ARCHIVE_END) {
        struct result out = world_do(w, piece(w, kind, bytes_slice(&body)));
        if (out.code != ERR_OK)
            fail_msg("%s: %s", out.message, bytes_cstr(&body));
        bytes_add_slice(&responses, bytes_slice(&out.body));
        result_free(&out);
    }
    catalogue_check_invariants(w->a);
    must(w, step(w, RESTORE_STEP_END, SLICE_NULL));
    bytes_free(&body);
    return responses;
}

static void put_part(const struct json_doc *d, uint32_t unit, enum table_id id, struct arena *a,
                     struct json_writer *w)
{
    uint32_t list = json_get(d, unit, table_of(id)->name);
    struct row r;
    for (uint32_t i = list != JSON_NONE ? json_first(d, list) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(d, list, i)) {
        assert_true(saved_row_read(d, i, id, a, &r));
        r.cell[0].b = id == TABLE_KEY ? r.cell[0].b : SLICE_NULL; /* the topic's id */
        saved_row_write(w, &r);
    }
}

/* Whether a restore must recreate the unit as it is. Texts are compared by the digests that name
 * them; those of deleted topics that are kept do not return. */
static bool is_compared(const struct row *r)
{
    if (r->table->id != TABLE_META)
        return r->table->id != TABLE_TEXT;
    return !slice_eq_str(r->cell[META_NAME].b, "next_producer_id") &&
           !(slice_eq_str(r->cell[META_NAME].b, "access") && r->cell[META_NUMBER].i == 0);
}

/* A restore skips 10,000 schema IDs. Returns false for a counter that has assigned none. */
static bool remove_schema_id_gap(struct row *r)
{
    if (r->table->id != TABLE_META)
        return true;
    enum meta_key key = meta_key_of(r->cell[META_NAME].b);
    if (key != META_KEY_NEXT_SCHEMA_ID && key != META_KEY_NEXT_SCHEMA_ID_IN)
        return true;
    r->cell[META_NUMBER].i %= 10000;
    return r->cell[META_NUMBER].i > 1;
}

/* Everything that is saved, without the ids of the cluster and of its topics. */
static struct bytes contents(struct world *world)
{
    static const char *const members[] = {"documents", "ungoverned_topics", "subjects",
                                          "schema_numbers", "proposals"};
    struct bytes text = {0}, out = {0};
    struct json_doc d = {0};
    struct json_writer w;
    struct arena a;
    arena_init(&a, 0);
    assert_int_equal(catalogue_save(world->a, &text, NULL), 0);
    assert_int_equal(json_parse(&d, bytes_slice(&text), NULL, NULL), 0);
    json_writer_init(&w, &out);
    json_begin_array(&w);
    for (size_t i = 0; i < sizeof members / sizeof *members; i++)
        if (json_get(&d, 0, members[i]) != JSON_NONE)
            json_put_raw(&w, json_raw(&d, json_get(&d, 0, members[i])));
    uint32_t list = json_get(&d, 0, "state");
    for (uint32_t i = json_first(&d, list); i != JSON_NONE; i = json_sibling(&d, list, i)) {
        struct row r;
        assert_true(saved_row_read(&d, json_get(&d, i, "row"), saved_table_of(&d, i)->id, &a, &r));
        if (r.table->id == TABLE_TOPIC) {
            r.cell[TOPIC_ID].b = SLICE_NULL;
            json_put_raw(&w, json_raw(&d, json_get(&d, i, "partitions")));
        }
        if (is_compared(&r) && remove_schema_id_gap(&r))
            saved_row_write(&w, &r);
        put_part(&d, i, TABLE_KEY, &a, &w);
        put_part(&d, i, TABLE_CONFIG, &a, &w);
        put_part(&d, i, TABLE_HISTORY, &a, &w);
    }
    json_end_array(&w);
    const struct view *v = catalogue_view(world->a);
    dump_erasures(v, &out);
    view_unref(v);
    arena_free(&a);
    json_free(&d);
    bytes_free(&text);
    return out;
}

static void assert_same(struct world *x, struct world *y, uint64_t seed)
{
    struct bytes p = contents(x), q = contents(y);
    size_t at = 0;
    while (at < p.n && at < q.n && p.p[at] == q.p[at])
        at++;
    size_t from = at > 200 ? at - 200 : 0;
    if (at < p.n || at < q.n)
        fail_msg("seed %llu:\n%.400s\n%.400s", (unsigned long long)seed, bytes_cstr(&p) + from,
                 bytes_cstr(&q) + from);
    bytes_free(&p);
    bytes_free(&q);
}

static void fill(struct world *w, uint64_t seed, unsigned steps)
{
    open_world(w, (enum governance)(GOVERNANCE_ON + seed % 3), seed);
    for (unsigned i = 0; i < steps; i++)
        run(w, any_request(w));
}

static void test_any_history_returns(void **state)
{
    const char *wanted = getenv("WRIT_SEEDS");
    (void)state;
    for (uint64_t seed = 1; seed <= (wanted ? strtoull(wanted, NULL, 10) : 40); seed++) {
        struct world old, fresh;
        fill(&old, seed, 200);
        struct archive *a = archive_of(&old);
        open_world(&fresh, (enum governance)(GOVERNANCE_ON + seed / 3 % 3), seed + 1000);
        struct bytes told = restore(&fresh, a, &everything, false);
        assert_null(strstr(bytes_cstr(&told), ARCHIVE_FAILED));
        bytes_free(&told);
        assert_same(&old, &fresh, seed);
        told = restore(&fresh, a, &everything, true); /* again: nothing is lacking */
        assert_null(strstr(bytes_cstr(&told), ARCHIVE_ADDED));
        assert_null(strstr(bytes_cstr(&told), ARCHIVE_FOREIGN));
        assert_same(&old, &fresh, seed);
        bytes_free(&told);
        archive_free(a);
        world_close(&old);
        world_close(&fresh);
    }
}

/* Into the same cluster after it has gone on, and into an unrelated one. */
static void test_beside_changes_nothing_that_exists(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct world old, other, *to = seed % 2 ? &old : &other;
        fill(&old, seed, 150);
        struct archive *a = archive_of(&old);
        open_world(&other, GOVERNANCE_OPTIONAL, seed + 1000);
        for (unsigned i = 0; i < 100; i++)
            run(to, any_request(to));
        const struct view *before = catalogue_view(to->a);
        struct bytes told = restore(to, a, &everything, true);
        const struct view *after = catalogue_view(to->a);
        for (size_t i = 0; i < before->topics_n; i++) {
            const struct view_topic *t = view_topic_at(before, i);
            assert_int_equal(view_topic_by_id(after, &t->id)->version, t->version);
        }
        for (size_t i = 0; i < before->documents_n; i++) {
            const struct view_document *d = view_document_at(before, i);
            assert_int_equal(view_document_by_name(after, d->kind, d->name)->version, d->version);
        }
        assert_int_equal(after->governance, before->governance);
        assert_int_equal(after->access != NULL, before->access != NULL);
        view_unref(before);
        view_unref(after);
        bytes_free(&told);
        archive_free(a);
        world_close(&old);
        world_close(&other);
    }
}

/* Whatever a request says, it is rejected or leaves a sound catalogue. */
static void test_damaged_units_do_no_harm(void **state)
{
    struct world old, fresh;
    struct bytes body = {0};
    enum archive_piece kind;
    (void)state;
    fill(&old, 5, 150);
    struct archive *a = archive_of(&old);
    for (unsigned round = 0; round < 150; round++) {
        open_world(&fresh, GOVERNANCE_ON, round + 1);
        begin(&fresh, false);
        archive_select(a, &everything);
        while ((kind = archive_next(a, &body)) != ARCHIVE_END) {
            for (unsigned i = 0; i < 2 && kind == ARCHIVE_STATE; i++) {
                uint8_t *at = &body.p[pick(&fresh, (unsigned)body.n)];
                *at = *at >= '0' && *at <= '9' ? (uint8_t)('0' + pick(&fresh, 10))
                      : *at >= 'A'             ? (uint8_t)('a' + pick(&fresh, 26))
                                               : *at;
            }
            run(&fresh, piece(&fresh, kind, bytes_slice(&body)));
        }
        catalogue_check_invariants(fresh.a);
        world_close(&fresh);
    }
    bytes_free(&body);
    archive_free(a);
    world_close(&old);
}

static int64_t next_producer_id(struct world *w)
{
    struct request *r = world_request(w, REQUEST_PRODUCER_IDS);
    r->producer_ids.count = 1000;
    struct result out = world_do(w, r);
    int64_t id = out.first_producer_id;
    result_free(&out);
    return id;
}

/* Not those given out after the backup either, also when the new clock is far behind. */
static void test_producer_ids_are_never_reused(void **state)
{
    struct world first, second, third;
    (void)state;
    open_world(&first, GOVERNANCE_ON, 1);
    open_world(&second, GOVERNANCE_ON, 2);
    open_world(&third, GOVERNANCE_ON, 3);
    struct archive *a = archive_of(&first);
    struct bytes told = restore(&second, a, &everything, false);
    assert_true(next_producer_id(&second) > next_producer_id(&first) + 1000000000);
    archive_free(a);
    bytes_free(&told);
    a = archive_of(&second);
    third.now_ms = 1000;
    told = restore(&third, a, &everything, false);
    assert_true(next_producer_id(&third) > next_producer_id(&second) + 1000000000);
    archive_free(a);
    bytes_free(&told);
    world_close(&first);
    world_close(&second);
    world_close(&third);
}

/* The number of requests, and of rows in them, grows with the number of topics. */
static void test_pieces_are_bounded(void **state)
{
    struct world w;
    struct bytes documents = {0}, body = {0};
    size_t pieces = 0, bytes = 0;
    (void)state;
    open_world(&w, GOVERNANCE_ON, 1);
    bytes_add_str(&documents, "[" TEAM("t"));
    for (int i = 0; i < 1000; i++)
        bytes_printf(&documents, "," BYTES_TOPIC("t%d", ""), i);
    bytes_add_str(&documents, "]");
    world_must(&w, bytes_cstr(&documents), true);
    struct archive *a = archive_of(&w);
    archive_select(a, &everything);
    for (; archive_next(a, &body) != ARCHIVE_END; pieces++)
        bytes = body.n > bytes ? body.n : bytes;
    assert_in_range(pieces, 5, 10);
    assert_true(bytes < 600 << 10);
    archive_free(a);
    bytes_free(&documents);
    bytes_free(&body);
    world_close(&w);
}

/* ---- catalogues of earlier releases ---- */

/* As a cell of a unit. It has no marker, so it had the earlier defaults. */
#define OLD_CONTRACT                                                                               \
    "\"{\\\"kind\\\":\\\"Topic\\\",\\\"name\\\":\\\"old\\\",\\\"team\\\":\\\"t\\\",\\\"value\\\":" \
    "{\\\"format\\\":\\\"bytes\\\"},"                                                              \
    "\\\"partitions\\\":1,\\\"replicas\\\":1,\\\"behaviour\\\":{\\\"decoding\\\":\\\"newest\\\"}}" \
    "\""
#define OLD_DIGEST "\"rBFDo5n4M2tdyYqWnVIC_DxP6r-1dNCg-Hpvx-is5TQ\"" /* BLAKE2b of that text */

/* `meta` is a unit with a comma after it, or empty. */
static void restore_old(struct world *w, const char *meta)
{
    struct bytes text = {0};
    struct archive *a = NULL;
    bytes_printf(
        &text,
        "{\"earlier_groups\":true,\"state\":[%s"
        "{\"table\":\"team\",\"row\":[\"t\",1,\"{\\\"kind\\\":\\\"Team\\\",\\\"name\\\":\\\"t\\\"}"
        "\"]},"
        "{\"table\":\"policy\",\"row\":[\"p\",1,\"{\\\"kind\\\":\\\"Policy\\\",\\\"name\\\":"
        "\\\"p\\\","
        "\\\"prefix\\\":\\\"\\\",\\\"safeguards\\\":{\\\"schemas\\\":false}}\"]},"
        "{\"table\":\"topic\",\"row\":[\"old\",\"\",1,\"t\"," OLD_CONTRACT "," OLD_DIGEST
        ",\"\",\"\",0,1,1],\"config\":[],\"topic_history\":[],\"partitions\":1,\"replicas\":1,"
        "\"earlier\":true}]}",
        meta);
    open_world(w, GOVERNANCE_ON, 1);
    assert_int_equal(archive_open(bytes_slice(&text), w->now_ms, &a, NULL), 0);
    struct bytes told = restore(w, a, &everything, false);
    assert_null(strstr(bytes_cstr(&told), ARCHIVE_FAILED));
    bytes_free(&told);
    bytes_free(&text);
    archive_free(a);
}

static void test_an_old_contract_keeps_its_text_and_values(void **state)
{
    struct world w;
    struct bytes saved = {0};
    (void)state;
    restore_old(&w, "");
    const struct view *v = catalogue_view(w.a);
    assert_int_equal(view_topic_by_name(v, SLICE_LIT("old"))->contract->access,
                     CONTRACT_ACCESS_LISTED);
    assert_int_equal(v->hold.cluster, HOLD_ALL);
    view_unref(v);
    assert_int_equal(catalogue_save(w.a, &saved, NULL), 0);
    assert_non_null(strstr(bytes_cstr(&saved), OLD_CONTRACT "," OLD_DIGEST));
    assert_non_null(strstr(bytes_cstr(&saved), "\"needed\":\"0.7.0\""));
    bytes_free(&saved);
    world_close(&w);
}

static void test_the_time_of_the_upgrade_is_the_saved_one_or_now(void **state)
{
    struct world without, with;
    (void)state;
    restore_old(&without, "");
    restore_old(&with, "{\"table\":\"meta\",\"row\":[\"edition\",2027,\"5\"]},");
    const struct view *now = catalogue_view(without.a), *saved = catalogue_view(with.a);
    assert_in_range(now->upgraded_ms, without.now_ms - 60000, without.now_ms);
    assert_int_equal(saved->upgraded_ms, 5);
    view_unref(now);
    view_unref(saved);
    world_close(&without);
    world_close(&with);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_any_history_returns),
        cmocka_unit_test(test_beside_changes_nothing_that_exists),
        cmocka_unit_test(test_damaged_units_do_no_harm),
        cmocka_unit_test(test_producer_ids_are_never_reused),
        cmocka_unit_test(test_pieces_are_bounded),
        cmocka_unit_test(test_an_old_contract_keeps_its_text_and_values),
        cmocka_unit_test(test_the_time_of_the_upgrade_is_the_saved_one_or_now),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
