#include "mirror/migrate/follow_documents.h"

#include "access/client_quotas.h"
#include "base/mem.h"

#include <inttypes.h>
#include <stdlib.h>

enum { NAME_HINT_BYTES = 36 };

static bool is_name_character(uint8_t c)
{
    return (c >= '0' && c <= '9') || ((c | 32) >= 'a' && (c | 32) <= 'z') || c == '.' || c == '-';
}

/* A name that another document has is passed over, because the link must not change that one. */
static struct slice choose_name(struct rule_changes *c, struct slice key, struct slice hint)
{
    const struct view *v = c->scope->view;
    struct slice link = c->scope->link->name;
    struct slice prefix = link_name_prefix(link, c->arena);
    char readable[NAME_HINT_BYTES + 1] = "";
    for (size_t i = 0; i < hint.n && i < NAME_HINT_BYTES; i++)
        readable[i] = (char)(is_name_character(hint.p[i]) ? hint.p[i] : '_');
    for (uint64_t seed = hash_bytes(link, 0);; seed++) { /* it ends with the view's documents */
        struct slice name = slice_str(arena_printf(
            c->arena, "%.*s%s.%016" PRIx64, SLICE_FMT(prefix), readable, hash_bytes(key, seed)));
        if (!map_get(&c->wanted, name) && (!view_document_by_name(v, c->kind, name) ||
                                           slice_eq(view_link_owner(v, c->kind, name), link)))
            return name;
    }
}

/* The name stands for everything else, and nobody else can change a followed document. */
static bool has_same_rule(const struct document *a, const struct document *b)
{
    bool same = true;
    if (a->kind == DOCUMENT_QUOTA) {
        for (size_t i = 0; i < CLIENT_QUOTAS_LIMITS; i++)
            same &= client_quotas_get(&a->quota, i) == client_quotas_get(&b->quota, i);
        return same;
    }
    same = a->grant.principals.n == b->grant.principals.n;
    for (size_t i = 0; same && i < a->grant.principals.n; i++)
        same = slice_eq(a->grant.principals.item[i], b->grant.principals.item[i]);
    return same;
}

static void add_rule_change(struct rule_changes *c, struct rule_change change)
{
    MEM_ROOM(c->item, c->n, c->cap, 16);
    c->item[c->n++] = change;
}

void rule_changes_want(struct rule_changes *c, const struct document *d, struct slice key,
                       struct slice hint, bool is_carried)
{
    struct slice name = choose_name(c, key, hint);
    const struct view_document *old = view_document_by_name(c->scope->view, c->kind, name);
    map_put(&c->wanted, name, c);
    if (old && (has_same_rule(old->document, d) ||
                view_link_has_handed_over(c->scope->view, c->kind, name)))
        return;
    struct document *named = arena_alloc(c->arena, sizeof *named);
    bool is_grant = c->kind == DOCUMENT_GRANT;
    *named = *d;
    named->name = *(is_grant ? &named->grant.name : &named->quota.name) = name;
    *(is_grant ? &named->grant.description : &named->quota.description) = slice_str(
        arena_printf(c->arena, "Copied by the link %.*s.", SLICE_FMT(c->scope->link->name)));
    add_rule_change(c, (struct rule_change){is_carried ? SLICE_LIT("") : link_grant_topic(named),
                                            name, named, is_carried});
}

static int compare_rule_changes(const void *a, const void *b)
{
    const struct rule_change *x = a, *y = b;
    int by_topic = slice_cmp(y->topic, x->topic);
    return by_topic ? by_topic : slice_cmp(x->name, y->name);
}

void rule_changes_finish(struct rule_changes *c)
{
    for (size_t i = 0; i < c->scope->owned_n; i++) {
        const struct document *d = c->scope->owned[i]->document;
        if (d->kind != c->kind || map_get(&c->wanted, d->name) || !link_scope_follows(c->scope, d))
            continue;
        add_rule_change(c, (struct rule_change){link_grant_topic(d), d->name, NULL, false});
        c->removes_imported |= link_grant_is_imported(d);
    }
    if (c->n > 0)
        qsort(c->item, c->n, sizeof *c->item, compare_rule_changes);
}

static void write_changed_documents(const struct rule_changes *c, size_t n, bool carried,
                                    struct json_writer *w)
{
    struct bytes text = {0};
    json_name(w, carried ? "carry" : "put");
    json_begin_array(w);
    for (size_t i = 0; i < n; i++) {
        if (!c->item[i].document || c->item[i].is_carried != carried)
            continue;
        bytes_clear(&text);
        document_write(c->item[i].document, &text);
        json_put_raw(w, bytes_slice(&text));
    }
    json_end_array(w);
    bytes_free(&text);
}

void rule_changes_write(const struct rule_changes *c, size_t most, struct bytes *out)
{
    struct json_writer w;
    size_t n = c->n < most ? c->n : most;
    while (c->kind == DOCUMENT_GRANT && n < c->n &&
           slice_eq(c->item[n].topic, c->item[n - 1].topic))
        n++;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_int(&w, "revision", (int64_t)link_scope_revision(c->scope, c->kind));
    write_changed_documents(c, n, false, &w);
    write_changed_documents(c, n, true, &w);
    json_name(&w, "delete");
    json_begin_array(&w);
    for (size_t i = 0; i < n; i++)
        if (!c->item[i].document)
            json_put_string(&w, c->item[i].name);
    json_end_array(&w);
    json_end_object(&w);
}

void rule_changes_free(struct rule_changes *c)
{
    map_free(&c->wanted);
    mem_free(c->item);
}
