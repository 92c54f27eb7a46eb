/* writ restore: restores the catalogue, the records and the group offsets. Every step can be
 * repeated, so a restore that was killed is simply run again. Clients are admitted at the end. */
#include "commands/backup/backup.h"

#include "base/mem.h"
#include "catalogue/masks/pseudonym_secret.h"
#include "commands/backup/kept.h"
#include "commands/backup/steps.h"
#include "commands/restore/restore.h"
#include "commands/restore/steps.h"

static int begin(struct restore *r)
{
    struct bytes body = {0};
    struct answer a = {0};
    struct json_writer w;
    json_writer_init(&w, &body);
    json_begin_object(&w);
    json_member_cstr(&w, "backup", r->m.id);
    json_member_bool(&w, "clients_stay", r->beside);
    json_member_bool(&w, "hold", cli_flag(r->c, "hold") || !r->beside);
    json_end_object(&w);
    int exit = answer_get(r->c, "POST", "/v1/restore", &body, &a);
    answer_free(&a);
    bytes_free(&body);
    return exit;
}

static int end(const struct cli *c)
{
    struct answer a = {0};
    int exit = answer_get(c, "DELETE", "/v1/restore", NULL, &a);
    answer_free(&a);
    return exit;
}

/* `unfinished` is the saved catalogue's list "restoring", which it has while a restore is open. */
static void tell_given_up(const cJSON *unfinished, bool is_held)
{
    const cJSON *topic;
    size_t n = 0;
    (void)fputs(unfinished != NULL ? "Ended the restore as it is.\n"
                                   : "The cluster reports no unfinished topics.\n",
                stderr);
    cJSON_ArrayForEach(topic, unfinished)
    {
        if (cJSON_IsString(topic))
            (void)fprintf(stderr, "%s %s",
                          n++ > 0 ? ","
                          : is_held
                              ? "These may lack saved records and offsets:"
                              : "Open to clients now, and may lack saved records and offsets:",
                          topic->valuestring);
    }
    if (n > 0)
        (void)fputs(".\n  writ restore --beside can still fill a partition until a producer writes "
                    "to it. Keep the backup.\n",
                    stderr);
}

static int give_up(const struct cli *c)
{
    struct answer before = {0};
    int exit = answer_any(c, "GET", "/v1/restore/catalogue", NULL, &before);
    if (exit == 0)
        exit = end(c);
    bool is_held = exit == 0 && restore_hold_tell(c);
    if (exit == 0 && before.status == 200)
        tell_given_up(cJSON_GetObjectItemCaseSensitive(before.json, "restoring"), is_held);
    answer_free(&before);
    return exit;
}

static void tell_done(const struct restore *r)
{
    if (r->dry_run)
        (void)printf("Dry run, nothing was changed: %zu documents, %zu topics with up to %llu new "
                     "records, the offsets of %zu groups.\n",
                     r->documents, r->topics, (unsigned long long)r->l.sent, r->groups);
    else
        (void)printf("Restored: %zu documents, %zu topics with %llu new records, the offsets of "
                     "%zu groups.\n",
                     r->documents, r->topics, (unsigned long long)r->l.sent, r->groups);
    (void)fflush(stdout);
}

static bool may_lack_records(struct restore *r, const struct manifest_topic *t)
{
    struct err ignored;
    int64_t start, end;
    for (size_t k = 0; k < t->partitions_n; k++)
        if (kafka_offsets(&r->l.k, slice_str(t->name), (int32_t)k, &start, &end, &ignored) != 0 ||
            end < t->partition[k].end)
            return true;
    return false;
}

/* Names the topics that another run has only partly loaded, and that this one has not tried.
 * Returns whether there are any. */
static bool tell_unfinished(struct restore *r)
{
    bool any = false;
    for (size_t i = 0; i < r->m.topics_n; i++) {
        if (!r->added[i] || r->state[i] == TOPIC_LOADED || r->state[i] == TOPIC_FAILED ||
            !may_lack_records(r, &r->m.topic[i]))
            continue;
        (void)fprintf(
            stderr, "A run has not finished. If it was interrupted, continue it with --topic %s.\n",
            r->m.topic[i].name);
        any = true;
    }
    return any;
}

