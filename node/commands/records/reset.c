/* writ group reset: calculates new offsets for a consumer group, shows them, and commits them. */
#include "commands/records/admin.h"

#include "base/codec.h"
#include "base/mem.h"
#include "cli/table.h"
#include "commands/client/kafka.h"
#include "commands/records/group/offsets.h"
#include "commands/records/group/reset_retries.h"
#include "wire/client_ids.h"

#include <stdlib.h>

enum {
    OFFSET_FETCH_VERSION = 7,
    OFFSET_COMMIT_VERSION = 8,
    OFFSET_DELETE_VERSION = 0,
    SHARE_OFFSETS_VERSION = 0,
    TROUBLE_MS = 30000
};

enum target { TO_EARLIEST, TO_LATEST, TO_OFFSET, TO_TIME, BY_SHIFT, TO_NONE };

struct move {
    int32_t partition;
    bool chosen;
    int64_t current; /* -1: nothing is committed */
    int64_t start, end, next;
    bool clamped;
    struct slice metadata; /* to commit */
};

struct reset_topic {
    struct slice name;
    struct move *move; /* one for each partition */
    int32_t n;
    int32_t partitions_n; /* also those that are not reset */
};

struct reset {
    struct cli *c;
    struct kafka k;
    struct arena arena;
    struct slice group;
    enum target target;
    int64_t value; /* the offset, the time or the shift */
    struct reset_topic *topic;
    size_t topics_n, topics_cap;
    size_t moves_n;
    bool exists, is_share;
    int members;
    struct reset_retries retries;
};

/* ---- Options ---- */

static int parse_target(struct reset *r)
{
    const char *to = cli_value(r->c, "to"), *shift = cli_value(r->c, "shift");
    bool deletes = cli_flag(r->c, "delete");
    if (deletes && (to != NULL || shift != NULL))
        return cli_usage(r->c, "--delete cannot be combined with --to or --shift");
    if (!deletes && (to == NULL) == (shift == NULL))
        return cli_usage(r->c, "specify either --to or --shift");
    if (cli_flag(r->c, "execute") && cli_flag(r->c, "dry-run"))
        return cli_usage(r->c, "--execute and --dry-run cannot be combined");
    if (shift != NULL) {
        r->target = BY_SHIFT;
        return offsets_parse(shift, &r->value)
                   ? 0
                   : cli_usage(r->c,
                               "--shift must be a number of offsets, such as -100 or 5, not \"%s\"",
                               shift);
    }
    if (to == NULL) {
        r->target = TO_NONE;
        return 0;
    }
    bool number = offsets_parse(to, &r->value);
    if (strcmp(to, "earliest") == 0 || strcmp(to, "start") == 0)
        r->target = TO_EARLIEST;
    else if (strcmp(to, "latest") == 0 || strcmp(to, "end") == 0)
        r->target = TO_LATEST;
    else if (number && *to != '-' && *to != '+')
        r->target = TO_OFFSET;
    else if (!number && time_read(to, clock_now_ms(), false, &r->value))
        r->target = TO_TIME;
    else
        return cli_usage(
            r->c,
            "--to must be earliest, latest, an offset, a time (2026-12-21T10:00:00Z), a date "
            "(2026-12-21, today; UTC) or a duration before now (2h), not \"%s\"",
            to);
    if (r->target == TO_TIME && r->value < 0)
        r->value = 0; /* negative times are special in ListOffsets */
    return 0;
}

/* ---- The group and its partitions ---- */

