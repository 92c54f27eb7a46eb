#include "commands/backup/manifest.h"

#include "base/codec.h"
#include "base/mem.h"

#include <sodium.h>
#include <stdio.h>

void manifest_init(struct manifest *m)
{
    *m = (struct manifest){0};
    arena_init(&m->arena, 0);
    map_init(&m->by_name, 0);
}

static void free_lists(struct manifest_partition *p)
{
    mem_free(p->chunk);
    mem_free(p->withheld);
    arrivals_free(&p->arrivals);
}

static void free_partition(struct manifest_partition *first)
{
    for (struct manifest_partition *p = first, *next; p != NULL; p = next) {
        next = p->next;
        if (p->cut != NULL)
            free_lists(p->cut);
        mem_free(p->cut);
        if (p->sources != NULL)
            free_lists(p->sources);
        mem_free(p->sources);
        free_lists(p);
        if (p != first)
            mem_free(p);
    }
    *first = (struct manifest_partition){0};
}

static void visit_own(const struct manifest_file *f, manifest_visit *visit, void *arg)
{
    if (f->name[0] != '\0')
        visit(arg, f, NULL);
}

static void visit_partition(const struct manifest_partition *p, manifest_visit *visit, void *arg)
{
    for (; p != NULL; p = p->next) {
        for (size_t i = 0; i < p->chunks_n; i++)
            visit(arg, &p->chunk[i].file, &p->chunk[i]);
        for (size_t i = 0; p->cut != NULL && i < p->cut->chunks_n; i++)
            visit(arg, &p->cut->chunk[i].file, &p->cut->chunk[i]);
        visit_own(&p->groups, visit, arg);
    }
}

static void free_topic(struct manifest_topic *t)
{
    for (size_t i = 0; i < t->partitions_n; i++)
        free_partition(&t->partition[i]);
    mem_free(t->partition);
}

void manifest_free(struct manifest *m)
{
    for (size_t i = 0; i < manifest_all_topics_n(m); i++)
        free_topic(manifest_topic_at(m, i));
    free_partition(&m->audit);
    for (size_t i = 0; i < m->sites_n; i++)
        free_partition(&m->site[i].audit);
    mem_free(m->site);
    mem_free(m->topic);
    mem_free(m->earlier);
    mem_free(m->garbage);
    mem_free(m->missing);
    mem_free(m->erased);
    map_free(&m->by_name);
    arena_free(&m->arena);
    *m = (struct manifest){0};
}

struct manifest_topic *manifest_topic(struct manifest *m, const char *name)
{
    for (; m->indexed_n < m->topics_n; m->indexed_n++)
        map_put(&m->by_name, slice_str(m->topic[m->indexed_n].name),
                (void *)(uintptr_t)(m->indexed_n + 1));
    uintptr_t at = (uintptr_t)map_get(&m->by_name, slice_str(name));
    return at > 0 ? &m->topic[at - 1] : NULL;
}

struct manifest_topic *manifest_topic_by_id(struct manifest *m, const char *name, const char *id)
{
    struct manifest_topic *t = manifest_topic(m, name);
    if (t != NULL && strcmp(t->id, id) == 0)
        return t;
    for (size_t i = 0; i < m->earlier_n; i++)
        if (strcmp(m->earlier[i].id, id) == 0 && strcmp(m->earlier[i].name, name) == 0)
            return &m->earlier[i];
    return NULL;
}

size_t manifest_all_topics_n(const struct manifest *m)
{
    return m->topics_n + m->earlier_n;
}

struct manifest_topic *manifest_topic_at(const struct manifest *m, size_t i)
{
    return i < m->topics_n ? &m->topic[i] : &m->earlier[i - m->topics_n];
}

struct manifest_topic *manifest_add_earlier(struct manifest *m)
{
    MEM_ROOM(m->earlier, m->earlier_n, m->earlier_cap, 4);
    struct manifest_topic *t = &m->earlier[m->earlier_n++];
    *t = (struct manifest_topic){.owner_id = ""};
    return t;
}

struct manifest_topic *manifest_add_topic(struct manifest *m)
{
    MEM_ROOM(m->topic, m->topics_n, m->topics_cap, 64);
    struct manifest_topic *t = &m->topic[m->topics_n++];
    *t = (struct manifest_topic){0};
    return t;
}

struct manifest_site *manifest_site(struct manifest *m, const char *name)
{
    for (size_t i = 0; i < m->sites_n; i++)
        if (strcmp(m->site[i].name, name) == 0)
            return &m->site[i];
    MEM_ROOM(m->site, m->sites_n, m->sites_cap, 2);
    m->site[m->sites_n] = (struct manifest_site){.name = arena_strdup(&m->arena, slice_str(name))};
    return &m->site[m->sites_n++];
}

struct manifest_chunk *manifest_add_chunk(struct manifest_partition *p)
{
    MEM_ROOM(p->chunk, p->chunks_n, p->chunks_cap, 4);
    struct manifest_chunk *c = &p->chunk[p->chunks_n++];
    *c = (struct manifest_chunk){0};
    return c;
}

