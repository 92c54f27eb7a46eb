/* Checks before a restore changes anything: the caller's permission, whether the catalogue can
 * be restored, whether the cluster is large enough, and which records retention would delete at
 * once. */
#include "commands/restore/restore.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/kept_records.h"
#include "catalogue/retention.h"
#include "commands/restore/steps.h"

enum {
    EXPIRES_SOON_MS = 3600000,
    EXPIRING_TOLD_MAX = 50,
};

static const char *const governances[] = {
    [GOVERNANCE_ON] = "on", [GOVERNANCE_OFF] = "off", [GOVERNANCE_OPTIONAL] = "optional"};

static enum governance governance_of(const char *word)
{
    for (enum governance g = GOVERNANCE_ON; g <= GOVERNANCE_OPTIONAL; g++)
        if (strcmp(word, governances[g]) == 0)
            return g;
    return GOVERNANCE_UNSET;
}

/* Sends an empty dry run, to find any reason for rejection that does not depend on the backup. */
static int ask_cluster(struct restore *r, enum governance *governance)
{
    struct answer a = {0};
    int exit = restore_send_units(r, SLICE_LIT("[]"), true, &a);
    if (exit == 0 && a.status / 100 != 2)
        exit = answer_tell(&a);
    bool is_used = strcmp(answer_text(a.json, "code"), "cluster.not-empty") == 0;
    bool is_held;
    if (is_used && restore_read_hold(r->c, &is_held) == 0 && is_held)
        (void)fprintf(stderr, "  The cluster is held. If its restore has finished, writ restore "
                              "--open is next\n"
                              "  --beside adds what the cluster lacks\n");
    else if (is_used)
        (void)fprintf(stderr,
                      "  --beside adds what the cluster lacks while its clients continue\n"
                      "  For the backup's own Policies and users, restore into a cluster from writ "
                      "init --restore\n");
    *governance = governance_of(answer_text(a.json, "governance"));
    answer_free(&a);
    return exit;
}

static void settle_governance(struct restore *r, enum governance now)
{
    const char *given = cli_value(r->c, "governance");
    if (given != NULL) {
        archive_set_governance(r->saved.archive, governance_of(given));
    } else if (archive_is_converted(r->saved.archive) && !r->beside) {
        enum governance guess = saved_guess_governance(&r->saved, now);
        archive_set_governance(r->saved.archive, guess);
        (void)fprintf(stderr,
                      "Assumed: governance: %s, %s. Backups of release 0.2.0 lack this setting; "
                      "--governance chooses another value.\n",
                      governances[guess],
                      guess == now           ? "as this cluster has it"
                      : now == GOVERNANCE_ON ? "because the backup has topics without a contract"
                                             : "so that the contracts of the backup are enforced");
    }
}

/* A cluster that is too small must not end up with half of the topics and no clients. */
static int check_nodes(const struct restore *r)
{
    const struct view *v = r->saved.view;
    for (size_t i = 0; i < v->topics_n && !r->beside; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if ((size_t)t->partition[0].replicas_n > r->l.k.nodes_n)
            return cli_fail(CLI_REFUSED,
                            "the topic %.*s has %d replicas, but this cluster has only %zu %s; "
                            "nothing was changed",
                            SLICE_FMT(t->name), t->partition[0].replicas_n, r->l.k.nodes_n,
                            r->l.k.nodes_n == 1 ? "node" : "nodes");
    }
    return 0;
}

static int check_patterns(const struct restore *r)
{
    if (r->selection.topic == NULL || r->saved.view->topics_n > 0 || r->saved.failures > 0)
        return 0;
    return cli_fail(CLI_REFUSED, "no topic of the backup matches --topic %s",
                    cli_value(r->c, "topic"));
}

static void warn_unmatched(const struct restore *r)
{
    const char *pattern;
    for (size_t i = 0; (pattern = cli_value_at(r->c, "topic", i)) != NULL; i++) {
        size_t k = 0;
        while (k < r->m.topics_n && !parts_matches(pattern, r->m.topic[k].name))
            k++;
        if (k == r->m.topics_n)
            (void)fprintf(stderr, "Warning: no saved topic matches --topic %s.\n", pattern);
    }
}

/* Lowers *oldest_ms to the earliest time from which retention counts in the partition. Release
 * 0.2.0 did not record that time, so the first file is read in that case. */
static int find_oldest(struct restore *r, const struct manifest_partition *p, int64_t *oldest_ms,
                       struct err *err)
{
    struct wire_batch b;
    bool noted = false;
    for (size_t i = 0; i < p->chunks_n; i++) {
        int64_t ms = p->chunk[i].oldest_ms;
        noted |= i == 0 && ms > 0;
        if (ms > 0)
            ms = max_i64(ms, arrivals_time_at(&p->arrivals, max_i64(p->chunk[i].first, p->start)));
        *oldest_ms = ms > 0 && ms < *oldest_ms ? ms : *oldest_ms;
    }
    bytes_clear(&r->l.data);
    int rc = noted || p->chunks_n == 0
                 ? 0
                 : parts_batches(r->l.location, p, p->chunk, NULL, &r->l.data, err);
    for (struct slice left = bytes_slice(&r->l.data);
         rc == 0 && left.n > 0 && wire_batch_parse(left, &b, NULL) == 0;
         left = slice_of(left.p + b.bytes.n, left.n - b.bytes.n))
        if (b.records_count > 0 && b.max_timestamp > 0 && b.max_timestamp < *oldest_ms)
            *oldest_ms = b.max_timestamp;
    return rc;
}

