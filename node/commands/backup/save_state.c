/* The manifest of a run, from its claim to its commit. No file that the finished manifest names is
 * changed or deleted before the next one is in place, so a run may be killed at any moment.
 *
 * In a bucket, runs may overlap. Both manifests are written conditionally there: the run that
 * claimed unfinished.json last continues, and any other fails when it next writes that file. */
#include "commands/backup/save.h"

#include "base/codec.h"

#include <sodium.h>
#include <stdarg.h>

enum { MISSING_TOLD_MAX = 200, MISSING_BYTES = 1024 };

int save_begin(struct save *s, const char *where, bool writes, struct err *err)
{
    int rc = 0;
    /* Opening a directory for writing would create it. */
    if (s->only_erases && (rc = location_open(s->c, where, false, &s->location, err)) == 0)
        s->location->close(s->location);
    if (rc != 0 || (rc = location_open(s->c, where, writes, &s->location, err)) != 0)
        return rc;
    manifest_init(&s->m);
    arena_init(&s->arena, 0);
    arena_init(&s->notes, 0);
    map_init(&s->restoring, 0);
    return 0;
}

void save_end(struct save *s)
{
    s->location->close(s->location);
    erasing_free(&s->erasing);
    cut_free(&s->cut);
    kafka_close(&s->k);
    manifest_free(&s->m);
    map_free(&s->present);
    map_free(&s->restoring);
    histories_free(&s->histories);
    arena_free(&s->arena);
    arena_free(&s->notes);
    json_free(&s->doc);
    bytes_free(&s->catalogue);
}

/* Can this unfinished manifest be resumed? If another run has committed since, it may name
 * deleted files. If its own run has, it may be an earlier state that a store has brought back. */
static bool continues(const struct manifest *work, const struct manifest *done)
{
    return strcmp(work->base, done->run) == 0;
}

