/* writ link promote and revert. The nodes do the work; a command requests it and watches. */
#include "cli/links/link.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/map.h"
#include "cli/links/link_rules.h"
#include "policy/access/access.h"
#include "policy/plan_code.h"
#include "policy/webhooks/webhook_group.h"

enum {
    MOVE_TIMEOUT_MS = 300000,
    MOVE_IDLE_TIMEOUT_MS = 3600000,
    MOVE_QUIET_MS = 10000,
    MOVE_GRACE_MS = 15000, /* after the timeout, for the nodes to give up */
    MOVE_TELL_MS = 2000,
};

struct selected_topic {
    const struct body_linked_topic *before; /* the request */
    struct bytes waited;
    bool is_reported;
};

struct move {
    struct cli *c;
    const char *action, *goal; /* "/promote", "promoted" */
    bool is_revert, is_forced, denies_writes;
    int64_t timeout_ms;
    int64_t quiet_ms;                      /* 0: without --when-idle */
    bool cannot_deny;                      /* in the last status, for some topic */
    struct answer first, plan, last;       /* own the following */
    struct body_linked_topic_array topics; /* the selected ones, as they were before the request */
    struct selected_topic *selected;       /* for each of them */
    struct map by_name;                    /* into `selected` */
    struct body_linked_topic_array latest; /* the same topics from the last status */
    const char
        *missed; /* from that status: a topic that matches, but was linked after the request */
    struct bytes told; /* the last line of progress */
    int64_t told_ms;
};

/* ---- The request ---- */

int cli_link_timeout(const struct cli *c, int64_t *ms)
{
    const char *timeout = cli_value(c, "timeout");
    if (timeout != NULL && (!duration_parse(slice_str(timeout), ms) || *ms <= 0))
        return cli_usage(c, "--timeout must be a duration such as 90s or 10m, not %s", timeout);
    return 0;
}

struct body_text_array cli_link_guards(bool accepts_loss)
{
    return (struct body_text_array){.json = slice_str(accepts_loss ? "[\"loses-records\"]" : "[]")};
}

int cli_link_request(const struct cli *c, const char *action, struct body_link_command body,
                     struct answer *plan)
{
    struct arena arena = {0};
    const char *pattern;
    for (size_t i = 0; (pattern = cli_value_at(c, "topic", i)) != NULL; i++)
        *BODY_ADD(&body.topics, &arena) = slice_str(pattern);
    if (body.topics.n == 0)
        *BODY_ADD(&body.topics, &arena) = SLICE_LIT("*");
    int rc = cli_link_post(c, action, BODY_VALUE(link_command, &body), plan);
    arena_free(&arena);
    return rc;
}

int cli_link_post(const struct cli *c, const char *action, struct body_value body,
                  struct answer *plan)
{
    int rc = cli_link_send(c, "POST", action, body, plan);
    if (rc != 0)
        return rc;
    const struct body_plan *result = ANSWER_READ(plan, plan);
    BODY_EACH (violation, result->violations)
        rc = cli_fail(CLI_REFUSED, "%s", violation->detail);
    return rc;
}

static int take_promotion_options(struct move *m)
{
    const char *quiet = cli_value(m->c, "quiet-time");
    m->denies_writes = cli_flag(m->c, "deny-writes");
    if (!cli_flag(m->c, "when-idle"))
        return quiet != NULL || cli_flag(m->c, "await-producers")
                   ? cli_usage(m->c, "--quiet-time and --await-producers need --when-idle")
                   : 0;
    m->quiet_ms = MOVE_QUIET_MS;
    if (quiet != NULL && (!duration_parse(slice_str(quiet), &m->quiet_ms) || m->quiet_ms <= 0))
        return cli_usage(m->c, "--quiet-time must be a duration such as 30s or 5m, not %s", quiet);
    m->timeout_ms = MOVE_IDLE_TIMEOUT_MS;
    return 0;
}

