#include "policy/fields.h"

#include "base/mem.h"
#include "policy/errors.h"

#include <stdarg.h>
#include <stdio.h>

void document_errors_copy(struct document_errors *es, const char *code, const char *pointer,
                          const char *detail)
{
    if (es->n == DOCUMENT_ERRORS_MAX) {
        es->omitted++;
        return;
    }
    MEM_ROOM(es->item, es->n, es->cap, 8);
    struct document_error *e = &es->item[es->n++];
    (void)snprintf(e->code, sizeof e->code, "%s", code);
    (void)snprintf(e->pointer, sizeof e->pointer, "%s", pointer);
    (void)snprintf(e->detail, sizeof e->detail, "%s", detail);
}

void document_errors_add(struct document_errors *es, enum plan_code code, const char *pointer,
                         const char *fmt, ...)
{
    char detail[sizeof es->item->detail];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(detail, sizeof detail, fmt, ap);
    va_end(ap);
    document_errors_copy(es, plan_code_name(code), pointer, detail);
}

void document_errors_append(struct document_errors *es, const struct document_errors *more)
{
    for (size_t i = 0; i < more->n; i++)
        document_errors_copy(es, more->item[i].code, more->item[i].pointer, more->item[i].detail);
    es->omitted += more->omitted;
}

void document_error_write_members(const struct document_error *e, struct json_writer *w)
{
    json_name(w, "code");
    json_put_cstr(w, e->code);
    json_name(w, "pointer");
    json_put_cstr(w, e->pointer);
    json_name(w, "detail");
    json_put_cstr(w, e->detail);
    if (plan_code_is_guard(slice_str(e->code)))
        json_member_bool(w, "guard", true);
}

void document_errors_write(const struct document_errors *es, struct json_writer *w)
{
    json_begin_array(w);
    for (size_t i = 0; i < es->n; i++) {
        json_begin_object(w);
        document_error_write_members(&es->item[i], w);
        json_end_object(w);
    }
    json_end_array(w);
}

void document_errors_free(struct document_errors *es)
{
    mem_free(es->item);
    *es = (struct document_errors){0};
}
