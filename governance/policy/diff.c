/* The difference of two documents, field by field. */
#include "policy/parse.h"

#include "base/check.h"
#include "policy/stated.h"

void document_diff(const struct document *old, const struct document *now, struct json_writer *w)
{
    ASSERT(old->kind == now->kind);
    const struct field_table *t = field_table_of(old->kind);
    struct bytes before = {0}, after = {0}, pointer = {0};
    for (size_t i = 0; i < t->n; i++) {
        const struct field *f = &t->field[i];
        if (f->type == FIELD_NOT_BUILT)
            continue;
        field_write_value(f, &old->topic, &before);
        field_write_value(f, &now->topic, &after);
        if (f == contract_field("replicas") && old->topic.replicas == now->topic.replicas &&
            contract_releases_replicas(&now->topic, &old->topic)) {
            bytes_clear(&after);
            bytes_add_str(&after, "null");
        }
        if (slice_eq(bytes_slice(&before), bytes_slice(&after)))
            continue;
        bytes_clear(&pointer);
        bytes_printf(&pointer, "/%s", f->path);
        for (size_t k = 1; k < pointer.n; k++) {
            if (pointer.p[k] == '.')
                pointer.p[k] = '/';
        }
        json_begin_object(w);
        json_name(w, "pointer");
        json_put_string(w, bytes_slice(&pointer));
        json_name(w, "old");
        json_put_raw(w, bytes_slice(&before));
        json_name(w, "new");
        json_put_raw(w, bytes_slice(&after));
        json_end_object(w);
    }
    bytes_free(&before);
    bytes_free(&after);
    bytes_free(&pointer);
}
