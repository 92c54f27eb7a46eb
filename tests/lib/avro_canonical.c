/* Parsing Canonical Form, as defined in the Avro specification. */
#include "avro_canonical.h"

#include "avro/internal.h"
#include "base/json_write.h"
#include "base/map.h"

struct canonical {
    struct json_writer w;
    struct map seen; /* named types already written in full */
};

static void write_type(struct canonical *c, const struct avro_type *t);

static void write_parts(struct canonical *c, const struct avro_type *t)
{
    if (t->kind == AVRO_RECORD) {
        json_name(&c->w, "fields");
        json_begin_array(&c->w);
        for (uint32_t i = 0; i < t->n; i++) {
            json_begin_object(&c->w);
            json_member_string(&c->w, "name", t->field[i].name);
            json_name(&c->w, "type");
            write_type(c, t->part[i]);
            json_end_object(&c->w);
        }
        json_end_array(&c->w);
    } else if (t->kind == AVRO_ENUM) {
        json_name(&c->w, "symbols");
        json_begin_array(&c->w);
        for (uint32_t i = 0; i < t->n; i++)
            json_put_string(&c->w, t->symbol[i]);
        json_end_array(&c->w);
    } else if (t->kind == AVRO_FIXED) {
        json_member_int(&c->w, "size", t->n);
    } else {
        json_name(&c->w, t->kind == AVRO_MAP ? "values" : "items");
        write_type(c, t->part[0]);
    }
}

static void write_type(struct canonical *c, const struct avro_type *t)
{
    if (t->kind <= AVRO_STRING) {
        json_put_cstr(&c->w, avro_kind_names[t->kind]);
    } else if (t->kind == AVRO_UNION) {
        json_begin_array(&c->w);
        for (uint32_t i = 0; i < t->n; i++)
            write_type(c, t->part[i]);
        json_end_array(&c->w);
    } else if (t->name.n > 0 && map_get(&c->seen, t->name) != NULL) {
        json_put_string(&c->w, t->name);
    } else {
        json_begin_object(&c->w);
        if (t->name.n > 0) {
            map_put(&c->seen, t->name, c);
            json_member_string(&c->w, "name", t->name);
        }
        json_member_cstr(&c->w, "type", avro_kind_names[t->kind]);
        write_parts(c, t);
        json_end_object(&c->w);
    }
}

void avro_canonical(const struct avro_schema *s, struct bytes *out)
{
    struct canonical c = {0};
    json_writer_init(&c.w, out);
    write_type(&c, s->root);
    map_free(&c.seen);
}
