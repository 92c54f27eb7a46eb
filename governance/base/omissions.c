#include "base/omissions.h"

#include "base/json_read.h"
#include "base/mem.h"

struct omission {
    enum omission_kind kind;
    char *code, *subject; /* owned */
    size_t count;
};

static const char *const omission_kinds[OMISSION_KINDS] = {"exact", "at-least", "unexamined"};

void omissions_add(struct omissions *o, enum omission_kind kind, const char *code,
                   struct slice subject, size_t count)
{
    if (count == 0)
        return;
    struct slice kept = subject.n && o->n < OMISSIONS_SUBJECTS_MAX ? subject : SLICE_LIT("");
    for (size_t i = 0; i < o->n; i++) {
        struct omission *e = &o->item[i];
        if (e->kind == kind && strcmp(e->code, code) == 0 &&
            (slice_eq_str(subject, e->subject) || slice_eq_str(kept, e->subject))) {
            e->count += count;
            return;
        }
    }
    MEM_ROOM(o->item, o->n, o->cap, 4);
    o->item[o->n++] =
        (struct omission){kind, mem_strdup(code), mem_strndup((const char *)kept.p, kept.n), count};
}

void omissions_append(struct omissions *o, const struct omissions *more)
{
    for (size_t i = 0; i < more->n; i++) {
        const struct omission *e = &more->item[i];
        omissions_add(o, e->kind, e->code, slice_str(e->subject), e->count);
    }
}

void omissions_write(const struct omissions *o, struct json_writer *w)
{
    if (o->n == 0)
        return;
    json_name(w, "omitted");
    json_begin_array(w);
    for (size_t i = 0; i < o->n; i++) {
        json_begin_object(w);
        json_member_cstr(w, "list", o->item[i].code);
        json_member_text(w, "subject", slice_str(o->item[i].subject));
        json_member_int(w, "count", (int64_t)o->item[i].count);
        json_member_cstr(w, "kind", omission_kinds[o->item[i].kind]);
        json_end_object(w);
    }
    json_end_array(w);
}

void omissions_read(struct omissions *o, const struct json_doc *doc, uint32_t object)
{
    struct arena a;
    arena_init(&a, 0);
    JSON_EACH (item, doc, json_find(doc, object, "omitted")) {
        enum omission_kind kind = OMITTED_AT_LEAST;
        int64_t count;
        for (enum omission_kind k = 0; k < OMISSION_KINDS; k++)
            if (strcmp(json_get_cstr(doc, item, "kind", &a), omission_kinds[k]) == 0)
                kind = k;
        if (json_int64(doc, json_find(doc, item, "count"), &count) && count > 0)
            omissions_add(o, kind, json_get_cstr(doc, item, "list", &a),
                          slice_str(json_get_cstr(doc, item, "subject", &a)), (size_t)count);
    }
    arena_free(&a);
}

void omissions_describe(const struct omissions *o, struct bytes *out)
{
    for (size_t i = 0; i < o->n; i++) {
        const struct omission *e = &o->item[i];
        bytes_printf(
            out, "writ: %s%s%s: %s%zu more %s not %s\n", e->code, *e->subject ? " of " : "",
            e->subject, e->kind == OMITTED_AT_LEAST ? "at least " : "", e->count,
            e->count == 1 ? "is" : "are", e->kind == OMITTED_UNEXAMINED ? "examined" : "shown");
    }
}

void omissions_free(struct omissions *o)
{
    for (size_t i = 0; i < o->n; i++) {
        mem_free(o->item[i].code);
        mem_free(o->item[i].subject);
    }
    mem_free(o->item);
    *o = (struct omissions){0};
}
