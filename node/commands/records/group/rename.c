/* writ group rename. It gives the new group a copy of each piece of state before it takes that
 * piece from the old group, and ends with the ordinary deletion, which fails if a record still
 * waits. Every step can be repeated. The coordinator remembers that the rename has begun
 * (group/renames.h), and the leaders recognize copies that they already have (waiting.c). */
#include "commands/records/admin.h"

#include "base/json_write.h"
#include "base/minmax.h"
#include "base/random.h"
#include "cli/workers_wait.h"
#include "commands/records/group/offsets.h"
#include "commands/records/group/waiting.h"
#include "commands/records/redrive/exclusion.h"
#include "policy/delivery/dead_letters.h"
#include "policy/delivery/http_workers.h"
#include "wire/group_rename.h"

#include <inttypes.h>

enum {
    TROUBLE_MS = 60000,
    SAVE_BATCHES = 32,
    CREATE_STEPS_MAX = 4, /* two topics may be created, and the last step finds the second */
};

struct group_state {
    struct slice name;
    bool exists, is_share;
    int64_t workers_ms;
    struct wire_group_rename_position *position;
    int32_t positions_n;
    struct waiting_topic *topic;
    int32_t topics_n;
};

struct rename {
    struct cli *c;
    struct kafka k;
    struct arena arena;
    struct group_state old, new;
    struct slice *destination; /* for each topic of `old`; SLICE_NULL: nothing waits there */
    int64_t id;                /* 0: it has not begun; or WIRE_RENAME_ENDED */
    int64_t offsets, retries, dead_letters, rejected; /* that this run has moved */
};

/* ---- requests ---- */

/* A node of an earlier release closes the connection when it gets a request that it does not know.
 */
static bool has_older_coordinator(struct rename *r, struct slice group)
{
    struct err ignored;
    void *response = NULL;
    if (offsets_call(&r->k, group, WIRE_API_VERSIONS, 0, &wire_api_versions_request_default,
                     &response, &ignored) != 0)
        return false;
    const struct wire_api_versions_response *got = response;
    for (int32_t i = 0; i < got->api_keys_n; i++)
        if (got->api_keys[i].api_key == WIRE_GROUP_RENAME)
            return false;
    return got->error_code == 0;
}

static int step_once(struct rename *r, const struct wire_group_rename_request *req,
                     const struct wire_group_rename_response **out, struct err *err)
{
    struct slice group = wire_rename_is_at_new(req->step) ? r->new.name : r->old.name;
    void *response = NULL;
    int rc = offsets_call(&r->k, group, WIRE_GROUP_RENAME, 0, req, &response, err);
    if (rc == ERR_UNAVAILABLE && has_older_coordinator(r, group))
        return err_set(err, ERR_CONFLICT, WIRE_RENAME_NEEDS_UPGRADE);
    if (rc != 0)
        return rc;
    const struct wire_group_rename_response *got = *out = response;
    rc = kafka_error(got->error_code, "group", group, -1, err);
    if (rc == 0 || got->error_message.n == 0)
        return rc;
    return err_set(err, rc, "%.*s", SLICE_FMT(got->error_message));
}

/* `argument` is the step's topic or queue. *out is valid until the next request. */
static int run_step(struct rename *r, enum wire_rename_step step, struct slice argument,
                    const struct wire_group_rename_response **out, struct err *err)
{
    struct wire_group_rename_request req = wire_group_rename_request_default;
    int64_t since_ms = 0;
    int rc;
    req.step = (int8_t)step;
    req.old_group = r->old.name;
    req.new_group = r->new.name;
    if (step == WIRE_RENAME_CREATE_TOPIC)
        req.topic = argument;
    if (step == WIRE_RENAME_STORE_QUEUE)
        req.queue = argument;
    do
        rc = step_once(r, &req, out, err);
    while (kafka_again(&r->k, rc, &since_ms));
    return rc;
}

/* The node that responds may not know of a topic yet that the coordinator has named. */
static int await_topic(struct rename *r, struct slice name, struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    do {
        rc = kafka_metadata(&r->k, false, err);
        if (rc == 0 && !kafka_topic(&r->k, name))
            rc = err_set(err, ERR_UNAVAILABLE, "topic %.*s is not available", SLICE_FMT(name));
    } while (kafka_again(&r->k, rc, &since_ms));
    return rc;
}

