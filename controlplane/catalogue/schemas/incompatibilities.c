#include "catalogue/schemas/incompatibilities.h"

#include "base/mem.h"

/* A schema is immutable, except for its count of references. */
static struct schema *counted(const struct schema *s)
{
    return (struct schema *)(uintptr_t)s;
}

void incompatibilities_add(struct incompatibility **list, const struct incompatibility *item)
{
    struct incompatibility *copy = MEM_NEW(struct incompatibility);
    *copy = *item;
    copy->next = NULL;
    copy->conflict = mem_zalloc(item->conflicts_n + 1, sizeof *copy->conflict);
    for (size_t i = 0; i < item->conflicts_n; i++)
        copy->conflict[i] = item->conflict[i];
    schema_ref(counted(copy->newer));
    schema_ref(counted(copy->older));
    schema_ref(counted(copy->previous));
    while (*list)
        list = &(*list)->next;
    *list = copy;
}

void incompatibilities_free(struct incompatibility *list)
{
    while (list) {
        struct incompatibility *next = list->next;
        schema_unref(counted(list->newer));
        schema_unref(counted(list->older));
        schema_unref(counted(list->previous));
        mem_free(list->conflict);
        mem_free(list);
        list = next;
    }
}
