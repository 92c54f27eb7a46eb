/* Turning tiered storage on and off, with a contract and with Kafka's settings. */
#include "../cluster.h"

#include "catalogue/restore/archive.h"
#include "catalogue/schemas/adoption.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define TOPIC(retention, more) "[" BYTES_TOPIC("t", ",\"retention\":{" retention "}" more) "]"
#define LOCAL                  "\"local\":\"2d\""
#define ONCE(window)           ",\"once\":{\"id\":\"header\",\"header\":\"id\",\"window\":\"" window "\"}"
#define ENABLE                 "remote.storage.enable=true"

static void open_cluster(struct world *w)
{
    cluster_open(w, 1);
    world_must(w, "[" TEAM("t") "]", true);
}

static void remove_store(struct world *w)
{
    catalogue_set_tier_store(w->a, false);
    catalogue_set_tier_store(w->b, false);
}

static void expect_tiering(struct world *w, const char *name, bool on, int64_t ms, int64_t bytes)
{
    const struct view *v = catalogue_view(w->a);
    const struct view_topic *t = view_topic_by_name(v, slice_str(name));
    assert_int_equal(t->tiering.on, on);
    assert_int_equal(t->tiering.local_ms, ms);
    assert_int_equal(t->tiering.local_bytes, bytes);
    view_unref(v);
}

/* `impact` is the start of the only impact that concerns tiering, or NULL if there is none. */
static void expect_impact(struct world *w, const char *documents, const char *impact)
{
    struct result out = world_apply(w, documents);
    const char *body = bytes_cstr(&out.body), *at = strstr(body, "\"tiering.");
    if (out.code != ERR_OK || !at != !impact ||
        (at && (strncmp(at + 1, impact, strlen(impact)) != 0 || strstr(at + 1, "\"tiering."))))
        fail_msg("%s: %s", out.message, body);
    result_free(&out);
}

/* settings: "NAME=VALUE" or "NAME" to reset it, separated by spaces. why NULL: it succeeds. */
static void configure(struct world *w, enum request_kind kind, const char *name,
                      const char *settings, const char *why)
{
    struct request *r = world_request(w, kind);
    struct view_config *config = arena_zalloc(&r->arena, 8, sizeof *config);
    r->name = request_text(r, name);
    r->topic = (struct request_topic){.partitions = 1, .replicas = 1, .config = config};
    for (const char *at = settings; *at; at += *at == ' ') {
        size_t n = strcspn(at, " "), name_n = strcspn(at, "= ");
        config[r->topic.config_n++] = (struct view_config){
            slice_of(at, name_n),
            name_n < n ? slice_of(at + name_n + 1, n - name_n - 1) : SLICE_NULL};
        at += n;
    }
    struct result out = world_do(w, r);
    if (why ? out.code == ERR_OK || !strstr(out.message, why) : out.code != ERR_OK)
        fail_msg("%s: %s %s", settings, out.reason, out.message);
    result_free(&out);
}

static void create(struct world *w, const char *settings, const char *why)
{
    configure(w, REQUEST_TOPIC_CREATE, "k", settings, why);
}

static void alter(struct world *w, const char *settings, const char *why)
{
    configure(w, REQUEST_CONFIG_SET, "k", settings, why);
}

static void test_contracts(void **state)
{
    (void)state;
    struct world w;
    struct bytes text = {0};
    open_cluster(&w);
    expect_impact(&w, TOPIC("", ""), NULL);
    expect_tiering(&w, "t", false, -1, -1);
    assert_int_equal(catalogue_export(w.a, &text, NULL), 0);
    assert_null(strstr(bytes_cstr(&text), "local"));
    world_refused(&w, TOPIC("\"local\":\"8d\"", ""), "tiering.local-exceeds-total",
                  "/documents/0/retention/local");
    world_report(&w, "t", 0);
    world_refused(&w, TOPIC("\"bytes\":10,\"local_bytes\":11", ""), "tiering.local-exceeds-total",
                  "/documents/0/retention/local_bytes");
    world_report(&w, "t", 0);
    world_refused(&w,
                  TOPIC(LOCAL ",\"cleanup\":\"compact,delete\"", ",\"key\":{\"required\":true}"),
                  "tiering.compacted", "/documents/0/retention/local");
    expect_impact(&w, TOPIC(LOCAL, ""), "tiering.on");
    expect_tiering(&w, "t", true, 172800000, -1);
    expect_impact(&w, TOPIC("\"local_bytes\":\"1KiB\"", ""), NULL);
    expect_tiering(&w, "t", true, -1, 1024);
    expect_impact(&w, TOPIC(LOCAL, ONCE("2h")), NULL);
    expect_impact(&w, TOPIC(LOCAL, ONCE("1h")), NULL);
    expect_impact(&w, TOPIC(LOCAL, ",\"mode\":\"quarantine\""), "tiering.stays-local");
    expect_tiering(&w, "t.quarantine", false, -1, -1);
    configure(&w, REQUEST_CONFIG_SET, "t.quarantine", ENABLE, "cannot use tiered storage");
    expect_impact(&w, TOPIC("\"local\":\"1d\"", ",\"mode\":\"quarantine\""), NULL);
    expect_impact(&w, TOPIC("", ""), "tiering.off");
    bytes_free(&text);
    world_close(&w);
}

