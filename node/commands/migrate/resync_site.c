/* writ link resync at a site of a pair: saves its surplus, and then lets it follow the primary. */
#include "base/minmax.h"
#include "cli/links/link.h"
#include "commands/migrate/surplus.h"
#include "commands/migrate/surplus_recopied.h"

enum { SETTLE_MS = 15000, SETTLE_PAUSE_MS = 250, SURPLUS_SOURCE_SIZE = 128 };

/* The time of the primary's newest change of history, at least 1; or -1 if one is pending. */
static int64_t newest_change_ms(const struct body_site_histories *partner, struct arena *a)
{
    struct body_entries topics = body_read_entries(partner->histories, a);
    int64_t newest_ms = 1;
    BODY_EACH (topic, topics) {
        const struct body_text_array *texts = BODY_READ(text_array, topic->json, a);
        BODY_EACH (text, *texts) {
            struct history_list list;
            history_read(slice_str(*text), &list);
            if (history_is_pending(history_of(&list)))
                return -1;
            for (int32_t i = 0; i < list.n; i++)
                newest_ms = max_i64(newest_ms, list.change[i].time_ms);
        }
    }
    return newest_ms;
}

static int check_partner(const struct body_link_histories *sites)
{
    const struct body_site_histories *partner = &sites->partner;
    if (!partner->is_present)
        return cli_fail(CLI_UNREACHABLE,
                        "the surplus cannot be determined without the other site: %s",
                        sites->findings.n > 0 ? sites->findings.item->finding.detail : "");
    /* A switchover that was begun too early waits for this resync. */
    if (strcmp(partner->role, "primary") != 0 && strcmp(partner->role, "preparing") != 0)
        return cli_fail(CLI_REFUSED, "the other site is not the primary; its role is %s",
                        partner->role);
    return 0;
}

static int read_sites(struct cli *c, struct answer *sites, int64_t *saved_ms)
{
    for (int64_t until_ms = clock_monotonic_ms() + SETTLE_MS; clock_monotonic_ms() < until_ms;
         clock_pause_ms(SETTLE_PAUSE_MS)) {
        answer_free(sites);
        int exit = cli_link_get(c, c->argument[0], "/histories", sites);
        const struct body_link_histories *both = ANSWER_READ(sites, link_histories);
        if (exit != 0 || (exit = check_partner(both)) != 0)
            return exit;
        if ((*saved_ms = newest_change_ms(&both->partner, &sites->arena)) > 0)
            return 0;
    }
    return cli_fail(CLI_UNREACHABLE, "a partition of the primary has had no leader since its "
                                     "history changed; see writ status there");
}

/* With `local` NULL, it only asks whether a resync is possible. */
static int request_resync(struct cli *c, const struct body_site_histories *local, int64_t saved_ms)
{
    struct body_site_command body = {.accept = cli_link_guards(true),
                                     .dry_run = local == NULL,
                                     .has_saved = local != NULL,
                                     .site_version = local != NULL ? local->site_version : 0,
                                     .saved_ms = saved_ms};
    struct answer a = {0};
    int exit = cli_link_send(c, "POST", "/resync", BODY_VALUE(site_command, &body), &a);
    answer_free(&a);
    return exit;
}

/* Has an earlier run saved its surplus there, and let the site follow? The manifest's source is
 * `prefix` and the version of the site's role, which that run has changed. */
static bool is_done(const struct cli *c, const char *where, const struct surplus *u,
                    struct slice prefix)
{
    struct location *location;
    struct manifest m;
    struct err ignored;
    if (u->is_deposed || location_open(c, where, false, &location, &ignored) != 0)
        return false;
    manifest_init(&m);
    bool done = manifest_read(location, MANIFEST_DONE, &m, &ignored) == 0 &&
                slice_starts(slice_str(m.source), prefix) && strcmp(m.source, u->source) != 0;
    manifest_free(&m);
    location->close(location);
    return done;
}

static void print_surplus(const struct surplus *u, const char *where)
{
    static const struct column columns[] = {{"TOPIC", "topic"},
                                            {"PARTITION", "partition"},
                                            {"FIRST", "first_offset"},
                                            {"LAST", "last_offset"},
                                            {"RECORDS", "records"}};
    if (u->records > 0)
        output_body_table(BODY_VALUE(saved_partition_array, &u->partitions), columns,
                          sizeof columns / sizeof *columns);
    (void)printf("Saved to %s: the catalogue, and %lld %s that the primary does not have.\n", where,
                 (long long)u->records, u->records == 1 ? "record" : "records");
    if (u->uncommitted > 0)
        (void)printf("Not counted: %lld in transactions that were never committed.\n",
                     (long long)u->uncommitted);
    (void)fflush(stdout);
}

