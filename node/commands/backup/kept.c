#include "commands/backup/kept.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"

#include <stdlib.h>

enum { TOLD_MAX = 20 };

/* ---- histories ---- */

struct manifest_partition *kept_history(struct manifest_partition *p, int number)
{
    ASSERT(number >= 1);
    while (--number > 0 && p->next != NULL)
        p = p->next;
    return p;
}

struct manifest_partition *kept_latest(struct manifest_partition *p)
{
    return kept_history(p, KEPT_LATEST);
}

int kept_histories(const struct manifest_partition *p)
{
    int n = 0;
    for (; p != NULL; p = p->next)
        n++;
    return n;
}

/* Replaces the first history with the second. */
static void drop_first(struct manifest *m, struct manifest_partition *p)
{
    struct manifest_partition *next = p->next;
    p->next = NULL;
    manifest_clear_partition(m, p);
    *p = *next;
    mem_free(next);
}

void kept_forget_histories(struct manifest *m, struct manifest_partition *p)
{
    while (p->next != NULL)
        drop_first(m, p);
}

/* ---- cuts ---- */

void kept_add_cut(struct manifest *m, struct manifest_partition *p, int64_t start, int64_t now_ms)
{
    for (size_t i = 0; i < p->chunks_n && p->chunk[i].first < start && p->start < start; i++) {
        const struct manifest_chunk *c = &p->chunk[i];
        if (p->cut == NULL) {
            p->cut = MEM_NEW(struct manifest_partition);
            p->cut->start = p->start;
        }
        struct manifest_partition *cut = p->cut;
        struct manifest_chunk *last = cut->chunks_n > 0 ? &cut->chunk[cut->chunks_n - 1] : NULL;
        int64_t end = c->end < start ? c->end : start;
        cut->end = end > cut->end ? end : cut->end;
        if (last != NULL && last->end >= cut->end)
            continue;
        /* A longer file may come from a refilled replica that lacks records of the shorter one. */
        if (last != NULL && last->first == c->first && last->lost)
            manifest_throw(m, last->file.name);
        else
            last = manifest_add_chunk(cut);
        *last = *c;
        last->newest_ms = c->newest_ms > 0 ? c->newest_ms : now_ms;
    }
}

/* Estimates the size of the offsets that the previous file does not have. */
static uint64_t size_added(const struct manifest_partition *p, size_t i)
{
    const struct manifest_chunk *c = &p->chunk[i];
    if (i == 0 || c[-1].end <= c->first)
        return c->file.size_bytes;
    uint64_t added = c->end > c[-1].end ? (uint64_t)(c->end - c[-1].end) : 0;
    return c->file.size_bytes * added / (uint64_t)(c->end - c->first);
}

static uint64_t size_of(const struct manifest_partition *p, int64_t from)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < p->chunks_n; i++)
        bytes += p->chunk[i].first >= from ? size_added(p, i) : 0;
    return bytes;
}

void kept_expire_cut(struct manifest *m, struct manifest_partition *p, int64_t before_ms,
                     int64_t retention_bytes)
{
    struct manifest_partition *cut = p->cut;
    ASSERT(cut != NULL);
    uint64_t bytes = size_of(cut, 0) + size_of(p, cut->end);
    size_t n = 0;
    for (; n < cut->chunks_n; n++) {
        const struct manifest_chunk *c = &cut->chunk[n];
        bytes -= size_added(cut, n);
        bool has_expired = c->newest_ms > 0 && c->newest_ms < before_ms &&
                           arrivals_time_at(&p->arrivals, c->end - 1) < before_ms;
        if (!has_expired && (retention_bytes < 0 || bytes < (uint64_t)retention_bytes))
            break;
        manifest_throw(m, c->file.name);
    }
    cut->chunks_n -= n;
    if (cut->chunks_n == 0) {
        manifest_drop_part(m, &p->cut);
    } else if (n > 0) {
        memmove(cut->chunk, cut->chunk + n, cut->chunks_n * sizeof *cut->chunk);
        cut->start = cut->chunk[0].first;
    }
}