void manifest_throw(struct manifest *m, const char *file)
{
    if (file[0] == '\0')
        return;
    MEM_ROOM(m->garbage, m->garbage_n, m->garbage_cap, 64);
    m->garbage[m->garbage_n++] = arena_strdup(&m->arena, slice_str(file));
}

void manifest_add_missing(struct manifest *m, const char *sentence)
{
    MEM_ROOM(m->missing, m->missing_n, m->missing_cap, 16);
    m->missing[m->missing_n++] = arena_strdup(&m->arena, slice_str(sentence));
}

void manifest_add_erased(struct manifest *m, const char *key)
{
    MEM_ROOM(m->erased, m->erased_n, m->erased_cap, 16);
    m->erased[m->erased_n++] = arena_strdup(&m->arena, slice_str(key));
}

static void throw_file(void *m, const struct manifest_file *f, const struct manifest_chunk *chunk)
{
    (void)chunk;
    manifest_throw(m, f->name);
}

void manifest_clear_partition(struct manifest *m, struct manifest_partition *p)
{
    visit_partition(p, throw_file, m);
    free_partition(p);
}

void manifest_drop_part(struct manifest *m, struct manifest_partition **part)
{
    if (*part != NULL)
        manifest_clear_partition(m, *part);
    mem_free(*part);
    *part = NULL;
}

static void clear_topic(struct manifest *m, struct manifest_topic *t)
{
    for (size_t i = 0; i < t->partitions_n; i++)
        manifest_clear_partition(m, &t->partition[i]);
    manifest_throw(m, t->definition.name);
    free_topic(t);
}

/* Returns how many are left. */
static size_t sweep_list(struct manifest *m, struct manifest_topic *list, size_t n)
{
    size_t left = 0;
    for (size_t i = 0; i < n; i++)
        if (list[i].forgotten)
            clear_topic(m, &list[i]);
        else
            list[left++] = list[i];
    return left;
}

void manifest_sweep(struct manifest *m)
{
    m->topics_n = sweep_list(m, m->topic, m->topics_n);
    m->earlier_n = sweep_list(m, m->earlier, m->earlier_n);
    m->indexed_n = 0;
    map_free(&m->by_name);
    map_init(&m->by_name, 0);
}

static void visit_all(const struct manifest *m, manifest_visit *visit, void *arg)
{
    visit_own(&m->catalogue, visit, arg);
    visit_own(&m->groups, visit, arg);
    visit_own(&m->secrets, visit, arg);
    for (size_t i = 0; i < m->audit.chunks_n; i++)
        visit_own(&m->audit.chunk[i].file, visit, arg);
    for (size_t k = 0; k < m->sites_n; k++)
        for (size_t i = 0; i < m->site[k].audit.chunks_n; i++)
            visit_own(&m->site[k].audit.chunk[i].file, visit, arg);
    for (size_t i = 0; i < manifest_all_topics_n(m); i++) {
        const struct manifest_topic *t = manifest_topic_at(m, i);
        visit_own(&t->definition, visit, arg);
        for (size_t k = 0; k < t->partitions_n; k++)
            visit_partition(&t->partition[k], visit, arg);
    }
}

/* Histories and cuts can share files. */
struct once {
    struct map visited;
    manifest_visit *visit;
    void *arg;
};

static void visit_once(void *arg, const struct manifest_file *f, const struct manifest_chunk *chunk)
{
    struct once *o = arg;
    if (map_get(&o->visited, slice_str(f->name)) != NULL)
        return;
    map_put(&o->visited, slice_str(f->name), o);
    o->visit(o->arg, f, chunk);
}

void manifest_each_file(const struct manifest *m, manifest_visit *visit, void *arg)
{
    struct once o = {.visit = visit, .arg = arg};
    map_init(&o.visited, 0);
    visit_all(m, visit_once, &o);
    map_free(&o.visited);
}

struct editor {
    manifest_edit *edit;
    void *arg;
};

static void visit_to_edit(void *arg, const struct manifest_file *f,
                          const struct manifest_chunk *chunk)
{
    const struct editor *e = arg;
    (void)chunk;
    e->edit(e->arg, (struct manifest_file *)f); /* its manifest is not constant */
}

void manifest_edit_files(struct manifest *m, manifest_edit *edit, void *arg)
{
    visit_all(m, visit_to_edit, &(struct editor){edit, arg});
}

static void note_used(void *used, const struct manifest_file *f, const struct manifest_chunk *chunk)
{
    (void)chunk;
    map_put(used, slice_str(f->name), used);
}

void manifest_spare_used(struct manifest *m)
{
    struct map used;
    size_t n = 0;
    map_init(&used, 0);
    visit_all(m, note_used, &used);
    for (size_t i = 0; i < m->garbage_n; i++)
        if (map_get(&used, slice_str(m->garbage[i])) == NULL)
            m->garbage[n++] = m->garbage[i];
    m->garbage_n = n;
    map_free(&used);
}

