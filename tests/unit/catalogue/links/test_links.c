/* Links: the document, the states of their topics, and what these survive. */
#include "../cluster.h"

#include "catalogue/links/links.h"
#include "catalogue/restore/archive.h"
#include "decide/recovery/recover.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define SOURCE(more) "\"source\":{\"servers\":[\"127.0.0.1:1\"]" more "}"
#define LOGIN(user)  SOURCE(",\"login\":{\"mechanism\":\"plain\",\"user\":\"" user "\"}")
#define TOKEN(more)  SOURCE(",\"login\":{\"mechanism\":\"oauthbearer\"" more "}")
#define LINK(source, topic)                                                                        \
    "{\"kind\":\"Link\",\"name\":\"old\"," source ",\"topics\":[\"" topic "\"]}"
#define CONTRACT(more) "[" JSON_TOPIC("t", "{}", ",\"replicas\":2,\"partitions\":" more) "]"
#define DELETION(rule)                                                                             \
    "[{\"kind\":\"Policy\",\"name\":\"g\",\"prefix\":\"t\",\"deletion\":{" rule "}}]"
#define OLD SLICE_LIT("old")

/* Valid until the next change. */
static const struct view *view_of(struct world *w)
{
    const struct view *v = catalogue_view(w->a);
    view_unref(v);
    return v;
}

static const struct view_topic *topic_of(struct world *w)
{
    return view_topic_by_name(view_of(w), SLICE_LIT("t"));
}

/* `outcome` is "changed", "same", "pending", or the code of the error or first violation. */
static void expect(struct result out, const char *outcome)
{
    const char *got = out.violations.n     ? out.violations.item[0].code
                      : out.code           ? out.reason
                      : out.waiting_change ? "pending"
                      : out.changed        ? "changed"
                                           : "same";
    if (strcmp(got, outcome) != 0)
        fail_msg("%s, not %s: %s", got, outcome, out.message);
    result_free(&out);
}

/* Sends it through the codec, as another node would. */
static void send(struct world *w, struct request *r, const char *outcome)
{
    struct bytes wire = {0};
    const struct link_handover *h =
        r->link.items_n > 0 ? &r->link.item->status.handover : &r->link.handover;
    /* Without the section of its newer fields, a request is still valid. */
    int prefixes_n = h->quiet_ms || h->denies_writes || h->merges || r->link.cancels;
    request_encode(r, &wire);
    request_free(r);
    for (size_t n = 0; n < wire.n; n++) {
        if (request_decode(slice_of(wire.p, n), &r, NULL) == ERR_INVALID)
            continue;
        request_free(r);
        prefixes_n--;
    }
    assert_int_equal(prefixes_n, 0);
    assert_int_equal(request_decode(bytes_slice(&wire), &r, NULL), 0);
    bytes_free(&wire);
    r->call = SLICE_LIT("the call");
    expect(world_do(w, r), outcome);
}

static struct request *action(struct world *w, enum link_action what, const char *text)
{
    struct request *r = world_request(w, what < LINK_PIN ? REQUEST_LINK_COMMAND : REQUEST_LINK);
    r->name = OLD;
    r->link = (struct request_link){.action = what, .text = slice_str(text), .timeout_ms = 1000};
    r->link.version = view_document_by_name(view_of(w), DOCUMENT_LINK, OLD)->version;
    return r;
}

static struct request *follow(struct world *w, int32_t partitions, uint8_t id, const char *cleanup)
{
    struct request *r = action(w, LINK_FOLLOW, "t");
    struct view_config *config = arena_alloc(&r->arena, sizeof *config);
    *config = (struct view_config){SLICE_LIT("cleanup.policy"), slice_str(cleanup)};
    r->link.partitions = partitions;
    r->link.source_id[0] = id;
    r->link.config = config;
    r->link.config_n = 1;
    return r;
}

static void command(struct world *w, enum link_action what, const char *pattern, bool accepts,
                    const char *outcome)
{
    struct request *r = action(w, what, "");
    struct slice topic = slice_str(pattern),
                 guard[] = {SLICE_LIT("source-writable"), SLICE_LIT("loses-records")};
    r->link.patterns = (struct name_list){&topic, 1};
    r->accept = (struct name_list){guard, 1 + (size_t)accepts};
    send(w, r, outcome);
}

/* item.version is relative to the current one. */
static void update(struct world *w, struct request_link_item item, const char *outcome)
{
    struct request *r = action(w, LINK_UPDATE, "");
    item.topic = topic_of(w)->id;
    item.version += topic_of(w)->link->version;
    r->link.item = &item;
    r->link.items_n = 1;
    send(w, r, outcome);
}

