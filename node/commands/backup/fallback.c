#include "commands/backup/fallback.h"

#include "base/codec.h"
#include "commands/backup/erasing.h"
#include "commands/backup/parts.h"

#define DIRECTORY FALLBACK_PREFIX "%s"

struct walk {
    struct location *location;
    enum view_level level;
    bool resumes;
    fallback_step *step;
    void *arg;
    struct bytes data;
    struct err *err;
    int rc;
};

/* A topic's name has at most 249 bytes, so every name fits. */
static const char *name_in(enum view_level level, const char *name, char out[FILE_NAME_BYTES])
{
    (void)snprintf(out, FILE_NAME_BYTES, DIRECTORY "/%.*s", level_release(level),
                   FILE_NAME_BYTES - 32, name);
    return out;
}

const char *fallback_location(const char *where, enum view_level level, struct arena *a)
{
    return arena_printf(a, "%s%s" DIRECTORY, where, where[strlen(where) - 1] == '/' ? "" : "/",
                        level_release(level));
}

int fallback_read(struct location *p, enum view_level level, struct manifest *m, struct err *err)
{
    char name[FILE_NAME_BYTES];
    return manifest_read(p, name_in(level, MANIFEST_DONE, name), m, err);
}

/* ---- removing ---- */

static void remove_name(struct walk *w, const char *file)
{
    char name[FILE_NAME_BYTES];
    if (w->rc == 0)
        w->rc = w->location->remove(w->location, name_in(w->level, file, name), w->err);
}

static void throw_file(void *m, const struct manifest_file *f, const struct manifest_chunk *chunk)
{
    (void)chunk;
    manifest_throw(m, f->name);
}

static void throw_listed(void *m, const char *name)
{
    manifest_throw(m, strchr(name, '/') + 1);
}

/* The listing adds the files of a killed run. A bucket need not permit it. */
static void remove_files(struct walk *w, struct manifest *m)
{
    char name[FILE_NAME_BYTES];
    struct err ignored;
    if (w->location->list(w->location, name_in(w->level, MANIFEST_TOPICS, name), throw_listed, m,
                          &ignored) == 0)
        manifest_spare_used(m);
    manifest_each_file(m, throw_file, m);
    remove_name(w, MANIFEST_DONE);
    for (size_t i = 0; i < m->garbage_n && w->rc == 0; i++)
        w->rc = location_remove_later(w->location, name_in(w->level, m->garbage[i], name), w->err);
    remove_name(w, ERASING_FILE);
    remove_name(w, MANIFEST_WORK);
}

int fallback_remove(struct location *p, enum view_level level, struct err *err)
{
    struct walk w = {.location = p, .level = level, .err = err};
    char work[FILE_NAME_BYTES];
    struct manifest m;
    manifest_init(&m);
    (void)name_in(level, MANIFEST_WORK, work);
    w.rc = fallback_read(p, level, &m, err);
    if (w.rc == 0)
        w.rc = manifest_write(p, work, &m, err);
    else if (w.rc == ERR_NOT_FOUND)
        w.rc = manifest_read(p, work, &m, err);
    if (w.rc == 0)
        remove_files(&w, &m);
    manifest_free(&m);
    return w.rc == ERR_NOT_FOUND ? 0 : w.rc;
}

/* ---- creating ---- */

static int copy_content(struct walk *w, const struct manifest_file *f)
{
    struct location *p = w->location;
    struct manifest_file copy = *f;
    (void)name_in(w->level, f->name, copy.name);
    bytes_clear(&w->data);
    if ((p->link != NULL && p->link(p, f->name, copy.name)) ||
        (w->resumes && manifest_get(p, &copy, &w->data, w->err) == 0))
        return 0;
    bytes_clear(&w->data);
    int rc = manifest_get(p, f, &w->data, w->err);
    if (rc == ERR_CORRUPT) /* writ restore --skip-damaged can use the rest */
        (void)fprintf(stderr, "Warning: in the backup for release %s, %s.\n",
                      level_release(w->level), w->err->msg);
    else if (rc != 0)
        return rc;
    return location_put_later(p, copy.name, bytes_slice(&w->data), w->err);
}

