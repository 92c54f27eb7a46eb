/* writ backup: takes a consistent cut of the cluster and adds to the backup what is new since
 * the last run. Unreachable parts are reported, and the rest is still saved. */
#include "commands/backup/backup.h"

#include "commands/backup/fallback.h"
#include "commands/backup/save_resolved.h"
#include "commands/backup/steps.h"
#include "commands/migrate/resync.h"
#include "commands/migrate/surplus.h"
#include "commands/migrate/surplus_recopied.h"
#include "os/mounts.h"
#include "policy/attachments.h"

#include <string.h>

enum { CUTS_MAX = 10, NOTE_TIMEOUT_MS = 10000 };

/* ---- the catalogue ---- */

static void note_restoring(struct save *s)
{
    const struct json_doc *d = &s->doc;
    uint32_t list = json_get(d, 0, "restoring");
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i))
        map_put(&s->restoring, json_string(d, i, &s->notes), s);
    s->is_restoring |= list != JSON_NONE;
}

/* Returns an exit code. */
static int read_catalogue(struct save *s)
{
    struct answer a = {0};
    struct err err;
    int exit = answer_get(s->c, "GET", "/v1/restore/catalogue", NULL, &a);
    if (exit == 0 && !cJSON_IsArray(cJSON_GetObjectItemCaseSensitive(a.json, "ungoverned_topics")))
        exit = cli_fail(CLI_UNREACHABLE, "the server did not return a catalogue");
    bytes_clear(&s->catalogue);
    bytes_add_slice(&s->catalogue, bytes_slice(&a.body));
    answer_free(&a);
    if (exit == 0 && json_parse(&s->doc, bytes_slice(&s->catalogue), NULL, &err) != 0)
        exit = parts_fail(&err);
    if (exit == 0)
        note_restoring(s);
    return exit;
}

/* The same, after the cut. */
static int read_catalogue_again(struct save *s)
{
    struct earlier_resolved earlier = {0};
    struct bytes text = {0};
    struct err err;
    save_resolved_note(&earlier, &s->doc);
    int exit = read_catalogue(s);
    if (exit == 0) {
        save_resolved_put_back(&earlier, &s->doc, bytes_slice(&s->catalogue), &text);
        bytes_free(&s->catalogue);
        s->catalogue = text;
        if (json_parse(&s->doc, bytes_slice(&s->catalogue), NULL, &err) != 0)
            exit = parts_fail(&err);
    }
    save_resolved_free(&earlier);
    return exit;
}

/* ---- the run ---- */

/* An object's chunks are stored before its index entry, and that before any record that names it.
 * The ends are taken in the opposite order, so that the backup has the objects of its records. */
static int take_object_ends(struct save *s, struct err *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < s->topics_n; i++) {
        const struct save_topic *t = &s->topic[i];
        struct slice of;
        if (!attachment_store_name(slice_str(t->name), &of))
            continue;
        rc = bounds_ask(&s->reach, t->bound, 1, BOUND_END, err);
        if (rc == 0)
            rc = bounds_ask(&s->reach, t->bound + 1, t->partitions_n - 1, BOUND_END, err);
    }
    return rc;
}

/* Determines the group offsets, the transactions, the topics and their end offsets. Groups come
 * first, so that none is ahead of the saved records. */
static int take_cut(struct save *s, struct err *err)
{
    int rc = save_list_topics(s, err);
    if (rc == 0 && s->surplus == NULL)
        rc = save_await_transactions(s, err);
    for (int i = 0; rc == 0 && (i == 0 || s->cut.overtaken); i++) {
        if (i == CUTS_MAX)
            return err_set(err, ERR_UNAVAILABLE,
                           "the offsets of the groups change faster than they can be read");
        cut_free(&s->cut);
        rc = cut_begin(&s->cut, &s->reach, s->c, err);
        s->cut.is_final = s->surplus != NULL;
        if (rc == 0)
            rc = save_list_topics(s, err);
        if (rc == 0)
            rc = bounds_ask(&s->reach, s->bound, s->bounds_n, BOUND_START, err);
        if (rc == 0)
            rc = bounds_ask(&s->reach, s->bound, s->bounds_n, BOUND_END, err);
        if (rc == 0)
            rc = take_object_ends(s, err);
        if (rc == 0)
            rc = cut_finish(&s->cut, err);
    }
    return rc;
}

