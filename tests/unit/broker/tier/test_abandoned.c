/* A store that also has the objects of an abandoned history, with the same offsets and epoch, as it
 * does after disks were put back from snapshots. A second broker writes those objects. */
#include "../../../lib/expected_failure.h"
#include "harness/client.h"
#include "harness/first_alarm.h"
#include "harness/sim_disk.h"
#include "harness/sim_store.h"

#include "base/log.h"
#include "base/mem.h"
#include "broker/partitions/role.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/skip.h"
#include "broker/partitions/tier/state.h"
#include "broker/partitions/tier/steps.h"
#include "broker/partitions/transactions/stable.h"
#include "catalogue/erasure/erasures.h"
#include "log/discarded.h"
#include "tier/piece.h"
#include "wire/append.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

enum { RECORDS = 8, SETTLE_MS = 5000 };

#define BRIEFLY "1000"
#define LONG    "86400000"

struct site {
    struct sim_store store;
    struct world *w;
    uint64_t conn;
};

static struct partition *replica(const struct site *s)
{
    return topic_by_name(world_broker(s->w), SLICE_LIT("t"))->partition[0];
}

static void request_and_succeed(const struct site *s, struct request *r)
{
    struct result *result = world_request(s->w, r);
    assert_int_equal(result->code, ERR_OK);
    result_free(result);
    mem_free(result);
}

static void produce(const struct site *s, const char *value, int records_n)
{
    struct client_record record = {.value = slice_str(value)};
    for (int i = 0; i < records_n; i++) {
        struct client_producer producer = CLIENT_PRODUCER_NONE;
        assert_int_equal(client_produce(s->w, s->conn, "t", 0, &producer, &record, 1).error, 0);
    }
}

/* Writes records of one value, in objects of RECORDS each but for the first. */
static struct site *site_new(const char *value, const char *local_ms, int first_n, int objects_n)
{
    const struct view_config config[] = {{SLICE_LIT("remote.storage.enable"), SLICE_LIT("true")},
                                         {SLICE_LIT("retention.ms"), SLICE_LIT("-1")},
                                         {SLICE_LIT("local.retention.ms"), slice_str(local_ms)}};
    struct site *s = MEM_NEW(struct site);
    s->w = world_new(&(struct world_options){.seed = 1,
                                             .governance_off = true,
                                             .segment_bytes = 1024,
                                             .tier_store = &s->store,
                                             .tier = {.piece_bytes = 200,
                                                      .upload_after_ms = 1000,
                                                      .commit_ms = 1000,
                                                      .purge_ms = 2000,
                                                      .sweep_ms = 2000}});
    s->conn = world_connect(s->w);
    client_create_topic(s->w, s->conn, "t", 1);
    struct request *r = request_new(REQUEST_CONFIG_SET);
    r->name = SLICE_LIT("t");
    r->topic = (struct request_topic){.config = config, .config_n = 3};
    request_and_succeed(s, r);
    for (int i = 0; i < objects_n; i++) {
        produce(s, value, i == 0 ? first_n : RECORDS);
        world_run_ms(s->w, SETTLE_MS);
    }
    assert_int_equal(partition_tier_row(replica(s)).objects, objects_n);
    return s;
}

static void site_free(struct site *s)
{
    world_free(s->w);
    sim_store_free(&s->store);
    mem_free(s);
}

static void lose(const struct site *s, const char *part)
{
    for (size_t i = 0; i < s->store.n; i++)
        s->store.object[i]->is_lost |= strstr(s->store.object[i]->name, part) != NULL;
}

static void scrub_tier(struct site *s)
{
    tier_verify_request(world_broker(s->w), NULL);
    for (int i = 0; i < 600 && tier_verify_is_running(world_broker(s->w)); i++)
        world_run_ms(s->w, 10);
    assert_false(tier_verify_is_running(world_broker(s->w)));
}

/* Adds the old site's files of that directory, which are marked as foreign, and frees that site. */
static void take_files(struct site *s, struct site *old, const char *directory)
{
    char prefix[TIER_PREFIX_MAX], name[TIER_NAME_MAX];
    tier_prefix(world_broker(s->w)->view->cluster_id, &replica(s)->topic->id, 0, prefix);
    for (size_t i = 0; i < old->store.n; i++) {
        const char *rest = strstr(old->store.object[i]->name, directory);
        if (!rest)
            continue;
        (void)snprintf(name, sizeof name, "%s%s", prefix, rest);
        sim_store_put(&s->store, name, old->store.object[i]->body)->is_foreign = true;
    }
    site_free(old);
}

static void copy_abandoned(struct site *s, const char *directory, const char *value, int first_n,
                           int objects_n)
{
    take_files(s, site_new(value, LONG, first_n, objects_n), directory);
}

/* Also restarts the broker. */
static void add_abandoned(struct site *s, const char *value, int first_n, int objects_n)
{
    copy_abandoned(s, TIER_OBJECTS, value, first_n, objects_n);
    world_crash(s->w);
    world_start(s->w, NULL);
    s->conn = world_connect(s->w);
    world_run_ms(s->w, 12 * SETTLE_MS);
}

