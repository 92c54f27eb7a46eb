#include "events/webhook_filter.h"

static int add_conditions(struct filter *f, const char *name, const struct name_list *list,
                          struct arena *a, struct err *err)
{
    int rc = 0;
    for (size_t i = 0; i < list->n && rc == 0; i++)
        rc = filter_add(f, slice_str(name), list->item[i], a, err);
    return rc;
}

int webhook_filter(const struct webhook *w, struct arena *a, struct filter *out, struct err *err)
{
    *out = (struct filter){0};
    int rc = add_conditions(out, "key", &w->filter.keys, a, err);
    if (rc == 0)
        rc = add_conditions(out, "header", &w->filter.headers, a, err);
    return rc ? rc : add_conditions(out, "where", &w->filter.values, a, err);
}