/* In a cluster that is in use, the restore stays open only to keep clients from writing to a
 * partly loaded topic. A cluster that was empty keeps clients out until everything is restored. */
static int finish(struct restore *r, int exit)
{
    /* Runs with the same backup share the restore, and another may have added or held a topic since
     * this one began. */
    int ended = r->beside && !r->dry_run ? refill_find_held(r) : 0;
    bool stays_open = !r->dry_run && ended == 0 &&
                      (r->beside ? refill_tell_held(r) || tell_unfinished(r) || r->half_loaded
                                 : exit != 0 || r->failures > r->tolerable);
    if (!r->dry_run && ended == 0 && !stays_open)
        ended = end(r->c);
    if (exit == 0 && ended == 0 && r->imports_last && !r->dry_run && !stays_open)
        exit = restore_import_erasures(r);
    if (exit == 0 && ended == 0)
        tell_done(r);
    if (ended == 0 && !r->dry_run && !stays_open && restore_hold_tell(r->c) && !r->beside)
        (void)fputs(
            "Until then, retention pauses, and restored users and tokens can change "
            "nothing. writ restore --open --dry-run lists what will expire or has no mask.\n",
            stderr);
    if (exit == 0 && ended == 0 && !stays_open)
        restore_warn_earlier(r);
    if (exit == 0 && r->failures > 0)
        exit = cli_fail(r->unreachable == r->failures ? CLI_UNREACHABLE : CLI_REFUSED,
                        "the restore is incomplete: %zu %s named above %s be restored", r->failures,
                        r->failures == 1 ? "part" : "parts", r->dry_run ? "cannot" : "could not");
    else if (exit == 0 && r->beside && r->left_out > 0)
        exit = cli_fail(CLI_REFUSED, "the restore is incomplete: %zu %s named above %s left out",
                        r->left_out, r->left_out == 1 ? "part" : "parts",
                        r->dry_run         ? "would be"
                        : r->left_out == 1 ? "was"
                                           : "were");
    else if (exit == 0 && stays_open &&
             r->selection.topic == NULL) /* or other runs have work left */
        exit = cli_fail(CLI_REFUSED,
                        "the restore is incomplete: clients are kept out of some partitions");
    if ((stays_open || ended != 0) && !r->was_ended)
        (void)fprintf(stderr,
                      "The restore is still open%s. Run the command again to continue it, "
                      "or end it as it is with writ restore --give-up.\n",
                      r->beside ? "" : ", and clients are kept out");
    return exit != 0 ? exit : ended;
}

static bool is_selected(const void *c, const char *topic)
{
    return parts_selected(c, topic);
}

/* A log cannot grow at its start. */
static void check_cuts(struct restore *r)
{
    struct err why;
    (void)err_set(&why, ERR_CONFLICT,
                  "they cannot be put before those that it has now; back up once more, delete the "
                  "topic, and restore it");
    for (size_t i = 0; i < r->m.topics_n && cli_flag(r->c, "with-cut"); i++) {
        const struct manifest_topic *t = &r->m.topic[i];
        bool blocked = false;
        for (size_t k = 0; k < t->partitions_n && !blocked && r->state[i] == TOPIC_RELATED; k++) {
            const struct manifest_partition *p = &t->partition[k];
            struct err ignored; /* restore_records reports what is unreachable */
            int64_t start, end;
            blocked = p->start < p->cut_before &&
                      kafka_offsets(&r->l.k, slice_str(t->name), (int32_t)k, &start, &end,
                                    &ignored) == 0 &&
                      start > p->start;
        }
        if (blocked)
            restore_failed(r, "the records that were cut from", slice_str(t->name), &why);
    }
}