/* ---- the state of the two groups ---- */

static const struct wire_group_rename_position *find_position(const struct group_state *g,
                                                              struct slice topic, int32_t partition)
{
    for (int32_t i = 0; i < g->positions_n; i++)
        if (g->position[i].partition == partition && slice_eq(g->position[i].topic, topic))
            return &g->position[i];
    return NULL;
}

static bool is_own_topic(const struct group_state *g, struct slice topic)
{
    for (int32_t i = 0; i < g->topics_n; i++)
        if (slice_eq(g->topic[i].name, topic))
            return true;
    return false;
}

static bool has_waiting(const struct waiting_topic *t)
{
    for (int32_t i = 0; i < t->partitions_n; i++)
        if (t->range[i].from < t->range[i].end)
            return true;
    return false;
}

static bool has_state(const struct group_state *g)
{
    for (int32_t i = 0; i < g->topics_n; i++)
        if (has_waiting(&g->topic[i]))
            return true;
    return g->positions_n > 0;
}

/* A share group's position in its retry topic is a queue. */
static int find_waiting(struct rename *r, const struct group_state *g, struct waiting_topic *t,
                        struct err *err)
{
    int rc = await_topic(r, t->name, err);
    if (rc == 0)
        rc = waiting_find_topic(&r->k, &r->arena, t->name, g->is_share, t, err);
    if (rc != 0 || !g->is_share || t->parent.rung == LADDER_DEAD)
        return rc;
    for (int32_t i = 0; i < t->partitions_n; i++) {
        const struct wire_group_rename_position *queue = find_position(g, t->name, i);
        if (queue)
            t->range[i].from = max_i64(t->range[i].from, queue->offset);
    }
    return 0;
}

static int describe(struct rename *r, enum wire_rename_step step, struct group_state *g,
                    struct err *err)
{
    const struct wire_group_rename_response *got = NULL;
    struct arena *a = &r->arena;
    int rc = run_step(r, step, SLICE_NULL, &got, err);
    if (rc != 0)
        return rc;
    if (g == &r->old)
        r->id = got->rename_id;
    g->exists = got->exists;
    g->is_share = got->is_share;
    g->workers_ms = got->workers_ms;
    g->positions_n = got->positions_n;
    g->position = arena_zalloc(a, (size_t)g->positions_n + 1, sizeof *g->position);
    for (int32_t i = 0; i < g->positions_n; i++) {
        g->position[i] = got->positions[i];
        g->position[i].topic = arena_copy(a, got->positions[i].topic);
        g->position[i].state = arena_copy(a, got->positions[i].state);
    }
    g->topics_n = got->topics_n;
    g->topic = arena_zalloc(a, (size_t)g->topics_n + 1, sizeof *g->topic);
    for (int32_t i = 0; i < g->topics_n; i++)
        g->topic[i].name = arena_copy(a, got->topics[i].name);
    for (int32_t i = 0; rc == 0 && i < g->topics_n; i++)
        rc = find_waiting(r, g, &g->topic[i], err);
    return rc;
}

/* ---- checks, which change nothing that a group can notice ---- */

static int describe_when_stopped(struct rename *r, struct group_state *old, struct err *err)
{
    struct workers_wait wait = {0};
    int rc;
    do
        rc = describe(r, WIRE_RENAME_DESCRIBE_OLD, old, err);
    while (rc == 0 && workers_wait_pause(&wait, old->workers_ms));
    if (rc != 0 || old->workers_ms == 0)
        return rc;
    return err_set(err, ERR_CONFLICT, "%s",
                   http_workers_refusal(old->name, old->workers_ms, &r->arena));
}

/* The old name may have been used again since an earlier rename. */
static bool is_already_done(const struct rename *r)
{
    return r->id == WIRE_RENAME_ENDED && !r->old.exists && !has_state(&r->old);
}

