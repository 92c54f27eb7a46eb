/* writ redrive: its options, and the order of its steps. */
#include "commands/records/read.h"

#include "base/codec.h"
#include "base/mem.h"
#include "commands/records/redrive/edit.h"
#include "commands/records/redrive/parts.h"
#include "commands/records/redrive/state.h"

#include <inttypes.h>
#include <signal.h>

#define STILL_REFUSED_ADVICE                                                                       \
    "These stay in %s. To handle them as they are, let the group consume that topic.\n"

static volatile sig_atomic_t stopped;

static void on_signal(int number)
{
    stopped = number;
}

/* ---- options ---- */

static bool has_selection(const struct redrive *r)
{
    return cli_value(r->c, "where") != NULL || r->corrects || r->discards;
}

static int check_options(const struct redrive *r)
{
    const char *guard;
    for (size_t i = 0; (guard = cli_value_at(r->c, "accept", i)) != NULL; i++)
        if (strcmp(guard, DELETED_KEYS_GUARD) != 0 && strcmp(guard, "loses-records") != 0 &&
            strcmp(guard, "reveals-data") != 0 && strcmp(guard, FORGOTTEN_IDS_GUARD) != 0)
            return cli_usage(r->c, "the guards of a redrive are " DELETED_KEYS_GUARD
                                   ", " FORGOTTEN_IDS_GUARD ", loses-records and reveals-data");
    if (r->discards && (r->corrects || r->overwrites))
        return cli_usage(r->c, "--discard cannot be combined with --set or --overwrite");
    if (has_selection(r) && cli_value(r->c, "overdue") != NULL)
        return cli_usage(r->c, "--overdue cannot be combined with --where, --set or --discard");
    return 0;
}

/* ---- preparation. These functions return an exit code. ---- */

static int fail(const struct redrive *r, int rc, const struct err *err)
{
    if (r->exit_code != 0)
        return r->exit_code;
    return cli_fail(rc == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_REFUSED, "%s", err->msg);
}

static int open_edit(struct redrive *r)
{
    struct err err = {0};
    redrive_enter_partition(r, 0);
    int rc = redrive_load_state(r, &err); /* for the principal */
    if (rc != 0)
        return fail(r, rc, &err);
    if (r->lacks_claims)
        return cli_fail(CLI_REFUSED, "--where, --set and --discard need every node at release "
                                     "0.8.0 or a later one");
    return redrive_edit_open(r->c, slice_str(r->principal), &r->edit);
}

/* Records the redrive in the audit log before anything is changed. */
static int record_in_audit_log(const struct redrive *r)
{
    struct bytes path = {0}, body = {0};
    struct answer a;
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, r->name);
    bytes_add_str(&path, "/redrive");
    query_add(&path, "group", r->group);
    if (redrive_accepts(r, "reveals-data"))
        query_add(&path, "accept", "reveals-data");
    if (r->edit != NULL)
        redrive_edit_audit(r->edit, &body);
    int rc = answer_get(r->c, "POST", bytes_cstr(&path), body.n > 0 ? &body : NULL, &a);
    answer_free(&a);
    bytes_free(&body);
    bytes_free(&path);
    return rc;
}

/* How the quarantine's records return to their topic. */
static int read_contract(struct redrive *r)
{
    struct superseded *s = &r->superseded;
    int rc = redrive_read_layout(r->c, r->name, &r->layout);
    if (rc == 0)
        rc = superseded_init(s, r->c, r->name);
    r->is_keyed = superseded_applies(s);
    if (r->overwrites)
        s->compacted = s->of_changes = false;
    return rc;
}

static int prepare(struct redrive *r)
{
    int rc = kafka_open(&r->k, cli_nodes(r->c));
    if (rc == 0 && has_selection(r))
        rc = open_edit(r);
    if (rc == 0 && !r->is_dry_run)
        rc = record_in_audit_log(r);
    if (rc == 0 && r->group == NULL)
        rc = read_contract(r);
    return rc;
}

/* ---- the run ---- */

