/* writ redrive: its options, its source and destination, and the order of its steps. */
#include "commands/records/read.h"

#include "base/codec.h"
#include "base/mem.h"
#include "commands/records/redrive/parts.h"
#include "commands/records/redrive/state.h"
#include "policy/delivery/dead_letters.h"
#include "policy/delivery/quarantine.h"

#include <inttypes.h>
#include <signal.h>

#define DELETED_KEYS_GUARD "restores-deleted-keys"
#define STILL_REFUSED_ADVICE                                                                       \
    "These stay in %s. To handle them as they are, let the group consume that topic.\n"

static volatile sig_atomic_t stopped;

static void on_signal(int number)
{
    stopped = number;
}

static int find_superseded(struct redrive *r, struct err *err)
{
    char memory[TIME_TEXT_SIZE];
    int rc = superseded_scan(&r->superseded, &r->k, r->topic, slice_str(r->source), err);
    if (rc != 0 || r->superseded.doubtful == 0 || cli_value(r->c, "accept") != NULL)
        return rc;
    duration_text(r->superseded.memory_ms, memory);
    if (!r->superseded.compacted)
        rc = err_set(err, ERR_CONFLICT,
                     "the topic no longer has all changes that followed %" PRIu64
                     " quarantined records, so their keys may have been written or deleted since. "
                     "To redrive anyway, add --accept " DELETED_KEYS_GUARD,
                     r->superseded.doubtful);
    else
        rc = err_set(err, ERR_CONFLICT,
                     "the topic lacks the keys of %" PRIu64
                     " quarantined records that are older than %s. "
                     "It keeps no trace of a deletion for longer, so these keys may have been "
                     "deleted since. "
                     "To redrive anyway, add --accept " DELETED_KEYS_GUARD,
                     r->superseded.doubtful, memory);
    if (r->is_dry_run)
        (void)fprintf(stderr, "writ: %s\n", err->msg);
    return r->is_dry_run ? 0 : rc;
}

/* A queue's dead-letter topic may have the fallback name. */
static void find_dead_letters(struct redrive *r)
{
    char room[LADDER_NAME_SIZE];
    struct ladder_name l;
    if (r->group == NULL || !ladder_name_parse(slice_str(r->source), &l))
        return;
    struct slice name = dead_letters_fallback_name(&l, room);
    if (name.p == NULL || kafka_topic(&r->k, name) == NULL ||
        kafka_topic(&r->k, slice_str(r->source)) != NULL)
        return;
    mem_free(r->source);
    r->source = mem_strndup(room, name.n);
}

/* Redrives up to the current end offsets. Records that are rejected again are appended after
 * them. */
static int redrive_all(struct redrive *r, struct err *err)
{
    find_dead_letters(r);
    const struct wire_metadata_response_topic *t = kafka_topic(&r->k, slice_str(r->source));
    if (t == NULL && r->group != NULL)
        return err_set(err, ERR_NOT_FOUND,
                       "there is no topic %s: the group has no dead letters, or you lack read on "
                       "the group or on the topic (writ access request %s)",
                       r->source, r->c->argument[0]);
    if (t == NULL)
        return err_set(err, ERR_NOT_FOUND,
                       "%.*s has no quarantine: no record was ever quarantined. For the dead "
                       "letters of a group, use --group GROUP",
                       SLICE_FMT(r->topic));
    int32_t n = t->partitions_n;
    int rc = 0;
    t = kafka_topic(&r->k, r->topic);
    r->layout.partitions_n = t != NULL ? t->partitions_n : 0;
    r->superseded.layout = r->layout;
    r->to_queue = r->group != NULL && kafka_topic(&r->k, r->topic) == NULL;
    if (r->group != NULL) {
        int64_t since_ms = 0;
        do
            rc = redrive_find_route(r->c, r->group, r->topic, &r->route, err);
        while (kafka_again(&r->k, rc, &since_ms));
    }
    r->to_queue |= r->route == REDRIVE_TO_QUEUE;
    int64_t *start = mem_zalloc((size_t)n, sizeof *start),
            *end = mem_zalloc((size_t)n, sizeof *end);
    for (int32_t i = 0; i < n && rc == 0; i++) {
        int64_t since_ms = 0;
        do
            rc = kafka_offsets(&r->k, slice_str(r->source), i, &start[i], &end[i], err);
        while (kafka_again(&r->k, rc, &since_ms));
        r->total += (uint64_t)(end[i] - start[i]);
    }
    if (rc == 0 && r->total > 0 && superseded_applies(&r->superseded))
        rc = find_superseded(r, err);
    progress_start(&r->progress, "Judging");
    for (int32_t i = 0; i < n && rc == 0 && stopped == 0; i++)
        rc = redrive_whole_range(r, i, &start[i], end[i], err);
    progress_end(&r->progress);
    mem_free(start);
    mem_free(end);
    return rc;
}

