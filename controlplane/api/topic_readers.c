/* GET /v1/topics/{name}/readers: the services that declare to rely on a topic. */
#include "api/internal.h"
#include "base/json_write.h"
#include "catalogue/readers/declared_reads.h"

void api_list_topic_readers(struct api_ctx *x)
{
    const struct view_topic *t = api_topic_or_404(x);
    struct json_writer w;
    if (!t)
        return;
    struct declared_reads readers = declared_reads_of(x->view, t->name, x->arena);
    const struct reader_access *access =
        reader_access_new(x->view, readers.n > 0 ? x->view->access : NULL, x->arena);
    struct schema *schema = NULL;
    if (readers.n > 0 && t->contract && !view_topic_schema(t, &schema))
        schema = NULL;
    const struct field_change *field = declared_reads_look_up(readers, schema, x->arena);
    api_begin_list(x, &w);
    for (const struct declared_read *d = readers.item; d < readers.item + readers.n; d++) {
        json_begin_object(&w);
        json_member_string(&w, "service", d->service->name);
        json_member_string(&w, "team", d->service->team);
        json_member_text(&w, "contact", declared_read_contact(x->view, d->service));
        json_member_bool(&w, "active", declared_read_is_active(access, d, x->arena));
        json_name(&w, "fields");
        json_begin_array(&w);
        for (size_t k = 0; k < d->read->fields.n; k++, field++) {
            json_begin_object(&w);
            json_member_string(&w, "pointer", field->pointer);
            json_member_bool(&w, "exists", field->exists);
            json_end_object(&w);
        }
        json_end_array(&w);
        json_end_object(&w);
    }
    api_end_list(&w);
}