static void warn_unmatched(const struct save *s)
{
    const char *pattern;
    for (size_t i = 0; (pattern = cli_value_at(s->c, "topic", i)) != NULL; i++) {
        size_t k = 0;
        while (k < s->topics_n && !parts_matches(pattern, s->topic[k].name))
            k++;
        bool matches = k < s->topics_n;
        for (k = 0; cli_flag(s->c, "forget-deleted") && k < s->m.topics_n; k++)
            matches |= parts_matches(pattern, s->m.topic[k].name);
        if (!matches)
            (void)fprintf(stderr, "Warning: no topic matches --topic %s.\n", pattern);
    }
}

static int save_all(struct save *s, const char *where, const struct secrets_key *key)
{
    struct err err = {0};
    if (save_verify_files(s, &err) != 0)
        return parts_fail(&err);
    save_read_erasure_sequence(s);
    int exit = save_read_erasures(s);
    if (exit != 0)
        return exit;
    save_report_begun(s, where);
    exit = take_cut(s, &err) != 0 ? parts_fail(&err) : read_catalogue_again(s);
    if (exit != 0)
        return exit;
    if (s->only == NULL)
        warn_unmatched(s);
    save_read_changes(s);
    save_read_clock(s);
    if (save_keep_fallback(s, &err) != 0)
        return parts_fail(&err);
    /* After the catalogue, so that none of its secrets is missing. Exporting them needs a
     * controller, without which the records must still be saved. */
    int secrets_exit = cli_flag(s->c, "secrets") ? secrets_save(s->location, &s->m, s->c, key) : 0;
    progress_start(&s->progress, "saving records");
    int rc = save_erase_former_topics(s, &err);
    if (rc == 0)
        save_repair_own_files(s);
    if (rc == 0 && s->surplus != NULL)
        rc = surplus_find(s, &err);
    if (rc == 0)
        rc = save_definitions(s, &err);
    if (rc == 0) /* before any record, because save_was_rolled_back and cuts rely on it */
        rc = save_audit(s, &err);
    if (rc == 0)
        rc = save_records(s, &err);
    if (rc == 0)
        rc = save_check_resync(s, &err);
    if (rc == 0 && s->surplus != NULL)
        surplus_withhold(s);
    progress_end(&s->progress);
    if (rc == 0 && s->only == NULL && s->surplus == NULL && !cli_flag(s->c, "secrets")) {
        rc = successors_inherit_secrets(&(struct located_backup){s->c, where, s->location, &s->m},
                                        &err);
        secrets_warn_unsaved(s->location, &s->m, &s->doc);
    }
    if (rc == 0)
        rc = save_apply_erasures(s, &err);
    if (rc == 0) /* the last look for erasures comes after the slow uploads */
        rc = location_flush(s->location, &err);
    exit = rc != 0 ? parts_fail(&err) : save_apply_late_erasures(s);
    if (exit != 0)
        return exit;
    size_t failures = save_update_fallbacks(s, where);
    save_note_damage(s);
    if (save_commit(s, &err) != 0)
        return parts_fail(&err);
    if (failures == 0 && s->m.missing_n == 0 && s->erasure_sequence > 0)
        save_report_erased(s, where);
    return secrets_exit;
}

/* Reports the backup to the cluster, for the metric of its age. A failure is only a warning. */
static void note_complete(struct save *s)
{
    struct client_target *t = s->c->target;
    struct bytes report = {0}, response = {0};
    struct err err = {.msg = "the request was rejected"};
    int status = 0;
    if (s->m.missing_n > 0 || cli_value(s->c, "topic") != NULL || s->c->instead != NULL)
        return;
    t->answer_timeout_ms = NOTE_TIMEOUT_MS;
    secrets_report(s->location, &s->m, s->c, &report);
    if (client_call(t, "POST", "/v1/backups", report.n > 0 ? &report : NULL, &status, &response,
                    &err) != 0 ||
        status / 100 != 2)
        (void)fprintf(stderr,
                      "Warning: the cluster has not recorded the time of this backup: %s.\n",
                      err.msg);
    bytes_free(&report);
    bytes_free(&response);
}