static int take_options(struct move *m)
{
    const char *accept;
    m->timeout_ms = MOVE_TIMEOUT_MS;
    if (cli_value(m->c, "topic") == NULL)
        return cli_usage(m->c, "--topic is required; '*' selects all topics of the link");
    for (size_t i = 0; (accept = cli_value_at(m->c, "accept", i)) != NULL; i++) {
        if (plan_code_is(accept, GUARD_LOSES_RECORDS))
            m->is_forced = true;
        else if (!plan_code_is(accept, GUARD_SOURCE_WRITABLE))
            return cli_usage(m->c, "--accept takes source-writable or loses-records, not %s",
                             accept);
    }
    int rc = m->is_revert ? 0 : take_promotion_options(m);
    return rc != 0 ? rc : cli_link_timeout(m->c, &m->timeout_ms);
}

static struct slice duration_member(int64_t ms, struct arena *a)
{
    return ms > 0 ? slice_str(arena_printf(a, "%lldms", (long long)ms)) : SLICE_NULL;
}

static struct body_link_command new_move_request(const struct move *m, struct arena *a)
{
    struct body_text_array guards = {0};
    const char *guard;
    for (size_t i = 0; (guard = cli_value_at(m->c, "accept", i)) != NULL; i++)
        *BODY_ADD(&guards, a) = guard;
    return (struct body_link_command){.timeout = duration_member(m->timeout_ms, a),
                                      .accept = guards,
                                      .dry_run = cli_flag(m->c, "dry-run"),
                                      .merge = m->is_revert && cli_flag(m->c, "merge"),
                                      .when_idle = duration_member(m->quiet_ms, a),
                                      .await_producers =
                                          m->quiet_ms > 0 && cli_flag(m->c, "await-producers"),
                                      .deny_writes = m->denies_writes};
}

/* With --deny-writes, a topic that was promoted before still has to get its ACLs. */
static bool has_arrived(const struct move *m, const struct body_linked_topic *t)
{
    return cli_link_topic_is(t, m->goal) && (!m->denies_writes || t->writes_denied || t->forced);
}

static bool is_written_at_source(const struct body_linked_topic *t)
{
    return strcmp(t->problem.code, "link.written") == 0;
}

static bool is_under_way(const struct move *m, const struct body_linked_topic *t)
{
    return m->is_revert ? cli_link_topic_is(t, "reverting") && !is_written_at_source(t)
                        : cli_link_topic_is(t, "promoting") || cli_link_topic_is(t, "sealed") ||
                              (cli_link_topic_is(t, m->goal) && !has_arrived(m, t));
}

static bool matches_option(const struct move *m, const struct body_linked_topic *t)
{
    const char *pattern;
    for (size_t i = 0; (pattern = cli_value_at(m->c, "topic", i)) != NULL; i++)
        if (access_pattern_fits(slice_str(pattern), slice_str(t->name)))
            return true;
    return false;
}

/* Must the topic be promoted for the command to succeed? */
static bool must_arrive(const struct move *m, const struct body_linked_topic *t)
{
    return !m->is_revert && !m->is_forced && matches_option(m, t);
}

/* A real revert waits for partitions, which may have been added since the status was taken. */
static bool cannot_return(const struct move *m, const struct body_linked_topic *t)
{
    const char *code = t->waiting.code;
    return m->is_revert && cli_link_topic_is(t, "promoted") && matches_option(m, t) &&
           (strcmp(code, "link.missing") == 0 || strcmp(code, "link.recreated") == 0 ||
            (strcmp(code, "link.partitions") == 0 && cli_flag(m->c, "dry-run")));
}

/* The catalogue knows neither the topics that the link has failed to create nor the source's. */
static int reject_by_status(const struct move *m, const struct body_link_status *status)
{
    BODY_EACH (t, status->topics) {
        if (cli_link_topic_is(t, "absent") && must_arrive(m, t))
            return cli_fail(CLI_REFUSED, "%s is not being copied: %s", t->name,
                            cli_link_topic_note(t));
        if (cannot_return(m, t))
            return cli_fail(CLI_REFUSED, "%s cannot be reverted: %s", t->name,
                            cli_link_topic_note(t));
    }
    return 0;
}