static int restore_all(struct restore *r)
{
    struct err err = {0};
    r->state = mem_zalloc(r->m.topics_n + 1, sizeof *r->state);
    r->held = mem_zalloc(r->m.topics_n + 1, sizeof *r->held);
    r->added = mem_zalloc(r->m.topics_n + 1, sizeof *r->added);
    r->reach.k = &r->l.k;
    r->selection =
        (struct archive_selection){.topic = cli_value(r->c, "topic") != NULL ? is_selected : NULL,
                                   .arg = r->c,
                                   .no_permissions = cli_flag(r->c, "no-permissions")};
    int exit = kept_select(&r->m, r->c);
    if (exit == 0)
        exit = restore_check(r);
    if (exit == 0)
        exit = restore_check_revoked(r);
    if (exit == 0)
        exit = restore_find_erasures(r);
    if (exit == 0)
        exit = restore_find_removed(r);
    if (exit == 0)
        exit = secrets_restore_pseudonyms(r->l.location, &r->m, r->c,
                                          view_topic_with_pseudonyms(r->saved.view) != NULL,
                                          &r->secrets_key);
    if (exit == 0 && r->beside)
        exit = refill_find_held(r);
    if (exit == 0 && !r->dry_run)
        exit = begin(r);
    if (exit != 0)
        return exit;
    exit = restore_catalogue(r);
    r->imports_last = restore_imports_last(r);
    if (exit == 0 && !r->dry_run && !r->imports_last)
        exit = restore_import_erasures(r);
    if (exit == 0)
        check_cuts(r);
    if (exit == 0 && restore_records(r, &err) != 0)
        exit = parts_fail(&err);
    if (exit == 0) /* a webhook begins to deliver when it has a secret, so its queue comes first */
        exit = secrets_restore_documents(r->l.location, &r->m, r->c, &r->secrets_key);
    erasing_tell(&r->l.erasing, "Left out");
    if (exit == 0 && r->beside) {
        restore_tell_lost_tier(r);
        restore_tell_skips(r);
    }
    return finish(r, exit);
}

static int read_manifest(struct restore *r, const char *where)
{
    struct err err;
    int rc = manifest_read(r->l.location, MANIFEST_DONE, &r->m, &err);
    return rc == ERR_NOT_FOUND ? cli_fail(CLI_REFUSED, "%s holds no finished backup%s", where,
                                          location_absence_note(r->l.location))
           : rc != 0           ? parts_fail(&err)
                               : 0;
}

int restore_run(struct cli *c)
{
    struct restore r = {.c = c, .beside = cli_flag(c, "beside"), .dry_run = cli_flag(c, "dry-run")};
    struct arena names;
    struct err err;
    if (cli_flag(c, "open"))
        return restore_hold_open(c);
    if (cli_flag(c, "hold") && cli_flag(c, "give-up"))
        return cli_usage(c, "--hold belongs to the restore itself, and --give-up keeps its hold");
    if (r.dry_run && (cli_flag(c, "give-up") || cli_value(c, "token-out") != NULL))
        return cli_usage(c, "--dry-run cannot be combined with --give-up or --token-out");
    if (cli_flag(c, "give-up"))
        return give_up(c);
    if (c->arguments_n == 0)
        return cli_usage(c, "name the directory or bucket of the backup");
    arena_init(&names, 0);
    r.given_location = c->argument[0];
    bool names_first = restore_names_first(c, &names);
    if (location_open_when_free(c, c->argument[0], &r.l.location, &err) != 0) {
        arena_free(&names);
        return cli_fail(err.code == ERR_INVALID ? CLI_USAGE : CLI_REFUSED, "%s", err.msg);
    }
    manifest_init(&r.m);
    map_init(&r.removed, 0);
    int exit = read_manifest(&r, c->argument[0]);
    if (exit == 0 && !names_first)
        exit = restore_check_successors(&r);
    if (exit == 0 && cli_value(c, "token-out") != NULL)
        exit = secrets_restore(r.l.location, &r.m, c);
    else if (exit == 0 && (exit = earlier_select(&r.m, c)) == 0)
        exit = restore_all(&r);
    r.l.location->close(r.l.location);
    kafka_close(&r.l.k);
    erasing_free(&r.l.erasing);
    histories_free(&r.histories);
    saved_close(&r.saved);
    manifest_free(&r.m);
    map_free(&r.removed);
    mem_free(r.state);
    mem_free(r.held);
    mem_free(r.added);
    bytes_free(&r.held_others);
    bytes_free(&r.l.data);
    arena_free(&names);
    explicit_bzero(&r.secrets_key, sizeof r.secrets_key);
    return exit;
}