/* Appends what the file adds. Offsets that were cut before a run could save them are a gap. */
static void join(struct manifest_partition *all, const struct manifest_chunk *c)
{
    int64_t end = all->chunks_n > 0 ? all->chunk[all->chunks_n - 1].end : c->first;
    if (c->first > end)
        *manifest_add_chunk(all) = (struct manifest_chunk){.first = end, .end = c->first};
    if (c->end <= end || c->end == c->first)
        return;
    struct manifest_chunk *added = manifest_add_chunk(all);
    *added = *c;
    added->first = c->first > end ? c->first : end;
}

struct manifest_partition kept_with_cut(const struct manifest_partition *p)
{
    struct manifest_partition all = *p;
    all.chunk = NULL;
    all.chunks_n = all.chunks_cap = 0;
    for (size_t i = 0; p->cut != NULL && i < p->cut->chunks_n; i++)
        join(&all, &p->cut->chunk[i]);
    for (size_t i = 0; i < p->chunks_n; i++)
        join(&all, &p->chunk[i]);
    join(&all, &(struct manifest_chunk){.first = p->end, .end = p->end});
    if (p->cut != NULL && p->cut->start < p->start)
        all.start = p->cut->start;
    return all;
}

/* ---- deleted topics ---- */

bool kept_expires(const struct manifest_topic *t)
{
    for (size_t k = 0; k < t->partitions_n; k++)
        if (t->partition[k].next != NULL)
            return false;
    return t->deleted && t->expires_ms > 0;
}

const char *kept_name(const struct manifest_topic *t, struct arena *a)
{
    return t->owner_id != NULL ? arena_printf(a, "%s@%s", t->name, t->id) : t->name;
}

/* ---- the list ---- */

static void tell_date(const char *what, int64_t time_ms)
{
    if (time_ms > 0)
        (void)fprintf(stderr, " %s %s.", what, TIME_TEXT(time_ms));
}

static void tell_deleted(const struct manifest_topic *t, const char *name)
{
    (void)fprintf(stderr, "Deleted in the cluster, kept here: %s.", name);
    tell_date("Since", t->deleted_ms);
    tell_date("Expires", kept_expires(t) ? t->expires_ms : 0);
    (void)fputc('\n', stderr);
}

static void tell_histories(const char *topic, size_t index, const struct manifest_partition *p)
{
    int64_t since_ms = p->replaced_ms;
    (void)fprintf(stderr, "%s/%zu has lost records that this backup keeps:", topic, index);
    for (int number = 1; p != NULL; p = p->next, number++) {
        (void)fprintf(stderr, "%s history %d", number > 1 ? "," : "", number);
        if (p->end > p->start)
            (void)fprintf(stderr, " has offsets %lld-%lld", (long long)p->start,
                          (long long)p->end - 1);
        else
            (void)fprintf(stderr, " is empty");
    }
    (void)fputc('.', stderr);
    tell_date("Since", since_ms);
    (void)fputc('\n', stderr);
}

static void tell_cut(const char *topic, size_t index, const struct manifest_partition *p)
{
    /* A restore from another backup may have returned the last of these offsets. */
    int64_t end = p->cut->start < p->start && p->start < p->cut->end ? p->start : p->cut->end;
    (void)fprintf(stderr, "Cut in the cluster, kept here: %s/%zu, offsets %lld-%lld.", topic, index,
                  (long long)p->cut->start, (long long)end - 1);
    tell_date("Since", p->cut_ms);
    (void)fputc('\n', stderr);
}

struct told {
    size_t max; /* lines of each kind */
    size_t deleted, earlier, changed, cuts;
};

static void tell_options(const struct told *n)
{
    if (n->deleted > n->max || n->changed > n->max || n->cuts > n->max)
        (void)fprintf(stderr,
                      "In all, %zu topics were deleted, %zu partitions have lost records and %zu "
                      "were cut; writ backup --verify lists them.\n",
                      n->deleted, n->changed, n->cuts);
    if (n->earlier > 0)
        (void)fprintf(stderr, "  writ restore --topic NAME@ID restores such a topic instead of the "
                              "later one of its name\n");
    if (n->cuts > 0)
        (void)fprintf(stderr, "  writ restore --with-cut restores the records that were cut\n");
    if (n->changed > 0)
        (void)fprintf(stderr, "  writ restore takes history 1, and with --history latest the "
                              "records that the cluster has now\n");
    if (n->deleted + n->cuts + n->changed > 0)
        (void)fprintf(stderr, "  writ backup --forget NAME removes what is kept of one topic\n");
}