static void expect_new(struct site *s, int64_t offset)
{
    struct client_fetch from = {.offset = offset, .max_wait_ms = 9000, .leader_epoch = -1};
    const struct wire_fetch_response *r = client_fetch(s->w, s->conn, "t", 0, &from);
    struct slice rest = r->responses[0].partitions[0].records, bytes;
    struct log_batch head;
    assert_true(tier_batch_take(&rest, &bytes, &head));
    assert_memory_equal(bytes.p + bytes.n - 4, "new", 3); /* before the number of headers */
}

static void expect_lost(const struct site *s, int64_t first, int64_t end)
{
    const struct tier_leader *l = replica(s)->tier;
    assert_int_equal(l->damages_n, 1);
    assert_int_equal(l->damage.first, first);
    assert_int_equal(l->damage.end, end);
    assert_non_null(strstr(l->damage.message, "conflicting"));
}

/* The values give the abandoned object a name before or after that of the current one. */
static void test_the_row_decides_between_last_objects(void **state)
{
    static const char *const values[] = {"old", "odd", "x", "older"};
    (void)state;
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        struct site *s = site_new("new", BRIEFLY, RECORDS, 1);
        lose(s, "/root/");
        add_abandoned(s, values[i], RECORDS + (int)i % 2, 1);
        expect_new(s, 0);
        site_free(s);
    }
}

static void test_an_undecided_range_is_lost_until_one_object_is_removed(void **state)
{
    struct site *s = site_new("new", BRIEFLY, RECORDS, 2);
    size_t kept_n = 0;
    (void)state;
    lose(s, "/root/");
    add_abandoned(s, "old", RECORDS, 2);
    expect_failure("stored-records-reported-lost", replica(s)->tier->damages_n == 0);
    expect_lost(s, 0, RECORDS);
    expect_new(s, RECORDS);
    for (size_t i = 0; i < s->store.n; i++) {
        kept_n += strstr(s->store.object[i]->name, "/data/0000000000000000-") != NULL;
        s->store.object[i]->is_lost |= s->store.object[i]->is_foreign;
    }
    assert_int_equal(kept_n, 2);
    scrub_tier(s); /* it searches at once */
    assert_int_equal(replica(s)->tier->damages_n, 0);
    expect_new(s, 0);
    site_free(s);
}

static void test_an_abandoned_object_does_not_replace_a_lost_one(void **state)
{
    struct site *s = site_new("new", BRIEFLY, RECORDS, 1);
    (void)state;
    lose(s, "/data/");
    add_abandoned(s, "old", RECORDS, 1);
    expect_lost(s, 0, RECORDS);
    site_free(s);
}

static bool lists_aborted(const struct site *s)
{
    struct wire_fetch_request request = wire_fetch_request_default;
    struct wire_fetch_request_partition first = wire_fetch_request_partition_default;
    first.partition_max_bytes = request.max_bytes = 1 << 20;
    request.isolation_level = 1;
    request.max_wait_ms = 9000;
    request.min_bytes = 1;
    request.topics_n = 1;
    request.topics = &(struct wire_fetch_request_topic){
        .topic = SLICE_LIT("t"), .partitions = &first, .partitions_n = 1};
    const struct wire_fetch_response *r = world_call(s->w, s->conn, WIRE_FETCH, 12, &request);
    assert_true(r->responses[0].partitions[0].records.n > 0);
    return r->responses[0].partitions[0].aborted_transactions_n > 0;
}

/* The abandoned object has the same batches, but lists a commit that its history has revoked. */
static void test_an_object_with_abandoned_outcomes_passes_for_the_current_one(void **state)
{
    struct site *s = site_new("new", BRIEFLY, RECORDS, 1);
    struct site *old = site_new("new", LONG, 0, 0);
    struct txn_outcomes *outcomes = partition_outcomes(world_broker(old->w), replica(old));
    (void)state;
    txn_aborted_add(txn_outcomes_aborted(outcomes),
                    &(struct txn_abort){.producer_id = 7, .marker_offset = RECORDS - 1});
    produce(old, "new", RECORDS);
    world_run_ms(old->w, SETTLE_MS);
    assert_false(lists_aborted(s));
    lose(s, "/root/");
    take_files(s, old, TIER_OBJECTS);
    world_crash(s->w);
    world_start(s->w, NULL);
    s->conn = world_connect(s->w);
    world_run_ms(s->w, 12 * SETTLE_MS);
    expect_failure("outcomes-of-abandoned-object", !lists_aborted(s));
    site_free(s);
}

static void test_the_manifest_refutes_an_object_of_other_size_or_overlap(void **state)
{
    (void)state;
    for (int more = 0; more < 2; more++) {
        struct site *s = site_new("new", BRIEFLY, RECORDS, 3);
        lose(s, "/data/0000000000000000-");
        add_abandoned(s, "older", RECORDS + more, 1);
        expect_lost(s, 0, RECORDS);
        site_free(s);
    }
}