static int tell_done(const struct save *s, const char *where)
{
    double mib = (double)s->bytes / (1 << 20);
    (void)printf("Saved to %s: %zu topics; ", where, s->m.topics_n);
    if (s->saved == 0)
        (void)printf("no new records.\n");
    else
        (void)printf("%llu new records, %.*f MiB written.\n", (unsigned long long)s->saved,
                     mib < 10 ? 1 : 0, mib);
    (void)fflush(stdout);
    if (s->m.missing_n == 0)
        return CLI_DONE;
    return cli_fail(s->refused > 0 ? CLI_REFUSED : CLI_UNREACHABLE,
                    "the backup is incomplete: %zu %s named above %s not saved; everything else "
                    "can be restored",
                    s->m.missing_n, s->m.missing_n == 1 ? "part" : "parts",
                    s->m.missing_n == 1 ? "was" : "were");
}

/* Why this run cannot continue the backup that it has opened; NULL if it can. */
static const char *why_foreign(struct save *s, const char *cluster_id, const char *source)
{
    struct manifest *m = &s->m;
    if (m->id == NULL)
        return NULL;
    const char *saved_id = m->cluster_id;
    if (manifest_is_surplus(m) && s->surplus == NULL)
        return "this backup is the surplus of a site";
    if (strcmp(saved_id, cluster_id) != 0 && !save_take_from_partner(s, cluster_id))
        return arena_printf(&s->notes, "this is the backup of another cluster (%s)", saved_id);
    if (strcmp(m->source, source) != 0)
        return "a backup of a stopped node, or of one without a majority, needs a location of its "
               "own";
    if (save_was_resynced(s))
        return "the site has discarded its surplus since this backup was made";
    return save_was_rolled_back(s) ? "the cluster was recovered after this backup was made, or "
                                     "started from older data directories"
                                   : NULL;
}

static bool has_topics(const struct save *s)
{
    const struct json_doc *d = &s->doc;
    uint32_t documents = json_get(d, 0, "documents");
    return json_first(d, json_get(d, 0, "ungoverned_topics")) != JSON_NONE ||
           (json_type(d, documents) == JSON_ARRAY && json_first(d, documents) != JSON_NONE);
}

/* Claims the backup at *where. If that one is foreign, it may be the only copy of a lost cluster:
 * it is left alone, *foreign says why, and *where becomes a successor within its location. */
static int claim_backup(struct save *s, const char **where, const char **foreign, struct err *err)
{
    const char *given = *where;
    const char *cluster_id = json_cstr(&s->doc, json_get(&s->doc, 0, "cluster_id"), &s->arena);
    /* The logs of an isolated node can end in records that no other node has and that the
     * cluster later replaces. A backup is therefore continued only from the same source. Without
     * the tier, a run would take the tiered records for expired. */
    const char *source =
        s->surplus != NULL ? s->surplus->source
        : !s->c->audit_end ? ""
                           : arena_printf(&s->arena, "data directory of node %d at version %lld%s",
                                          s->k.node[0].id, (long long)s->c->audit_end - 1,
                                          s->c->unreadable ? ", without tiered records" : "");
    int rc = save_open(s, err);
    if (rc == 0 && s->m.id != NULL &&
        (s->only != NULL || (s->surplus != NULL && why_foreign(s, cluster_id, source) != NULL)))
        return err_set(err, ERR_CONFLICT, "%s already has a backup: give --save a new location",
                       given);
    const char *why = *foreign = rc == 0 ? why_foreign(s, cluster_id, source) : NULL;
    for (int number = 1; why != NULL; number++) {
        struct location *successor;
        if (s->c->audit_end || !has_topics(s) || number > KEPT_SUCCESSORS_MAX)
            return err_set(err, ERR_CONFLICT, "%s: keep this backup, and back up to a new location",
                           *foreign);
        *where = arena_printf(&s->notes, "%s%s" KEPT_SUCCESSOR, given,
                              given[strlen(given) - 1] == '/' ? "" : "/", number);
        if ((rc = location_open(s->c, *where, true, &successor, err)) != 0)
            return rc;
        s->location->close(s->location);
        s->location = successor;
        manifest_free(&s->m);
        manifest_init(&s->m);
        rc = save_open(s, err);
        why = rc == 0 ? why_foreign(s, cluster_id, source) : NULL;
    }
    if (cli_value(s->c, "cut-records") != NULL)
        s->m.forgets_cuts = strcmp(cli_value(s->c, "cut-records"), "forget") == 0;
    return rc != 0 ? rc : save_claim(s, cluster_id, source, err);
}

/* A run counts as complete only if a plain restore from the given location returns what it saved.
 * Until the operator has seen to that, the exit code and the alarm remind them. */
