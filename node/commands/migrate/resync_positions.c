/* A replaced topic loses its group offsets. The link copies those of the source again; this file
 * deals with those that were committed here. */
#include "commands/migrate/resync.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "cli/links/link.h"
#include "commands/restore/load.h"
#include "queue/format.h"

struct keeping {
    struct resync *r;
    struct location *location;
    struct manifest saved;
    struct kafka k;
    const char **outcome; /* of each position; NULL: it is not settled yet */
    int exit;
};

/* Whether the link is not going to bring more of the records that the source has now. */
static bool has_copied_all(const struct body_link_status *status, struct slice name)
{
    BODY_EACH (t, status->topics) {
        if (slice_eq_str(name, t->name))
            return t->lag_records == 0 || cli_link_topic_is(t, "stopped") ||
                   cli_link_topic_is(t, "promoted");
    }
    return false;
}

/* ERR_UNAVAILABLE: it is too early to tell. */
static int check_position(struct keeping *p, const struct body_link_status *status,
                          const struct offset *o, bool *is_valid, struct err *err)
{
    const struct manifest_topic *old = manifest_topic(&p->saved, (const char *)o->topic.p);
    const struct wire_metadata_response_topic *now = kafka_topic(&p->k, o->topic);
    struct bound b = {.topic = o->topic, .partition = o->partition};
    enum likeness like = LIKE_UNKNOWN;
    if (old == NULL || (size_t)o->partition >= old->partitions_n)
        return 0;
    if (now == NULL || parts_has_id(now, old->id))
        return ERR_UNAVAILABLE;
    bool exists = o->partition < now->partitions_n;
    int rc = exists ? kafka_offsets(&p->k, o->topic, o->partition, &b.offset[BOUND_START],
                                    &b.offset[BOUND_END], err)
                    : 0;
    if (rc != 0)
        return rc;
    if (!exists || b.offset[BOUND_END] < o->offset)
        return has_copied_all(status, o->topic) ? 0 : ERR_UNAVAILABLE;
    b.offset[BOUND_END] = o->offset;
    rc = records_compare(&p->k, p->location, &old->partition[o->partition], &b, &like, err);
    *is_valid = like == LIKE_SAME || o->offset == b.offset[BOUND_START];
    return rc;
}