static void test_the_local_log_refutes_the_only_objects(void **state)
{
    struct site *s = site_new("new", LONG, RECORDS, 3);
    int64_t uploaded_n = 0;
    (void)state;
    lose(s, "/root/");
    lose(s, "/data/");
    add_abandoned(s, "old", RECORDS, 2);
    assert_int_equal(replica(s)->tier->damages_n, 0);
    for (size_t i = 0; i < s->store.n; i++) {
        assert_false(s->store.object[i]->is_foreign); /* unused, and so swept */
        uploaded_n += !s->store.object[i]->is_lost && strstr(s->store.object[i]->name, "/data/");
    }
    assert_int_equal(uploaded_n, partition_tier_row(replica(s)).objects);
    site_free(s);
}

/* Records a change of history that has kept the offsets below `kept`, and restarts the broker. */
static void change_history(struct site *s, int64_t kept)
{
    const struct broker *b = world_broker(s->w);
    struct request_partition item = {.topic = replica(s)->topic->id,
                                     .leader_epoch = replica(s)->view->leader_epoch,
                                     .last_epoch = replica(s)->view->leader_epoch,
                                     .end_offset = kept,
                                     .unclean = true};
    const struct request_partitions report = {
        .item = &item, .n = 1, .sender_id = b->config.node_id, .sender_epoch = b->broker_epoch};
    world_crash(s->w);
    for (int i = 0; i < 2; i++) { /* the first begins the change, and the second gives its offset */
        struct request *r = request_new(REQUEST_HISTORY_START);
        r->partitions = report;
        request_and_succeed(s, r);
        item.leader_epoch++;
        item.unclean = false;
    }
    world_start(s->w, NULL);
    s->conn = world_connect(s->w);
    world_run_ms(s->w, 100);
    assert_int_equal(view_history(replica(s)->topic->view, 0).change[0].offset, kept);
}

/* The store loses the first object, and gets the same one under the name that an upload in that
 * epoch has. Returns whether the leader uses it. */
static bool uses_earlier_upload(struct site *s, int32_t leader_epoch)
{
    const char *prefix = replica(s)->tier->prefix;
    char name[TIER_NAME_MAX];
    struct tier_entry entry;
    (void)snprintf(name, sizeof name, "%s" TIER_OBJECTS, prefix);
    struct sim_object *first = s->store.object[sim_store_seek(&s->store, name)];
    assert_true(tier_name_parse(slice_str(first->name + strlen(prefix)), &entry));
    assert_true(entry.first == 0 && entry.leader_epoch > leader_epoch);
    entry.leader_epoch = leader_epoch;
    tier_name(prefix, &entry, false, name);
    first->is_lost = true;
    (void)sim_store_put(&s->store, name, first->body);
    scrub_tier(s);
    world_run_ms(s->w, 12 * SETTLE_MS);
    return replica(s)->tier->damages_n == 0;
}

/* A leader that may have missed another one reports its high watermark as the offset of the change,
 * although it keeps the records above it. */
static void test_an_object_from_before_a_change_of_history_replaces_a_lost_one(void **state)
{
    (void)state;
    for (int is_understated = 0; is_understated < 2; is_understated++) {
        struct site *s = site_new("new", BRIEFLY, 0, 0);
        int32_t leader_epoch = replica(s)->view->leader_epoch;
        produce(s, "new", RECORDS);
        change_history(s, RECORDS - is_understated);
        world_run_ms(s->w, SETTLE_MS);
        produce(s, "new", RECORDS);
        world_run_ms(s->w, SETTLE_MS);
        assert_true(plog_start_offset(replica(s)->log) >= RECORDS);
        assert_true(uses_earlier_upload(s, leader_epoch));
        site_free(s);
    }
}

/* The object that the report of the loss names. */
static struct sim_object *reported_object(const struct site *s)
{
    char name[TIER_NAME_MAX];
    const char *rest = strstr(replica(s)->tier->damage.message, TIER_OBJECTS);
    assert_non_null(rest);
    (void)snprintf(name, sizeof name, "%s%s", replica(s)->tier->prefix, rest);
    assert_non_null(sim_store_find(&s->store, name));
    return sim_store_find(&s->store, name);
}

static char advised_name[TIER_NAME_MAX];

static size_t erasure_warnings_n;

static void note_advice(void *arg, enum log_level level, const char *module, const char *event,
                        const struct log_field *field, size_t n)
{
    (void)arg;
    (void)level;
    (void)module;
    erasure_warnings_n += strstr(event, "an erasure waits for the tier") != NULL;
    if (!strstr(event, "is not used"))
        return;
    const char *text = field[n - 1].text;
    if (strstr(text, "rename it to " TIER_OBJECTS))
        (void)snprintf(advised_name, sizeof advised_name, "%s", strstr(text, TIER_OBJECTS));
}