static int check_groups(struct rename *r, struct err *err)
{
    int rc = describe_when_stopped(r, &r->old, err);
    if (rc != 0 || is_already_done(r)) /* the new group may be running by now */
        return rc;
    rc = describe(r, WIRE_RENAME_DESCRIBE_NEW, &r->new, err);
    if (rc != 0 || r->id > 0)
        return rc;
    if (!r->old.exists && !has_state(&r->old))
        return err_set(err, ERR_NOT_FOUND, "there is no group %.*s", SLICE_FMT(r->old.name));
    if (has_state(&r->new) || (r->new.is_share && !r->old.is_share))
        return err_set(err, ERR_CONFLICT,
                       "group %.*s already has offsets, retries or dead letters of its own. Choose "
                       "another name, or delete that group first",
                       SLICE_FMT(r->new.name));
    return 0;
}

static int find_destination(struct rename *r, struct slice source, struct slice *out,
                            struct err *err)
{
    for (int i = 0; i < CREATE_STEPS_MAX; i++) {
        const struct wire_group_rename_response *got = NULL;
        int rc = run_step(r, WIRE_RENAME_CREATE_TOPIC, source, &got, err);
        if (rc != 0)
            return rc;
        if (got->topics_n == 1) {
            *out = arena_copy(&r->arena, got->topics->name);
            return await_topic(r, *out, err);
        }
    }
    return err_set(err, ERR_CONFLICT, "group %.*s cannot have a topic like %.*s",
                   SLICE_FMT(r->new.name), SLICE_FMT(source));
}

static int delete_letters(void *arg, const struct waiting_range *range, int64_t offset,
                          struct err *err)
{
    struct rename *r = arg;
    int64_t since_ms = 0;
    int rc;
    do
        rc = records_delete(&r->k, range->topic, range->partition, offset, err);
    while (kafka_again(&r->k, rc, &since_ms));
    return rc;
}

/* Each trial sets the value that the partition already has. */
static int check_source(struct rename *r, const struct waiting_topic *t, struct err *err)
{
    const struct waiting_range *first = &t->range[0];
    if (t->parent.rung != LADDER_DEAD && t->reader_kind != RETRY_READER_GROUP)
        return offsets_commit_one(&r->k, t->reader, t->name, 0, first->from, err);
    int rc = t->parent.rung == LADDER_DEAD ? delete_letters(r, first, first->from, err) : 0;
    if (rc == ERR_DENIED)
        return err_set(err, rc,
                       "moving the dead letters of %.*s needs the permission to redrive them",
                       SLICE_FMT(t->parent.topic));
    return rc;
}

static int prepare_destinations(struct rename *r, struct err *err)
{
    int rc = 0;
    r->destination = arena_zalloc(&r->arena, (size_t)r->old.topics_n + 1, sizeof *r->destination);
    for (int32_t i = 0; rc == 0 && i < r->old.topics_n; i++) {
        const struct waiting_topic *t = &r->old.topic[i];
        if (!has_waiting(t))
            continue;
        rc = check_source(r, t, err);
        if (rc == 0)
            rc = find_destination(r, t->name, &r->destination[i], err);
        if (rc == 0)
            rc = waiting_check_move(&r->k, r->destination[i], 0, err);
    }
    return rc;
}

/* ---- offsets and queues ---- */

/* After an interruption, either group may have run. The higher offset repeats no record. */
static int copy_offsets(struct rename *r, struct err *err)
{
    struct group_position *copy =
        arena_zalloc(&r->arena, (size_t)r->old.positions_n + 1, sizeof *copy);
    size_t n = 0;
    for (int32_t i = 0; i < r->old.positions_n; i++) {
        const struct wire_group_rename_position *p = &r->old.position[i];
        const struct wire_group_rename_position *own =
            find_position(&r->new, p->topic, p->partition);
        if (is_own_topic(&r->old, p->topic))
            continue;
        r->offsets++;
        if (!own || own->offset < p->offset)
            copy[n++] = (struct group_position){p->topic, p->partition, p->offset, p->leader_epoch,
                                                p->state.n > 0 ? p->state : SLICE_LIT("")};
    }
    return offsets_commit(&r->k, r->new.name, copy, n, err);
}