/* A revert by prefix passes over the topics that have never left the source. */
static void select_topics(struct move *m, const struct body_plan *plan,
                          const struct body_link_status *status)
{
    struct arena *arena = &m->plan.arena;
    struct map known;
    map_init(&known, 0);
    m->selected = arena_zalloc(arena, plan->changes.n + 1, sizeof *m->selected);
    BODY_EACH (t, status->topics)
        map_put(&known, slice_str(t->name), t);
    BODY_EACH (change, plan->changes) {
        const struct body_linked_topic *t = map_get(&known, slice_str(change->name));
        t = t != NULL ? t : BODY_READ(linked_topic, change->parsed.json, arena);
        if (m->is_revert && strcmp(change->action, "unchanged") == 0 &&
            !cli_link_topic_is(t, m->goal) && !is_under_way(m, t))
            continue;
        m->selected[m->topics.n].before = t;
        map_put(&m->by_name, slice_str(t->name), &m->selected[m->topics.n]);
        *BODY_ADD(&m->topics, arena) = *t;
    }
    map_free(&known);
}

static void warn_of_topics(const struct move *m, const struct body_plan *plan)
{
    const char *code =
        plan_code_name(m->is_revert ? IMPACT_LINK_NOT_REVERTED : IMPACT_LINK_SKIPPED);
    BODY_EACH (impact, plan->impact) {
        if (strcmp(impact->code, code) == 0)
            (void)fprintf(stderr, "writ: warning: %s is not %s: %s\n", impact->name, m->goal,
                          impact->detail);
        else if (strcmp(impact->code, plan_code_name(IMPACT_LINK_MERGED)) == 0)
            (void)fprintf(stderr, "writ: warning: %s: %s\n", impact->name, impact->detail);
    }
    if (m->quiet_ms > 0 && !cli_flag(m->c, "await-producers"))
        (void)fprintf(stderr,
                      "writ: note: without --await-producers, a topic that is rarely written "
                      "is promoted even if its producers are still at the source\n");
}

/* An instance restores from the offset in its checkpoint, and cannot tell that it has changed. */
static void warn_of_changelogs(const struct move *m)
{
    const struct slice suffix = SLICE_LIT("-changelog");
    BODY_EACH (t, m->topics) {
        struct slice name = slice_str(t->name);
        if (name.n > suffix.n && slice_eq(slice_from(name, name.n - suffix.n), suffix))
            (void)fprintf(stderr,
                          "writ: warning: the records of %.*s can get lower offsets at the source; "
                          "delete the state directory of every instance of its Kafka Streams "
                          "application, or the instance can lose updates\n",
                          SLICE_FMT(name));
    }
}

static void warn_of_group(const struct move *m, const char *name, bool is_share)
{
    struct bytes path = {0};
    struct answer a;
    kind_path(&path, "groups", name);
    (void)answer_get(m->c, "GET", bytes_cstr(&path), NULL, &a);
    const struct body_group *group = ANSWER_READ(&a, group);
    BODY_EACH (offset, group->offsets) {
        const char *topic = offset->topic;
        if (map_get(&m->by_name, slice_str(topic)) == NULL)
            continue;
        (void)fprintf(stderr,
                      "writ: warning: the group %s reads %s, but is %s, "
                      "so its positions are not committed at the source\n",
                      output_escaped(&a.arena, slice_str(group->name)), topic,
                      is_share ? "a share group" : "not among the Link's groups");
        break;
    }
    answer_free(&a);
    bytes_free(&path);
}

static void warn_of_groups(const struct move *m, const struct body_link_document *link)
{
    struct answer list = {0};
    struct body_group_array groups = {0};
    if (answer_list(m->c, "/v1/groups", &list.body) == 0)
        groups = *ANSWER_READ(&list, group_array);
    BODY_EACH (group, groups) {
        const char *type = group->protocol_type;
        const char *name = group->name;
        bool is_share = strcmp(type, "share") == 0;
        bool is_consumer = *type == '\0' || strcmp(type, "consumer") == 0;
        if (is_share && webhook_name_of_group(slice_str(name)).n > 0)
            continue; /* the plan names the webhook */
        if (is_share || (is_consumer && !cli_link_selects_group(link, slice_str(name))))
            warn_of_group(m, name, is_share);
    }
    answer_free(&list);
}

/* A failure is reported, but does not end the command, whose request is already in force. */
static void warn_of_groups_and_schemas(const struct move *m)
{
    struct answer link;
    int rc = cli_link_get(m->c, m->c->argument[0], "", &link);
    const struct body_link_document *document = &ANSWER_READ(&link, stored_link)->document;
    if (rc == 0)
        warn_of_groups(m, document);
    if (*document->registry != '\0')
        (void)fprintf(stderr,
                      "writ: warning: schemas are not copied back; if records use one that was "
                      "registered here, their applications must keep this cluster as their "
                      "schema registry\n");
    answer_free(&link);
}

