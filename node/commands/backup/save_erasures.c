/* Removes erased records from the files of a backup. A rewritten file has a new name, and the old
 * one is deleted after the commit, like any file that the manifest no longer needs. */
#include "commands/backup/save.h"

#include "commands/backup/saved.h"

#include <fnmatch.h>

static const struct archive_selection everything;

struct rewrite {
    struct save *s;
    const struct manifest_topic *t;
    int32_t partition;
    bool reads_all; /* also files whose records the cluster has searched */
    struct bytes data;
    size_t failures;
};

static void report_failure(struct rewrite *w, const struct err *why)
{
    w->failures++;
    if (w->s->only_erases) {
        (void)cli_fail(CLI_REFUSED, "%s/%d may still have erased records: %s", w->t->name,
                       w->partition, why->msg);
        return;
    }
    save_missing(w->s, "the removal of erased records from %s/%d: %s", w->t->name, w->partition,
                 why->msg);
    w->s->refused++;
}

static int rewrite_file(struct rewrite *w, struct manifest_chunk *c, bool was_searched,
                        struct err *err)
{
    struct save *s = w->s;
    struct erased *e = &s->erasing.erased;
    struct manifest_chunk rewritten = *c;
    uint64_t dropped = e->dropped;
    bool matches_subjects = e->has_subjects && (!was_searched || e->needs_all_keys);
    if (c->lost ||
        (!matches_subjects && !e->needs_all_keys && !erased_overlaps(e, c->first, c->end)))
        return 0;
    bytes_clear(&w->data);
    int rc = manifest_get(s->location, &c->file, &w->data, err);
    if (rc != 0 && rc != ERR_CORRUPT)
        return rc;
    if (rc != 0 || erasing_filter(&s->erasing, &w->data, matches_subjects, err) != 0) {
        report_failure(w, err);
        return 0;
    }
    progress_step(&s->progress, ++s->done, 0);
    if (e->dropped == dropped)
        return 0;
    rc =
        manifest_put_chunk(s->location, w->t, w->partition, &rewritten, bytes_slice(&w->data), err);
    if (rc != 0)
        return rc;
    manifest_throw(&s->m, c->file.name);
    *c = rewritten;
    s->bytes += w->data.n;
    /* Until all files of a compacted history are rewritten, the next run needs the erased record
     * to find its key. It comes after the key's earlier records, so it is the last to go. */
    return save_unfinished(s, false, err);
}

static int rewrite_history(struct rewrite *w, struct manifest_partition *p, struct err *err)
{
    struct save *s = w->s;
    bool erases;
    int rc = erasing_select(&s->erasing, s->location, w->t, w->partition, p, &erases, err);
    if (rc == ERR_CORRUPT || rc == ERR_INVALID) {
        report_failure(w, err);
        return 0;
    }
    bool is_current =
        !w->reads_all && w->t->seen && p->next == NULL && s->erasing.erased.is_searched;
    for (size_t i = 0; rc == 0 && erases && p->cut != NULL && i < p->cut->chunks_n; i++)
        rc = rewrite_file(w, &p->cut->chunk[i], false, err);
    for (size_t i = 0; rc == 0 && erases && i < p->chunks_n; i++)
        rc = rewrite_file(w, &p->chunk[i], is_current && p->chunk[i].first >= p->start, err);
    return rc;
}

static int rewrite_topic(struct rewrite *w, struct err *err)
{
    int rc = 0;
    for (w->partition = 0; rc == 0 && (size_t)w->partition < w->t->partitions_n; w->partition++)
        for (struct manifest_partition *p = &w->t->partition[w->partition]; rc == 0 && p != NULL;
             p = p->next)
            rc = rewrite_history(w, p, err);
    return rc;
}

/* Each earlier topic is read with its own contract. `name` selects them, unless it is NULL. */
static int rewrite_earlier(struct rewrite *w, const char *name, struct err *err)
{
    struct save *s = w->s;
    const struct view *view = s->erasing.erased.view;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < s->m.earlier_n; i++) {
        struct saved saved;
        w->t = &s->m.earlier[i];
        if (name != NULL && strcmp(w->t->name, name) != 0)
            continue;
        rc = saved_try_earlier(&saved, s->location, &s->m, w->t, err);
        erased_set_view(&s->erasing.erased, saved.view);
        if (rc == 0)
            rc = rewrite_topic(w, err);
        erased_set_view(&s->erasing.erased, view);
        saved_close(&saved);
    }
    return rc;
}

