#include "policy/trace/index.h"

#include "base/field_path.h"
#include "policy/masks/subjects.h"
#include "policy/plan_code.h"
#include "schema/field_path.h"

#include <stdio.h>

enum index_source index_item_parse(struct slice item, struct slice *detail)
{
    const struct slice header = SLICE_LIT("header:"), key = SLICE_LIT("key");
    *detail = item;
    if (slice_starts(item, header)) {
        *detail = slice_of(item.p + header.n, item.n - header.n);
        return detail->n ? INDEX_HEADER : INDEX_INVALID;
    }
    if (slice_starts(item, key)) {
        *detail = slice_of(item.p + key.n, item.n - key.n);
        return field_path_is_valid(*detail) ? INDEX_KEY : INDEX_INVALID;
    }
    return item.n && field_path_is_valid(item) ? INDEX_VALUE : INDEX_INVALID;
}

void index_items_check(struct document_errors *errors, const struct contract *c)
{
    for (size_t i = 0; i < c->index.n; i++) {
        char pointer[32];
        struct slice detail;
        (void)snprintf(pointer, sizeof pointer, "/index/%zu", i);
        if (index_item_parse(c->index.item[i], &detail) == INDEX_INVALID)
            document_errors_add(errors, VIOLATION_VALUE_INVALID, pointer, INDEX_ITEM_RULE);
    }
}

uint64_t index_items_unmatched(const struct document *d, const struct schema *value)
{
    const struct contract *c = &d->topic;
    struct document_errors errors = {0};
    const struct subject_items subjects = personal_subjects(&c->personal);
    struct schema *key = NULL;
    uint64_t unmatched = 0;
    for (size_t i = 0; i < c->index.n; i++) {
        struct slice pointer;
        enum index_source source = index_item_parse(c->index.item[i], &pointer);
        if (source == INDEX_KEY && !key && document_compile_key(d, &key, &errors) != 0)
            key = NULL;
        const struct schema *s = source == INDEX_KEY ? key : source == INDEX_VALUE ? value : NULL;
        struct slice text = source == INDEX_KEY ? c->key.schema_text : c->value.schema_text;
        if (s && !schema_path_may_match(s, text, pointer,
                                        subject_items_path_options(&subjects, c->index.item[i])))
            unmatched |= UINT64_C(1) << i;
    }
    schema_unref(key);
    document_errors_free(&errors);
    return unmatched;
}