int save_open(struct save *s, struct err *err)
{
    struct manifest work;
    manifest_init(&work);
    if (s->location->guard != NULL) {
        s->location->guard(s->location, MANIFEST_DONE);
        s->location->guard(s->location, MANIFEST_WORK);
    }
    s->m.run = "";
    int rc = manifest_read(s->location, MANIFEST_DONE, &s->m, err);
    s->manifest_was_corrected = s->m.was_corrected;
    s->has_damage = rc == ERR_CORRUPT;
    if (rc == 0 || rc == ERR_NOT_FOUND) {
        rc = manifest_read(s->location, MANIFEST_WORK, &work, err);
        if (rc == ERR_CORRUPT)
            (void)fprintf(stderr, "Warning: %s. The interrupted run is repeated.\n", err->msg);
        rc = rc == ERR_CORRUPT ? ERR_NOT_FOUND : rc;
    }
    const char *base = s->m.run;
    if (rc == 0 && !s->only_erases && continues(&work, &s->m)) {
        struct manifest done = s->m;
        base = arena_strdup(&work.arena, slice_str(base));
        s->m = work;
        work = done;
    }
    s->m.base = base;
    manifest_free(&work);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Another run may have started and finished between reading the manifests and our claim, leaving
 * no trace of its own claim. */
static int confirm_base(struct save *s, struct err *err)
{
    struct manifest done;
    manifest_init(&done);
    done.run = "";
    int rc = manifest_read(s->location, MANIFEST_DONE, &done, err);
    bool same = strcmp(done.run, s->m.base) == 0;
    manifest_note_fallback(&s->m, done.newest_fallback);
    if (!same && (rc == 0 || rc == ERR_NOT_FOUND))
        (void)manifest_end_work(s->location, done.earlier_n > 0 ? &done : &s->m, err);
    manifest_free(&done);
    if (rc != 0 && rc != ERR_NOT_FOUND)
        return rc;
    if (same)
        return 0;
    return err_set(
        err, ERR_CONFLICT,
        "another run of writ backup has just finished; this run stops, and the backup is "
        "intact");
}

int save_claim(struct save *s, const char *cluster_id, const char *source, struct err *err)
{
    struct manifest *m = &s->m;
    if (m->id == NULL) {
        uint8_t id[12];
        struct bytes text = {0};
        randombytes_buf(id, sizeof id);
        base64url_add(&text, slice_of(id, sizeof id));
        m->id = arena_strdup(&m->arena, bytes_slice(&text));
        m->cluster_id = arena_strdup(&m->arena, slice_str(cluster_id));
        m->source = arena_strdup(&m->arena, slice_str(source));
        bytes_free(&text);
    }
    m->run = arena_printf(&m->arena, "%08x%08x", randombytes_random(), randombytes_random());
    if (!s->only_erases) {
        s->erasing.previous_run_ms = m->finished_ms > 0 ? m->finished_ms : m->began_ms;
        s->previous_began_ms = m->began_ms;
        m->began_ms = clock_now_ms();
        m->finished_ms = 0;
        m->missing_n = 0;
        m->is_selective = cli_value(s->c, "topic") != NULL;
    }
    int rc = save_unfinished(s, true, err);
    return rc != 0 || s->location->guard == NULL ? rc : confirm_base(s, err);
}

bool save_had_more(const struct save *s)
{
    const struct manifest_partition *before = &s->before, *p = s->current;
    for (const struct manifest_chunk *c = p->chunk; p->chunks_n > 0 && c < p->chunk + p->chunks_n;
         c++)
        for (size_t i = 0; c->lost && i < before->chunks_n; i++)
            if (!before->chunk[i].lost && before->chunk[i].first < c->end &&
                c->first < before->chunk[i].end)
                return true;
    return p->end < before->end;
}

/* The next run may be unable to complete a partition that this one has begun to save again. */
static int write_with_earlier_files(struct save *s, struct err *err)
{
    struct manifest_partition partial = *s->current;
    *s->current = s->before;
    s->current->cut = partial.cut;
    s->current->cut_before = partial.cut_before;
    s->current->cut_ms = partial.cut_ms;
    s->current->restored = partial.restored;
    int rc = manifest_write(s->location, MANIFEST_WORK, &s->m, err);
    *s->current = partial;
    return rc;
}

int save_unfinished(struct save *s, bool now, struct err *err)
{
    if (!now && clock_monotonic_ms() - s->unfinished_ms < SAVE_EVERY_MS)
        return 0;
    int rc = s->current != NULL && save_had_more(s)
                 ? write_with_earlier_files(s, err)
                 : manifest_write(s->location, MANIFEST_WORK, &s->m, err);
    s->unfinished_ms = clock_monotonic_ms();
    return rc;
}

int save_commit(struct save *s, struct err *err)
{
    struct manifest *m = &s->m;
    manifest_spare_used(m);
    size_t garbage_n = m->garbage_n;
    /* A run that claims the backup from now on starts from a manifest without this garbage. */
    int rc = save_unfinished(s, true, err);
    m->finished_ms = s->only_erases ? m->finished_ms : clock_now_ms();
    if (rc == 0)
        rc = manifest_write(s->location, MANIFEST_DONE, m, err);
    if (rc == 0)
        rc = manifest_end_work(s->location, m, err);
    for (size_t i = 0; i < garbage_n && rc == 0; i++)
        rc = location_remove_later(s->location, m->garbage[i], err);
    m->garbage_n = 0;
    if (rc != 0 || garbage_n == 0)
        return rc;
    rc = manifest_write(s->location, MANIFEST_DONE, m, err);
    return rc == ERR_CONFLICT ? 0 : rc; /* a later run has finished already */
}

void save_missing(struct save *s, const char *fmt, ...)
{
    char text[MISSING_BYTES];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    manifest_add_missing(&s->m, text);
    if (s->m.missing_n <= MISSING_TOLD_MAX)
        (void)fprintf(stderr, "Not saved: %s.\n", text);
    else if (s->m.missing_n == MISSING_TOLD_MAX + 1)
        (void)fprintf(stderr, "More was not saved; \"missing\" in " MANIFEST_DONE " lists all.\n");
}

int save_take_small(struct save *s, struct manifest_partition *p, struct bytes *data,
                    struct manifest_chunk *chunk, bool *damaged, struct err *err)
{
    struct manifest_chunk *last = p->chunks_n > 0 ? &p->chunk[p->chunks_n - 1] : NULL;
    *damaged = false;
    /* A file that this run has failed to repair stays, and what is new gets another one. */
    if (last == NULL || last->lost || last->file.is_damaged ||
        last->file.size_bytes >= CHUNK_SMALL_BYTES)
        return 0;
    int rc = save_tolerate(s, manifest_get(s->location, &last->file, data, err), damaged, err);
    if (*damaged) {
        bytes_clear(data);
        last->file.is_damaged = true;
    }
    if (rc != 0 || *damaged)
        return rc;
    *chunk = *last;
    manifest_throw(&s->m, last->file.name);
    p->chunks_n--;
    return 0;
}

void save_drop_before(struct save *s, struct manifest_partition *p, int64_t start)
{
    size_t n = 0;
    while (n < p->chunks_n && p->chunk[n].end <= start)
        manifest_throw(&s->m, p->chunk[n++].file.name);
    p->chunks_n -= n;
    if (n > 0)
        memmove(p->chunk, p->chunk + n, p->chunks_n * sizeof *p->chunk);
}

void save_drop_from(struct save *s, struct manifest_partition *p, size_t i)
{
    p->end = i > 0 ? p->chunk[i].first : p->start;
    while (p->chunks_n > i)
        manifest_throw(&s->m, p->chunk[--p->chunks_n].file.name);
}