static int request_move(struct move *m)
{
    int rc = cli_link_get(m->c, m->c->argument[0], "/status", &m->first);
    const struct body_link_status *status = ANSWER_READ(&m->first, link_status);
    if (rc == 0)
        rc = reject_by_status(m, status);
    if (rc == 0)
        rc = cli_link_request(m->c, m->action, new_move_request(m, &m->first.arena), &m->plan);
    const struct body_plan *plan = ANSWER_READ(&m->plan, plan);
    if (rc == 0)
        select_topics(m, plan, status);
    if (rc == 0 && m->topics.n == 0)
        rc = cli_fail(CLI_REFUSED, "none of these topics has been promoted");
    if (rc == 0)
        warn_of_topics(m, plan);
    if (rc == 0 && m->is_revert) {
        warn_of_changelogs(m);
        warn_of_groups_and_schemas(m);
    } else if (rc == 0 && !m->is_forced) {
        cli_link_warn_of_readers(m->c, &m->by_name);
    }
    return rc;
}

/* ---- Watching ---- */

static struct selected_topic *as_requested(const struct move *m,
                                           const struct body_linked_topic *topic)
{
    return map_get(&m->by_name, slice_str(topic->name));
}

/* The node that responds may not have seen the request yet. */
static bool is_pending(const struct move *m, const struct body_linked_topic *t)
{
    const struct body_linked_topic *before = as_requested(m, t)->before;
    return is_under_way(m, t) || (!cli_link_topic_is(t, m->goal) && BODY_HAS(t, version) &&
                                  BODY_HAS(before, version) && t->version <= before->version);
}

/* The nodes forget what a topic has waited for when they give up. */
static void remember_wait(const struct move *m, const struct body_link_status *status,
                          const struct body_linked_topic *topic)
{
    const char *note = cli_link_topic_note(topic);
    note = *note ? note : status->problem.detail;
    note = *note ? note : status->health.detail;
    if (*note == '\0')
        return;
    bytes_clear(&as_requested(m, topic)->waited);
    bytes_add_str(&as_requested(m, topic)->waited, note);
}

static void tell_progress(struct move *m, const struct body_linked_topic *topic, int arrived)
{
    const char *note = bytes_cstr(&as_requested(m, topic)->waited);
    struct bytes line = {0};
    bytes_printf(&line, "%d of %zu %s; %s is %s%s%s", arrived, m->topics.n, m->goal, topic->name,
                 topic->state, *note ? ": " : "", note);
    if (clock_monotonic_ms() - m->told_ms >= MOVE_TELL_MS &&
        !slice_eq(bytes_slice(&line), bytes_slice(&m->told))) {
        (void)fprintf(stderr, "%s\n", bytes_cstr(&line));
        m->told_ms = clock_monotonic_ms();
        bytes_clear(&m->told);
        bytes_add_slice(&m->told, bytes_slice(&line));
    }
    bytes_free(&line);
}

/* A promotion when idle can run for an hour, so each topic is reported when it arrives. */
static void tell_arrival(const struct move *m, const struct body_linked_topic *t)
{
    if (m->c->format != CLI_TABLE || as_requested(m, t)->is_reported)
        return;
    as_requested(m, t)->is_reported = true;
    (void)printf("%s is %s: producers can write to it %s.\n", t->name, m->goal,
                 m->is_revert ? "at the source" : "here");
    (void)fflush(stdout);
}

static bool cannot_deny(const struct move *m, const struct body_linked_topic *t)
{
    return m->denies_writes && strcmp(t->waiting.code, "link.cannot-deny") == 0;
}