static void move(struct world *w, enum link_state state, enum link_cause cause, const char *outcome)
{
    update(
        w,
        (struct request_link_item){.has_status = true, .status = {.state = state, .cause = cause}},
        outcome);
}

static const struct request_link_row first_row = {1, 0, {1, 2, 3, 4, 5, {6, 7, 8, 0}, {0}}};

static void open_cluster(struct world *w)
{
    cluster_open(w, 2);
}

static void open_linked(struct world *w)
{
    open_cluster(w);
    world_must(
        w,
        "[" TEAM("t") "," LINK(
            LOGIN("a"),
            "t*") ",{\"kind\":\"Policy\",\"name\":\"on\",\"prefix\":\"\",\"governance\":\"on\"}]",
        true);
    send(w, action(w, LINK_SET_SECRET, "hunter2"), "changed");
    assert_null(strstr(w->audit_line, "hunter2"));
    send(w, action(w, LINK_PIN, "source"), "changed");
    send(w, follow(w, 2, 1, "delete"), "changed");
    update(w, (struct request_link_item){.row = &first_row, .rows_n = 1}, "changed");
}

static void assert_first_row(struct world *w)
{
    struct partition_link r = link_partition(topic_of(w)->link, 1);
    assert_int_equal(link_partition(topic_of(w)->link, INT32_MIN).version, 0);
    assert_true(r.version == 1 && r.first_offset == 2 && r.source_epoch == 3 &&
                r.tombstones_ms == 4 && r.end_offset == 5 && r.returning.from == 6 &&
                r.returning.to == 7 && r.returning.source_offset == 8);
}

static void promote(struct world *w)
{
    world_report(w, "t", 0);
    world_must(w, CONTRACT("2"), true);
    command(w, LINK_PROMOTE, "t*", false, "changed");
    move(w, LINK_PROMOTED, LINK_CAUSE_NONE, "same");
    move(w, LINK_SEALED, LINK_CAUSE_NONE, "changed");
    move(w, LINK_PROMOTED, LINK_CAUSE_NONE, "changed");
}