/* This site has not copied the erasures that the primary has made since the failover. */
static void warn_of_erasures(const struct cli *c, const char *where)
{
    struct answer a = {0};
    if (answer_any(c, "GET", "/v1/personal?mode=marked&limit=1", NULL, &a) == 0 &&
        ANSWER_READ(&a, page)->items.n > 0)
        (void)fprintf(stderr,
                      "warning: the surplus may have records of persons whom the primary has "
                      "erased. Run writ erase export > LIST there, and then writ backup %s "
                      "--erasures LIST\n",
                      where);
    answer_free(&a);
}

/* Saves the logs that the run for the surplus has chosen, if there are any. */
static int save_recopied(struct cli *c, const char *where, const struct surplus *first,
                         struct body_saved_surplus *result)
{
    if (first->recopied->chosen_n == 0)
        return 0;
    const char *inner = arena_printf(first->arena, "%s%s" SURPLUS_RECOPIED, where,
                                     where[strlen(where) - 1] == '/' ? "" : "/");
    struct surplus u = {.sites = first->sites,
                        .arena = first->arena,
                        .is_deposed = first->is_deposed,
                        .source = first->source,
                        .recopied = first->recopied,
                        .saves_recopied = true};
    int exit = surplus_save(c, inner, &u);
    surplus_free(&u);
    if (exit != 0)
        return exit;
    result->recopied = (struct body_recopied_logs){
        .is_present = true, .saved_to = inner, .partitions = u.partitions, .records = u.records};
    (void)fprintf(stderr,
                  "Saved to %s: all records of %zu %s that this site may empty and copy again. "
                  "Keep that backup at least until the site has caught up.\n",
                  inner, u.recopied->chosen_n,
                  u.recopied->chosen_n == 1 ? "partition" : "partitions");
    warn_of_erasures(c, inner);
    return 0;
}

static int save_and_follow(struct cli *c, const char *where, struct answer *response,
                           int64_t saved_ms, struct body_saved_surplus *result)
{
    const struct body_link_histories *sites = ANSWER_READ(response, link_histories);
    const struct body_site_histories *local = &sites->local;
    char source[SURPLUS_SOURCE_SIZE];
    struct surplus u = {.sites = sites,
                        .arena = &response->arena,
                        .is_deposed = strcmp(local->role, "deposed") == 0,
                        .source = source};
    (void)snprintf(source, sizeof source, SURPLUS_SOURCE " up to the change of %lld, version %lld",
                   (long long)saved_ms, (long long)local->site_version);
    if (local->resynced_ms >= saved_ms &&
        is_done(c, where, &u, slice_of(source, strcspn(source, ",") + 1))) {
        (void)fprintf(stderr, "An earlier run has already saved the surplus to %s.\n", where);
        return 0;
    }
    struct recopied recopied;
    recopied_init(&recopied, sites);
    u.recopied = &recopied;
    int exit = surplus_save(c, where, &u);
    surplus_free(&u);
    if (exit == 0 && u.deleted_n > 0 && cli_value(c, "accept") == NULL)
        exit = cli_fail(CLI_REFUSED, "the deleted topics named above may have records that the "
                                     "primary lacks: give them up with --accept loses-records");
    if (exit == 0)
        exit = save_recopied(c, where, &u, result);
    recopied_free(&recopied);
    if (exit != 0) {
        (void)fprintf(stderr, "The site is unchanged.\n");
        return exit;
    }
    result->is_new = true;
    result->partitions = u.partitions;
    result->records = u.records;
    result->uncommitted_records = u.uncommitted;
    if (c->format == CLI_TABLE)
        print_surplus(&u, where);
    if (u.records > 0)
        warn_of_erasures(c, where);
    return request_resync(c, local, saved_ms);
}

int resync_site(struct cli *c, const char *where)
{
    struct answer sites = {0};
    int64_t saved_ms = 0;
    if (cli_value(c, "topic") != NULL)
        return cli_usage(c, "--topic is only for links from Kafka; a site follows as a whole");
    struct body_saved_surplus result = {.saved_to = where};
    int exit = request_resync(c, NULL, 0);
    if (exit == 0)
        exit = read_sites(c, &sites, &saved_ms);
    if (exit == 0)
        exit = save_and_follow(c, where, &sites, saved_ms, &result);
    if (exit == 0 && c->format == CLI_TABLE)
        (void)printf("This site follows the primary. writ link status shows its progress.\n");
    else if (exit == 0)
        exit = output_body(c, BODY_VALUE(saved_surplus, &result));
    answer_free(&sites);
    return exit;
}
