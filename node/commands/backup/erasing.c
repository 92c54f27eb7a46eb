#include "commands/backup/erasing.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/text_encoding.h"
#include "catalogue/erasure/erasure_members.h"
#include "commands/backup/kept.h"
#include "commands/backup/steps.h"
#include "os/files.h"

#include <string.h>

static void forget_choice(struct erasing *e)
{
    erased_set_view(&e->erased, NULL);
    for (size_t i = 0; i < e->choices_n; i++)
        bytes_free(&e->some_digests[i]);
    mem_free((void *)e->chosen);
    mem_free(e->is_completed);
    mem_free(e->some_digests);
}

void erasing_free(struct erasing *e)
{
    forget_choice(e);
    erasure_list_free(e->list);
    bytes_free(&e->scratch);
    *e = (struct erasing){0};
}

size_t erasing_known(const struct erasing *e)
{
    return e->list != NULL ? erasure_list_n(e->list) : 0;
}

/* ---- lists ---- */

static int add_text(struct erasing *e, struct slice text, const char *source)
{
    struct err err;
    ASSERT(e->chosen == NULL);
    e->list = e->list != NULL ? e->list : erasure_list_new();
    return erasure_list_read(e->list, text, &err) == 0
               ? 0
               : cli_fail(CLI_REFUSED, "%s is not a valid list of erasures: %s", source, err.msg);
}

int erasing_add_cluster(struct erasing *e, const struct cli *c)
{
    struct answer a = {0};
    int exit = answer_get(c, "GET", "/v1/erasures/export", NULL, &a);
    if (exit == 0)
        exit = add_text(e, bytes_slice(&a.body), "the response of the cluster");
    answer_free(&a);
    return exit;
}

/* `path` is a file, or s3://BUCKET/KEY. */
static int read_given_list(const struct cli *c, const char *path, struct bytes *out,
                           struct err *err)
{
    struct slice rest = slice_str(path);
    struct location *p;
    if (!slice_take(&rest, "s3://") || slice_find(rest, '/') == NULL)
        return file_read(path, ERASING_MAX_BYTES, out, err);
    const char *slash = strrchr(path, '/');
    if (slash[1] == '\0')
        return err_set(err, ERR_INVALID, "%s is not a file", path);
    char *where = mem_strndup(path, (size_t)(slash - path));
    int rc = location_open(c, where, false, &p, err);
    mem_free(where);
    if (rc != 0)
        return rc;
    rc = p->get(p, slash + 1, ERASING_MAX_BYTES, out, err);
    p->close(p);
    return rc;
}

int erasing_add_options(struct erasing *e, const struct cli *c)
{
    const char *path;
    int exit = 0;
    for (size_t i = 0; exit == 0 && (path = cli_value_at(c, "erasures", i)) != NULL; i++) {
        struct err err;
        bytes_clear(&e->scratch);
        if (read_given_list(c, path, &e->scratch, &err) != 0)
            return cli_fail(err.code == ERR_UNAVAILABLE ? CLI_UNREACHABLE : CLI_USAGE, "%s",
                            err.msg);
        exit = text_decode(path, &e->scratch, &err) != 0
                   ? cli_fail(CLI_REFUSED, "%s", err.msg)
                   : add_text(e, bytes_slice(&e->scratch), path);
    }
    return exit;
}

/* The files have none of its records, so a damaged list need not stop anything. */
int erasing_add_stored(struct erasing *e, struct location *p, const char *name)
{
    struct erasure_list *trial = erasure_list_new();
    struct err err;
    bytes_clear(&e->scratch);
    int rc = p->get(p, name, ERASING_MAX_BYTES, &e->scratch, &err);
    if (rc == 0)
        rc = erasure_list_read(trial, bytes_slice(&e->scratch), &err);
    erasure_list_free(trial);
    if (rc == ERR_UNAVAILABLE)
        return parts_fail(&err);
    if (rc != 0 && rc != ERR_NOT_FOUND)
        (void)fprintf(stderr, "Warning: %s of the backup is ignored: %s.\n", name, err.msg);
    return rc == 0 ? add_text(e, bytes_slice(&e->scratch), name) : 0;
}

int erasing_add_location(struct erasing *e, struct location *p)
{
    return erasing_add_stored(e, p, ERASING_FILE);
}