static int fail(int rc, const struct err *err)
{
    return rc == 0
               ? 0
               : cli_fail(rc == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s", err->msg);
}

/* While a node is down, only the coordinator can say that a group does not exist. A cluster has no
 * coordinators until a client asks for one. */
static void ask_for_coordinator(struct reset *r)
{
    struct kafka k = {0};
    struct err ignored;
    int32_t node;
    if (kafka_open(&k, cli_nodes(r->c)) == 0 && kafka_metadata(&k, false, &ignored) == 0)
        (void)kafka_coordinator(&k, r->group, &node, &ignored);
    kafka_close(&k);
}

/* The admin API describes groups of both protocols alike. */
static int find_group(struct reset *r)
{
    struct bytes path = {0};
    struct answer a;
    kind_path(&path, "groups", r->c->argument[0]);
    int64_t until_ms = clock_monotonic_ms() + TROUBLE_MS;
    int rc = answer_any(r->c, "GET", bytes_cstr(&path), NULL, &a);
    while (rc == 0 && a.status == 503 && clock_monotonic_ms() < until_ms) { /* coordinator change */
        answer_free(&a);
        ask_for_coordinator(r);
        clock_pause_ms(CLI_JOB_PAUSE_MS);
        rc = answer_any(r->c, "GET", bytes_cstr(&path), NULL, &a);
    }
    r->exists = a.status == 200;
    r->is_share = r->exists ? cJSON_HasObjectItem(a.json, "unfinished") : cli_flag(r->c, "share");
    r->members = cJSON_GetArraySize(output_member(a.json, "members"));
    if (rc == 0 && !r->exists &&
        (a.status != 404 || r->target == TO_NONE || cli_value(r->c, "topic") == NULL))
        rc = answer_tell(&a);
    if (rc == 0 && !r->is_share && cli_flag(r->c, "share"))
        rc = cli_fail(CLI_REFUSED,
                      "group %.*s is a consumer group; a share group needs another name",
                      SLICE_FMT(r->group));
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

static struct reset_topic *find_topic(struct reset *r, struct slice name)
{
    for (size_t i = 0; i < r->topics_n; i++)
        if (slice_eq(r->topic[i].name, name))
            return &r->topic[i];
    return NULL;
}

/* NULL: the topic does not exist, or the caller may not see it. */
static struct reset_topic *add_topic(struct reset *r, struct slice name, bool chosen)
{
    const struct wire_metadata_response_topic *found = kafka_topic(&r->k, name);
    if (found == NULL)
        return NULL;
    MEM_ROOM(r->topic, r->topics_n, r->topics_cap, 8);
    struct reset_topic *t = &r->topic[r->topics_n++];
    *t = (struct reset_topic){.name = arena_copy(&r->arena, name),
                              .n = found->partitions_n,
                              .partitions_n = found->partitions_n};
    t->move = arena_zalloc(&r->arena, (size_t)t->n, sizeof *t->move);
    for (int32_t i = 0; i < t->n; i++)
        t->move[i] = (struct move){.partition = i, .chosen = chosen, .current = -1};
    return t;
}

/* "shop.orders" or "shop.orders:0,2" */
static int choose_topic(struct reset *r, const char *text)
{
    struct slice name = slice_of(text, strcspn(text, ":"));
    struct reset_topic *t = find_topic(r, name);
    t = t != NULL ? t : add_topic(r, name, false);
    if (t == NULL)
        return cli_fail(CLI_REFUSED,
                        "topic %.*s does not exist, or you do not have permission to read it",
                        SLICE_FMT(name));
    if (r->target == TO_NONE && r->is_share && text[name.n] != '\0')
        return cli_usage(r->c, "the offsets of a share group can be deleted only for whole topics");
    for (int32_t i = 0; text[name.n] == '\0' && i < t->n; i++)
        t->move[i].chosen = true;
    for (const char *p = text + name.n; *p != '\0';) {
        size_t n = strcspn(++p, ",");
        const char *number = arena_strdup(&r->arena, slice_of(p, n));
        if (!cli_is_number(number))
            return cli_usage(r->c, "--topic must be TOPIC or TOPIC:0,1,2, not \"%s\"", text);
        long partition = strtol(number, NULL, 10);
        if (partition >= t->n)
            return cli_fail(CLI_REFUSED,
                            "topic %.*s has no partition %ld; its last partition is %d",
                            SLICE_FMT(name), partition, t->n - 1);
        t->move[partition].chosen = true;
        p += n;
    }
    return 0;
}

/* Is it a retry or dead-letter topic of the group, whose offsets follow those of its parent? Only
 * `latest` skips waiting records, and going back would repeat every earlier attempt. */
static bool follows_parent(const struct reset *r, struct slice topic)
{
    char room[LADDER_NAME_SIZE];
    struct ladder_name l;
    return r->target != TO_LATEST && r->target != TO_NONE && ladder_name_parse(topic, &l) &&
           slice_eq(ladder_group(&l, room), r->group) && kafka_topic(&r->k, l.topic) != NULL;
}

/* Without --topic, this also chooses the topic. Metadata describes the old offset, except that of
 * an inbox, which must still find its rows after a rename (generate/python/inbox.py). */
static void note_current(struct reset *r, struct slice topic, int32_t partition, int64_t offset,
                         struct slice metadata)
{
    struct reset_topic *t = find_topic(r, topic);
    if (t == NULL && cli_value(r->c, "topic") == NULL && !follows_parent(r, topic))
        t = add_topic(r, topic, true);
    if (t == NULL || partition < 0 || partition >= t->n)
        return;
    t->move[partition].current = offset;
    if (slice_starts(metadata, SLICE_LIT("writ-inbox=")))
        t->move[partition].metadata = arena_copy(&r->arena, metadata);
}

/* The current offset of a share group is its first unfinished one. */
static int fetch_share_offsets(struct reset *r, struct err *err)
{
    struct wire_describe_share_group_offsets_request_group group = {r->group, NULL, -1};
    struct wire_describe_share_group_offsets_request req = {&group, 1};
    void *response = NULL;
    int rc = offsets_call(&r->k, r->group, WIRE_DESCRIBE_SHARE_GROUP_OFFSETS, SHARE_OFFSETS_VERSION,
                          &req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_describe_share_group_offsets_response *got = response;
    if (got->groups_n != 1)
        return err_set(err, ERR_CORRUPT, "the coordinator sent an incomplete response");
    for (int32_t i = 0; i < got->groups->topics_n; i++) {
        const struct wire_describe_share_group_offsets_response_topic *t = &got->groups->topics[i];
        for (int32_t k = 0; k < t->partitions_n; k++)
            note_current(r, t->topic_name, t->partitions[k].partition_index,
                         t->partitions[k].start_offset, SLICE_NULL);
    }
    return kafka_error(got->groups->error_code, "group", r->group, -1, err);
}

static int fetch_committed(struct reset *r, struct err *err)
{
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    void *response = NULL;
    if (!r->exists) /* looking for a coordinator could create the offsets topic in a preview */
        return 0;
    if (r->is_share)
        return fetch_share_offsets(r, err);
    req.group_id = r->group;
    req.topics_n = -1;
    int rc = offsets_call(&r->k, r->group, WIRE_OFFSET_FETCH, OFFSET_FETCH_VERSION, &req, &response,
                          err);
    if (rc != 0)
        return rc;
    const struct wire_offset_fetch_response *got = response;
    for (int32_t i = 0; got->error_code == 0 && i < got->topics_n; i++) {
        const struct wire_offset_fetch_response_topic *from = &got->topics[i];
        for (int32_t k = 0; k < from->partitions_n; k++)
            note_current(r, from->name, from->partitions[k].partition_index,
                         from->partitions[k].committed_offset, from->partitions[k].metadata);
    }
    return kafka_error(got->error_code, "group", r->group, -1, err);
}

static int by_name(const void *a, const void *b)
{
    return slice_cmp(((const struct reset_topic *)a)->name, ((const struct reset_topic *)b)->name);
}

/* Keeps only the partitions that will be reset. */
static void drop_unchosen(struct reset *r)
{
    for (struct reset_topic *t = r->topic; t != r->topic + r->topics_n; t++) {
        int32_t kept = 0, skipped = 0;
        for (int32_t i = 0; i < t->n; i++) {
            bool skip = t->move[i].chosen && r->target == BY_SHIFT && t->move[i].current < 0;
            skipped += skip;
            if (t->move[i].chosen && !skip && (r->target != TO_NONE || t->move[i].current >= 0))
                t->move[kept++] = t->move[i];
        }
        if (skipped > 0)
            (void)fprintf(
                stderr,
                "writ: skipping %d partition%s of %.*s without a committed offset to shift\n",
                skipped, skipped == 1 ? "" : "s", SLICE_FMT(t->name));
        t->n = kept;
        r->moves_n += (size_t)kept;
    }
    if (r->topics_n > 0)
        qsort(r->topic, r->topics_n, sizeof *r->topic, by_name);
}

static int choose_partitions(struct reset *r)
{
    struct err err = {0};
    int64_t since_ms = 0;
    const char *text;
    int rc;
    do
        rc = kafka_metadata(&r->k, true, &err);
    while (kafka_again(&r->k, rc, &since_ms));
    rc = fail(rc, &err);
    for (size_t i = 0; rc == 0 && (text = cli_value_at(r->c, "topic", i)) != NULL; i++)
        rc = choose_topic(r, text);
    if (rc != 0)
        return rc;
    do {
        rc = kafka_metadata(&r->k, false, &err);
        rc = rc != 0 ? rc : fetch_committed(r, &err);
    } while (kafka_again(&r->k, rc, &since_ms));
    if (rc != 0)
        return fail(rc, &err);
    drop_unchosen(r);
    if (r->moves_n > 0)
        return 0;
    return cli_fail(CLI_REFUSED, "group %.*s has no committed offsets%s", SLICE_FMT(r->group),
                    r->target == BY_SHIFT ? " to shift"
                    : r->target == TO_NONE
                        ? " to delete in topics that you can read"
                        : " in topics that you can read; select a topic with --topic");
}

/* ---- New offsets ---- */

static int find_offset(struct reset *r, struct slice topic, struct move *m, struct err *err)
{
    int64_t wanted = r->value;
    int rc =
        r->target == TO_TIME ? kafka_offset(&r->k, topic, m->partition, r->value, &wanted, err) : 0;
    if (rc == 0)
        rc = kafka_offsets(&r->k, topic, m->partition, &m->start, &m->end, err);
    if (r->target == TO_EARLIEST)
        wanted = m->start;
    else if (r->target == TO_LATEST || (r->target == TO_TIME && wanted < 0))
        wanted = m->end;
    else if (r->target == BY_SHIFT && __builtin_add_overflow(m->current, r->value, &wanted))
        wanted = INT64_MAX;
    m->next = wanted < m->start ? m->start : wanted > m->end ? m->end : wanted;
    m->clamped = m->next != wanted;
    return rc;
}

static int find_offsets(struct reset *r)
{
    struct progress progress;
    struct err err = {0};
    size_t done = 0;
    int rc = 0;
    progress_start(&progress, "partitions");
    for (struct reset_topic *t = r->topic; t != r->topic + r->topics_n; t++)
        for (int32_t i = 0; rc == 0 && i < t->n; i++) {
            int64_t since_ms = 0;
            do {
                rc = find_offset(r, t->name, &t->move[i], &err);
                progress_step(&progress, done, r->moves_n);
            } while (kafka_again(&r->k, rc, &since_ms));
            done++;
        }
    progress_end(&progress);
    return fail(rc, &err);
}

static int plan_retries_of(struct reset *r, const struct reset_topic *t, struct err *err)
{
    char group_room[LADDER_NAME_SIZE], room[LADDER_NAME_SIZE];
    const struct ladder_name l = {t->name, ladder_group_spell(r->group, group_room), 0};
    struct replay *replay = arena_alloc(&r->arena, sizeof *replay);
    struct replay_range *again = arena_zalloc(&r->arena, (size_t)t->partitions_n, sizeof *again);
    *replay = (struct replay){t->name, again, t->partitions_n};
    int rc = 0;
    for (const struct move *m = t->move; m != t->move + t->n; m++)
        again[m->partition] = (struct replay_range){m->next, m->end};
    for (int rung = LADDER_DEAD; l.group.p && rc == 0 && rung <= LADDER_RUNGS_MAX; rung++) {
        struct slice name = ladder_name_of(&l, rung, room);
        if (name.p && kafka_topic(&r->k, name) && follows_parent(r, name) && !find_topic(r, name))
            rc = reset_retries_plan(&r->retries, arena_copy(&r->arena, name), replay, err);
    }
    return rc;
}

/* A queue's retries wait at their own offsets, and its coordinator keeps them. */
static int plan_retries(struct reset *r)
{
    struct err err = {0};
    int rc = 0;
    r->retries = (struct reset_retries){.k = &r->k, .arena = &r->arena};
    for (size_t i = 0; !r->is_share && rc == 0 && i < r->topics_n; i++)
        rc = plan_retries_of(r, &r->topic[i], &err);
    return fail(rc, &err);
}

/* ---- The commit ---- */

static struct wire_offset_commit_request commit_request(struct reset *r)
{
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    req.group_id = r->group;
    req.topics = arena_zalloc(&r->arena, r->topics_n, sizeof *req.topics);
    req.topics_n = (int32_t)r->topics_n;
    for (size_t i = 0; i < r->topics_n; i++) {
        const struct reset_topic *t = &r->topic[i];
        struct wire_offset_commit_request_partition *p =
            arena_zalloc(&r->arena, (size_t)t->n, sizeof *p);
        for (int32_t k = 0; k < t->n; k++) {
            p[k] = wire_offset_commit_request_partition_default;
            p[k].partition_index = t->move[k].partition;
            p[k].committed_offset = t->move[k].next;
            if (t->move[k].metadata.n > 0)
                p[k].committed_metadata = t->move[k].metadata;
        }
        req.topics[i] = (struct wire_offset_commit_request_topic){
            .name = t->name, .partitions = p, .partitions_n = t->n};
    }
    return req;
}

/* The coordinator checks that the group is empty, so a consumer that joins meanwhile is safe.
 * *stored counts the offsets that it accepted. */
static int commit_once(struct reset *r, const struct wire_offset_commit_request *req,
                       size_t *stored, struct err *err)
{
    void *response = NULL;
    int rc = offsets_call(&r->k, r->group, WIRE_OFFSET_COMMIT, OFFSET_COMMIT_VERSION, req,
                          &response, err);
    if (rc != 0)
        return rc;
    const struct wire_offset_commit_response *got = response;
    *stored = 0;
    for (int32_t i = 0; i < got->topics_n; i++)
        for (int32_t k = 0; k < got->topics[i].partitions_n; k++) {
            const struct wire_offset_commit_response_partition *p = &got->topics[i].partitions[k];
            *stored += p->error_code == 0;
            if (rc == 0 && p->error_code != WIRE_E_OPERATION_NOT_ATTEMPTED)
                rc = offsets_error(p->error_code, r->group, got->topics[i].name, p->partition_index,
                                   err);
        }
    if (rc == 0 && *stored != r->moves_n)
        return err_set(err, ERR_CORRUPT, "the coordinator sent an incomplete response");
    return rc;
}

static int alter_share_offsets(struct reset *r, size_t *stored, struct err *err)
{
    struct wire_alter_share_group_offsets_request req = {
        .group_id = r->group,
        .topics = arena_zalloc(&r->arena, r->topics_n, sizeof *req.topics),
        .topics_n = (int32_t)r->topics_n,
        .keeps_unfinished = r->target == TO_TIME || r->target == TO_EARLIEST};
    for (size_t i = 0; i < r->topics_n; i++) {
        const struct reset_topic *t = &r->topic[i];
        struct wire_alter_share_group_offsets_request_partition *p =
            arena_zalloc(&r->arena, (size_t)t->n, sizeof *p);
        for (int32_t k = 0; k < t->n; k++) {
            p[k].partition_index = t->move[k].partition;
            p[k].start_offset = t->move[k].next;
        }
        req.topics[i] = (struct wire_alter_share_group_offsets_request_topic){t->name, p, t->n};
    }
    void *response = NULL;
    int rc = offsets_call(&r->k, r->group, WIRE_ALTER_SHARE_GROUP_OFFSETS, SHARE_OFFSETS_VERSION,
                          &req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_alter_share_group_offsets_response *got = response;
    *stored = 0;
    rc = offsets_error(got->error_code, r->group, SLICE_NULL, -1, err);
    for (int32_t i = 0; i < got->responses_n; i++) {
        const struct wire_alter_share_group_offsets_response_topic *t = &got->responses[i];
        for (int32_t k = 0; k < t->partitions_n; k++) {
            *stored += t->partitions[k].error_code == 0;
            if (rc == 0)
                rc = offsets_error(t->partitions[k].error_code, r->group, t->topic_name,
                                   t->partitions[k].partition_index, err);
        }
    }
    return rc;
}

static int delete_error(const struct reset *r, int16_t code, struct slice topic, struct err *err)
{
    if (code == WIRE_E_GROUP_AUTHORIZATION_FAILED)
        return kafka_error_of("delete", code, "group", r->group, -1, err);
    if (code == WIRE_E_GROUP_SUBSCRIBED_TO_TOPIC || (code == WIRE_E_NON_EMPTY_GROUP && topic.n))
        return err_set(err, ERR_CONFLICT,
                       "group %.*s still reads %.*s. Stop its consumers, or delete its webhook",
                       SLICE_FMT(r->group), SLICE_FMT(topic));
    return offsets_error(code, r->group, topic, -1, err);
}

static int delete_share_offsets(struct reset *r, const struct reset_topic *t, struct err *err)
{
    struct wire_delete_share_group_offsets_request_topic topic = {t->name};
    struct wire_delete_share_group_offsets_request req = {r->group, &topic, 1};
    void *response = NULL;
    int rc = offsets_call(&r->k, r->group, WIRE_DELETE_SHARE_GROUP_OFFSETS, SHARE_OFFSETS_VERSION,
                          &req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_delete_share_group_offsets_response *got = response;
    if (got->error_code == WIRE_E_NON_EMPTY_GROUP && got->error_message.n > 0)
        return err_set(err, ERR_CONFLICT, "%.*s", SLICE_FMT(got->error_message));
    rc = delete_error(r, got->error_code, SLICE_NULL, err);
    for (int32_t i = 0; rc == 0 && i < got->responses_n; i++)
        rc = delete_error(r, got->responses[i].error_code, t->name, err);
    return rc;
}

static int delete_committed(struct reset *r, const struct reset_topic *t, struct err *err)
{
    struct wire_offset_delete_request_topic topic = {
        t->name, arena_zalloc(&r->arena, (size_t)t->n, sizeof *topic.partitions), t->n};
    struct wire_offset_delete_request req = {r->group, &topic, 1};
    void *response = NULL;
    for (int32_t k = 0; k < t->n; k++)
        topic.partitions[k].partition_index = t->move[k].partition;
    int rc = offsets_call(&r->k, r->group, WIRE_OFFSET_DELETE, OFFSET_DELETE_VERSION, &req,
                          &response, err);
    if (rc != 0)
        return rc;
    const struct wire_offset_delete_response *got = response;
    rc = delete_error(r, got->error_code, SLICE_NULL, err);
    for (int32_t k = 0; rc == 0 && got->topics_n > 0 && k < got->topics->partitions_n; k++)
        rc = delete_error(r, got->topics->partitions[k].error_code, t->name, err);
    return rc;
}

static int delete_offsets(struct reset *r, size_t *deleted, struct err *err)
{
    int rc = 0;
    *deleted = 0;
    for (const struct reset_topic *t = r->topic; rc == 0 && t != r->topic + r->topics_n; t++) {
        if (t->n > 0)
            rc = r->is_share ? delete_share_offsets(r, t, err) : delete_committed(r, t, err);
        *deleted += rc == 0 ? (size_t)t->n : 0;
    }
    return rc;
}

static int commit(struct reset *r)
{
    struct wire_offset_commit_request req = commit_request(r);
    struct err err = {0};
    int64_t since_ms = 0;
    size_t stored = 0;
    bool retried = false;
    int rc;
    while (rc = r->target == TO_NONE ? delete_offsets(r, &stored, &err)
                : r->is_share        ? alter_share_offsets(r, &stored, &err)
                                     : commit_once(r, &req, &stored, &err),
           kafka_again(&r->k, rc, &since_ms))
        retried = true;
    if (rc == 0)
        return 0;
    rc = fail(rc, &err);
    if (stored > 0) /* of a share group */
        (void)fprintf(stderr, "%zu of %zu offsets were reset.\n", stored, r->moves_n);
    else if (retried)
        (void)fputs("The offsets may have been reset. Check them with writ describe group.\n",
                    stderr);
    else
        (void)fputs("No offsets were changed.\n", stderr);
    return rc;
}

static int skip_replaced_retries(struct reset *r)
{
    struct err err = {0};
    (void)snprintf(r->k.client_id, sizeof r->k.client_id, "writ-group-retries"); /* no reset */
    int rc = fail(reset_retries_apply(&r->retries, &err), &err);
    if (rc != 0)
        (void)fputs("The offsets were reset, but the group would also get some records as retries. "
                    "To complete the reset, run it again with --shift 0.\n",
                    stderr);
    return rc;
}

/* ---- Output ---- */

static void write_result(const struct reset *r, bool executed, struct bytes *out)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_cstr(&w, "group", r->c->argument[0]);
    json_member_bool(&w, "executed", executed);
    json_member_int(&w, "members", executed ? 0 : r->members);
    json_name(&w, "partitions");
    json_begin_array(&w);
    for (const struct reset_topic *t = r->topic; t != r->topic + r->topics_n; t++)
        for (const struct move *m = t->move; m != t->move + t->n; m++) {
            json_begin_object(&w);
            json_member_text(&w, "topic", t->name);
            json_member_int(&w, "partition", m->partition);
            json_member_known(&w, "current", m->current);
            if (r->target != TO_NONE) {
                json_member_int(&w, "new", m->next);
                json_member_int(&w, "start", m->start);
                json_member_int(&w, "end", m->end);
                json_member_int(&w, "lag", m->end - m->next);
                json_member_bool(&w, "clamped", m->clamped);
            }
            json_end_object(&w);
        }
    json_end_array(&w);
    reset_retries_write(&r->retries.counts, &w);
    json_end_object(&w);
}

static void print_result(const struct reset *r, bool executed, const struct bytes *json)
{
    static const struct column columns[] = {{"TOPIC", "topic"},     {"PARTITION", "partition"},
                                            {"CURRENT", "current"}, {"NEW", "new"},
                                            {"START", "start"},     {"END", "end"},
                                            {"NEW_LAG", "lag"}};
    cJSON *result = cJSON_ParseWithLength((const char *)json->p, json->n);
    size_t clamped = 0;
    output_table(output_member(result, "partitions"), columns,
                 r->target == TO_NONE ? 3 : sizeof columns / sizeof columns[0]);
    cJSON_Delete(result);
    (void)putchar('\n');
    for (const struct reset_topic *t = r->topic; t != r->topic + r->topics_n; t++)
        for (int32_t i = 0; i < t->n; i++)
            clamped += t->move[i].clamped;
    if (clamped > 0)
        table_note("The requested offset is out of range in %zu partition%s, so the nearest valid "
                   "offset is used.",
                   clamped, clamped == 1 ? "" : "s");
    reset_retries_print(&r->retries.counts);
    if (executed)
        table_note("%s %zu offset%s of group %.*s.", r->target == TO_NONE ? "Deleted" : "Reset",
                   r->moves_n, r->moves_n == 1 ? "" : "s", SLICE_FMT(r->group));
    else
        table_note("This is a preview; nothing was changed. Add --execute to %s the offsets.",
                   r->target == TO_NONE ? "delete" : "reset");
}

static int report(const struct reset *r, bool executed)
{
    struct bytes json = {0};
    int rc = 0;
    write_result(r, executed, &json);
    if (r->c->format == CLI_TABLE)
        print_result(r, executed, &json);
    else
        rc = output_value(r->c, bytes_slice(&json));
    bytes_free(&json);
    (void)fflush(stdout);
    if (!r->exists)
        (void)fprintf(stderr,
                      executed ? "writ: group %.*s did not exist and was created\n"
                               : "writ: group %.*s does not exist; --execute would create it\n",
                      SLICE_FMT(r->group));
    if (!executed && r->members > 0)
        (void)fprintf(stderr,
                      "writ: group %.*s has %d active member%s; stop its consumers before you use "
                      "--execute\n",
                      SLICE_FMT(r->group), r->members, r->members == 1 ? "" : "s");
    return rc;
}

int group_reset_run(struct cli *c)
{
    struct reset r = {.c = c, .group = slice_str(c->argument[0])};
    bool execute = cli_flag(c, "execute");
    int rc = parse_target(&r);
    if (rc == 0)
        rc = find_group(&r);
    if (rc != 0)
        return rc;
    arena_init(&r.arena, 0);
    rc = kafka_open(&r.k, cli_nodes(c));
    r.k.trouble_max_ms = TROUBLE_MS;
    (void)snprintf(r.k.client_id, sizeof r.k.client_id, WIRE_CLIENT_GROUP_RESET);
    if (rc == 0)
        rc = choose_partitions(&r);
    if (rc == 0 && r.target != TO_NONE)
        rc = find_offsets(&r);
    if (rc == 0)
        rc = plan_retries(&r);
    if (rc == 0 && execute)
        rc = commit(&r);
    if (rc == 0 && execute)
        rc = skip_replaced_retries(&r);
    if (rc == 0)
        rc = report(&r, execute);
    kafka_close(&r.k);
    mem_free(r.topic);
    arena_free(&r.arena);
    return rc;
}