static void throw_listed(void *m, const char *name)
{
    if (fnmatch("*.batches", name, 0) == 0 || fnmatch("*.batches.part", name, 0) == 0)
        manifest_throw(m, name);
}

/* A killed run leaves files that no manifest names. The commit spares the others. */
static int throw_unnamed(struct save *s, struct err *err)
{
    int rc = s->location->list(s->location, MANIFEST_TOPICS, throw_listed, &s->m, err);
    manifest_spare_used(&s->m);
    if (rc != ERR_DENIED && rc != ERR_UNSUPPORTED)
        return rc;
    (void)fprintf(stderr,
                  "Warning: files that a killed run has left behind may still have erased records. "
                  "To remove them, allow s3:ListBucket and run once with --repair: %s.\n",
                  err->msg);
    return 0;
}

/* Applies the chosen erasures. *failures counts the files that may still have their records. */
static int rewrite_all(struct save *s, bool reads_all, size_t *failures, struct err *err)
{
    struct rewrite w = {.s = s, .reads_all = reads_all};
    struct saved saved;
    int rc = saved_try(&saved, s->location, &s->m, &everything, GOVERNANCE_UNSET, err);
    s->erasing.erased.view = saved.view;
    s->done = 0;
    progress_start(&s->progress, "removing erased records");
    parts_expect_all(s->location, &s->m);
    for (w.t = s->m.topic; rc == 0 && w.t != NULL && w.t < s->m.topic + s->m.topics_n; w.t++)
        rc = rewrite_topic(&w, err);
    if (rc == 0)
        rc = rewrite_earlier(&w, NULL, err);
    location_expect_none(s->location);
    progress_end(&s->progress);
    saved_close(&saved);
    bytes_free(&w.data);
    *failures = w.failures;
    if (rc == 0)
        rc = erasing_store_list(&s->erasing, s->location, err);
    return rc != 0 ? rc : throw_unnamed(s, err);
}

static int read_erasures(struct save *s, bool all)
{
    int exit = erasing_add_cluster(&s->erasing, s->c);
    if (exit == 0 && erasing_known(&s->erasing) > 0)
        exit = erasing_add_location(&s->erasing, s->location);
    (void)erasing_choose(&s->erasing, &s->m, all);
    return exit;
}

int save_read_erasures(struct save *s)
{
    return read_erasures(s, cli_flag(s->c, "repair"));
}

/* A summary does not know where each of its members ended. It is therefore applied before this run
 * adds files, which have none of its records, but may have later ones of the same people. If the
 * backup's catalogue is damaged, that is left to save_apply_erasures. */
static int apply_summaries(struct save *s, struct err *err)
{
    struct erasing *e = &s->erasing;
    size_t failures = 0, refused = s->refused, missing = s->m.missing_n;
    int rc = 0;
    if (erasing_choose_summaries(e, &s->m) > 0 && s->m.topics_n > 0) {
        e->saved_ms = e->previous_run_ms;
        rc = rewrite_all(s, true, &failures, err);
        e->saved_ms = 0;
        progress_start(&s->progress, "saving records");
        s->done = 0;
        s->refused = refused; /* the later pass reports them again */
        s->m.missing_n = missing;
    }
    if (rc == 0 && failures == 0)
        erasing_note_done(e, &s->m);
    if (e->erased.erasures_n > 0 && s->m.topics_n == 0)
        rc = erasing_store_list(e, s->location, err);
    (void)erasing_choose(e, &s->m, cli_flag(s->c, "repair"));
    return rc == ERR_CORRUPT || rc == ERR_INVALID || rc == ERR_NOT_FOUND ? 0 : rc;
}

/* A restored topic takes over the files from which it was restored. The restore has left their
 * erased records out, so no erasure names them under the new ID. They are removed first, as they
 * would have been by a run while the topic was deleted. */