/* Takes over the response. Returns whether a topic is still pending. */
static bool take_status(struct move *m, struct answer response)
{
    answer_free(&m->last);
    m->last = response;
    const struct body_link_status *status = ANSWER_READ(&m->last, link_status);
    const struct body_linked_topic *pending = NULL;
    int arrived = 0;
    m->latest = (struct body_linked_topic_array){0};
    m->missed = NULL;
    BODY_EACH (topic, status->topics) {
        if (as_requested(m, topic) == NULL) {
            if (m->missed == NULL && must_arrive(m, topic) && !cli_link_topic_is(topic, m->goal))
                m->missed = topic->name;
            continue;
        }
        *BODY_ADD(&m->latest, &m->last.arena) = *topic;
        arrived += has_arrived(m, topic);
        if (m->quiet_ms > 0 && has_arrived(m, topic))
            tell_arrival(m, topic);
        if (!is_pending(m, topic))
            continue;
        remember_wait(m, status, topic);
        m->cannot_deny |= cannot_deny(m, topic);
        /* The line of progress prefers a topic whose producers are waiting. */
        if (pending == NULL ||
            (!pending->waiting_producer.is_present && topic->waiting_producer.is_present))
            pending = topic;
    }
    if (pending != NULL && !m->cannot_deny)
        tell_progress(m, pending, arrived);
    return pending != NULL;
}

int cli_link_poll(const struct cli *c, int64_t *heard_ms, struct answer *status)
{
    struct bytes path = {0};
    struct err err;
    *status = (struct answer){0};
    kind_path(&path, "links", c->argument[0]);
    bytes_add_str(&path, "/status");
    int rc = answer_fetch(c->target, "GET", bytes_cstr(&path), NULL, status, &err);
    bytes_free(&path);
    if (rc == 0 && status->status < 500) {
        *heard_ms = clock_monotonic_ms();
        return status->status == 200 ? 0 : answer_tell(status);
    }
    status->status = 0;
    if (clock_monotonic_ms() - *heard_ms <= CLI_SILENCE_MAX_MS)
        return 0;
    return cli_fail(CLI_UNREACHABLE, "no server responds. The request remains in force; see writ "
                                     "link status for its result");
}

static int watch_move(struct move *m)
{
    int64_t began_ms = clock_monotonic_ms(), heard_ms = began_ms;
    int rc = 0;
    m->told_ms = began_ms - MOVE_TELL_MS / 2;
    for (bool waits = true; waits && rc == 0;) {
        struct answer a;
        clock_pause_ms(CLI_JOB_PAUSE_MS);
        rc = cli_link_poll(m->c, &heard_ms, &a);
        if (a.status == 200)
            waits = take_status(m, a) && !m->cannot_deny &&
                    heard_ms - began_ms - MOVE_GRACE_MS < m->timeout_ms;
        else
            answer_free(&a);
    }
    return rc;
}

/* ---- The result ---- */

static int tell_failure(const struct move *m, const struct body_linked_topic *t)
{
    bool has_cause = strcmp(t->health.state, "critical") == 0;
    const char *why = has_cause ? cli_link_topic_note(t) : bytes_cstr(&as_requested(m, t)->waited);
    const char *name = t->name, *state = t->state;
    if (is_pending(m, t))
        return cli_fail(CLI_REFUSED, "%s is still %s, and the request remains in force%s%s", name,
                        state, *why ? ": " : "", why);
    if (m->is_revert && cli_link_topic_is(t, "reverting"))
        return cli_fail(CLI_REFUSED, "%s is not reverted: %s", name, cli_link_topic_note(t));
    return cli_fail(CLI_REFUSED, "the request was given up, and %s is %s: %s", name, state,
                    *why ? why : "the timeout has passed");
}

static int tell_result(const struct move *m)
{
    int rc = m->c->format == CLI_TABLE
                 ? 0
                 : output_body(m->c, BODY_VALUE(linked_topic_array, &m->latest));
    BODY_EACH (t, m->latest) {
        if (has_arrived(m, t))
            tell_arrival(m, t);
        else
            rc = tell_failure(m, t);
    }
    if (m->latest.n < m->topics.n)
        rc = cli_fail(CLI_REFUSED, "a selected topic has been deleted");
    if (m->missed != NULL)
        rc =
            cli_fail(CLI_REFUSED,
                     "%s is new at the source and was not promoted; repeat the command", m->missed);
    (void)fflush(stdout);
    return rc;
}

static int tell_dry_run(const struct move *m)
{
    if (m->c->format != CLI_TABLE)
        return output_body(m->c, BODY_VALUE(linked_topic_array, &m->topics));
    (void)printf("These topics would be %s. Nothing was changed.\n", m->goal);
    cli_link_print_topics(&m->topics);
    return 0;
}