/* From its first unfinished record, because later offsets may have other records now. */
static int restart_queue(struct kafka *k, const struct offset *o, struct err *err)
{
    struct queue_state state;
    if (!queue_state_get(bytes_slice(&o->queue), &state))
        return err_set(err, ERR_CORRUPT, "the state of a queue is damaged");
    struct wire_alter_share_group_offsets_request_partition at = {
        .partition_index = o->partition, .start_offset = min_i64(state.head.start, o->offset)};
    struct wire_alter_share_group_offsets_request_topic topic = {o->topic, &at, 1};
    struct wire_alter_share_group_offsets_request request = {
        .group_id = o->group, .topics = &topic, .topics_n = 1};
    void *response = NULL;
    int32_t node;
    int rc = kafka_coordinator(k, o->group, &node, err);
    if (rc == 0)
        rc = kafka_call(k, node, WIRE_ALTER_SHARE_GROUP_OFFSETS, 0, &request, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_alter_share_group_offsets_response *r = response;
    int16_t code = r->error_code;
    if (code == 0 && r->responses_n > 0 && r->responses->partitions_n > 0)
        code = r->responses->partitions->error_code;
    return kafka_error(code, "group", o->group, -1, err);
}

static const char *settle_position(struct keeping *p, const struct body_link_status *status,
                                   struct offset *o)
{
    struct err err = {0};
    bool is_valid = false;
    int rc = check_position(p, status, o, &is_valid, &err);
    if (rc == 0 && is_valid)
        rc = o->queue.n > 0 ? restart_queue(&p->k, o, &err) : load_commit(&p->k, &o, 1, &err);
    if (rc == 0)
        return is_valid ? "kept" : "invalid";
    if (rc == ERR_UNAVAILABLE)
        return NULL;
    p->exit = cli_fail(CLI_REFUSED, "%s (a group must have no members)", err.msg);
    return "failed";
}

/* Returns the number of positions that are worth waiting for. */
static size_t settle_positions(struct keeping *p)
{
    const struct offsets *all = &p->r->positions;
    struct answer status;
    struct err err;
    size_t left = 0;
    int exit = cli_link_get(p->r->c, p->r->c->argument[0], "/status", &status);
    const struct body_link_status *link = ANSWER_READ(&status, link_status);
    bool has_metadata = exit == 0 && kafka_metadata(&p->k, true, &err) == 0;
    for (size_t i = 0; i < all->n && exit == 0; i++) {
        if (p->outcome[i] == NULL && has_metadata)
            p->outcome[i] = settle_position(p, link, all->item[i]);
        left += p->outcome[i] == NULL;
    }
    p->exit = exit != 0 ? exit : p->exit;
    answer_free(&status);
    return left;
}

static void await_positions(struct keeping *p)
{
    int64_t began_ms = clock_monotonic_ms();
    size_t n = p->r->positions.n, left;
    struct progress progress;
    (void)fprintf(stderr, "Waiting for the copy to reach the positions that groups had here.\n");
    progress_start(&progress, "checking positions");
    while ((left = settle_positions(p)) > 0 && clock_monotonic_ms() - began_ms < p->r->timeout_ms) {
        progress_step(&progress, n - left, n);
        clock_pause_ms(CLI_FOLLOW_PAUSE_MS);
    }
    progress_end(&progress);
}

static void tell_outcomes(struct keeping *p)
{
    static const struct column columns[] = {{"GROUP", "group"},
                                            {"TOPIC", "topic"},
                                            {"PARTITION", "partition"},
                                            {"OFFSET", "offset"},
                                            {"POSITION", "outcome"}};
    bool are_kept = true;
    for (size_t i = 0; i < p->r->positions.n; i++) {
        const struct offset *o = p->r->positions.item[i];
        const char *outcome = p->outcome[i] != NULL ? p->outcome[i] : "unchecked";
        *BODY_ADD(&p->r->result.positions, &p->r->arena) =
            (struct body_resynced_position){.group = (const char *)o->group.p,
                                            .topic = (const char *)o->topic.p,
                                            .partition = o->partition,
                                            .offset = o->offset,
                                            .outcome = outcome};
        are_kept &= strcmp(outcome, "kept") == 0;
        p->exit = p->exit == 0 && p->outcome[i] == NULL ? CLI_REFUSED : p->exit;
    }
    if (p->r->c->format == CLI_TABLE)
        output_body_table(BODY_VALUE(resynced_position_array, &p->r->result.positions), columns,
                          sizeof columns / sizeof *columns);
    (void)fflush(stdout);
    if (!are_kept)
        (void)fprintf(stderr, "Where a position was not kept, the group has that of the source, or "
                              "none. Set it with writ group reset.\n");
}

int resync_keep_positions(struct resync *r)
{
    struct keeping p = {.r = r, .outcome = mem_zalloc(r->positions.n, sizeof(const char *))};
    struct err err;
    manifest_init(&p.saved);
    offsets_sort(&r->positions);
    if (location_open(r->c, r->where, false, &p.location, &err) != 0 ||
        manifest_read(p.location, MANIFEST_DONE, &p.saved, &err) != 0)
        p.exit = parts_fail(&err);
    else
        p.exit = kafka_open(&p.k, cli_nodes(r->c));
    if (p.exit == 0)
        await_positions(&p);
    tell_outcomes(&p);
    if (p.location != NULL)
        p.location->close(p.location);
    kafka_close(&p.k);
    manifest_free(&p.saved);
    mem_free(p.outcome);
    return p.exit;
}