static void test_invalid_documents(void **state)
{
    static const char *const cases[][2] = {
        {LINK("\"source\":{\"servers\":[]}", "t"), "/source/servers"},
        {LINK("\"source\":{\"servers\":[\"a:65536\"]}", "t"), "/source/servers/0"},
        {LINK("\"source\":{\"servers\":[\"[::1]:1\",\"SSL://a:1\"]}", "t"), "/source/servers/1"},
        {LINK(SOURCE(",\"tls\":\"no\""), "t"), "/source/tls"},
        {LINK(SOURCE(",\"tls\":{\"ca\":\"ca.pem\"}"), "t"), "/source/tls/ca"},
        {LINK(SOURCE(",\"tls\":{\"ca\":\"-----BEGIN CERTIFICATE----- PRIVATE KEY-----\"}"), "t"),
         "/source/tls/ca"},
        {LINK(SOURCE(",\"login\":{\"user\":\"a\"}"), "t"), "/source/login/mechanism"},
        {LINK(SOURCE(",\"login\":{\"password\":\"a\"}"), "t"), "/source/login/password"},
        {LINK(SOURCE("") ",\"registry\":\"https://a:b@c\"", "t"), "/registry"},
        {LINK(SOURCE(""), "*t"), "/topics/0"},
        {LINK(SOURCE("") ",\"exclude\":[\"*t\"]", "t"), "/exclude/0"},
        {LINK(SOURCE("") ",\"start\":\"yesterday\"", "t"), "/start"},
        {LINK(SOURCE(",\"login\":{\"mechanism\":\"plain\"}"), "t"), "/source/login/user"},
        {LINK(TOKEN(",\"file\":\"/etc/token\""), "t"), "/source/login/file"},
        {LINK(TOKEN(",\"extensions\":{\"auth\":\"a\"}"), "t"), "/source/login/extensions"},
        {LINK(TOKEN(",\"extensions\":{\"a\":\"\\u0001\"}"), "t"), "/source/login/extensions"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct json_doc doc = {0};
        struct document_errors errors = {0};
        assert_int_equal(json_parse(&doc, slice_str(cases[i][0]), NULL, NULL), 0);
        assert_null(document_parse(&doc, 0, &errors));
        assert_string_equal(errors.item[0].pointer, cases[i][1]);
        document_errors_free(&errors);
        json_free(&doc);
    }
}

static void test_secret_and_cluster_id(void **state)
{
    (void)state;
    struct world w;
    open_linked(&w);
    send(&w, action(&w, LINK_PIN, "other"), "same");
    struct request *late = follow(&w, 3, 1, "delete");
    world_must(&w, "[" LINK(LOGIN("a"), "*") "]", true);
    send(&w, late, "link.changed");
    assert_true(slice_eq_str(view_link_of(view_of(&w), OLD).secret, "hunter2"));
    world_must(&w, "[" LINK(LOGIN("b"), "*") "]", true);
    assert_int_equal(view_link_of(view_of(&w), OLD).secret.n, 0);
    assert_true(slice_eq_str(view_link_of(view_of(&w), OLD).cluster_id, "source"));
    expect(world_delete(&w, DOCUMENT_TOPIC, "t", "loses-records"), "changed");
    world_must(&w, "[" LINK(SOURCE(",\"tls\":\"off\""), "*") "]", true);
    world_must(&w, "[" LINK(SOURCE(",\"tls\":false") ",\"groups\":[\"*\"]", "*") "]", false);
    assert_int_equal(view_link_of(view_of(&w), OLD).cluster_id.n, 0);
    world_close(&w);
}

/* Recovers from node 1, whose partition 1 has `end` records. */
static void recover(struct world *w, int64_t end)
{
    const struct recover_replica log = {.topic = topic_of(w)->id, .partition = 1, .end = end};
    const struct recover_node survivor = {1, &log, 1};
    const struct recovery recovery = {.survivor = &survivor, .survivors_n = 1, .first_voter = 1};
    struct request *r = world_request(w, REQUEST_RECOVER);
    struct bytes line = {0}, image = {0};
    assert_int_equal(recover_catalogue(w->a, &recovery, r, &line, NULL), 0);
    catalogue_snapshot(w->a, &image);
    assert_int_equal(catalogue_restore(w->a, bytes_slice(&image), NULL), 0);
    request_free(r);
    bytes_free(&line);
    bytes_free(&image);
}

static void test_rows(void **state)
{
    (void)state;
    struct world w;
    open_linked(&w);
    assert_int_equal(topic_of(&w)->version, 1);
    const struct request_link_row wrong[] = {
        first_row, {1, 1, {.version = 2}}, {2, -1, {.version = 1}}, {0, -1, {.version = 1}}};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        const struct request_link_row rows[] = {{0, -1, {.version = 1}}, wrong[i]};
        update(&w, (struct request_link_item){.row = rows, .rows_n = 2}, "same");
        update(&w, (struct request_link_item){.row = rows, .rows_n = 1, .version = 1}, "same");
    }
    recover(&w, 0);
    assert_first_row(&w);
    assert_true(slice_eq_str(view_link_of(view_of(&w), OLD).secret, "hunter2"));
    world_close(&w);
}

static void test_following(void **state)
{
    (void)state;
    struct world w;
    open_linked(&w);
    send(&w, follow(&w, 2, 1, "delete"), "same");
    send(&w, follow(&w, 2, 2, "delete"), "link.recreated");
    send(&w, follow(&w, 1, 1, "delete"), "link.partitions");
    send(&w, follow(&w, 3, 1, "unknown"), "changed");
    send(&w, follow(&w, 3, 1, "unknown"), "config.invalid");
    send(&w, follow(&w, 3, 1, "compact"), "changed");
    assert_true(topic_of(&w)->compaction.on && topic_of(&w)->partition[2].replicas_n == 2);
    for (int i = 0; i < 2; i++) {
        struct request *r = world_request(&w, i ? REQUEST_CONFIG_SET : REQUEST_PARTITIONS_ADD);
        r->name = SLICE_LIT("t");
        r->topic = (struct request_topic){.partitions = 4, .replace_configs = true};
        send(&w, r, "topic.governed");
    }
    world_report(&w, "t", 0);
    expect(world_apply(&w, CONTRACT("4")), "topic.linked");
    world_must(&w, CONTRACT("3,\"mode\":\"quarantine\""), true);
    send(&w, follow(&w, 4, 1, "compact"), "changed");
    assert_true(!topic_of(&w)->compaction.on && topic_of(&w)->contract->partitions == 4);
    expect(world_apply(&w, CONTRACT("3")), "partitions.shrink");
    world_must(&w, CONTRACT("4,\"mode\":\"quarantine\",\"retention\":{\"local\":\"1d\"}"), true);
    assert_first_row(&w);
    world_close(&w);
}