static int copy_queues(struct rename *r, struct err *err)
{
    int rc = 0;
    for (int32_t i = 0; rc == 0 && i < r->old.positions_n; i++) {
        const struct wire_group_rename_position *p = &r->old.position[i];
        const struct wire_group_rename_response *got = NULL;
        if (is_own_topic(&r->old, p->topic))
            continue;
        rc = run_step(r, WIRE_RENAME_STORE_QUEUE, p->state, &got, err);
        r->offsets++;
        r->retries += p->unfinished;
    }
    return rc;
}

/* ---- waiting records ---- */

static struct waiting_move move_of(struct rename *r, int32_t source)
{
    return (struct waiting_move){.k = &r->k,
                                 .destination = r->destination[source],
                                 .id = random_mix((uint64_t)r->id + r->old.topic[source].id_hash),
                                 .old_group = r->old.name,
                                 .new_group = r->new.name,
                                 .save_batches = SAVE_BATCHES,
                                 .arg = r};
}

static int pass_retries(void *arg, const struct waiting_range *range, int64_t offset,
                        struct err *err)
{
    struct rename *r = arg;
    if (r->old.is_share)
        return offsets_set_queue(&r->k, r->old.name, range->topic, range->partition, offset, err);
    return offsets_commit_one(&r->k, r->old.name, range->topic, range->partition, offset, err);
}

/* Only the group itself always begins its retry topics at their start. */
static int start_reader(struct rename *r, struct slice topic, enum retry_reader kind,
                        struct err *err)
{
    char room[LADDER_NAME_SIZE];
    struct waiting_topic t;
    int rc = waiting_find_topic(&r->k, &r->arena, topic, false, &t, err);
    if (rc != 0 || t.reader_kind != RETRY_READER_GROUP)
        return rc;
    struct slice reader = retry_reader_name(&t.parent, kind, room);
    if (!reader.p)
        reader = retry_reader_name(&t.parent, RETRY_READER_SPRING, room);
    for (int32_t i = 0; reader.p && rc == 0 && i < t.partitions_n; i++)
        rc = offsets_commit_one(&r->k, reader, topic, i, t.range[i].from, err);
    return rc;
}

static int move_retries(struct rename *r, int32_t source, struct err *err)
{
    const struct waiting_topic *t = &r->old.topic[source];
    struct waiting_move move = move_of(r, source);
    int rc = 0;
    move.save = pass_retries;
    if (t->reader_kind != RETRY_READER_GROUP)
        rc = start_reader(r, move.destination, t->reader_kind, err);
    for (int32_t i = 0; rc == 0 && i < t->partitions_n; i++)
        rc = waiting_move(&move, &t->range[i], err);
    if (!r->old.is_share) /* a queue's are copies of unfinished records, which are counted */
        r->retries += move.moved;
    r->rejected += move.rejected;
    return rc;
}

/* A group that consumes its dead letters must not get those again that it has committed past. */
static int move_consumed_letters(struct rename *r, struct waiting_move *move,
                                 struct waiting_range *rest, struct err *err)
{
    const struct wire_group_rename_position *committed =
        r->old.is_share ? NULL : find_position(&r->old, rest->topic, rest->partition);
    if (!committed || find_position(&r->new, move->destination, rest->partition))
        return 0;
    struct waiting_range consumed = *rest;
    struct waiting_range copies = {.topic = move->destination, .partition = rest->partition};
    consumed.end = min_i64(committed->offset, rest->end);
    rest->from = max_i64(rest->from, consumed.end);
    int rc = waiting_move(move, &consumed, err);
    if (rc == 0)
        rc = waiting_find_all(&r->k, &copies, err);
    if (rc != 0)
        return rc;
    return offsets_commit_one(&r->k, r->new.name, copies.topic, copies.partition, copies.end, err);
}

/* A redrive that ran meanwhile would deliver a letter that the new group has too. */
static int move_letters_of_partition(struct rename *r, struct redrive_exclusion *exclusion,
                                     struct waiting_move *move, struct waiting_range range,
                                     struct err *err)
{
    if (range.from == range.end)
        return 0;
    int rc = redrive_exclude_partition(exclusion, range.partition, &move->resolved, err);
    if (rc == 0)
        rc = waiting_find_all(&r->k, &range, err);
    if (rc == 0)
        rc = move_consumed_letters(r, move, &range, err);
    return rc != 0 ? rc : waiting_move(move, &range, err);
}

