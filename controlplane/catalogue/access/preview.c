#include "catalogue/access/preview.h"

#include "access/rules.h"
#include "base/mem.h"
#include "catalogue/access/authors.h"
#include "catalogue/leaf.h"

struct preview {
    struct view_full full; /* first; it borrows all parts that this file does not replace */
    struct part_topics topics;
    struct arena arena;
};

/* The leaves of topics belong to the earlier view or to the arena. */
static struct sorted_kind borrowed_topics(void)
{
    return (struct sorted_kind){.compare = kind_topic.compare};
}

static struct leaf_topic *copy_topic(struct arena *a, const struct view_topic *old,
                                     struct slice name)
{
    struct leaf_topic *leaf = arena_zalloc(a, 1, sizeof *leaf);
    if (old)
        leaf->v = *old;
    leaf->v.name = name;
    leaf->body = old ? leaf_of(old)->body : arena_zalloc(a, 1, sizeof *leaf->body);
    return leaf;
}

/* Writes at most two changes, and returns their number. */
static size_t change_topic(struct arena *a, const struct view *before,
                           const struct preview_change *s, struct sorted_change *out)
{
    const struct view_topic *old = view_topic_live(before, s->name);
    const struct view_topic *kept = view_topic_kept(before, s->name);
    if (s->now || s->internal_team.n > 0) {
        struct leaf_topic *leaf = copy_topic(a, old, s->name);
        if (s->now)
            leaf->v.contract = &s->now->topic;
        else
            leaf->v.internal_team = s->internal_team;
        out[0] = (struct sorted_change){old, leaf};
        return 1;
    }
    if (!old && !kept)
        return 0;
    out[0] = (struct sorted_change){old ? old : kept, NULL};
    if (!old || !s->is_kept)
        return 1;
    struct leaf_topic *leaf = copy_topic(
        a, old, slice_str(arena_printf(a, "%c%.*s", TOPIC_KEPT_MARK, SLICE_FMT(s->name))));
    leaf->v.kept_until_ms = INT64_MAX;
    out[1] = (struct sorted_change){kept, leaf};
    return 2;
}

static struct leaf_document *copy_document(const struct document *d)
{
    struct document bare = *d;
    struct bytes text = {0};
    if (d->kind == DOCUMENT_PRODUCER)
        bare.producer.keys_n = 0;
    document_write(&bare, &text);
    struct leaf_document *leaf = leaf_document_of(document_of(bytes_slice(&text)));
    bytes_free(&text);
    return leaf;
}

const struct view *view_preview(const struct view *before, const struct preview_change *s, size_t n)
{
    const struct view_full *old = full_of(before);
    const struct sorted_kind borrowed = borrowed_topics();
    struct preview *x = MEM_NEW(struct preview);
    struct view_parts *parts = &x->full.parts;
    struct view *v = &x->full.v;
    arena_init(&x->arena, 0);
    *v = *before;
    *parts = old->parts;
    parts->meta.authors = part_authors_extend(old->parts.meta.authors);
    struct touched t = {.name = arena_zalloc(&x->arena, n + 1, sizeof *t.name)};
    struct sorted_change *topic = arena_zalloc(&x->arena, 2 * n + 1, sizeof *topic);
    size_t topics_n = 0;
    for (size_t i = 0; i < n; i++) {
        if (s[i].reverses_author)
            part_authors_reverse(parts->meta.authors, s[i].kind, s[i].name);
        if (s[i].kind == DOCUMENT_TOPIC)
            topics_n += change_topic(&x->arena, before, &s[i], topic + topics_n);
        else
            t.name[t.names_n++] =
                (struct touched_name){.kind = s[i].kind,
                                      .name = s[i].name,
                                      .made = true,
                                      .leaf = s[i].now ? copy_document(s[i].now) : NULL};
    }
    x->topics.by_name = sorted_change(&old->parts.topics->by_name, topic, topics_n, &borrowed);
    parts->topics = &x->topics;
    view_count_topics(v);
    parts->documents = build_documents(NULL, old->parts.documents, &t);
    v->policy = parts->documents->policy;
    v->policies_n = parts->documents->policies_n;
    v->documents_n = parts->documents->by_name.n;
    v->access = parts->access = build_rules(&x->full, old, &t);
    return v;
}

void view_preview_free(const struct view *v)
{
    const struct sorted_kind borrowed = borrowed_topics();
    struct preview *x = (struct preview *)(uintptr_t)v;
    access_unref(x->full.parts.access);
    part_documents_unref(x->full.parts.documents);
    part_authors_free(x->full.parts.meta.authors);
    sorted_free(&x->topics.by_name, &borrowed);
    arena_free(&x->arena);
    mem_free(x);
}