static void hand_over(struct world *w, enum link_action what, struct link_handover options,
                      bool cancels, const char *outcome)
{
    struct request *r = action(w, what, "");
    struct slice topic = SLICE_LIT("t");
    r->link.patterns = (struct name_list){&topic, 1};
    r->link.timeout_ms = 60000;
    r->link.handover = options;
    r->link.cancels = cancels;
    send(w, r, outcome);
}

/* As the supervisor does, which keeps the options. */
static void supervise(struct world *w, enum link_state state, enum link_cause cause,
                      enum link_denial denial, const char *outcome)
{
    struct request_link_item item = {.has_status = true, .status = topic_of(w)->link->status};
    item.status.state = state;
    item.status.cause = cause;
    item.status.denial = denial;
    update(w, item, outcome);
}

static void test_handover(void **state)
{
    const struct link_handover idle = {.quiet_ms = 5000, .denies_writes = true}, none = {0};
    struct world w;
    (void)state;
    open_linked(&w);
    world_report(&w, "t", 0);
    world_must(&w, CONTRACT("2"), true);
    hand_over(&w, LINK_PROMOTE, (struct link_handover){.quiet_ms = 999}, false, "value.invalid");
    hand_over(&w, LINK_PROMOTE, (struct link_handover){.quiet_ms = 60000}, false, "value.invalid");
    hand_over(&w, LINK_PROMOTE, (struct link_handover){.quiet_ms = 5000, .awaits_producers = true},
              false, "value.invalid");
    hand_over(&w, LINK_PROMOTE, idle, true, "value.invalid");
    hand_over(&w, LINK_PROMOTE, none, true, "same");

    /* A cancellation leaves the denial for the supervisor to lift. */
    hand_over(&w, LINK_PROMOTE, idle, false, "changed");
    assert_int_equal(topic_of(&w)->link->status.handover.quiet_ms, 5000);
    supervise(&w, LINK_SEALED, LINK_CAUSE_NONE, LINK_DENIAL_POSSIBLE, "changed");
    supervise(&w, LINK_SEALED, LINK_CAUSE_NONE, LINK_DENIAL_POSSIBLE, "same");
    supervise(&w, LINK_SEALED, LINK_CAUSE_NONE, LINK_DENIAL_IN_FORCE, "changed");
    hand_over(&w, LINK_PROMOTE, none, true, "changed");
    assert_int_equal(topic_of(&w)->link->status.state, LINK_FOLLOWING);
    assert_int_equal(topic_of(&w)->link->status.denial, LINK_DENIAL_POSSIBLE);
    supervise(&w, LINK_FOLLOWING, LINK_CAUSE_NONE, LINK_DENIAL_ABSENT, "changed");

    /* After a plain promotion, late records prevent a revert unless it merges. */
    hand_over(&w, LINK_PROMOTE, none, false, "source-writable");
    hand_over(&w, LINK_PROMOTE, (struct link_handover){.quiet_ms = 5000}, false, "source-writable");
    command(&w, LINK_PROMOTE, "t", false, "changed");
    assert_false(topic_of(&w)->link->status.handover.denies_writes);
    supervise(&w, LINK_SEALED, LINK_CAUSE_NONE, LINK_DENIAL_ABSENT, "changed");
    supervise(&w, LINK_PROMOTED, LINK_CAUSE_WRITTEN, LINK_DENIAL_ABSENT, "changed");
    hand_over(&w, LINK_REVERT, none, false, "link.state");
    hand_over(&w, LINK_PROMOTE, idle, false, "changed");
    hand_over(&w, LINK_PROMOTE, idle, false, "same");
    supervise(&w, LINK_PROMOTED, LINK_CAUSE_WRITTEN, LINK_DENIAL_IN_FORCE, "changed");
    hand_over(&w, LINK_REVERT, none, false, "changed");
    const struct link_status *s = &topic_of(&w)->link->status;
    assert_true(s->state == LINK_REVERTING && s->cause == LINK_CAUSE_NONE && s->handover.merges &&
                s->denial == LINK_DENIAL_POSSIBLE);
    world_close(&w);
}