static void rename_as_advised(struct site *s)
{
    struct sim_object *o = reported_object(s);
    char name[TIER_OP_NAME_MAX];
    (void)snprintf(name, sizeof name, "%s%s", replica(s)->tier->prefix, advised_name);
    o->is_lost = true;
    (void)sim_store_put(&s->store, name, o->body);
    scrub_tier(s);
    world_run_ms(s->w, 2 * SETTLE_MS);
}

static size_t count_foreign(const struct site *s)
{
    size_t n = 0;
    for (size_t i = 0; i < s->store.n; i++)
        n += s->store.object[i]->is_foreign;
    return n;
}

static void test_an_unproven_object_is_kept_until_it_is_renamed_or_skipped(void **state)
{
    (void)state;
    for (int skips = 0; skips < 2; skips++) {
        struct site *s = site_new("new", BRIEFLY, 0, 0);
        change_history(s, 0);
        for (int i = 0; i < 2; i++) {
            produce(s, "new", RECORDS);
            world_run_ms(s->w, SETTLE_MS);
        }
        lose(s, "/root/");
        lose(s, "/data/0000000000000000-");
        add_abandoned(s, "new", RECORDS, 1);
        expect_lost(s, 0, RECORDS);
        assert_true(reported_object(s)->is_foreign);
        if (skips) {
            assert_int_equal(tier_skip_request(world_broker(s->w), replica(s)->tier, 0, RECORDS),
                             1);
            world_run_ms(s->w, 6 * SETTLE_MS);
            assert_int_equal(count_foreign(s), 0);
        } else {
            rename_as_advised(s);
            expect_new(s, 0);
        }
        assert_int_equal(replica(s)->tier->damages_n, 0);
        site_free(s);
    }
}

static void test_an_orphan_is_kept_while_the_listed_object_is_damaged(void **state)
{
    struct site *s = site_new("new", BRIEFLY, RECORDS, 2);
    (void)state;
    for (size_t i = 0; i < s->store.n; i++) /* the orphan ends in the second object */
        s->store.object[i]->is_damaged =
            strstr(s->store.object[i]->name, "/data/0000000000000008-");
    add_abandoned(s, "old", RECORDS + 1, 1);
    assert_int_equal(count_foreign(s), 1);
    site_free(s);
}

/* The store has a newer root that lists only the first object, or a rival of that, or a change of
 * history has replaced both objects. A resync gives them up only if it covers that change. */
static void test_objects_beyond_an_outdated_row_are_kept(void **state)
{
    enum { ROOT, RIVAL, RIVAL_AFTER_RESYNC, REPLACED_AFTER_RESYNC, SURPLUS };
    (void)state;
    for (int i = ROOT; i <= SURPLUS; i++) {
        bool is_disputed = i == RIVAL || i == RIVAL_AFTER_RESYNC;
        struct site *s = site_new("new", BRIEFLY, 0, 0);
        if (i >= REPLACED_AFTER_RESYNC)
            change_history(s, 0);
        world_run_ms(s->w, SETTLE_MS);
        s->store.drops_puts = true;
        produce(s, "new", 2 * RECORDS);
        world_run_ms(s->w, SETTLE_MS);
        copy_abandoned(s, TIER_OBJECTS, "new", RECORDS, 2);
        if (i < REPLACED_AFTER_RESYNC)
            copy_abandoned(s, is_disputed ? TIER_OBJECTS : TIER_ROOTS, is_disputed ? "old" : "new",
                           RECORDS, 1);
        if (i >= RIVAL_AFTER_RESYNC)
            ((struct view *)world_broker(s->w)->view)->site.status = (struct site_status){
                .role = SITE_TAKING_OVER, .resynced_ms = i == SURPLUS ? INT64_MAX : 1};
        start_wish(world_broker(s->w), replica(s), 2 * (int64_t)RECORDS);
        tier_uploads_cancel(world_broker(s->w), replica(s)->tier);
        s->store.drops_puts = false;
        world_run_ms(s->w, 12 * SETTLE_MS);
        assert_int_equal(count_foreign(s), i == SURPLUS ? 0 : 2 + is_disputed);
        if (i < REPLACED_AFTER_RESYNC)
            expect_new(s, RECORDS);
        if (is_disputed)
            expect_lost(s, 0, RECORDS);
        site_free(s);
    }
}

/* The log ends after the first of two objects. */
static void test_a_log_behind_a_lost_store_is_saved_and_leads(void **state)
{
    struct site *s = site_new("new", LONG, RECORDS, 1);
    (void)state;
    change_history(s, RECORDS);
    produce(s, "new", RECORDS);
    world_run_ms(s->w, SETTLE_MS);
    struct broker *b = world_broker(s->w);
    role_resign(b, replica(s));
    assert_int_equal(plog_truncate(b->store, replica(s)->log, RECORDS, NULL), 0);
    lose(s, "/");
    s->store.drops_puts = true;
    replica(s)->high_watermark = RECORDS;
    /* The next step applies the role, which has effects. */
    replica(s)->standing.term.wait_until_ms = b->partitions.comparisons.expire_ms = b->now_ms;
    world_run_ms(s->w, 4 * SETTLE_MS);
    assert_non_null(replica(s)->lead);
    produce(s, "new", 1);
    expect_new(s, 2 * (int64_t)RECORDS);
    int64_t saved_n = 0;
    for (const struct discarded_file *f = store_discarded(b->store)->first; f; f = f->next)
        saved_n += f->state == DISCARDED_SAVED ? f->name.end - f->name.first : 0;
    assert_int_equal(saved_n, RECORDS);
    site_free(s);
}