static int request_cancellation(const struct cli *c, struct answer *plan)
{
    struct body_link_command body = {.dry_run = cli_flag(c, "dry-run"), .cancel = true};
    return cli_link_request(c, "/promote", body, plan);
}

/* The request is withdrawn, so that no topic is promoted by surprise when the cause is removed. */
static int give_up_denial(const struct move *m)
{
    struct answer plan = {0};
    const struct body_linked_topic *t = m->latest.item;
    ASSERT(t != NULL);
    while (!cannot_deny(m, t))
        t++;
    int rc = request_cancellation(m->c, &plan);
    answer_free(&plan);
    return cli_fail(CLI_REFUSED,
                    "%s: %s. The request %s; remove the cause, or close the topic at the source "
                    "yourself, and replace --deny-writes by --accept source-writable",
                    t->name, t->waiting.detail, rc == 0 ? "was withdrawn" : "remains in force");
}

static int await_result(struct move *m)
{
    int rc = watch_move(m);
    if (rc == 0 && m->cannot_deny)
        return give_up_denial(m);
    return rc == 0 && m->last.status == 200 ? tell_result(m) : rc;
}

static int run_move(struct move *m)
{
    map_init(&m->by_name, 0);
    int rc = request_move(m);
    if (rc == 0)
        rc = cli_flag(m->c, "dry-run") ? tell_dry_run(m) : await_result(m);
    for (size_t i = 0; i < m->topics.n; i++)
        bytes_free(&m->selected[i].waited);
    answer_free(&m->first);
    answer_free(&m->plan);
    answer_free(&m->last);
    map_free(&m->by_name);
    bytes_free(&m->told);
    return rc;
}

static int cancel_promotions(const struct cli *c)
{
    struct answer plan = {0};
    if (cli_value(c, "topic") == NULL || cli_value(c, "accept") != NULL ||
        cli_flag(c, "when-idle") || cli_flag(c, "deny-writes"))
        return cli_usage(c, "--cancel needs --topic, and goes with no option of a promotion");
    int rc = request_cancellation(c, &plan), n = 0;
    const struct body_plan_change_array *changes = &ANSWER_READ(&plan, plan)->changes;
    BODY_EACH (change, *changes)
        n += strcmp(change->action, "update") == 0;
    if (rc == 0 && c->format != CLI_TABLE)
        rc = output_body(c, BODY_VALUE(plan_change_array, changes));
    else if (rc == 0)
        (void)printf("The request %s withdrawn for %d topic%s.\n",
                     cli_flag(c, "dry-run") ? "would be" : "was", n, n == 1 ? "" : "s");
    answer_free(&plan);
    return rc;
}

static int import_schemas(struct cli *c, cli_schema_import *import, const char *failure)
{
    struct answer link;
    int rc = cli_link_get(c, c->argument[0], "", &link);
    const struct body_link_document *document = &ANSWER_READ(&link, stored_link)->document;
    const char *registry = document->registry;
    if (rc == 0 && *registry != '\0' && !cli_link_follows(document, "schemas") &&
        import(c, registry) != 0)
        rc = cli_fail(CLI_REFUSED, "%s", failure);
    answer_free(&link);
    return rc;
}

/* Schemas come last: only then is it certain that no copied record needs a newer one. Producers
 * that wait here write as soon as their topic is promoted, so for them schemas also come first. */
int cli_link_promote(struct cli *c, cli_schema_import *import)
{
    struct move m = {.c = c, .action = "/promote", .goal = "promoted"};
    if (cli_flag(c, "cancel"))
        return cancel_promotions(c);
    int rc = take_options(&m);
    bool imports = !m.is_forced && !cli_flag(c, "dry-run");
    if (rc == 0 && imports && m.quiet_ms > 0)
        rc = import_schemas(c, import, "the schemas were not imported, so nothing is promoted");
    if (rc == 0)
        rc = run_move(&m);
    if (rc != 0 || !imports)
        return rc;
    return import_schemas(c, import,
                          "the topics are promoted, but the latest schemas were not "
                          "imported; repeat the command before you start the producers, or remove "
                          "registry from the Link if they keep the source's");
}

int cli_link_revert(struct cli *c)
{
    struct move m = {.c = c, .action = "/revert", .goal = "reverted", .is_revert = true};
    int rc = take_options(&m);
    return rc != 0 ? rc : run_move(&m);
}