/* ---- files ---- */

void manifest_digest(struct slice data, char out[DIGEST_TEXT_BYTES])
{
    location_digest(data, out);
}

bool manifest_file_has_batches(const struct manifest_file *f)
{
    return slice_starts(slice_str(f->name), SLICE_LIT(MANIFEST_TOPICS));
}

/* The entry may be a copy of that of a file which is being replaced. */
static void describe_new_file(struct manifest_file *f, struct slice data)
{
    f->size_bytes = data.n;
    manifest_digest(data, f->sha256);
    f->checked_ms = 0;
    f->is_damaged = false;
}

int manifest_put(struct location *p, struct manifest_file *f, struct slice data, struct err *err)
{
    describe_new_file(f, data);
    f->has_code = !manifest_file_has_batches(f);
    correction_code(data, f->code);
    return p->put(p, f->name, data, err);
}

int manifest_put_chunk(struct location *p, const struct manifest_topic *t, int32_t partition,
                       struct manifest_chunk *c, struct slice batches, struct err *err)
{
    struct manifest_file *f = &c->file;
    describe_new_file(f, batches);
    int n = snprintf(f->name, sizeof f->name, MANIFEST_TOPICS "%s/%s/%d/%020lld-%lld-%.8s.batches",
                     t->name, t->id, partition, (long long)c->first, (long long)c->end, f->sha256);
    if (n < 0 || (size_t)n >= sizeof f->name)
        return err_set(err, ERR_LIMIT, "the name of the topic %s is too long", t->name);
    return location_put_later(p, f->name, batches, err);
}

static void take_back(struct manifest *m, const char *file)
{
    size_t n = 0;
    for (size_t i = 0; i < m->garbage_n; i++)
        if (strcmp(m->garbage[i], file) != 0)
            m->garbage[n++] = m->garbage[i];
    m->garbage_n = n;
}

int manifest_put_own(struct location *p, struct manifest *m, struct manifest_file *f,
                     const char *what, struct slice text, struct err *err)
{
    struct manifest_file now = {0};
    uint8_t digest[8];
    struct bytes hex = {0};
    (void)crypto_generichash(digest, sizeof digest, text.p, text.n, NULL, 0);
    hex_add(&hex, slice_of(digest, sizeof digest));
    /* The run is part of the name: an earlier run may still be deleting the same content. */
    (void)snprintf(now.name, sizeof now.name, "%s-%s%s.json", what, bytes_cstr(&hex),
                   m->run != NULL ? m->run : "");
    bytes_free(&hex);
    manifest_digest(text, now.sha256);
    if (f->name[0] != '\0' && !f->is_damaged && strcmp(now.sha256, f->sha256) == 0)
        return 0;
    int rc = manifest_put(p, &now, text, err);
    if (rc == 0) {
        manifest_throw(m, f->name);
        if (m->run == NULL) /* the name may be garbage that a killed run did not delete */
            take_back(m, now.name);
        *f = now;
    }
    return rc;
}

/* `data` has the file's size, but not its digest. */
static bool correct_file(const struct manifest_file *f, uint8_t *data)
{
    uint8_t expected[DIGEST_TEXT_BYTES / 2];
    char actual[DIGEST_TEXT_BYTES];
    size_t n = f->size_bytes, expected_n = 0;
    if (f->has_code) {
        (void)correction_apply(data, n, f->code);
        manifest_digest(slice_of(data, n), actual);
        return strcmp(actual, f->sha256) == 0;
    }
    /* A search is slow, and is not repeated for a file for which it has failed. */
    if (manifest_file_has_batches(f) || f->is_damaged || n > MANIFEST_SEARCH_MAX_BYTES)
        return false;
    return hex_get(slice_str(f->sha256), expected, sizeof expected, &expected_n) &&
           expected_n == sizeof expected && correction_search(data, n, expected);
}

int manifest_examine(struct location *p, const struct manifest_file *f, struct bytes *out,
                     bool *was_corrected, struct err *err)
{
    size_t start = out->n;
    int rc = location_get_known(p, f->name, f->size_bytes, f->sha256, out, err);
    bool has_size = out->n > start && out->n - start == f->size_bytes;
    *was_corrected = rc == ERR_CORRUPT && has_size && correct_file(f, out->p + start);
    if (*was_corrected)
        return 0;
    if (rc == ERR_NOT_FOUND || rc == ERR_LIMIT)
        return err_set(err, ERR_CORRUPT, "%s is %s", f->name,
                       rc == ERR_LIMIT ? "larger than the manifest says" : "missing");
    return rc;
}

int manifest_get(struct location *p, const struct manifest_file *f, struct bytes *out,
                 struct err *err)
{
    bool was_corrected;
    return manifest_examine(p, f, out, &was_corrected, err);
}