size_t kept_tell(struct manifest *m, const struct cli *c, enum kept_list list)
{
    struct told n = {.max = list == KEPT_LIST_ALL ? SIZE_MAX : TOLD_MAX};
    for (size_t i = 0; i < manifest_all_topics_n(m); i++) {
        const struct manifest_topic *t = manifest_topic_at(m, i);
        bool is_earlier = t->owner_id != NULL;
        if (!parts_selected(c, t->name) && !parts_owner_selected(c, t->name))
            continue;
        n.earlier += is_earlier;
        if ((list == KEPT_LIST_RESTORE ? is_earlier : t->deleted) && n.deleted++ < n.max)
            tell_deleted(t, kept_name(t, &m->arena));
        for (size_t k = 0; !is_earlier && k < t->partitions_n; k++) {
            const struct manifest_partition *p = kept_latest(&t->partition[k]);
            if (p != &t->partition[k] && n.changed++ < n.max)
                tell_histories(t->name, k, &t->partition[k]);
            if (p->cut != NULL && p->cut->end <= p->cut_before && n.cuts++ < n.max)
                tell_cut(t->name, k, p);
        }
    }
    tell_options(&n);
    return n.changed;
}

int kept_tell_successors(struct location *location, const char *where)
{
    int rc = 0, found = 0;
    for (int number = 1; number <= KEPT_SUCCESSORS_MAX && rc == 0; number++) {
        char name[FILE_NAME_BYTES];
        struct manifest m;
        struct err ignored;
        (void)snprintf(name, sizeof name, KEPT_SUCCESSOR "/" MANIFEST_DONE, number);
        manifest_init(&m);
        rc = manifest_read(location, name, &m, &ignored);
        if (rc == 0)
            (void)fprintf(stderr,
                          "Note: %s/" KEPT_SUCCESSOR " is a separate backup, as of %s, of a "
                          "recovered, restored or other cluster.\n",
                          where, number, TIME_TEXT(m.finished_ms));
        found += rc == 0;
        manifest_free(&m);
    }
    return found;
}

/* ---- writ restore ---- */

static void select_partition(struct manifest *m, struct manifest_partition *p, int history,
                             bool with_cut)
{
    while (--history > 0 && p->next != NULL)
        drop_first(m, p);
    p->was_replaced = p->next != NULL;
    manifest_drop_part(m, &p->next);
    if (with_cut && p->cut != NULL) {
        struct manifest_partition all = kept_with_cut(p);
        all.sources = MEM_NEW(struct manifest_partition);
        for (size_t i = 0; i < p->cut->chunks_n; i++)
            *manifest_add_chunk(all.sources) = p->cut->chunk[i];
        for (size_t i = 0; i < p->chunks_n; i++)
            *manifest_add_chunk(all.sources) = p->chunk[i];
        mem_free(p->chunk);
        *p = all;
    }
    if (with_cut)
        manifest_drop_part(m, &p->cut);
}

int kept_select(struct manifest *m, const struct cli *c)
{
    const char *given = cli_value(c, "history");
    char *rest = NULL;
    bool latest = given != NULL && strcmp(given, "latest") == 0;
    long history = latest ? KEPT_LATEST : given != NULL ? strtol(given, &rest, 10) : 1;
    if (history < 1 || history > KEPT_LATEST || (rest != NULL && *rest != '\0'))
        return cli_usage(c, "--history takes a number from 1 to %d, or latest", KEPT_LATEST);
    (void)kept_tell(m, c, KEPT_LIST_RESTORE);
    for (size_t i = 0; i < m->topics_n; i++)
        for (size_t k = 0; k < m->topic[i].partitions_n; k++)
            select_partition(m, &m->topic[i].partition[k], (int)history, cli_flag(c, "with-cut"));
    return 0;
}
