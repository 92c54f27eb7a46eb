#include "harness/sim_store.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/mem.h"

#include <stdio.h>

static void object_free(struct sim_object *o)
{
    buf_unref(o->body);
    mem_free(o);
}

void sim_store_free(struct sim_store *s)
{
    for (size_t i = 0; i < s->n; i++)
        object_free(s->object[i]);
    mem_free((void *)s->object);
    *s = (struct sim_store){0};
}

size_t sim_store_seek(const struct sim_store *s, const char *name)
{
    size_t low = 0, high = s->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(s->object[middle]->name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct sim_object *sim_store_find(const struct sim_store *s, const char *name)
{
    size_t at = sim_store_seek(s, name);
    return at < s->n && strcmp(s->object[at]->name, name) == 0 ? s->object[at] : NULL;
}

struct sim_object *sim_store_put(struct sim_store *s, const char *name, struct buf *body)
{
    struct sim_object *o = sim_store_find(s, name);
    if (!o) {
        size_t at = sim_store_seek(s, name), size = strlen(name) + 1;
        o = mem_zalloc(1, sizeof *o + size);
        memcpy(o->name, name, size);
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        MEM_ROOM(s->object, s->n, s->cap, 64);
        memmove((void *)(s->object + at + 1), (void *)(s->object + at),
                (s->n++ - at) * sizeof(struct sim_object *));
        s->object[at] = o;
    }
    buf_ref(body);
    buf_unref(o->body);
    o->body = body;
    o->version = ++s->versions;
    o->is_lost = o->is_damaged = o->has_returned = false;
    return o;
}

static void format_etag(const struct sim_object *o, char out[TIER_ETAG_MAX])
{
    (void)snprintf(out, TIER_ETAG_MAX, "\"%llu\"", (unsigned long long)o->version);
}

static struct sim_object *find_present(const struct sim_store *s, const char *name)
{
    struct sim_object *o = sim_store_find(s, name);
    return o && !o->is_lost ? o : NULL;
}

static void execute_put(struct sim_store *s, struct tier_op *op)
{
    const struct sim_object *old = find_present(s, op->name), *source = find_present(s, op->source);
    char etag[TIER_ETAG_MAX] = "";
    if (old)
        format_etag(old, etag);
    if ((op->condition == TIER_IF_MATCH && strcmp(etag, op->etag) != 0) ||
        (op->condition == TIER_IF_ABSENT && old) || (!op->body && (old || !source))) {
        tier_op_fail_with(op, TIER_DENIED, ERR_CONFLICT, "the condition does not hold");
        return;
    }
    struct sim_object *o = sim_store_put(s, op->name, op->body ? op->body : source->body);
    o->is_damaged = !op->body && source->is_damaged;
    format_etag(o, op->etag);
}

static void execute_get(const struct sim_store *s, struct tier_op *op)
{
    const struct sim_object *o = sim_store_find(s, op->name);
    if (!o || o->is_lost) {
        tier_op_fail(op, TIER_MISSING, "there is no such object");
    } else if (op->is_whole) {
        op->body = buf_from(o->body->data, o->body->n);
        if (op->body->n > 0)
            op->body->data[op->body->n - 1] ^= o->is_damaged;
        format_etag(o, op->etag);
    } else if (op->position + op->size_bytes > o->body->n) {
        tier_op_fail(op, TIER_DAMAGED, "the object is too short");
    } else if (op->size_bytes > 0) {
        op->body = buf_from(o->body->data + op->position, op->size_bytes);
        op->body->data[op->size_bytes - 1] ^= o->is_damaged;
        if (op->size_bytes > 1) /* a footer survives one damaged byte */
            op->body->data[0] ^= o->is_damaged;
    } else {
        op->object_bytes = o->body->n;
    }
}

static void execute_delete(struct sim_store *s, const char *name)
{
    size_t at = sim_store_seek(s, name);
    if (!sim_store_find(s, name))
        return;
    object_free(s->object[at]);
    memmove((void *)(s->object + at), (void *)(s->object + at + 1),
            (--s->n - at) * sizeof(struct sim_object *));
}

static void execute_list(const struct sim_store *s, struct tier_op *op)
{
    struct bytes names = {0};
    size_t left = op->is_whole ? SIZE_MAX : s->page_names ? s->page_names : TIER_LIST_NAMES;
    size_t at = sim_store_seek(s, strcmp(op->after, op->name) > 0 ? op->after : op->name);
    for (; at < s->n && slice_starts(slice_str(s->object[at]->name), slice_str(op->name)); at++) {
        struct sim_object *o = s->object[at];
        if (o->is_lost || strcmp(o->name, op->after) == 0)
            continue;
        op->has_more = left-- == 0;
        if (op->has_more)
            break;
        bytes_add_str(&names, o->name);
        bytes_add_u8(&names, '\n');
    }
    op->body = buf_from(names.p, names.n);
    bytes_free(&names);
}

void sim_store_execute(struct sim_store *s, struct tier_op *op)
{
    ASSERT(op->status == TIER_OK &&
           (op->body != NULL) == (op->kind == TIER_OP_PUT && !op->source[0]));
    if (op->kind == TIER_OP_PUT && s->drops_puts)
        return;
    if (op->kind == TIER_OP_GET)
        execute_get(s, op);
    else if (op->kind == TIER_OP_PUT)
        execute_put(s, op);
    else if (op->kind == TIER_OP_DELETE)
        execute_delete(s, op->name);
    else
        execute_list(s, op);
}

/* ---- going back in time ---- */

void sim_store_snapshot(const struct sim_store *s, struct sim_store *out)
{
    sim_store_free(out);
    for (size_t i = 0; i < s->n; i++) {
        const struct sim_object *o = s->object[i];
        if (o->is_lost)
            continue;
        struct sim_object *copy = sim_store_put(out, o->name, o->body);
        copy->is_damaged = o->is_damaged;
        copy->is_needed = o->is_needed;
    }
}

static bool has_prefix(const struct sim_store *s, size_t at, const char *prefix)
{
    return at < s->n && slice_starts(slice_str(s->object[at]->name), slice_str(prefix));
}

void sim_store_go_back(struct sim_store *s, const struct sim_store *snapshot, const char *prefix)
{
    for (size_t at = sim_store_seek(s, prefix); has_prefix(s, at, prefix); at++) {
        struct sim_object *o = s->object[at];
        o->is_lost |= !o->is_foreign && !sim_store_find(snapshot, o->name);
    }
    for (size_t at = sim_store_seek(snapshot, prefix); has_prefix(snapshot, at, prefix); at++) {
        const struct sim_object *then = snapshot->object[at];
        struct sim_object *o = sim_store_find(s, then->name);
        if (o && !o->is_lost && o->body == then->body)
            continue;
        o = sim_store_put(s, then->name, then->body);
        o->is_damaged = then->is_damaged;
        o->has_returned = true;
    }
}
