#include "decide/plan_marks.h"

void marks_init(struct plan_marks *m, uint64_t seed)
{
    *m = (struct plan_marks){0};
    for (size_t i = 0; i < PLAN_MARKS; i++)
        map_init(&m->set[i], seed);
}

void marks_free(struct plan_marks *m)
{
    for (size_t i = 0; i < PLAN_MARKS; i++)
        map_free(&m->set[i]);
}

bool marks_add(struct plan_marks *m, enum plan_mark mark, struct slice key)
{
    return map_put(&m->set[mark], key, m) == NULL;
}

bool marks_have(const struct plan_marks *m, enum plan_mark mark, struct slice key)
{
    return map_get(&m->set[mark], key) != NULL;
}

bool marks_remove(struct plan_marks *m, enum plan_mark mark, struct slice key)
{
    return map_remove(&m->set[mark], key) != NULL;
}

bool mark_once(bool *flag)
{
    bool is_first = !*flag;
    *flag = true;
    return is_first;
}