static void copy_file(void *arg, const struct manifest_file *f, const struct manifest_chunk *chunk)
{
    struct walk *w = arg;
    (void)chunk;
    if (w->rc == 0)
        w->rc = copy_content(w, f);
    if (w->rc == 0)
        w->rc = w->step(w->arg, false, w->err);
}

static int copy_erasures(struct walk *w)
{
    char name[FILE_NAME_BYTES];
    struct location *p = w->location;
    bytes_clear(&w->data);
    int rc = p->get(p, ERASING_FILE, ERASING_MAX_BYTES, &w->data, w->err);
    if (rc != 0)
        return rc == ERR_NOT_FOUND || rc == ERR_CORRUPT ? 0 : rc;
    return p->put(p, name_in(w->level, ERASING_FILE, name), bytes_slice(&w->data), w->err);
}

static bool is_same_run(struct location *p, const char *name, const struct manifest *source)
{
    struct manifest m;
    struct err ignored;
    manifest_init(&m);
    bool is_same = manifest_read(p, name, &m, &ignored) == 0 && strcmp(m.run, source->run) == 0 &&
                   m.finished_ms == source->finished_ms;
    manifest_free(&m);
    return is_same;
}

static int copy_backup(struct walk *w, const struct manifest *m)
{
    char work[FILE_NAME_BYTES], done[FILE_NAME_BYTES];
    (void)name_in(w->level, MANIFEST_WORK, work);
    (void)name_in(w->level, MANIFEST_DONE, done);
    w->resumes = is_same_run(w->location, work, m) || is_same_run(w->location, done, m);
    w->rc = w->step(w->arg, true, w->err);
    if (w->rc == 0 && !w->resumes)
        w->rc = fallback_remove(w->location, w->level, w->err);
    if (w->rc == 0)
        w->rc = manifest_write(w->location, work, m, w->err);
    if (w->location->link == NULL && !w->resumes)
        parts_expect_all(w->location, m);
    manifest_each_file(m, copy_file, w);
    location_expect_none(w->location);
    if (w->rc == 0)
        w->rc = copy_erasures(w);
    if (w->rc == 0)
        w->rc = w->step(w->arg, true, w->err);
    if (w->rc == 0)
        w->rc = manifest_write(w->location, done, m, w->err);
    remove_name(w, MANIFEST_WORK);
    return w->rc;
}

int fallback_create(struct location *p, enum view_level level, fallback_step *step, void *arg,
                    struct err *err)
{
    struct walk w = {.location = p, .level = level, .step = step, .arg = arg, .err = err};
    struct manifest m;
    manifest_init(&m);
    int rc = manifest_read(p, MANIFEST_DONE, &m, err);
    m.garbage_n = 0;
    m.newest_fallback = VIEW_LEVEL_FIRST;
    rc = rc == 0 ? copy_backup(&w, &m) : rc == ERR_NOT_FOUND ? 0 : rc;
    manifest_free(&m);
    bytes_free(&w.data);
    return rc;
}

void fallback_tell(struct location *p, const char *where)
{
    EACH_FALLBACK(level)
    {
        struct manifest m;
        struct err ignored;
        manifest_init(&m);
        if (fallback_read(p, level, &m, &ignored) == 0)
            (void)fprintf(stderr,
                          "Note: %s is the last backup that release %s can restore, as of %s. Its "
                          "records do not expire, and DeleteRecords does not apply to them; "
                          "writ backup --forget " DIRECTORY " removes it.\n",
                          fallback_location(where, level, &m.arena), level_release(level),
                          TIME_TEXT(m.finished_ms), level_release(level));
        manifest_free(&m);
    }
}
