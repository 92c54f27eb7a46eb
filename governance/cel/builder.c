/* Memory for the strings and lists that functions create. */
#include "cel/library.h"

bool cel_builder_add(struct cel_builder *b, struct slice s)
{
    if (!cel_charge(b->run, 1))
        return false;
    if (s.n > b->capacity - b->n) {
        size_t capacity = b->n * 2 + s.n;
        uint8_t *p = cel_alloc(b->run, capacity);
        if (p == NULL)
            return false;
        if (b->n > 0)
            memcpy(p, b->p, b->n);
        b->p = p;
        b->capacity = capacity;
    }
    if (s.n > 0)
        memcpy(b->p + b->n, s.p, s.n);
    b->n += s.n;
    return true;
}

struct cel_value cel_builder_string(const struct cel_builder *b)
{
    if (b->run->steps < 0)
        return cel_over_budget();
    return cel_string(b->n > 0 ? slice_of(b->p, b->n) : SLICE_LIT(""));
}

struct cel_value *cel_alloc_values(struct cel_run *run, size_t count)
{
    return cel_charge(run, count) ? cel_alloc(run, count * sizeof(struct cel_value)) : NULL;
}
