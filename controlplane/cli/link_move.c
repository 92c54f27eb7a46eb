/* writ link promote and revert. The nodes do the work; a command requests it and watches. */
#include "cli/link.h"

#include "base/codec.h"
#include "base/map.h"
#include "cli/link_rules.h"
#include "policy/access.h"
#include "policy/plan_code.h"
#include "policy/webhook_group.h"

enum {
    MOVE_TIMEOUT_MS = 300000,
    MOVE_IDLE_TIMEOUT_MS = 3600000,
    MOVE_QUIET_MS = 10000,
    MOVE_GRACE_MS = 15000, /* after the timeout, for the nodes to give up */
    MOVE_TELL_MS = 2000,
};

struct move {
    struct cli *c;
    const char *action, *goal; /* "/promote", "promoted" */
    bool is_revert, is_forced, denies_writes;
    int64_t timeout_ms;
    int64_t quiet_ms;   /* 0: without --when-idle */
    bool cannot_deny;   /* in the last status, for some topic */
    cJSON *topics;      /* the selected ones, as they were before the request */
    struct map by_name; /* into `topics` */
    cJSON *latest;      /* the same topics from the last status */
    cJSON *missed; /* from that status: a topic that matches, but was linked after the request */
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

cJSON *cli_link_new_request(bool accepts_loss, bool is_dry_run)
{
    cJSON *body = cJSON_CreateObject(), *accept = cJSON_AddArrayToObject(body, "accept");
    if (accepts_loss)
        cJSON_AddItemToArray(accept, cJSON_CreateString("loses-records"));
    cJSON_AddBoolToObject(body, "dry_run", is_dry_run);
    return body;
}

int cli_link_request(const struct cli *c, const char *action, cJSON *body, struct answer *plan)
{
    cJSON *patterns = cJSON_AddArrayToObject(body, "topics");
    const char *pattern;
    for (size_t i = 0; (pattern = cli_value_at(c, "topic", i)) != NULL; i++)
        cJSON_AddItemToArray(patterns, cJSON_CreateString(pattern));
    if (patterns->child == NULL)
        cJSON_AddItemToArray(patterns, cJSON_CreateString("*"));
    return cli_link_post(c, action, body, plan);
}

int cli_link_post(const struct cli *c, const char *action, cJSON *body, struct answer *plan)
{
    int rc = cli_link_call(c, "POST", c->argument[0], action, body, plan);
    const cJSON *v, *violations = rc == 0 ? output_member(plan->json, "violations") : NULL;
    cJSON_ArrayForEach(v, violations) rc = cli_fail(CLI_REFUSED, "%s", answer_text(v, "detail"));
    cJSON_Delete(body);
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
    const char *accept = cli_value(m->c, "accept");
    m->timeout_ms = MOVE_TIMEOUT_MS;
    m->is_forced = accept != NULL;
    if (cli_value(m->c, "topic") == NULL)
        return cli_usage(m->c, "--topic is required; '*' selects all topics of the link");
    if (accept != NULL && strcmp(accept, "loses-records") != 0)
        return cli_usage(m->c, "--accept takes loses-records, not %s", accept);
    int rc = m->is_revert ? 0 : take_promotion_options(m);
    return rc != 0 ? rc : cli_link_timeout(m->c, &m->timeout_ms);
}

static void add_duration(cJSON *body, const char *name, int64_t ms)
{
    char text[32];
    (void)snprintf(text, sizeof text, "%lldms", (long long)ms);
    cJSON_AddStringToObject(body, name, text);
}

/* Nodes of release 0.4.0 reject the newer members, so each is sent only if it is set. */
static cJSON *new_move_request(const struct move *m)
{
    cJSON *body = cli_link_new_request(m->is_forced, cli_flag(m->c, "dry-run"));
    add_duration(body, "timeout", m->timeout_ms);
    if (m->quiet_ms > 0)
        add_duration(body, "when_idle", m->quiet_ms);
    if (m->quiet_ms > 0 && cli_flag(m->c, "await-producers"))
        cJSON_AddTrueToObject(body, "await_producers");
    if (m->denies_writes)
        cJSON_AddTrueToObject(body, "deny_writes");
    if (m->is_revert && cli_flag(m->c, "merge"))
        cJSON_AddTrueToObject(body, "merge");
    return body;
}

/* With --deny-writes, a topic that was promoted before still has to get its ACLs. */
static bool has_arrived(const struct move *m, const cJSON *t)
{
    return cli_link_topic_is(t, m->goal) &&
           (!m->denies_writes || cJSON_IsTrue(output_member(t, "writes_denied")) ||
            cJSON_IsTrue(output_member(t, "forced")));
}

static bool is_written_at_source(const cJSON *t)
{
    return strcmp(answer_text(output_member(t, "problem"), "code"), "link.written") == 0;
}

static bool is_under_way(const struct move *m, const cJSON *t)
{
    return m->is_revert ? cli_link_topic_is(t, "reverting") && !is_written_at_source(t)
                        : cli_link_topic_is(t, "promoting") || cli_link_topic_is(t, "sealed") ||
                              (cli_link_topic_is(t, m->goal) && !has_arrived(m, t));
}

static bool matches_option(const struct move *m, const cJSON *t)
{
    const char *pattern;
    for (size_t i = 0; (pattern = cli_value_at(m->c, "topic", i)) != NULL; i++)
        if (access_pattern_fits(slice_str(pattern), slice_str(answer_text(t, "name"))))
            return true;
    return false;
}

/* Must the topic be promoted for the command to succeed? */
static bool must_arrive(const struct move *m, const cJSON *t)
{
    return !m->is_revert && !m->is_forced && matches_option(m, t);
}

/* A real revert waits for partitions, which may have been added since the status was taken. */
static bool cannot_return(const struct move *m, const cJSON *t)
{
    const char *code = answer_text(output_member(t, "waiting"), "code");
    return m->is_revert && cli_link_topic_is(t, "promoted") && matches_option(m, t) &&
           (strcmp(code, "link.missing") == 0 || strcmp(code, "link.recreated") == 0 ||
            (strcmp(code, "link.partitions") == 0 && cli_flag(m->c, "dry-run")));
}

/* The catalogue knows neither the topics that the link has failed to create nor the source's. */
static int reject_by_status(const struct move *m, const cJSON *topics)
{
    const cJSON *t;
    cJSON_ArrayForEach(t, topics)
    {
        if (cli_link_topic_is(t, "absent") && must_arrive(m, t))
            return cli_fail(CLI_REFUSED, "%s is not being copied: %s", answer_text(t, "name"),
                            cli_link_topic_note(t));
        if (cannot_return(m, t))
            return cli_fail(CLI_REFUSED, "%s cannot be reverted: %s", answer_text(t, "name"),
                            cli_link_topic_note(t));
    }
    return 0;
}

/* A revert by prefix passes over the topics that have never left the source. */
static void select_topics(struct move *m, const cJSON *changes, const cJSON *before)
{
    struct map known;
    cJSON *item;
    map_init(&known, 0);
    cJSON_ArrayForEach(item, before) map_put(&known, slice_str(answer_text(item, "name")), item);
    cJSON_ArrayForEach(item, changes)
    {
        struct slice name = slice_str(answer_text(item, "name"));
        const cJSON *t = map_get(&known, name);
        if (m->is_revert && strcmp(answer_text(item, "action"), "unchanged") == 0 &&
            !cli_link_topic_is(t, m->goal) && !is_under_way(m, t))
            continue;
        cJSON *copy = cJSON_Duplicate(t != NULL ? t : item, true);
        cJSON_AddItemToArray(m->topics, copy);
        map_put(&m->by_name, name, copy);
    }
    map_free(&known);
}

static void warn_of_topics(const struct move *m, const cJSON *plan)
{
    const char *code =
        plan_code_name(m->is_revert ? IMPACT_LINK_NOT_REVERTED : IMPACT_LINK_SKIPPED);
    const cJSON *impact;
    cJSON_ArrayForEach(impact, output_member(plan, "impact"))
    {
        if (strcmp(answer_text(impact, "code"), code) == 0)
            (void)fprintf(stderr, "writ: warning: %s is not %s: %s\n", answer_text(impact, "name"),
                          m->goal, answer_text(impact, "detail"));
        else if (strcmp(answer_text(impact, "code"), plan_code_name(IMPACT_LINK_MERGED)) == 0)
            (void)fprintf(stderr, "writ: warning: %s: %s\n", answer_text(impact, "name"),
                          answer_text(impact, "detail"));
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
    for (const cJSON *t = m->topics->child; t != NULL; t = t->next) {
        struct slice name = slice_str(answer_text(t, "name"));
        if (name.n > suffix.n && slice_eq(slice_from(name, name.n - suffix.n), suffix))
            (void)fprintf(stderr,
                          "writ: warning: the records of %.*s can get lower offsets at the source; "
                          "delete the state directory of every instance of its Kafka Streams "
                          "application, or the instance can lose updates\n",
                          SLICE_FMT(name));
    }
}

/* `patterns` is NULL if the Link has the default, which selects all groups. */
static bool selects_group(const cJSON *patterns, const char *group)
{
    const cJSON *pattern;
    cJSON_ArrayForEach(pattern, patterns)
    {
        if (access_pattern_fits(slice_str(cJSON_GetStringValue(pattern)), slice_str(group)))
            return true;
    }
    return patterns == NULL;
}

static void warn_of_group(const struct move *m, const char *name, bool is_share)
{
    struct bytes path = {0};
    struct answer group;
    const cJSON *offset;
    kind_path(&path, "groups", name);
    (void)answer_get(m->c, "GET", bytes_cstr(&path), NULL, &group);
    cJSON_ArrayForEach(offset, output_member(group.json, "offsets"))
    {
        const char *topic = answer_text(offset, "topic");
        if (map_get(&m->by_name, slice_str(topic)) == NULL)
            continue;
        bytes_clear(&path);
        output_cell(group.json, "name", &path);
        (void)fprintf(stderr,
                      "writ: warning: the group %s reads %s, but is %s, "
                      "so its positions are not committed at the source\n",
                      bytes_cstr(&path), topic,
                      is_share ? "a share group" : "not among the Link's groups");
        break;
    }
    answer_free(&group);
    bytes_free(&path);
}

static void warn_of_groups(const struct move *m, const cJSON *patterns)
{
    struct bytes list = {0};
    cJSON *groups = NULL, *group;
    if (answer_list(m->c, "/v1/groups", &list) == 0)
        groups = cJSON_Parse(bytes_cstr(&list));
    cJSON_ArrayForEach(group, groups)
    {
        const char *type = answer_text(group, "protocol_type");
        const char *name = answer_text(group, "name");
        bool is_share = strcmp(type, "share") == 0;
        bool is_consumer = *type == '\0' || strcmp(type, "consumer") == 0;
        if (is_share && webhook_name_of_group(slice_str(name)).n > 0)
            continue; /* the plan names the webhook */
        if (is_share || (is_consumer && !selects_group(patterns, name)))
            warn_of_group(m, name, is_share);
    }
    cJSON_Delete(groups);
    bytes_free(&list);
}

/* A failure is reported, but does not end the command, whose request is already in force. */
static void warn_of_groups_and_schemas(const struct move *m)
{
    struct answer link;
    if (cli_link_call(m->c, "GET", m->c->argument[0], "", NULL, &link) == 0)
        warn_of_groups(m, output_member(link.json, "document.groups"));
    if (*answer_text(output_member(link.json, "document"), "registry") != '\0')
        (void)fprintf(stderr,
                      "writ: warning: schemas are not copied back; if records use one that was "
                      "registered here, their applications must keep this cluster as their "
                      "schema registry\n");
    answer_free(&link);
}

static int request_move(struct move *m)
{
    struct answer status, plan = {0};
    int rc = cli_link_call(m->c, "GET", m->c->argument[0], "/status", NULL, &status);
    if (rc == 0)
        rc = reject_by_status(m, output_member(status.json, "topics"));
    if (rc == 0)
        rc = cli_link_request(m->c, m->action, new_move_request(m), &plan);
    if (rc == 0)
        select_topics(m, output_member(plan.json, "changes"), output_member(status.json, "topics"));
    if (rc == 0 && m->topics->child == NULL)
        rc = cli_fail(CLI_REFUSED, "none of these topics has been promoted");
    if (rc == 0)
        warn_of_topics(m, plan.json);
    if (rc == 0 && m->is_revert) {
        warn_of_changelogs(m);
        warn_of_groups_and_schemas(m);
    }
    answer_free(&status);
    answer_free(&plan);
    return rc;
}

/* ---- Watching ---- */

static cJSON *as_requested(const struct move *m, const cJSON *topic)
{
    return map_get(&m->by_name, slice_str(answer_text(topic, "name")));
}

/* The node that responds may not have seen the request yet. */
static bool is_pending(const struct move *m, const cJSON *t)
{
    return is_under_way(m, t) ||
           (!cli_link_topic_is(t, m->goal) &&
            cJSON_GetNumberValue(output_member(t, "version")) <=
                cJSON_GetNumberValue(output_member(as_requested(m, t), "version")));
}

/* The nodes forget what a topic has waited for when they give up. */
static void remember_wait(const struct move *m, const cJSON *status, const cJSON *topic)
{
    const char *note = cli_link_topic_note(topic);
    note = *note ? note : answer_text(output_member(status, "problem"), "detail");
    note = *note ? note : answer_text(output_member(status, "health"), "detail");
    if (*note == '\0')
        return;
    cJSON_DeleteItemFromObject(as_requested(m, topic), "waited");
    cJSON_AddStringToObject(as_requested(m, topic), "waited", note);
}

static void tell_progress(struct move *m, const cJSON *topic, int arrived)
{
    const char *note = answer_text(as_requested(m, topic), "waited");
    struct bytes line = {0};
    bytes_printf(&line, "%d of %d %s; %s is %s%s%s", arrived, cJSON_GetArraySize(m->topics),
                 m->goal, answer_text(topic, "name"), answer_text(topic, "state"),
                 *note ? ": " : "", note);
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
static void tell_arrival(const struct move *m, const cJSON *t)
{
    if (m->c->format != CLI_TABLE || cJSON_HasObjectItem(as_requested(m, t), "told"))
        return;
    cJSON_AddTrueToObject(as_requested(m, t), "told");
    (void)printf("%s is %s: producers can write to it %s.\n", answer_text(t, "name"), m->goal,
                 m->is_revert ? "at the source" : "here");
    (void)fflush(stdout);
}

static bool cannot_deny(const struct move *m, const cJSON *t)
{
    return m->denies_writes &&
           strcmp(answer_text(output_member(t, "waiting"), "code"), "link.cannot-deny") == 0;
}

/* Returns whether a topic is still pending. */
static bool take_status(struct move *m, const cJSON *status)
{
    const cJSON *topic, *topics = output_member(status, "topics"), *pending = NULL;
    int arrived = 0;
    cJSON_Delete(m->latest);
    cJSON_Delete(m->missed);
    m->latest = cJSON_CreateArray();
    m->missed = NULL;
    cJSON_ArrayForEach(topic, topics)
    {
        if (as_requested(m, topic) == NULL) {
            if (m->missed == NULL && must_arrive(m, topic) && !cli_link_topic_is(topic, m->goal))
                m->missed = cJSON_Duplicate(topic, true);
            continue;
        }
        cJSON_AddItemToArray(m->latest, cJSON_Duplicate(topic, true));
        arrived += has_arrived(m, topic);
        if (m->quiet_ms > 0 && has_arrived(m, topic))
            tell_arrival(m, topic);
        if (!is_pending(m, topic))
            continue;
        remember_wait(m, status, topic);
        m->cannot_deny |= cannot_deny(m, topic);
        /* The line of progress prefers a topic whose producers are waiting. */
        if (pending == NULL || (!cJSON_HasObjectItem(pending, "waiting_producer") &&
                                cJSON_HasObjectItem(topic, "waiting_producer")))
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
            waits = take_status(m, a.json) && !m->cannot_deny &&
                    heard_ms - began_ms - MOVE_GRACE_MS < m->timeout_ms;
        answer_free(&a);
    }
    return rc;
}

/* ---- The result ---- */

static int tell_failure(const struct move *m, const cJSON *t)
{
    bool has_cause = strcmp(answer_text(output_member(t, "health"), "state"), "critical") == 0;
    const char *why =
        has_cause ? cli_link_topic_note(t) : answer_text(as_requested(m, t), "waited");
    const char *name = answer_text(t, "name"), *state = answer_text(t, "state");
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
    int rc = m->c->format == CLI_TABLE ? 0 : cli_link_output(m->c, m->latest);
    for (const cJSON *t = m->latest->child; t != NULL; t = t->next) {
        if (has_arrived(m, t))
            tell_arrival(m, t);
        else
            rc = tell_failure(m, t);
    }
    if (cJSON_GetArraySize(m->latest) < cJSON_GetArraySize(m->topics))
        rc = cli_fail(CLI_REFUSED, "a selected topic has been deleted");
    if (m->missed != NULL)
        rc = cli_fail(CLI_REFUSED,
                      "%s is new at the source and was not promoted; repeat the command",
                      answer_text(m->missed, "name"));
    (void)fflush(stdout);
    return rc;
}

static int tell_dry_run(const struct move *m)
{
    if (m->c->format != CLI_TABLE)
        return cli_link_output(m->c, m->topics);
    (void)printf("These topics would be %s. Nothing was changed.\n", m->goal);
    cli_link_print_topics(m->topics);
    return 0;
}

static int request_cancellation(const struct cli *c, struct answer *plan)
{
    cJSON *body = cli_link_new_request(false, cli_flag(c, "dry-run"));
    cJSON_AddTrueToObject(body, "cancel");
    return cli_link_request(c, "/promote", body, plan);
}

/* The request is withdrawn, so that no topic is promoted by surprise when the cause is removed. */
static int give_up_denial(const struct move *m)
{
    struct answer plan = {0};
    const cJSON *t = m->latest->child;
    while (!cannot_deny(m, t))
        t = t->next;
    int rc = request_cancellation(m->c, &plan);
    answer_free(&plan);
    return cli_fail(CLI_REFUSED,
                    "%s: %s. The request %s; remove the cause, or leave out --deny-writes",
                    answer_text(t, "name"), answer_text(output_member(t, "waiting"), "detail"),
                    rc == 0 ? "was withdrawn" : "remains in force");
}

static int await_result(struct move *m)
{
    int rc = watch_move(m);
    if (rc == 0 && m->cannot_deny)
        return give_up_denial(m);
    return rc == 0 && m->latest != NULL ? tell_result(m) : rc;
}

static int run_move(struct move *m)
{
    m->topics = cJSON_CreateArray();
    map_init(&m->by_name, 0);
    int rc = request_move(m);
    if (rc == 0)
        rc = cli_flag(m->c, "dry-run") ? tell_dry_run(m) : await_result(m);
    cJSON_Delete(m->topics);
    cJSON_Delete(m->latest);
    cJSON_Delete(m->missed);
    map_free(&m->by_name);
    bytes_free(&m->told);
    return rc;
}

static int cancel_promotions(const struct cli *c)
{
    struct answer plan = {0};
    const cJSON *change;
    if (cli_value(c, "topic") == NULL || cli_value(c, "accept") != NULL ||
        cli_flag(c, "when-idle") || cli_flag(c, "deny-writes"))
        return cli_usage(c, "--cancel needs --topic, and goes with no option of a promotion");
    int rc = request_cancellation(c, &plan), n = 0;
    const cJSON *changes = rc == 0 ? output_member(plan.json, "changes") : NULL;
    cJSON_ArrayForEach(change, changes) n += strcmp(answer_text(change, "action"), "update") == 0;
    if (rc == 0 && c->format != CLI_TABLE)
        rc = cli_link_output(c, changes);
    else if (rc == 0)
        (void)printf("The request %s withdrawn for %d topic%s.\n",
                     cli_flag(c, "dry-run") ? "would be" : "was", n, n == 1 ? "" : "s");
    answer_free(&plan);
    return rc;
}

static int import_schemas(struct cli *c, cli_schema_import *import, const char *failure)
{
    struct answer link;
    int rc = cli_link_call(c, "GET", c->argument[0], "", NULL, &link);
    const char *registry = answer_text(output_member(link.json, "document"), "registry");
    if (rc == 0 && *registry != '\0' &&
        !cli_link_follows(output_member(link.json, "document"), "schemas") &&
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