static void test_kafka_settings(void **state)
{
    (void)state;
    struct world w;
    open_cluster(&w);
    create(&w, ENABLE " cleanup.policy=compact", "a compacted topic");
    create(&w, ENABLE " local.retention.ms=604800001", "exceeds retention.ms=604800000");
    create(&w, ENABLE " local.retention.ms=-1", "exceeds retention.ms");
    create(&w, ENABLE " local.retention.bytes=11 retention.bytes=10", "exceeds retention.bytes=10");
    create(&w, "local.retention.ms=604800001", NULL); /* without effect, as in earlier releases */
    expect_tiering(&w, "k", false, -1, -1);
    alter(&w, ENABLE, "exceeds retention.ms");
    alter(&w, ENABLE " local.retention.ms", NULL);
    expect_tiering(&w, "k", true, -1, -1);
    alter(&w, "local.retention.ms=0 local.retention.bytes=-1", NULL);
    expect_tiering(&w, "k", true, 0, -1);
    alter(&w, "local.retention.ms=5000 local.retention.bytes=100", NULL);
    alter(&w, "retention.ms=4999", "exceeds retention.ms=4999");
    alter(&w, "cleanup.policy=compact", "a compacted topic");
    alter(&w, "remote.log.copy.disable=true", NULL);
    expect_tiering(&w, "k", false, -1, -1);
    alter(&w, "remote.log.copy.disable", NULL);
    expect_tiering(&w, "k", true, 5000, 100);
    alter(&w, "remote.storage.enable=false remote.log.delete.on.disable=true", NULL);
    expect_tiering(&w, "k", false, -1, -1);
    world_close(&w);
}

static void expect_adopted(struct world *w, const char *retention)
{
    const struct view *v = catalogue_view(w->a);
    struct arena a;
    struct bytes text = {0};
    struct json_writer out;
    arena_init(&a, 0);
    json_writer_init(&out, &text);
    struct adoption of = adoption_of(v, SLICE_LIT("k"), &a);
    adoption_write(v, &of, &a, &out);
    if (!strstr(bytes_cstr(&text), retention))
        fail_msg("%s", bytes_cstr(&text));
    bytes_free(&text);
    arena_free(&a);
    view_unref(v);
}

static void test_adoption_keeps_tiering(void **state)
{
    (void)state;
    struct world w;
    open_cluster(&w);
    create(&w, "local.retention.ms=5000", NULL);
    expect_adopted(&w, "\"cleanup\":\"delete\"}");
    alter(&w, ENABLE " local.retention.bytes=1024", NULL);
    expect_adopted(&w, "\"local\":\"5s\",\"local_bytes\":\"1KiB\"}");
    alter(&w, "local.retention.ms local.retention.bytes", NULL);
    expect_adopted(&w, "\"local\":\"7d\"}");
    world_close(&w);
}

static void test_a_store_is_needed(void **state)
{
    (void)state;
    struct world w;
    open_cluster(&w);
    remove_store(&w);
    world_refused(&w, TOPIC(LOCAL, ""), "tiering.no-store", "/documents/0/retention/local");
    create(&w, ENABLE, "set tier-store");
    struct request *r = world_request(&w, REQUEST_TIER);
    r->tier.store_id = 1; /* another node has one */
    cluster_do(&w, r, true);
    world_must(&w, TOPIC(LOCAL, ""), true);
    create(&w, ENABLE, NULL);
    world_close(&w);
}

static void restore_step(struct world *w, enum restore_step step, struct slice units)
{
    struct request *r = world_request(w, REQUEST_RESTORE);
    r->restore = (struct request_restore){
        .step = step, .backup_id = SLICE_LIT("b"), .exclusive = true, .units = units};
    cluster_do(w, r, true);
}

static void test_a_restore_needs_no_store(void **state)
{
    (void)state;
    struct world from, w;
    struct bytes saved = {0};
    struct json_doc doc = {0};
    open_cluster(&from);
    world_must(&from, TOPIC(LOCAL, ""), true);
    create(&from, ENABLE, NULL);
    assert_int_equal(catalogue_save(from.a, &saved, NULL), 0);
    assert_int_equal(json_parse(&doc, bytes_slice(&saved), NULL, NULL), 0);

    cluster_open(&w, 1);
    remove_store(&w);
    restore_step(&w, RESTORE_STEP_BEGIN, SLICE_NULL);
    uint32_t list = json_get(&doc, 0, "state");
    for (uint32_t i = json_first(&doc, list); i != JSON_NONE; i = json_sibling(&doc, list, i)) {
        struct bytes unit = {0};
        bytes_printf(&unit, "[%.*s]", SLICE_FMT(json_raw(&doc, i)));
        if (!json_string_is(&doc, json_get(&doc, i, "table"), SLICE_LIT("meta")))
            restore_step(&w, RESTORE_STEP_UNITS, bytes_slice(&unit));
        bytes_free(&unit);
    }
    restore_step(&w, RESTORE_STEP_END, SLICE_NULL);
    expect_tiering(&w, "t", true, 172800000, -1);
    expect_tiering(&w, "k", true, -1, -1);
    world_must(&w, TOPIC("\"local\":\"1d\"", ""), true);
    alter(&w, "retention.ms=-1", NULL);
    json_free(&doc);
    bytes_free(&saved);
    world_close(&from);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_contracts),
        cmocka_unit_test(test_kafka_settings),
        cmocka_unit_test(test_adoption_keeps_tiering),
        cmocka_unit_test(test_a_store_is_needed),
        cmocka_unit_test(test_a_restore_needs_no_store),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