/* An unclean request about the partition, by this node and for this node. */
static void request_unclean(const struct site *s, enum request_kind kind)
{
    const struct broker *b = world_broker(s->w);
    struct request *r = request_new(kind);
    struct request_partition item = {.topic = replica(s)->topic->id,
                                     .leader_epoch = replica(s)->view->leader_epoch,
                                     .replica = &b->config.node_id,
                                     .replicas_n = 1,
                                     .unclean = true};
    r->partitions = (struct request_partitions){
        .item = &item, .n = 1, .sender_id = b->config.node_id, .sender_epoch = b->broker_epoch};
    request_and_succeed(s, r);
    world_run_ms(s->w, 4 * SETTLE_MS);
}

static void test_an_unsaved_log_leads_if_it_only_lags_or_its_loss_is_accepted(void **state)
{
    (void)state;
    for (int only_lags = 0; only_lags < 2; only_lags++) {
        struct site *s = site_new("new", LONG, RECORDS, 1);
        if (!only_lags)
            change_history(s, RECORDS);
        produce(s, "new", RECORDS);
        world_run_ms(s->w, SETTLE_MS);
        struct broker *b = world_broker(s->w);
        sim_disk_fail(world_disk(s->w), SIM_DISK_WRITE, DISCARDED_DIR, 1, ENOSPC, 0);
        role_resign(b, replica(s));
        assert_int_equal(plog_truncate(b->store, replica(s)->log, RECORDS, NULL), 0);
        replica(s)->high_watermark = RECORDS;
        request_unclean(s, REQUEST_HISTORY_START);
        assert_int_equal(replica(s)->lead != NULL, only_lags);
        if (only_lags) /* a needless election loses nothing */
            produce(s, "new", 1);
        request_unclean(s, REQUEST_ELECT);
        produce(s, "new", 1);
        assert_int_equal(plog_end_offset(replica(s)->log), 2 * RECORDS + 1 + only_lags);
        expect_new(s, 0);
        site_free(s);
    }
}

static void end_tiering(const struct site *s)
{
    const struct view_config config[] = {{SLICE_LIT("remote.storage.enable"), SLICE_LIT("false")},
                                         {SLICE_LIT("retention.ms"), SLICE_LIT("1000")}};
    struct request *r = request_new(REQUEST_CONFIG_SET);
    r->name = SLICE_LIT("t");
    r->topic = (struct request_topic){.config = config, .config_n = 2};
    request_and_succeed(s, r);
    for (int i = 0; i < 600 && partition_tier_row(replica(s)).objects > 0; i++)
        world_run_ms(s->w, 100);
}

static void erase_first_record(const struct site *s)
{
    struct request *r = request_new(REQUEST_ERASE);
    struct slice guard = SLICE_LIT("loses-records");
    struct erased_range range = {.max_timestamp = INT64_MAX / 2};
    struct erasure_partition partition = {.end = 1, .records = 1, .range = &range, .range_n = 1};
    struct erasure_topic topic = {
        .id = replica(s)->topic->id, .partition = &partition, .partitions_n = 1};
    r->accept = (struct name_list){&guard, 1};
    r->erasure = (struct request_erasure){.topic = &topic, .topics_n = 1, .has_digest = true};
    request_and_succeed(s, r);
}

static bool confirms_erasure(const struct site *s)
{
    const struct broker *b = world_broker(s->w);
    world_run_ms(s->w, 4 * SETTLE_MS);
    return view_erasure_confirmed(b->view, b->config.node_id, ERASURE_TIER) ==
           view_erasure_sequence(b->view);
}

static void expect_nothing_served(const struct site *s)
{
    for (int64_t offset = 0; offset <= RECORDS; offset++) {
        struct client_fetch from = {.offset = offset, .max_wait_ms = 1000, .leader_epoch = -1};
        assert_int_equal(
            client_fetch(s->w, s->conn, "t", 0, &from)->responses[0].partitions[0].records.n, 0);
    }
}