static int move_dead_letters(struct rename *r, int32_t source, struct err *err)
{
    const struct waiting_topic *t = &r->old.topic[source];
    const char *parent = arena_strdup(&r->arena, t->parent.topic);
    struct waiting_move move = move_of(r, source);
    struct redrive_exclusion *exclusion = NULL;
    int rc = 0;
    move.save = delete_letters;
    if (redrive_exclusion_open(r->c, parent, r->c->argument[0], &exclusion) != 0)
        rc = err_set(err, ERR_UNAVAILABLE, "%.*s cannot be opened", SLICE_FMT(t->name));
    for (int32_t i = 0; rc == 0 && i < t->partitions_n; i++)
        rc = move_letters_of_partition(r, exclusion, &move, t->range[i], err);
    redrive_exclusion_close(exclusion);
    r->dead_letters += move.moved;
    return rc;
}

static int move_topics(struct rename *r, bool of_dead_letters, struct err *err)
{
    int rc = 0;
    for (int32_t i = 0; rc == 0 && i < r->old.topics_n; i++)
        if (r->destination[i].p && (r->old.topic[i].parent.rung == LADDER_DEAD) == of_dead_letters)
            rc = of_dead_letters ? move_dead_letters(r, i, err) : move_retries(r, i, err);
    return rc;
}

/* A queue forgets the unfinished records whose copies it does not find in its retry topic. A retry
 * that becomes a dead letter must follow those that the group has consumed. */
static int move_state(struct rename *r, struct err *err)
{
    int rc = r->old.is_share ? move_topics(r, false, err) : copy_offsets(r, err);
    if (rc == 0 && r->old.is_share)
        rc = copy_queues(r, err);
    if (rc == 0)
        rc = move_topics(r, true, err);
    if (rc == 0 && !r->old.is_share)
        rc = move_topics(r, false, err);
    return rc;
}

/* ---- the end of the old group ---- */

/* A reader over HTTP is no member, and shows only by its commits. */
static int check_unchanged(struct rename *r, struct group_state *now, struct err *err)
{
    int rc = describe_when_stopped(r, now, err);
    for (int32_t i = 0; rc == 0 && i < now->positions_n; i++) {
        const struct wire_group_rename_position *p = &now->position[i];
        const struct wire_group_rename_position *copied =
            find_position(&r->old, p->topic, p->partition);
        if (!is_own_topic(now, p->topic) &&
            (!copied || copied->offset != p->offset || copied->unfinished != p->unfinished))
            rc = err_set(err, ERR_CONFLICT, "group %.*s is still running. Stop its consumers",
                         SLICE_FMT(r->old.name));
    }
    return rc;
}

/* The deletion of a group would fail for the unfinished records of its queues. For retries that
 * Spring's readers have processed, it would fail until the leaders have heard of that. */
static int release_positions(struct rename *r, const struct group_state *now, struct err *err)
{
    int rc = 0;
    for (int32_t i = 0; now->is_share && rc == 0 && i < now->positions_n; i++) {
        struct slice topic = now->position[i].topic;
        if (!is_own_topic(now, topic) && (i == 0 || !slice_eq(topic, now->position[i - 1].topic)))
            rc = offsets_delete_queues(&r->k, now->name, topic, err);
    }
    for (const struct waiting_topic *t = now->topic; t < now->topic + now->topics_n; t++)
        for (int32_t i = 0; t->reader_kind != RETRY_READER_GROUP && i < t->partitions_n; i++)
            if (rc == 0)
                rc = pass_retries(r, &t->range[i], t->range[i].from, err);
    return rc;
}

