#include "decide/plan_steps.h"

#include "base/json_write.h"
#include "policy/weakness.h"

enum { PLAN_WEAKNESSES_MAX = 100 };

static void put_item(struct bytes *list, enum plan_code code, const char *kind, struct slice name,
                     const char *detail, const char *remedy)
{
    struct json_writer w;
    if (list->n > 0)
        bytes_add_u8(list, ',');
    json_writer_init(&w, list);
    json_begin_object(&w);
    json_member_cstr(&w, "code", plan_code_name(code));
    json_member_cstr(&w, "kind", kind);
    json_member_string(&w, "name", name);
    json_member_cstr(&w, "detail", detail);
    json_member_cstr(&w, "remedy", remedy);
    json_end_object(&w);
}

void plan_notice(struct plan *p, enum plan_code code, const char *kind, struct slice name,
                 const char *detail, const char *remedy)
{
    put_item(&p->notices, code, kind, name, detail, remedy);
}

void plan_tell_weaknesses(struct plan *p, const struct request_document *d)
{
    struct weakness list[WEAKNESSES_MAX];
    struct document_errors errors = {0};
    struct schema *key = NULL;
    struct slice topic = d->document->name;
    (void)document_compile_key(d->document, &key, &errors);
    size_t n = contract_weaknesses(&d->document->topic, d->schema, key, list);
    for (size_t i = 0; i < n; i++) {
        if (list[i].code == WARNING_SCHEMA_WARNING && !list[i].is_key)
            continue; /* the plan has it as an impact */
        if (p->weaknesses_n++ < PLAN_WEAKNESSES_MAX)
            put_item(&p->weaknesses, list[i].code, document_kind_name(DOCUMENT_TOPIC), topic,
                     list[i].detail, list[i].remedy);
        else
            plan_omit(p, OMITTED_EXACTLY, plan_code_name(list[i].code), SLICE_NULL, 1);
    }
    schema_unref(key);
    document_errors_free(&errors);
}

void plan_discard_weaknesses(struct plan *p)
{
    bytes_clear(&p->weaknesses);
}