int save_erase_former_topics(struct save *s, struct err *err)
{
    struct rewrite w = {.s = s, .reads_all = true};
    struct saved saved = {0};
    int rc = apply_summaries(s, err);
    if (rc != 0 || s->erasing.erased.erasures_n == 0)
        return rc;
    for (size_t i = 0; rc == 0 && i < s->topics_n; i++) {
        const struct manifest_topic *t = manifest_topic(&s->m, s->topic[i].name);
        if (t != NULL && t->id != NULL && strcmp(t->id, s->topic[i].id) == 0)
            continue;
        /* If the catalogue is damaged, save_apply_erasures has the next one. */
        rc = rewrite_earlier(&w, s->topic[i].name, err);
        rc = rc == ERR_UNAVAILABLE ? rc : 0;
        if (rc != 0 || t == NULL || t->id == NULL || save_forgets(s, t, KEPT_DELETED))
            continue;
        if (saved.view == NULL) {
            saved_close(&saved);
            rc = saved_try(&saved, s->location, &s->m, &everything, GOVERNANCE_UNSET, err);
            erased_set_view(&s->erasing.erased, saved.view);
        }
        struct manifest_topic former = *t;
        former.deleted = true;
        w.t = &former;
        w.failures = 0;
        if (rc == 0) {
            rc = rewrite_topic(&w, err);
        } else if (rc != ERR_UNAVAILABLE) { /* this run replaces the damaged catalogue */
            save_missing(s, "the removal of erased records from %s: %s", t->name, err->msg);
            s->refused++;
            w.failures++;
            rc = 0;
        }
        if (w.failures > 0)
            (void)fprintf(stderr,
                          "Warning: later runs cannot remove the erased records of %s either. Back "
                          "up to a new location, and delete this backup.\n",
                          t->name);
    }
    erased_set_view(&s->erasing.erased, NULL);
    saved_close(&saved);
    bytes_free(&w.data);
    return rc;
}

/* No manifest has a digest of the stored list, so it is compared with what this run knows. One that
 * cannot be read stays, because it may be intact, and have erasures that the cluster lacks. */
static int repair_list(struct save *s, struct err *err)
{
    struct bytes stored = {0}, known = {0};
    struct err ignored;
    if (erasing_known(&s->erasing) == 0)
        return 0;
    int rc = s->location->get(s->location, ERASING_FILE, ERASING_MAX_BYTES, &stored, &ignored);
    erasure_list_write(s->erasing.list, &known);
    bool differs = rc == 0 ? !slice_eq(bytes_slice(&stored), bytes_slice(&known))
                           : rc == ERR_NOT_FOUND || rc == ERR_CORRUPT;
    bytes_free(&stored);
    bytes_free(&known);
    return differs ? erasing_store_list(&s->erasing, s->location, err) : 0;
}

int save_apply_erasures(struct save *s, struct err *err)
{
    bool reads_all = cli_flag(s->c, "repair");
    size_t failures;
    if (s->erasing.erased.erasures_n == 0) {
        erasing_tell(&s->erasing, "Removed from the backup"); /* by summaries */
        return repair_list(s, err);
    }
    /* A partition that was not saved may begin with records that the cluster has not searched. */
    int rc = rewrite_all(s, reads_all || s->m.missing_n > 0, &failures, err);
    if (rc == 0 && failures == 0)
        erasing_note_done(&s->erasing, &s->m);
    if (rc == 0)
        erasing_tell(&s->erasing, "Removed from the backup");
    return rc;
}

/* An erasure's report counts this run if it finishes later. The manifest does not list these
 * erasures as applied, because the starts of the logs may have moved before their searches. */
int save_apply_late_erasures(struct save *s)
{
    struct err err = {0};
    size_t failures;
    if (s->m.missing_n > 0 || s->surplus != NULL)
        return 0;
    erasing_free(&s->erasing);
    int exit = read_erasures(s, false);
    if (exit != 0 || s->erasing.erased.erasures_n == 0)
        return exit;
    if (rewrite_all(s, false, &failures, &err) != 0)
        return parts_fail(&err);
    erasing_tell(&s->erasing, "Removed from the backup");
    return 0;
}

bool save_may_have_erased_records(struct save *s, const char *where)
{
    struct location *location;
    struct manifest m;
    struct err ignored;
    if (erasing_known(&s->erasing) == 0)
        return false;
    if (location_open(s->c, where, false, &location, &ignored) != 0)
        return true;
    manifest_init(&m);
    bool lacks = manifest_read(location, MANIFEST_DONE, &m, &ignored) != 0 ||
                 !erasing_is_completed(&s->erasing, &m);
    manifest_free(&m);
    location->close(location);
    return lacks;
}

int save_erase_finished(struct save *s, size_t *failures, struct err *err)
{
    int rc = rewrite_all(s, true, failures, err);
    if (rc == 0 && *failures == 0)
        erasing_note_done(&s->erasing, &s->m);
    return rc;
}