static int delete_once(const struct rename *r, struct err *err)
{
    struct bytes path = {0};
    struct answer a;
    kind_path(&path, "groups", r->c->argument[0]);
    int rc = answer_any(r->c, "DELETE", bytes_cstr(&path), NULL, &a);
    if (rc != 0 || a.status >= 500)
        rc = err_set(err, ERR_UNAVAILABLE, "group %.*s cannot be deleted now",
                     SLICE_FMT(r->old.name));
    else if (a.status == 403)
        rc = err_set(err, ERR_DENIED, "%s", answer_text(a.json, "detail"));
    else if (a.status >= 300 && a.status != 404)
        rc = err_set(err, ERR_CONFLICT,
                     "group %.*s has got members or failed records meanwhile. Stop its consumers",
                     SLICE_FMT(r->old.name));
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

static int delete_old_group(struct rename *r, struct err *err)
{
    struct group_state now = {.name = r->old.name};
    int64_t since_ms = 0;
    int rc = check_unchanged(r, &now, err);
    if (rc == 0)
        rc = release_positions(r, &now, err);
    if (rc != 0)
        return rc;
    do
        rc = delete_once(r, err);
    while (kafka_again(&r->k, rc, &since_ms));
    return rc;
}

/* ---- the command ---- */

static int rename_group(struct rename *r, bool *has_begun, struct err *err)
{
    const struct wire_group_rename_response *got = NULL;
    int rc = check_groups(r, err);
    *has_begun = r->id > 0;
    if (rc == 0 && is_already_done(r))
        return 0;
    if (rc == 0)
        rc = prepare_destinations(r, err);
    if (rc != 0)
        return rc;
    *has_begun = true;
    rc = run_step(r, WIRE_RENAME_BEGIN, SLICE_NULL, &got, err);
    if (rc != 0)
        return rc;
    r->id = got->rename_id;
    rc = run_step(r, WIRE_RENAME_COPY_SETTINGS, SLICE_NULL, &got, err);
    if (rc == 0)
        rc = move_state(r, err);
    if (rc == 0)
        rc = delete_old_group(r, err);
    return rc != 0 ? rc : run_step(r, WIRE_RENAME_END, SLICE_NULL, &got, err);
}

static int print_json(const struct rename *r)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_text(&w, "group", r->old.name);
    json_member_text(&w, "new_name", r->new.name);
    json_member_int(&w, "offsets", r->offsets);
    json_member_int(&w, "retries", r->retries - r->rejected);
    json_member_int(&w, "dead_letters", r->dead_letters + r->rejected);
    json_end_object(&w);
    int rc = output_value(r->c, bytes_slice(&text));
    bytes_free(&text);
    return rc;
}

static int print_result(const struct rename *r)
{
    if (r->rejected > 0)
        (void)fprintf(stderr,
                      "writ: the contract rejects %" PRId64
                      " of the retries, which are now dead letters\n",
                      r->rejected);
    if (r->c->format != CLI_TABLE)
        return print_json(r);
    if (is_already_done(r)) {
        (void)printf("Group %.*s has already been renamed to %.*s.\n", SLICE_FMT(r->old.name),
                     SLICE_FMT(r->new.name));
        return 0;
    }
    int64_t retries = r->retries - r->rejected, dead_letters = r->dead_letters + r->rejected;
    (void)printf("Renamed group %.*s to %.*s: moved %" PRId64 " offset%s, %" PRId64
                 " waiting retr%s and %" PRId64 " dead letter%s.\n",
                 SLICE_FMT(r->old.name), SLICE_FMT(r->new.name), r->offsets,
                 r->offsets == 1 ? "" : "s", retries, retries == 1 ? "y" : "ies", dead_letters,
                 dead_letters == 1 ? "" : "s");
    return 0;
}

int group_rename_run(struct cli *c)
{
    struct rename r = {
        .c = c, .old.name = slice_str(c->argument[0]), .new.name = slice_str(c->argument[1])};
    struct err err = {0};
    bool has_begun = false;
    if (r.old.name.n == 0 || r.new.name.n == 0 || slice_eq(r.old.name, r.new.name))
        return cli_usage(c, "OLD and NEW must be two different names");
    arena_init(&r.arena, 0);
    int exit_code = kafka_open(&r.k, cli_nodes(c));
    r.k.trouble_max_ms = TROUBLE_MS;
    int rc = exit_code == 0 ? rename_group(&r, &has_begun, &err) : 0;
    if (rc != 0) {
        exit_code = cli_fail(rc == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s", err.msg);
        if (has_begun)
            (void)fputs("The rename is incomplete, and the old group accepts no members. Run the "
                        "same command to resume.\n",
                        stderr);
    } else if (exit_code == 0) {
        exit_code = print_result(&r);
    }
    kafka_close(&r.k);
    arena_free(&r.arena);
    return exit_code;
}