static int finish(struct save *s, const char *given, const char *where, const char *foreign)
{
    size_t changed = kept_tell(&s->m, s->c, KEPT_LIST_SHORT);
    if (foreign != NULL ? !save_was_ever_complete(s) : changed == 0)
        note_complete(s); /* a cluster's first report starts the time for the alarm */
    fallback_tell(s->location, where);
    int exit = tell_done(s, where);
    if (foreign != NULL && save_may_have_erased_records(s, given))
        (void)fprintf(stderr,
                      "Warning: erased records stay in the old backup until you run writ backup %s "
                      "--erasures %s/" ERASING_FILE ".\n",
                      given, where);
    if (foreign != NULL)
        return cli_fail(CLI_REFUSED,
                        "%s: it stays as it is, and this run has saved to %s instead. Keep both, "
                        "and from now on back up to that or to a new location",
                        foreign, where);
    if (changed > 0)
        return cli_fail(CLI_REFUSED,
                        "the history of %zu %s named above has changed; the old and the new "
                        "records are saved separately. Keep this backup and start another one in a "
                        "new location, or give up the old records with --forget NAME, or all of "
                        "them with --forget-lost",
                        changed, changed == 1 ? "partition" : "partitions");
    return exit;
}

static int save_run(struct save *s, const char *where)
{
    struct err err = {0};
    const char *given = where, *foreign = NULL;
    /* Read here for the permissions and the cluster's id, and again after the cut. */
    int exit = read_catalogue(s);
    if (exit == 0 && s->surplus == NULL && !s->c->audit_end)
        exit = save_await_resync(s);
    if (exit == 0)
        exit = kafka_open(&s->k, cli_nodes(s->c));
    if (exit != 0)
        return exit;
    s->k.backs_up = true;
    s->k.trouble_max_ms = BOUNDS_FAILOVER_MS;
    s->reach.k = &s->k;
    struct secrets_key key = {0};
    if (cli_flag(s->c, "secrets"))
        exit = secrets_make_key(s->c, &key);
    if (exit == 0 && claim_backup(s, &where, &foreign, &err) != 0)
        exit = parts_fail(&err);
    if (exit == 0)
        exit = save_all(s, where, &key);
    explicit_bzero(&key, sizeof key);
    if (s->only == NULL && s->surplus == NULL &&
        (s->has_damage || (exit == 0 && s->m.missing_n == 0)))
        save_report_condition(s, where);
    return exit != 0 || s->only != NULL || s->surplus != NULL ? exit
                                                              : finish(s, given, where, foreign);
}

static void warn_of_recopied(struct save *s, const char *where)
{
    struct manifest m;
    struct err ignored;
    manifest_init(&m);
    if (manifest_read(s->location, SURPLUS_RECOPIED "/" MANIFEST_DONE, &m, &ignored) == 0)
        (void)fprintf(stderr,
                      "Warning: %s/" SURPLUS_RECOPIED " is a separate backup. Repeat the command "
                      "for it, or delete it.\n",
                      where);
    manifest_free(&m);
}

/* writ backup --erasures. Returns an exit code. */
static int save_only_erase(struct save *s, const char *where)
{
    struct err err = {0};
    size_t failures = 0;
    int exit = erasing_add_options(&s->erasing, s->c);
    if (exit == 0)
        exit = erasing_add_location(&s->erasing, s->location);
    if (exit != 0)
        return exit;
    int rc = save_open(s, &err);
    if (rc == 0 && s->m.id == NULL)
        return cli_fail(CLI_REFUSED, "%s holds no finished backup%s", where,
                        location_absence_note(s->location));
    if (rc == 0)
        erasing_note_saved(&s->erasing, &s->m);
    size_t n = erasing_choose(&s->erasing, &s->m, true);
    if (rc == 0 && n > 0)
        rc = save_claim(s, NULL, NULL, &err);
    if (rc == 0 && n > 0)
        rc = save_erase_finished(s, &failures, &err);
    if (rc == 0 && n > 0)
        failures += save_update_fallbacks(s, where);
    if (rc != 0 || (n > 0 && save_commit(s, &err) != 0))
        return parts_fail(&err);
    erasing_tell(&s->erasing, "Removed from the backup");
    if (s->erasing.erased.leaves_attachments)
        (void)fprintf(stderr, "Warning: some removed records were only in this backup. Their "
                              "attachments may remain in it until you delete it.\n");
    if (kept_tell_successors(s->location, where) > 0)
        (void)fprintf(stderr, "Warning: the list was not applied to the successors named above. "
                              "Repeat the command for each of them.\n");
    warn_of_recopied(s, where);
    n = erasing_count_chosen(&s->erasing);
    (void)printf("Applied %zu %s to %s.\n", n, n == 1 ? "erasure" : "erasures", where);
    if (failures > 0)
        return cli_fail(CLI_REFUSED, "the files named above could not be rewritten");
    if (n > 0)
        save_report_given_erasures(s, where);
    return CLI_DONE;
}

