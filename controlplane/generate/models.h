/* Writes pydantic models in place of dataclasses, for modules that have `models` set. */
#ifndef GENERATE_MODELS_H
#define GENERATE_MODELS_H

#include "generate/module.h"

struct model_field {
    struct slice name, about; /* as in the schema */
    const char *type;
    const struct json_doc *doc;
    uint32_t standard; /* the node of the schema's default, or JSON_NONE */
    uint32_t constant; /* only in JSON Schema: the node of the value that new instances get, or
                          JSON_NONE */
};

/* Writes the start of a class. `base` is a class of python/aio/_models.py. */
void model_begin(struct module *m, struct bytes *out, struct slice name, const char *base,
                 struct slice about);
/* These append a field to `out`, which holds only the class that model_begin has started. */
void model_json_field(struct module *m, struct bytes *out, struct names *scope,
                      const struct model_field *f, bool is_required);
void model_avro_field(struct module *m, struct bytes *out, struct names *scope,
                      const struct model_field *f, struct slice record);

#endif