static void tell_expiring(const struct view_topic *t, int64_t retention_ms, int64_t oldest_ms,
                          bool hold)
{
    char retention[TIME_TEXT_SIZE], grace[TIME_TEXT_SIZE];
    duration_text(return_grace_ms(retention_ms), grace);
    duration_text(retention_ms, retention);
    if (hold)
        (void)fprintf(stderr, "Retention held: %.*s gets unlimited retention instead of %s.\n",
                      SLICE_FMT(t->name), retention);
    else
        (void)fprintf(
            stderr,
            "Warning: %.*s has records from %s, and a retention of %s. Its grace period is %s.\n",
            SLICE_FMT(t->name), TIME_TEXT(oldest_ms), retention, grace);
}

static void check_retention(struct restore *r)
{
    bool hold = cli_flag(r->c, "hold-retention");
    int64_t now_ms = clock_now_ms();
    size_t n = 0;
    for (size_t i = 0; i < r->m.topics_n; i++) {
        const struct manifest_topic *saved = &r->m.topic[i];
        const struct view_topic *t = view_topic_by_name(r->saved.view, slice_str(saved->name));
        int64_t oldest_ms = INT64_MAX;
        struct err ignored; /* a damaged file is reported when its topic is restored */
        if (t == NULL || t->deleted || t->cleanup == CLEANUP_COMPACT ||
            kafka_topic(&r->l.k, t->name) != NULL)
            continue;
        int64_t retention_ms = view_longest_retention_ms(r->saved.view, t);
        if (retention_ms < 0)
            continue;
        for (size_t k = 0; k < saved->partitions_n; k++)
            (void)find_oldest(r, &saved->partition[k], &oldest_ms, &ignored);
        if (oldest_ms == INT64_MAX ||
            now_ms + (hold ? EXPIRES_SOON_MS : 0) - oldest_ms <= retention_ms)
            continue;
        if (hold)
            archive_hold(r->saved.archive, t->name);
        if (n++ < EXPIRING_TOLD_MAX || hold)
            tell_expiring(t, retention_ms, oldest_ms, hold);
    }
    if (n > 0 && hold)
        (void)fprintf(stderr,
                      "To release them, apply their contracts again or set retention.ms.\n");
    else if (n > 0)
        (void)fprintf(stderr,
                      "Retention will delete the expired records of %zu %s after a grace period "
                      "that begins with %s. --hold-retention keeps them.\n",
                      n, n == 1 ? "topic" : "topics",
                      r->beside ? "the restore" : "writ restore --open");
}

int restore_check(struct restore *r)
{
    const char *given = cli_value(r->c, "governance");
    enum governance governance = GOVERNANCE_UNSET;
    struct err err = {0};
    if (given != NULL && (r->beside || governance_of(given) == GOVERNANCE_UNSET))
        return cli_usage(r->c, "--governance takes on, optional or off, and cannot be combined "
                               "with --beside");
    const char *guard;
    for (size_t i = 0; (guard = cli_value_at(r->c, "accept", i)) != NULL; i++)
        if (strcmp(guard, "loses-records") != 0 && strcmp(guard, "changes-pseudonyms") != 0)
            return cli_usage(r->c, "--accept takes loses-records or changes-pseudonyms");
    if (parts_accepts(r->c, "loses-records") && (!r->beside || r->selection.topic == NULL))
        return cli_usage(r->c, "--accept loses-records needs --beside and --topic");
    int exit = kafka_open(&r->l.k, cli_nodes(r->c));
    r->l.k.backs_up = true; /* it reads records to compare them with the backup */
    r->l.k.accepts_blank = true;
    if (exit == 0)
        exit = ask_cluster(r, &governance);
    if (exit != 0)
        return exit;
    int64_t since_ms = 0;
    int rc;
    do
        rc = kafka_metadata(&r->l.k, true, &err);
    while (kafka_again(&r->l.k, rc, &since_ms));
    if (rc != 0 ||
        saved_try(&r->saved, r->l.location, &r->m, &r->selection, governance, &err) != 0 ||
        saved_add_masks(&r->saved, &err) != 0)
        return parts_fail(&err);
    exit = check_patterns(r);
    if (exit == 0)
        exit = check_nodes(r);
    if (exit != 0)
        return exit;
    warn_unmatched(r);
    saved_tell_missing(&r->m);
    settle_governance(r, governance ? governance : GOVERNANCE_ON);
    check_retention(r);
    return 0;
}
