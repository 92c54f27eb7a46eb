#include "objectstore/tier/names.h"

#include "base/mem.h"

#include <stdlib.h>

bool object_name_is_valid(struct slice name)
{
    if (name.n == 0 || name.n >= TIER_NAME_MAX || name.p[name.n - 1] == '/')
        return false;
    for (size_t i = 0; i < name.n; i++) {
        uint8_t c = name.p[i];
        bool begins_part = i == 0 || name.p[i - 1] == '/';
        if (!(c >= 'a' && c <= 'z') && !(c >= 'A' && c <= 'Z') && !(c >= '0' && c <= '9') &&
            c != '-' && c != '_' && (begins_part || (c != '.' && c != '/')))
            return false;
    }
    return true;
}

static int compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

void name_list_sort(struct name_list *v)
{
    if (v->n > 0)
        qsort((void *)v->name, v->n, sizeof *v->name, compare);
    for (; v->n > TIER_LIST_NAMES; v->has_more = true)
        mem_free(v->name[--v->n]);
}

void name_list_add(struct name_list *v, struct slice name)
{
    /* After a sort that dropped names, the last that it kept is an upper bound. */
    if (v->has_more && slice_cmp(name, slice_str(v->name[TIER_LIST_NAMES - 1])) > 0)
        return;
    MEM_ROOM(v->name, v->n, v->cap, 16);
    v->name[v->n++] = mem_strndup((const char *)name.p, name.n);
    if (v->n == 2 * TIER_LIST_NAMES)
        name_list_sort(v);
}

void name_list_free(struct name_list *v)
{
    for (size_t i = 0; i < v->n; i++)
        mem_free(v->name[i]);
    mem_free((void *)v->name);
    *v = (struct name_list){0};
}

void name_list_finish(struct name_list *v, struct tier_op *op)
{
    size_t size_bytes = 0;
    name_list_sort(v);
    for (size_t i = 0; i < v->n; i++)
        size_bytes += strlen(v->name[i]) + 1;
    struct buf *body = buf_new(size_bytes);
    for (size_t i = 0; i < v->n; i++) {
        if (i > 0 && strcmp(v->name[i], v->name[i - 1]) == 0) /* a server has repeated it */
            continue;
        size_t n = strlen(v->name[i]);
        memcpy(body->data + body->n, v->name[i], n);
        body->n += n;
        body->data[body->n++] = '\n';
    }
    op->body = body;
    op->has_more = v->has_more;
    name_list_free(v);
}

void listing_add_name(struct tier_op *op, struct slice name)
{
    struct buf *old = op->body;
    if (name.n == 0 || name.n >= TIER_OP_NAME_MAX || slice_find(name, '\n') != NULL ||
        slice_find(name, '\0') != NULL)
        return;
    if (old->cap - old->n <= name.n) {
        op->body = buf_new(2 * old->cap + TIER_OP_NAME_MAX);
        memcpy(op->body->data, old->data, old->n);
        op->body->n = old->n;
        buf_unref(old);
    }
    memcpy(op->body->data + op->body->n, name.p, name.n);
    op->body->n += name.n;
    op->body->data[op->body->n++] = '\n';
}