/* Records the redrive in the audit log before anything is changed. */
static int record_in_audit_log(const struct redrive *r)
{
    struct bytes path = {0};
    struct answer a;
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, r->c->argument[0]);
    bytes_add_str(&path, "/redrive");
    query_add(&path, "group", r->group);
    int rc = answer_get(r->c, "POST", bytes_cstr(&path), NULL, &a);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

/* Determines the source and destination topics. */
static int find_names(struct redrive *r)
{
    char spelled[LADDER_NAME_SIZE], dead[LADDER_NAME_SIZE];
    struct ladder_name l = {.topic = r->topic};
    struct bytes name = {0};
    if (r->group != NULL) {
        l.group = ladder_group_spell(slice_str(r->group), spelled);
        r->topic = ladder_name_of(&l, 1, r->rung);
        if (l.group.n == 0 || r->topic.p == NULL)
            return cli_usage(r->c, "--group must name a group that has retry topics");
        bytes_add_slice(&name, ladder_name_of(&l, LADDER_DEAD, dead));
    } else {
        bytes_printf(&name, "%.*s" QUARANTINE_SUFFIX, SLICE_FMT(r->topic));
    }
    r->source = mem_strndup(bytes_cstr(&name), name.n);
    bytes_free(&name);
    return 0;
}

static int run(struct cli *c, bool fails_if_incomplete)
{
    struct redrive r = {
        .c = c, .topic = slice_str(c->argument[0]), .is_dry_run = cli_flag(c, "dry-run")};
    struct sigaction act = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
    struct err err = {0};
    r.group = cli_value(c, "group");
    int rc = find_names(&r);
    if (rc == 0 && cli_value(c, "overdue") != NULL) {
        mem_free(r.source);
        return redrive_overdue(c, r.topic);
    }
    if (rc == 0 && cli_value(c, "accept") != NULL &&
        strcmp(cli_value(c, "accept"), DELETED_KEYS_GUARD) != 0)
        rc = cli_usage(c, "the only guard of a redrive is " DELETED_KEYS_GUARD);
    if (rc == 0 && !r.is_dry_run)
        rc = record_in_audit_log(&r);
    if (rc == 0 && r.group == NULL)
        rc = redrive_read_layout(c, c->argument[0], &r.layout);
    if (rc == 0 && r.group == NULL && !cli_flag(c, "overwrite"))
        rc = superseded_init(&r.superseded, c, c->argument[0]);
    if (rc == 0)
        rc = kafka_open(&r.k, cli_nodes(c));
    if (rc == 0) {
        r.k.stop = &stopped;
        (void)sigaction(SIGINT, &act, NULL);
        (void)sigaction(SIGTERM, &act, NULL);
        rc = kafka_metadata(&r.k, true, &err);
        if (rc == 0)
            rc = redrive_all(&r, &err);
        /* An administrator who is denied the topic's records may still move them. */
        if ((rc == ERR_DENIED || rc == ERR_NOT_FOUND) && r.seen == 0 &&
            kafka_read_as_backup(&r.k)) {
            r.total = r.undecided = 0;
            rc = redrive_all(&r, &err);
        }
        if (r.seen > 0 || rc == 0)
            redrive_print_result(&r);
        if (r.refused.n > 0 && r.group != NULL && !r.to_queue)
            (void)fprintf(stderr, STILL_REFUSED_ADVICE, r.source);
        if (rc != 0 && stopped == 0)
            rc = cli_fail(rc == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s", err.msg);
        else if (stopped == 0 && fails_if_incomplete)
            rc = redrive_fail_if_incomplete(&r);
    }
    if (stopped != 0) {
        (void)fprintf(stderr, "Stopped. Run the same command to resume.\n");
        rc = CLI_REFUSED;
    }
    superseded_free(&r.superseded);
    superseded_free(&r.letters);
    kafka_close(&r.k);
    redrive_refusals_free(&r.refused);
    bytes_free(&r.batch);
    mem_free(r.source);
    return rc;
}

int redrive_run(struct cli *c)
{
    return run(c, true);
}

int redrive_run_operation(struct cli *c)
{
    return run(c, false);
}
