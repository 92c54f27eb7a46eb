#include "doctor/pseudonym_uses.h"

#include <stdlib.h>

static struct name_list pseudonym_kinds_of(const struct view_topic *t)
{
    return t->contract ? t->contract->personal.pseudonym_kinds : (struct name_list){0};
}

static int compare_pseudonym_uses(const void *a, const void *b)
{
    const struct pseudonym_use *x = a, *y = b;
    int order = slice_cmp(x->kind, y->kind);
    return order != 0 ? order : slice_cmp(x->team, y->team);
}

const struct pseudonym_use *pseudonym_uses(const struct view *v, struct arena *a, size_t *n)
{
    size_t total = 0;
    for (size_t i = 0; i < v->topics_all_n; i++)
        total += pseudonym_kinds_of(view_topic_at(v, i)).n;
    struct pseudonym_use *use = arena_zalloc(a, total + 1, sizeof *use);
    *n = 0;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        const struct name_list kinds = pseudonym_kinds_of(t);
        for (size_t k = 0; k < kinds.n; k++)
            use[(*n)++] =
                (struct pseudonym_use){kinds.item[k], t->contract->team, view_topic_name(t)};
    }
    qsort(use, *n, sizeof *use, compare_pseudonym_uses);
    return use;
}