int erasing_store_list(const struct erasing *e, struct location *p, struct err *err)
{
    struct bytes text = {0};
    erasure_list_write(e->list, &text);
    int rc = p->put(p, ERASING_FILE, bytes_slice(&text), err);
    bytes_free(&text);
    return rc;
}

/* ---- the erasures that a manifest has completed ---- */

/* The erasures that a surplus has not completed are those of the new primary, which has never had
 * its records. */
void erasing_note_saved(struct erasing *e, const struct manifest *m)
{
    e->saved_ms = manifest_is_surplus(m) ? SAVED_BEFORE_EVERY_ERASURE : m->finished_ms;
}

enum choice { CHOOSE_ALL, CHOOSE_UNCOMPLETED, CHOOSE_SUMMARIES };

static size_t choose(struct erasing *e, const struct manifest *m, enum choice choice)
{
    struct map completed = erased_keys_of(m);
    size_t n = 0;
    forget_choice(e);
    e->choices_n = erasing_known(e) + 1;
    e->chosen = (const struct view_erasure **)mem_zalloc(e->choices_n, sizeof(void *));
    e->is_completed = mem_zalloc(e->choices_n, sizeof *e->is_completed);
    e->some_digests = mem_zalloc(e->choices_n, sizeof *e->some_digests);
    for (size_t i = 0; i < erasing_known(e); i++) {
        const struct view_erasure *erasure = erasure_list_at(e->list, i);
        if (choice == CHOOSE_SUMMARIES && !(erasure_is_summary(erasure) && erasure->done_ms > 0))
            continue;
        e->is_completed[n] = erased_keys_have(&completed, erasure, &e->some_digests[n]);
        if (choice == CHOOSE_ALL || !e->is_completed[n])
            e->chosen[n++] = erasure;
    }
    map_free(&completed);
    e->erased.erasure = e->chosen;
    e->erased.is_completed = e->is_completed;
    e->erased.some_digests = e->some_digests;
    return e->erased.erasures_n = n;
}

size_t erasing_choose(struct erasing *e, const struct manifest *m, bool all)
{
    return choose(e, m, all ? CHOOSE_ALL : CHOOSE_UNCOMPLETED);
}

size_t erasing_choose_summaries(struct erasing *e, const struct manifest *m)
{
    return choose(e, m, CHOOSE_SUMMARIES);
}

size_t erasing_count_chosen(const struct erasing *e)
{
    size_t n = 0;
    for (size_t i = 0; i < e->erased.erasures_n; i++)
        n += erasure_members_n(e->chosen[i]);
    return n;
}

/* A summary whose members were all completed is not chosen, but takes their place too. */
void erasing_note_done(const struct erasing *e, struct manifest *m)
{
    const struct view_erasure **done = (const struct view_erasure **)mem_zalloc(
        e->erased.erasures_n + erasing_known(e) + 1, sizeof(void *));
    struct map completed = erased_keys_of(m);
    size_t n = 0;
    for (size_t i = 0; i < e->erased.erasures_n; i++)
        if (e->chosen[i]->done_ms > 0)
            done[n++] = e->chosen[i];
    for (size_t i = 0; i < erasing_known(e); i++) {
        const struct view_erasure *erasure = erasure_list_at(e->list, i);
        if (erasure_is_summary(erasure) && erased_keys_have(&completed, erasure, NULL))
            done[n++] = erasure;
    }
    erased_keys_add(m, done, n);
    map_free(&completed);
    mem_free((void *)done);
}

bool erasing_is_completed(struct erasing *e, const struct manifest *m)
{
    struct map completed = erased_keys_of(m);
    size_t i = 0;
    while (i < erasing_known(e) && erased_keys_have(&completed, erasure_list_at(e->list, i), NULL))
        i++;
    map_free(&completed);
    return i == erasing_known(e);
}

/* ---- files ---- */

static int note_keys(struct erasing *e, struct location *location,
                     const struct manifest_partition *p, struct err *err)
{
    struct manifest_partition all = kept_with_cut(p);
    int rc = 0;
    all.withheld_n = 0;
    for (size_t i = 0; i < all.chunks_n && rc == 0; i++) {
        bytes_clear(&e->scratch);
        rc = parts_batches(location, &all, &all.chunk[i], &(struct salvage){0}, &e->scratch, err);
        if (rc == 0)
            rc = erased_note_keys(&e->erased, bytes_slice(&e->scratch), err);
    }
    mem_free(all.chunk);
    return rc;
}

