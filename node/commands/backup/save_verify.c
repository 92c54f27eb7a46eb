/* Each run reads the files that check_schedule.h selects, and notes the results in the manifest.
 * Later steps of the run save the damaged files again. */
#include "commands/backup/save.h"

#include "cli/bodies.h"
#include "commands/backup/check_schedule.h"

#include <stdlib.h>

enum { REPORT_TIMEOUT_MS = 10000 };

struct verification {
    struct save *s;
    struct map due;     /* a set of names */
    struct map results; /* name -> the first entry of a file that was read */
    struct bytes data;
    uint64_t done_bytes, total_bytes;
    size_t unreadable_n;
    struct err unreadable; /* of the first of them */
    int rc;
    struct err *err;
};

/* Whether a directory lacks the file. False for a bucket, where each file would cost a request. */
static bool is_absent(struct location *p, const struct manifest_file *f)
{
    struct bytes none = {0};
    struct err ignored;
    bool absent = p->guard == NULL && p->get(p, f->name, 0, &none, &ignored) == ERR_NOT_FOUND;
    bytes_free(&none);
    return absent;
}

static void announce_file(void *arg, const struct manifest_file *f,
                          const struct manifest_chunk *chunk)
{
    struct verification *v = arg;
    (void)chunk;
    if (map_get(&v->due, slice_str(f->name)) == NULL && !cli_flag(v->s->c, "repair") &&
        !is_absent(v->s->location, f))
        return;
    map_put(&v->due, slice_str(f->name), v);
    location_expect(v->s->location, f->name, f->size_bytes);
    v->total_bytes += f->size_bytes;
}

static void warn_corrected(const char *name)
{
    (void)fprintf(stderr, "Warning: in the backup, %s had a damaged byte, which is corrected.\n",
                  name);
}

static int read_file(struct verification *v, struct manifest_file *f, struct err *err)
{
    struct save *s = v->s;
    bool was_corrected, is_damaged;
    bytes_clear(&v->data);
    int rc = manifest_examine(s->location, f, &v->data, &was_corrected, err);
    /* A file that cannot be opened restores nothing, and the cluster may still have the records. */
    if (rc == ERR_IO && manifest_file_has_batches(f))
        rc = ERR_CORRUPT;
    /* A file that cannot be read must not keep the run from saving new records. */
    if (rc != 0 && rc != ERR_CORRUPT && rc != ERR_UNAVAILABLE) {
        if (v->unreadable_n++ == 0)
            v->unreadable = *err;
        return 0;
    }
    rc = save_tolerate(s, rc, &is_damaged, err);
    if (rc == 0 && was_corrected) {
        warn_corrected(f->name);
        rc = manifest_put(s->location, f, bytes_slice(&v->data), err);
    }
    if (rc != 0)
        return rc;
    if (!is_damaged && !manifest_file_has_batches(f)) {
        correction_code(bytes_slice(&v->data), f->code);
        f->has_code = true;
    }
    f->is_damaged = is_damaged;
    f->checked_ms = s->m.began_ms;
    return 0;
}

static void check_entry(void *arg, struct manifest_file *f)
{
    struct verification *v = arg;
    const struct manifest_file *result = map_get(&v->results, slice_str(f->name));
    if (result != NULL)
        *f = *result;
    if (result != NULL || v->rc != 0 || map_get(&v->due, slice_str(f->name)) == NULL)
        return;
    v->rc = read_file(v, f, v->err);
    map_put(&v->results, slice_str(f->name), f);
    v->done_bytes += f->size_bytes;
    progress_step(&v->s->progress, v->done_bytes, v->total_bytes);
    if (v->rc == 0)
        v->rc = save_unfinished(v->s, false, v->err);
}

int save_verify_files(struct save *s, struct err *err)
{
    struct verification v = {.s = s, .err = err};
    if (s->manifest_was_corrected)
        warn_corrected(MANIFEST_DONE);
    map_init(&v.due, 0);
    map_init(&v.results, 0);
    check_schedule_select(&s->m, (struct check_times){s->previous_began_ms, s->m.began_ms}, &v.due);
    location_expect_none(s->location);
    manifest_each_file(&s->m, announce_file, &v);
    progress_start(&s->progress, "verifying earlier files");
    manifest_edit_files(&s->m, check_entry, &v);
    progress_end(&s->progress);
    location_expect_none(s->location);
    if (v.rc == 0 && v.unreadable_n > 0) {
        save_missing(s, "%zu of the earlier files, which cannot be read: %s", v.unreadable_n,
                     v.unreadable.msg);
        s->refused++;
        s->has_damage = true;
    }
    map_free(&v.due);
    map_free(&v.results);
    bytes_free(&v.data);
    return v.rc;
}

/* ---- what remains after the repairs ---- */

struct remainder {
    size_t n;
    const struct manifest_file *first;
};

static void count_damaged(void *arg, const struct manifest_file *f,
                          const struct manifest_chunk *chunk)
{
    struct remainder *left = arg;
    (void)chunk;
    if (f->is_damaged && left->n++ == 0)
        left->first = f;
}

void save_note_damage(struct save *s)
{
    struct remainder left = {0};
    manifest_each_file(&s->m, count_damaged, &left);
    s->has_damage |= left.n > 0;
    /* The steps that repair files report their failures, but skip topics that are not selected. */
    if (left.n == 0 || s->m.missing_n > 0)
        return;
    save_missing(s, "%zu damaged %s of topics that this run did not read, such as %s", left.n,
                 left.n == 1 ? "file" : "files", left.first->name);
    s->refused++;
}

void save_report_condition(struct save *s, const char *where)
{
    struct bytes request = {0}, response = {0};
    struct err err = {.msg = "the request was rejected"};
    int status = 0;
    if (s->c->instead != NULL)
        return;
    struct body_backup_condition condition = {.location = save_location_name(where, &s->notes),
                                              .is_damaged = s->has_damage,
                                              .is_new = s->m.base != NULL && s->m.base[0] == '\0' &&
                                                        !s->m.is_selective};
    body_append(&request, BODY_VALUE(backup_condition, &condition));
    s->c->target->answer_timeout_ms = REPORT_TIMEOUT_MS;
    int rc = client_call(s->c->target, "POST", "/v1/backups/condition", &request, &status,
                         &response, &err);
    if (s->has_damage && (rc != 0 || status / 100 != 2))
        (void)fprintf(stderr, "Warning: the cluster has not recorded the damage: %s.\n", err.msg);
    bytes_free(&request);
    bytes_free(&response);
}