static void test_promote_and_revert(void **state)
{
    (void)state;
    struct world w;
    open_linked(&w);
    command(&w, LINK_PROMOTE, "t", false, "link.no-contract");
    command(&w, LINK_PROMOTE, "u*", false, "link.no-topics");
    command(&w, LINK_REVERT, "t", false, "link.state");
    promote(&w);
    command(&w, LINK_PROMOTE, "t", true, "same");
    command(&w, LINK_RESYNC, "t", true, "link.state");
    send(&w, follow(&w, 3, 1, "delete"), "same");
    command(&w, LINK_REVERT, "t", false, "changed");
    assert_true(topic_of(&w)->link->status.producer_id == -1);
    move(&w, LINK_REVERTING, LINK_CAUSE_NONE, "changed");
    command(&w, LINK_REVERT, "t", false, "changed");
    assert_int_equal(topic_of(&w)->link->status.producer_id, 0);
    struct request *cut = world_request(&w, REQUEST_CUT);
    cut->name = SLICE_LIT("t");
    cut->cut = (struct request_cut){.offset = &(int64_t){1}, .n = 1};
    expect(world_do(&w, cut), "topic.linked");
    command(&w, LINK_PROMOTE, "t", false, "link.state");
    command(&w, LINK_PROMOTE, "t", true, "changed");
    command(&w, LINK_REVERT, "t", false, "link.state");
    expect(world_delete(&w, DOCUMENT_LINK, "old", NULL), "changed");
    assert_first_row(&w);
    assert_true(!topic_of(&w)->link->link.n && !view_link_of(view_of(&w), OLD).secret.n);
    world_must(&w, "[" LINK(LOGIN("a"), "*") "]", true);
    send(&w, follow(&w, 2, 1, "delete"), "link.taken");
    world_close(&w);
}

static void test_a_recovery_loses_copies(void **state)
{
    (void)state;
    for (int64_t end = 4; end <= 5; end++) {
        struct world w;
        open_linked(&w);
        promote(&w);
        recover(&w, end);
        assert_int_equal(topic_of(&w)->link->status.is_forced, end < 5);
        assert_int_equal(link_partition(topic_of(&w)->link, 1).end_offset, end);
        world_close(&w);
    }
}

static void test_an_election_loses_copies(void **state)
{
    (void)state;
    struct world w;
    const struct request_link_row row = {0, -1, {.version = 1, .end_offset = 1000}};
    open_linked(&w);
    update(&w, (struct request_link_item){.row = &row, .rows_n = 1}, "changed");
    promote(&w);
    command(&w, LINK_REVERT, "t", false, "changed");
    cluster_place(&w, "t", "1,2");
    cluster_outcome(&w, cluster_alter(&w, "t", "1"), ERR_OK, "");
    cluster_fence(&w, 1);
    struct request *r = cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL);
    ((struct request_partition *)r->partitions.item)->unclean = true;
    cluster_outcome(&w, r, ERR_OK, "");
    r = cluster_alter(&w, "t", "2");
    r->kind = REQUEST_HISTORY_START;
    ((struct request_partition *)r->partitions.item)->end_offset = 900;
    cluster_outcome(&w, r, ERR_OK, "");
    const struct topic_link *l = topic_of(&w)->link;
    assert_true(!link_forbids_writes(l) && link_has_copied(l, 0, 899) &&
                !link_has_copied(l, 0, 900));
    command(&w, LINK_REVERT, "t", false, "link.state");
    world_close(&w);
}

static void test_resync(void **state)
{
    (void)state;
    struct world w;
    open_linked(&w);
    command(&w, LINK_RESYNC, "*", true, "same");
    move(&w, LINK_STOPPED, LINK_CAUSE_RECREATED, "changed");
    assert_non_null(strstr(w.audit_line, "created again"));
    command(&w, LINK_RESYNC, "*", false, "loses-records");
    command(&w, LINK_RESYNC, "*", true, "changed");
    send(&w, follow(&w, 1, 2, "delete"), "changed");
    world_report(&w, "t", 0);
    world_must(&w, CONTRACT("1,\"mode\":\"quarantine\""), true);
    struct topic_id before = topic_of(&w)->id;
    command(&w, LINK_RESYNC, "t", true, "changed");
    assert_memory_not_equal(&before, &topic_of(&w)->id, sizeof before);
    assert_true(link_copies(topic_of(&w)->link) && !topic_of(&w)->link->source_id[0]);
    world_must(&w, CONTRACT("1,\"mode\":\"quarantine\""), false);
    world_must(&w, DELETION("\"approval\":true"), true);
    command(&w, LINK_RESYNC, "t", true, "pending");
    command(&w, LINK_PROMOTE, "t", true, "pending");
    command(&w, LINK_PROMOTE, "t", false, "changed");
    world_close(&w);
}