static void test_files_of_an_untiered_partition_stay_unless_its_log_covers_them(void **state)
{
    enum { COVERED, LONGER, CHANGED, CASES };
    (void)state;
    for (int i = 0; i < CASES; i++) {
        bool waits = i != COVERED;
        struct site *s = site_new("new", BRIEFLY, RECORDS, 1);
        end_tiering(s);
        world_run_ms(s->w, 6 * SETTLE_MS);
        assert_null(replica(s)->tier);
        if (i == CHANGED)
            change_history(s, RECORDS);
        copy_abandoned(s, TIER_OBJECTS, "new", RECORDS + (i == LONGER), 1);
        copy_abandoned(s, TIER_ROOTS, "new", RECORDS + (i == LONGER), 1);
        size_t files_n = count_foreign(s);
        world_run_ms(s->w, 12 * SETTLE_MS);
        assert_int_equal(count_foreign(s), i == COVERED ? 0 : files_n);
        assert_int_equal(tier_unaccounted_count(world_broker(s->w), NULL), i != COVERED);
        expect_nothing_served(s);
        erasure_warnings_n = 0;
        erase_first_record(s);
        assert_int_equal(confirms_erasure(s), !waits);
        assert_int_equal(erasure_warnings_n, waits);
        world_crash(s->w);
        world_start(s->w, NULL);
        assert_int_equal(confirms_erasure(s), !waits);
        lose(s, "/data/");
        assert_true(confirms_erasure(s));
        assert_int_equal(tier_unaccounted_count(world_broker(s->w), NULL), 0);
        site_free(s);
    }
}

static void test_an_outdated_view_reports_no_directory(void **state)
{
    struct site *s = site_new("new", BRIEFLY, RECORDS, 1);
    struct broker *b = world_broker(s->w);
    const struct tier_strays *strays = &b->partitions.tiering->strays;
    struct view_topic *t = (struct view_topic *)replica(s)->topic->view;
    const struct partition_tier *rows = t->tier;
    (void)state;
    t->tier = NULL;
    for (int32_t index = 0; index < 2; index++) { /* only the first partition exists */
        tier_unaccounted_note(b, (struct tier_directory){t->id, index});
        assert_int_equal(strays->finding.n, index);
    }
    t->tier = rows;
    end_tiering(s);
    world_run_ms(s->w, 6 * SETTLE_MS);
    b->config.lease_checked = true;
    world_set_lease(s->w, 0);
    copy_abandoned(s, TIER_OBJECTS, "new", RECORDS + 1, 1);
    world_run_ms(s->w, 12 * SETTLE_MS);
    assert_int_equal(strays->found.n, 0);
    b->config.lease_checked = false;
    world_run_ms(s->w, 12 * SETTLE_MS);
    for (int i = 3; i >= 0; i--) {
        b->config.lease_checked = i % 2;
        b->partitions.registered = i < 2;
        assert_int_equal(tier_unaccounted_count(b, NULL), i == 0);
    }
    site_free(s);
}

static void test_a_late_upload_is_deleted_after_tiering_has_ended(void **state)
{
    struct site *s = site_new("new", BRIEFLY, RECORDS, 1);
    struct buf *body = buf_from("late", sizeof "late");
    char name[TIER_NAME_MAX];
    (void)state;
    tier_name(replica(s)->tier->prefix,
              &(struct tier_entry){.level = TIER_LEVEL_OBJECT, .block_bytes = 1}, false, name);
    end_tiering(s);
    world_run_ms(s->w, TIER_LATE_PUT_MS);
    (void)sim_store_put(&s->store, name, body);
    world_run_ms(s->w, 4 * SETTLE_MS);
    assert_int_equal(partition_tier_row(replica(s)).version, 0);
    assert_null(sim_store_find(&s->store, name));
    (void)sim_store_put(&s->store, name, body); /* the store goes back */
    world_run_ms(s->w, 12 * SETTLE_MS);
    assert_null(sim_store_find(&s->store, name));
    buf_unref(body);
    site_free(s);
}

static void test_returned_files_of_a_removed_topic_are_deleted(void **state)
{
    struct site *s = site_new("new", BRIEFLY, RECORDS, 1);
    struct slice topic = SLICE_LIT("t");
    struct wire_delete_topics_request removal = {
        .topic_names = &topic, .topic_names_n = 1, .timeout_ms = 1000};
    struct tier_entry entry = {.level = TIER_LEVEL_OBJECT, .block_bytes = 1};
    struct buf *body = buf_from("late", sizeof "late");
    char prefix[TIER_PREFIX_MAX], name[TIER_NAME_MAX], unknown[TIER_NAME_MAX];
    (void)state;
    tier_name(replica(s)->tier->prefix, &entry, false, name);
    tier_prefix(world_broker(s->w)->view->cluster_id, &(struct topic_id){{0}}, 0, prefix);
    tier_name(prefix, &entry, false, unknown);
    (void)world_call(s->w, s->conn, WIRE_DELETE_TOPICS, 4, &removal);
    client_create_topic(s->w, s->conn, "t", 1);
    world_run_ms(s->w, 4 * SETTLE_MS);
    assert_int_equal(world_broker(s->w)->view->tier_purges_n, 0);
    (void)sim_store_put(&s->store, name, body);
    (void)sim_store_put(&s->store, unknown, body);
    s->store.page_names = 1;
    world_run_ms(s->w, SETTLE_MS);
    assert_null(sim_store_find(&s->store, name));
    expect_failure("orphan-in-store", sim_store_find(&s->store, unknown) == NULL);
    expect_nothing_served(s);
    erase_first_record(s);
    assert_false(confirms_erasure(s));
    struct broker *b = world_broker(s->w);
    char text[512];
    assert_true(first_alarm(tier_unaccounted_alarm, b, text, sizeof text));
    assert_non_null(strstr(text, prefix));
    assert_true(tier_unaccounted_hold(b, view_erasure_at(b->view, 0)));
    lose(s, "/"); /* a missing mount */
    scrub_tier(s);
    world_run_ms(s->w, SETTLE_MS);
    assert_int_equal(tier_unaccounted_count(b, NULL), 1);
    buf_unref(body);
    site_free(s);
}

