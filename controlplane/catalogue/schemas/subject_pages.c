/* The registry's lists are paged by an offset. A view therefore counts what precedes each chunk of
 * its subjects and of its schemas' uses, so that a page is found without reading those chunks. */
#include "catalogue/schemas/subject.h"

#include "base/mem.h"

enum { KINDS = 4 }; /* the bits of enum view_counted */

struct subject_counts {
    size_t n[KINDS];
};

typedef struct subject_counts count_fn(const void *item);

static struct subject_counts count_subject(const void *item)
{
    const struct view_subject *s = item;
    if (!s->name.n)
        return (struct subject_counts){0};
    return (struct subject_counts){
        {s->living_n > 0, !s->living_n && s->versions_n, s->living_n, s->versions_n - s->living_n}};
}

static struct subject_counts count_use(const void *item)
{
    const struct view_version *v = item;
    return (struct subject_counts){{0, 0, !v->deleted, v->deleted}};
}

/* A list with the counts before each of its chunks, and after the last. */
struct counted_list {
    const struct sorted *list;
    const struct subject_counts *before;
    count_fn *count;
};

/* Only the chunks that the old list does not have are read. */
static struct subject_counts *count_chunks(const struct sorted *list, struct counted_list old,
                                           const struct sorted_kind *kind)
{
    struct subject_counts *before = mem_zalloc(list->parts_n + 1, sizeof *before);
    for (size_t i = 0, o = 0; i < list->parts_n; i++) {
        const struct sorted_chunk *c = list->part[i].chunk;
        while (o < old.list->parts_n && old.list->part[o].chunk != c &&
               kind->compare(old.list->part[o].chunk->item[0], c->item[0]) < 0)
            o++;
        bool shared = o < old.list->parts_n && old.list->part[o].chunk == c;
        before[i + 1] = before[i];
        for (int k = 0; shared && k < KINDS; k++)
            before[i + 1].n[k] += old.before[o + 1].n[k] - old.before[o].n[k];
        o += shared;
        for (uint32_t at = 0; !shared && at < c->n; at++) {
            struct subject_counts one = old.count(c->item[at]);
            for (int k = 0; k < KINDS; k++)
                before[i + 1].n[k] += one.n[k];
        }
    }
    return before;
}

static struct counted_list subjects_list(const struct part_subjects *p)
{
    return (struct counted_list){&p->subjects, p->subjects_before, count_subject};
}

static struct counted_list uses_list(const struct part_subjects *p)
{
    return (struct counted_list){&p->uses, p->uses_before, count_use};
}

void subjects_count(struct part_subjects *p, const struct part_subjects *old,
                    const struct sorted_kind *of_subjects, const struct sorted_kind *of_uses)
{
    p->subjects_before = count_chunks(&p->subjects, subjects_list(old), of_subjects);
    p->uses_before = count_chunks(&p->uses, uses_list(old), of_uses);
}

static size_t sum(struct subject_counts counts, unsigned counted)
{
    size_t n = 0;
    for (int k = 0; k < KINDS; k++)
        n += counted >> k & 1 ? counts.n[k] : 0;
    return n;
}

/* Returns the last chunk that is preceded by at most `most` items (if counted is 0) or counted
 * entries. */
static size_t last_chunk(struct counted_list l, unsigned counted, size_t most)
{
    size_t low = 0, high = l.list->parts_n;
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;
        if ((counted ? sum(l.before[middle], counted) : l.list->part[middle].from) <= most)
            low = middle;
        else
            high = middle;
    }
    return low;
}

static size_t skip_items(struct counted_list l, size_t from, unsigned counted, size_t *skip)
{
    if (from >= l.list->n)
        return from;
    size_t chunk = last_chunk(l, 0, from), wanted = *skip + sum(l.before[chunk], counted);
    const struct sorted_part *part = &l.list->part[chunk];
    for (size_t i = part->from; i < from; i++)
        wanted += sum(l.count(part->chunk->item[i - part->from]), counted);
    chunk = last_chunk(l, counted, wanted);
    part = &l.list->part[chunk];
    *skip = wanted - sum(l.before[chunk], counted);
    uint32_t at = 0;
    for (; at < part->chunk->n; at++) {
        size_t n = sum(l.count(part->chunk->item[at]), counted);
        if (n > *skip)
            break;
        *skip -= n;
    }
    return part->from + at;
}

size_t subjects_skip(const struct part_subjects *p, size_t from, unsigned counted, size_t *skip)
{
    return skip_items(subjects_list(p), from, counted, skip);
}

size_t subjects_skip_uses(const struct part_subjects *p, size_t from, unsigned counted,
                          size_t *skip)
{
    return skip_items(uses_list(p), from, counted, skip);
}