static void test_deletion(void **state)
{
    (void)state;
    struct world w;
    open_linked(&w);
    expect(world_apply(&w, "[" LINK(LOGIN("a"), "u") "]"), "link.in-use");
    world_must(&w, DELETION("\"grace\":\"1h\""), true);
    expect(world_delete(&w, DOCUMENT_TOPIC, "t", "loses-records"), "changed");
    expect(world_delete(&w, DOCUMENT_LINK, "old", NULL), "link.in-use");
    command(&w, LINK_RESYNC, "t", true, "topic.kept");
    struct request *r = world_request(&w, REQUEST_UNDELETE);
    r->name = SLICE_LIT("t");
    send(&w, r, "changed");
    assert_first_row(&w);
    send(&w, follow(&w, 2, 1, "delete"), "same");
    expect(world_delete(&w, DOCUMENT_TOPIC, "t", "loses-records"), "changed");
    expect(world_delete(&w, DOCUMENT_TOPIC, "t", "no-grace"), "changed");
    send(&w, follow(&w, 2, 1, "delete"), "link.skipped");
    command(&w, LINK_RESYNC, "t", false, "changed");
    world_must(&w, CONTRACT("1"), true);
    send(&w, follow(&w, 2, 1, "delete"), "changed");
    assert_true(link_copies(topic_of(&w)->link) && topic_of(&w)->partitions_n == 2);
    world_close(&w);
}

static bool any_topic(const void *arg, const char *name)
{
    (void)arg, (void)name;
    return true;
}

static void restore_step(struct world *w, struct request_restore step)
{
    struct request *r = world_request(w, REQUEST_RESTORE);
    r->restore = step;
    struct result out = world_do(w, r);
    assert_string_equal(out.reason, "");
    result_free(&out);
}

/* Opens `to` with the catalogue of `from`, whose partition 1 has `end` records in the backup. */
static void restore(struct world *from, struct world *to, bool only_topics, int64_t end)
{
    struct bytes text = {0};
    struct archive *a;
    assert_int_equal(catalogue_save(from->a, &text, NULL), 0);
    assert_null(strstr(bytes_cstr(&text), "link_secret"));
    assert_int_equal(archive_open(bytes_slice(&text), from->now_ms, &a, NULL), 0);
    archive_set_ends(a, SLICE_LIT("t"), (const int64_t[]){0, end}, 2);
    archive_select(a, &(struct archive_selection){.topic = only_topics ? any_topic : NULL});
    open_cluster(to);
    restore_step(to, (struct request_restore){.step = RESTORE_STEP_BEGIN, .backup_id = OLD});
    for (enum archive_piece kind; (kind = archive_next(a, &text)) != ARCHIVE_END;)
        if (kind == ARCHIVE_STATE)
            restore_step(to, (struct request_restore){.step = RESTORE_STEP_UNITS,
                                                      .units = bytes_slice(&text)});
    archive_free(a);
    bytes_free(&text);
}

static void test_backup(void **state)
{
    (void)state;
    struct world w, to;
    open_linked(&w);
    restore(&w, &to, false, 9);
    assert_first_row(&to);
    assert_true(link_copies(topic_of(&to)->link) && topic_of(&to)->link->source_id[0] == 1);
    assert_true(slice_eq_str(view_link_of(view_of(&to), OLD).cluster_id, "source"));
    send(&to, follow(&to, 3, 1, "delete"), "link.restoring");
    world_close(&to);

    restore(&w, &to, true, 9);
    const struct topic_link *l = topic_of(&to)->link;
    assert_true(!link_forbids_writes(l) && link_has_copied(l, 1, 8) && !link_has_copied(l, 1, 9));
    world_close(&to);

    promote(&w);
    for (int64_t end = 4; end <= 6; end++) {
        restore(&w, &to, false, end);
        l = topic_of(&to)->link;
        assert_int_equal(l->status.is_forced, end < 5);
        assert_int_equal(link_partition(l, 1).end_offset, end < 5 ? end : 5);
        world_close(&to);
    }
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_invalid_documents),
        cmocka_unit_test(test_secret_and_cluster_id),
        cmocka_unit_test(test_rows),
        cmocka_unit_test(test_following),
        cmocka_unit_test(test_handover),
        cmocka_unit_test(test_promote_and_revert),
        cmocka_unit_test(test_a_recovery_loses_copies),
        cmocka_unit_test(test_an_election_loses_copies),
        cmocka_unit_test(test_resync),
        cmocka_unit_test(test_deletion),
        cmocka_unit_test(test_backup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