static void expect_files_stay(struct site *s)
{
    size_t files_n = s->store.n;
    world_run_ms(s->w, 4 * SETTLE_MS);
    assert_int_equal(s->store.n, files_n);
    assert_true(tier_garbage_is_gone(world_broker(s->w)->partitions.tiering));
    expect_new(s, 0);
}

/* As after a resync by an earlier release. */
static void test_the_purge_of_a_live_topic_deletes_nothing(void **state)
{
    struct site *s = site_new("new", BRIEFLY, RECORDS, 1);
    (void)state;
    world_run_ms(s->w, 4 * SETTLE_MS);
    const struct view_tier_purge purge = {.topic = replica(s)->topic->id};
    struct view *v = (struct view *)world_broker(s->w)->view;
    v->tier_purge = &purge;
    v->tier_purges_n = 1;
    expect_files_stay(s);
    site_free(s);
}

static void test_queued_files_stay_when_their_topic_has_returned(void **state)
{
    struct site *s = site_new("new", BRIEFLY, RECORDS, 1);
    struct tier_garbage *g = &world_broker(s->w)->partitions.tiering->garbage;
    (void)state;
    world_run_ms(s->w, 4 * SETTLE_MS);
    for (size_t i = 0; i < s->store.n; i++)
        if (slice_starts(slice_str(s->store.object[i]->name), slice_str(replica(s)->tier->prefix)))
            tier_garbage_add_removed(g, "", slice_str(s->store.object[i]->name));
    assert_true(g->n > 0);
    expect_files_stay(s);
    site_free(s);
}

static bool denies_deletions, denies_reads;

void __real_sim_store_execute(struct sim_store *s, struct tier_op *op);
void __wrap_sim_store_execute(struct sim_store *s, struct tier_op *op);

void __wrap_sim_store_execute(struct sim_store *s, struct tier_op *op)
{
    if ((denies_deletions && op->kind == TIER_OP_DELETE) ||
        (denies_reads && op->kind == TIER_OP_GET))
        tier_op_fail(op, TIER_DENIED, "a simulated fault");
    else
        __real_sim_store_execute(s, op);
}

/* Deletions fail for that long before the loss. No sweep notices it. */
static void lose_what_an_erasure_has_written(int64_t failing_ms)
{
    struct site *s = site_new("new", BRIEFLY, RECORDS, 2);
    uint64_t before = s->store.versions, version = partition_tier_row(replica(s)).version;
    size_t old_n = 0;
    world_broker(s->w)->partitions.tiering->config.sweep_ms = 20 * (int64_t)SETTLE_MS;
    denies_deletions = failing_ms > 0;
    erase_first_record(s);
    for (int i = 0; i < 4 * SETTLE_MS && partition_tier_row(replica(s)).version == version; i++)
        world_run_ms(s->w, 1);
    world_run_ms(s->w, failing_ms);
    denies_deletions = false;
    for (size_t i = 0; i < s->store.n; i++) {
        struct sim_object *o = s->store.object[i];
        if (strstr(o->name, "/data/0000000000000000-")) {
            o->is_lost = o->version > before;
            old_n += !o->is_lost;
        }
    }
    assert_int_equal(old_n, 1);
    world_run_ms(s->w, 12 * SETTLE_MS);
    assert_int_equal(replica(s)->tier->damages_n, 0);
    expect_new(s, 1);
    assert_true(partition_tier_row(replica(s)).swept > 0);
    site_free(s);
}

static void test_the_store_loses_an_object_that_an_erasure_has_just_written(void **state)
{
    (void)state;
    lose_what_an_erasure_has_written(0);
    lose_what_an_erasure_has_written(SETTLE_MS);
}

static void restore_step(const struct site *s, enum restore_step step, struct slice units)
{
    struct request *r = request_new(REQUEST_RESTORE);
    r->restore =
        (struct request_restore){.step = step, .backup_id = SLICE_LIT("b"), .units = units};
    request_and_succeed(s, r);
}

/* Returns the error code of a refill's request to replace the records from offset 0 on. */
static int16_t replace_records(const struct site *s)
{
    struct caller caller = {.via = CALLER_SOCKET, .principal = "admin"};
    uint64_t conn = world_connect_as(s->w, (struct broker_visitor){.caller = &caller});
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct bytes batch = {0};
    client_batch(s->w, &none, &(struct client_record){.value = SLICE_LIT("new")}, 1, &batch);
    struct wire_append_request req = {.purpose = WIRE_PURPOSE_RESTORE,
                                      .timeout_ms = SETTLE_MS,
                                      .topic = SLICE_LIT("t"),
                                      .records = bytes_slice(&batch),
                                      .opens_session = true};
    const struct wire_append_response *r =
        world_call(s->w, conn, WIRE_APPEND, WIRE_APPEND_VERSION, &req);
    bytes_free(&batch);
    return r->error_code;
}