static int find_superseded(struct redrive *r, struct err *err)
{
    char memory[TIME_TEXT_SIZE];
    int rc = redrive_scan_keys(r, err);
    if (rc != 0 || r->superseded.doubtful == 0 || redrive_accepts(r, DELETED_KEYS_GUARD))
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

/* Compares a consumer group's letters with the topic, if it has one value for each key. Only a
 * selection can leave some of them where they are, and that needs claims. */
static int prepare_consumers(struct redrive *r, struct err *err)
{
    struct superseded *s = &r->superseded;
    if (superseded_init(s, r->c, r->name) != 0)
        return err_set(err, ERR_CONFLICT, "the contract of %s cannot be read", r->name);
    if (!superseded_applies(s))
        return 0;
    redrive_enter_partition(r, 0);
    int rc = redrive_load_state(r, err);
    if (rc != 0 || r->lacks_claims) {
        s->compacted = s->of_changes = false;
        return rc;
    }
    s->of_consumers = true;
    return redrive_scan_keys(r, err);
}

static int redrive_within(struct redrive *r, const struct redrive_bounds *bounds, int32_t n,
                          struct err *err)
{
    if (r->total == 0 && r->group_is_missing)
        return err_set(err, ERR_CONFLICT, "there is no group %s: it was deleted or renamed",
                       r->group);
    int rc = r->edit == NULL && r->total > 0 ? redrive_find_held(r, bounds, n, err) : 0;
    if (rc != 0)
        return rc;
    if (r->group != NULL && !r->to_queue && !r->overwrites && !r->discards && r->total > 0)
        rc = prepare_consumers(r, err);
    else if (r->edit == NULL && !r->holds_some && r->total > 0 &&
             superseded_applies(&r->superseded))
        rc = find_superseded(r, err);
    bool compares_letters = r->superseded.of_consumers && superseded_applies(&r->superseded);
    progress_start(&r->progress, "Judging");
    if (rc == 0 && r->discards)
        rc = redrive_discard(r, bounds, n, err);
    else if (rc == 0 && (r->edit != NULL || compares_letters || r->holds_some))
        rc = redrive_selection(r, bounds, n, err);
    else if (rc == 0)
        rc = redrive_all_records(r, bounds, n, err);
    progress_end(&r->progress);
    return rc;
}

/* Redrives up to the current end offsets. Records that are rejected again are appended after
 * them. */
static int redrive_to_ends(struct redrive *r, struct err *err)
{
    int32_t n = 0;
    int rc = redrive_find_topics(r, &n, err);
    struct redrive_bounds *bounds = mem_zalloc((size_t)n + 1, sizeof *bounds);
    for (int32_t i = 0; i < n && rc == 0; i++) {
        rc = redrive_source_offsets(r, i, &bounds[i].start, &bounds[i].end, err);
        r->total += (uint64_t)(bounds[i].end - bounds[i].start);
    }
    if (rc == 0)
        rc = redrive_within(r, bounds, n, err);
    mem_free(bounds);
    return rc;
}

/* Returns the exit code. */
static int redrive_and_report(struct redrive *r, bool fails_if_incomplete)
{
    struct sigaction act = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
    struct err err = {0};
    r->k.stop = &stopped;
    (void)sigaction(SIGINT, &act, NULL);
    (void)sigaction(SIGTERM, &act, NULL);
    int rc = kafka_metadata(&r->k, true, &err);
    if (rc == 0)
        rc = redrive_to_ends(r, &err);
    /* An administrator who is denied the topic's records may still move them, but an expression
     * would show what they contain. */
    if ((rc == ERR_DENIED || rc == ERR_NOT_FOUND) && r->counts.seen == 0 && r->edit == NULL &&
        kafka_read_as_backup(&r->k)) {
        r->total = r->counts.undecided = r->counts.reused = 0;
        redrive_forget_keys(r);
        rc = redrive_to_ends(r, &err);
    }
    if (r->counts.seen > 0 || rc == 0)
        redrive_print_result(r);
    if (r->counts.refused.n > 0 && r->group != NULL && !r->to_queue && r->edit == NULL)
        (void)fprintf(stderr, STILL_REFUSED_ADVICE, r->source);
    if (stopped != 0) {
        (void)fprintf(stderr, "Stopped. Run the same command to resume.\n");
        return CLI_REFUSED;
    }
    if (rc != 0)
        return fail(r, rc, &err);
    return fails_if_incomplete ? redrive_fail_if_incomplete(r) : 0;
}

static int run(struct cli *c, bool fails_if_incomplete)
{
    struct redrive r = {.c = c,
                        .name = c->argument[0],
                        .group = cli_value(c, "group"),
                        .is_dry_run = cli_flag(c, "dry-run"),
                        .corrects = cli_value(c, "set") != NULL,
                        .discards = cli_flag(c, "discard"),
                        .overwrites = cli_flag(c, "overwrite")};
    int rc = redrive_find_names(&r);
    if (rc == 0)
        rc = check_options(&r);
    if (rc == 0 && cli_value(c, "overdue") != NULL)
        rc = redrive_overdue(c, r.topic);
    else if (rc == 0 && (rc = prepare(&r)) == 0)
        rc = redrive_and_report(&r, fails_if_incomplete);
    redrive_free(&r);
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