/* The topic is NULL if the backup's catalogue lacks it. */
static struct erased_source source_of(const struct erasing *e, const struct manifest_topic *t,
                                      int32_t partition, const struct manifest_partition *p)
{
    const struct view_topic *topic = view_topic_by_name(e->erased.view, slice_str(t->name));
    struct erased_source source = {.topic = topic != NULL && !topic->deleted ? topic : NULL,
                                   .partition = partition,
                                   .history = p->history,
                                   .saved_ms = e->saved_ms,
                                   .is_deleted = t->deleted,
                                   .is_replaced = p->next != NULL || p->was_replaced};
    size_t n;
    (void)base64url_get(slice_str(t->id), source.saved_id.bytes, sizeof source.saved_id.bytes, &n);
    return source;
}

int erasing_select(struct erasing *e, struct location *location, const struct manifest_topic *t,
                   int32_t partition, const struct manifest_partition *p, bool *erases,
                   struct err *err)
{
    *erases = false;
    if (e->erased.erasures_n == 0 || (p->chunks_n == 0 && p->cut == NULL))
        return 0;
    struct erased_source source = source_of(e, t, partition, p);
    if (source.topic == NULL)
        return err_set(err, ERR_CORRUPT, "the backup's catalogue lacks the topic %s", t->name);
    *erases = erased_select(&e->erased, &source);
    return *erases && e->erased.needs_all_keys ? note_keys(e, location, p, err) : 0;
}

/* Adds the selected partition to each erasure that may concern it but does not list it. */
static void add_unsearched(const struct erased *e, int64_t saved_end, struct erasure_list *out)
{
    const struct erased_source *s = &e->source;
    for (size_t i = 0; i < e->erasures_n; i++) {
        const struct erasure_topic *own = erasure_topic_by_id(e->erasure[i], &s->saved_id);
        if (e->subject_end[i] != INT64_MAX ||
            (own != NULL && erasure_partition_of(own, s->partition) != NULL))
            continue;
        struct erasure_partition partition = {.partition = s->partition, .end = saved_end};
        struct erasure_topic topic = {.id = s->saved_id,
                                      .origin = s->topic->origin,
                                      .created_ms = s->topic->created_ms,
                                      .name = s->topic->name,
                                      .partition = &partition,
                                      .partitions_n = 1};
        struct erasure_step step = {
            .time_ms = e->erasure[i]->created_ms, .topic = &topic, .topics_n = 1};
        erasure_list_extend(out, e->erasure[i], &step);
    }
}

void erasing_list_unsearched(struct erasing *e, const struct manifest_topic *t,
                             struct erasure_list *out)
{
    for (size_t k = 0; e->erased.erasures_n > 0 && k < t->partitions_n; k++) {
        const struct manifest_partition *p = &t->partition[k];
        struct erased_source source = source_of(e, t, (int32_t)k, p);
        if (source.topic != NULL && p->chunks_n > 0 && erased_select(&e->erased, &source) &&
            e->erased.has_subjects)
            add_unsearched(&e->erased, p->end, out);
    }
}

int erasing_filter(struct erasing *e, struct bytes *batches, bool matches_subjects, struct err *err)
{
    bytes_clear(&e->scratch);
    int rc = erased_filter(&e->erased, bytes_slice(batches), matches_subjects, &e->scratch, err);
    struct bytes filtered = e->scratch;
    e->scratch = *batches;
    *batches = filtered;
    return rc;
}

void erasing_tell(const struct erasing *e, const char *outcome)
{
    unsigned long long dropped = e->erased.dropped - e->erased.dropped_again;
    unsigned long long unreadable = e->erased.unreadable;
    if (dropped > 0)
        (void)fprintf(stderr, "%s: %llu erased %s.\n", outcome, dropped,
                      dropped == 1 ? "record" : "records");
    if (unreadable > 0)
        (void)fprintf(stderr,
                      "Warning: %llu saved %s cannot be decoded, and may be about an erased "
                      "person.\n",
                      unreadable, unreadable == 1 ? "record" : "records");
}