static void test_a_refill_waits_for_an_upload(void **state)
{
    struct site *s = site_new("old", LONG, 0, 0);
    (void)state;
    produce(s, "old", RECORDS);
    change_history(s, 0);
    for (int i = 0; i < SETTLE_MS && replica(s)->tier->uploads_n == 0; i++)
        world_run_ms(s->w, 1);
    s->store.drops_puts = true;
    restore_step(s, RESTORE_STEP_BEGIN, SLICE_NULL);
    restore_step(s, RESTORE_STEP_UNITS,
                 SLICE_LIT("[{\"refill\":\"hold\",\"topic\":\"t\",\"partitions\":[0]}]"));
    world_run_ms(s->w, 100);
    assert_int_equal(replace_records(s), WIRE_E_NOT_ENOUGH_REPLICAS);
    s->store.drops_puts = false;
    world_run_ms(s->w, 4 * SETTLE_MS);
    int16_t code = replace_records(s);
    expect_failure("survivor-blocks-restore", code == 0);
    assert_int_equal(code, WIRE_E_OFFSET_OUT_OF_RANGE);
    site_free(s);
}

/* Once the topic is gone, the deletion no longer needs the footer. */
static void test_a_deletion_ends_the_read_of_its_footer(void **state)
{
    struct site *s = site_new("new", BRIEFLY, RECORDS, 1);
    const struct tier_deletion *d = world_broker(s->w)->partitions.tiering->garbage.deletion;
    struct slice topic = SLICE_LIT("t");
    struct wire_delete_topics_request removal = {
        .topic_names = &topic, .topic_names_n = 1, .timeout_ms = 1000};
    struct buf *body = buf_from("late", sizeof "late");
    char name[TIER_NAME_MAX];
    (void)state;
    tier_name(replica(s)->tier->prefix,
              &(struct tier_entry){.level = TIER_LEVEL_OBJECT, .block_bytes = 1}, false, name);
    end_tiering(s);
    world_run_ms(s->w, TIER_LATE_PUT_MS + 4 * SETTLE_MS);
    denies_reads = true;
    (void)sim_store_put(&s->store, name, body);
    for (int i = 0; i < 12 * SETTLE_MS && tier_probe_is_idle(&d->probe); i += 10)
        world_run_ms(s->w, 10);
    assert_false(tier_probe_is_idle(&d->probe));
    (void)world_call(s->w, s->conn, WIRE_DELETE_TOPICS, 4, &removal);
    world_run_ms(s->w, SETTLE_MS);
    denies_reads = false;
    assert_true(tier_probe_is_idle(&d->probe));
    world_run_ms(s->w, 12 * SETTLE_MS);
    assert_null(sim_store_find(&s->store, name));
    buf_unref(body);
    site_free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_row_decides_between_last_objects),
        cmocka_unit_test(test_an_undecided_range_is_lost_until_one_object_is_removed),
        cmocka_unit_test(test_an_abandoned_object_does_not_replace_a_lost_one),
        cmocka_unit_test(test_an_object_with_abandoned_outcomes_passes_for_the_current_one),
        cmocka_unit_test(test_the_manifest_refutes_an_object_of_other_size_or_overlap),
        cmocka_unit_test(test_the_local_log_refutes_the_only_objects),
        cmocka_unit_test(test_an_object_from_before_a_change_of_history_replaces_a_lost_one),
        cmocka_unit_test(test_an_unproven_object_is_kept_until_it_is_renamed_or_skipped),
        cmocka_unit_test(test_an_orphan_is_kept_while_the_listed_object_is_damaged),
        cmocka_unit_test(test_objects_beyond_an_outdated_row_are_kept),
        cmocka_unit_test(test_a_log_behind_a_lost_store_is_saved_and_leads),
        cmocka_unit_test(test_an_unsaved_log_leads_if_it_only_lags_or_its_loss_is_accepted),
        cmocka_unit_test(test_an_outdated_view_reports_no_directory),
        cmocka_unit_test(test_returned_files_of_a_removed_topic_are_deleted),
        cmocka_unit_test(test_the_purge_of_a_live_topic_deletes_nothing),
        cmocka_unit_test(test_queued_files_stay_when_their_topic_has_returned),
        cmocka_unit_test(test_files_of_an_untiered_partition_stay_unless_its_log_covers_them),
        cmocka_unit_test(test_a_deletion_ends_the_read_of_its_footer),
        cmocka_unit_test(test_a_late_upload_is_deleted_after_tiering_has_ended),
        cmocka_unit_test(test_the_store_loses_an_object_that_an_erasure_has_just_written),
        cmocka_unit_test(test_a_refill_waits_for_an_upload),
    };
    log_set_sink(note_advice, NULL, LOG_WARN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