static void warn_if_unmounted(const char *where)
{
    struct bytes why = {0};
    if (strncmp(where, "s3://", strlen("s3://")) != 0 && mounts_find_missing(where, &why))
        (void)fprintf(stderr,
                      "Warning: %s, so the backup in %s would be lost with this machine's disk. "
                      "Mount the volume, and back up again.\n",
                      bytes_cstr(&why), where);
    bytes_free(&why);
}

/* Returns an exit code. */
static int open_location(struct save *s, const char *where, bool writes)
{
    struct err err;
    if (writes && !s->only_erases)
        warn_if_unmounted(where);
    return save_begin(s, where, writes, &err) == 0
               ? 0
               : cli_fail(err.code == ERR_INVALID ? CLI_USAGE : CLI_REFUSED, "%s", err.msg);
}

int backup_run(struct cli *c)
{
    struct save s = {.c = c};
    const char *where = c->argument[0];
    bool verify = cli_flag(c, "verify");
    if (verify && cli_flag(c, "repair"))
        return cli_usage(c,
                         "--verify cannot be combined with --repair, which reads every file too");
    const char *cuts = cli_value(c, "cut-records");
    bool changes_location = cuts != NULL || cli_flag(c, "forget-fallback");
    if (cuts != NULL && strcmp(cuts, "keep") != 0 && strcmp(cuts, "forget") != 0)
        return cli_usage(c, "--cut-records takes keep or forget");
    if (verify && changes_location)
        return cli_usage(c, "--verify cannot be combined with --cut-records or --forget-fallback");
    if (cli_value(c, "forget") != NULL && (verify || cli_value(c, "erasures") != NULL))
        return cli_usage(c, "--forget cannot be combined with --verify or --erasures");
    s.only_erases = cli_value(c, "erasures") != NULL;
    if (s.only_erases && (verify || changes_location || cli_flag(c, "repair") ||
                          cli_flag(c, "secrets") || cli_flag(c, "forget-deleted") ||
                          cli_flag(c, "forget-lost") || cli_value(c, "topic") != NULL))
        return cli_usage(c, "--erasures only removes records, and takes no other option");
    int exit = open_location(&s, where, !verify);
    if (exit != 0)
        return exit;
    exit = verify          ? verify_run(s.location, c)
           : s.only_erases ? save_only_erase(&s, where)
                           : save_run(&s, where);
    save_end(&s);
    return exit;
}

int resync_save(const struct resync *r, struct offsets *committed)
{
    struct save s = {.c = r->c, .only = &r->names};
    int exit = open_location(&s, r->where, true);
    if (exit != 0)
        return exit;
    exit = save_run(&s, r->where);
    if (exit == 0 && s.m.missing_n > 0)
        exit = cli_fail(s.refused > 0 ? CLI_REFUSED : CLI_UNREACHABLE,
                        "the parts named above could not be saved");
    if (exit == 0 && r->c->format == CLI_TABLE)
        exit = tell_done(&s, r->where);
    for (size_t i = 0; i < s.cut.log.offsets.n; i++) {
        const struct offset *o = s.cut.log.offsets.item[i];
        if (o->offset >= 0 && !o->is_copied && map_get(s.only, o->topic) != NULL)
            offsets_copy(committed, o);
    }
    save_end(&s);
    return exit;
}

int surplus_save(struct cli *c, const char *where, struct surplus *u)
{
    struct save s = {.c = c, .surplus = u};
    const char *accepted = cli_value(c, "accept");
    if (accepted != NULL && strcmp(accepted, "loses-records") != 0)
        return cli_usage(c, "the only guard of this command is loses-records");
    int exit = open_location(&s, where, true);
    if (exit != 0)
        return exit;
    exit = save_run(&s, where);
    if (exit == 0 && s.m.missing_n > 0 && accepted == NULL)
        exit = cli_fail(s.refused > 0 ? CLI_REFUSED : CLI_UNREACHABLE,
                        "the parts named above could not be saved: repeat the command when they "
                        "can be read, or give them up with --accept loses-records");
    save_end(&s);
    return exit;
}
