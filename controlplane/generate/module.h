/* One topic's module under way. */
#ifndef GENERATE_MODULE_H
#define GENERATE_MODULE_H

#include "base/json.h"
#include "generate/names.h"

struct module {
    struct arena *arena;
    struct names classes;
    struct bytes text; /* of the classes */
    /* What it imports. */
    bool any, literal, class_var, date, datetime, decimal, field, runtime;
};

/* A type as an annotation has it, of several: "str | None". Zero-initialise. */
enum { CHOICES_MAX = 32 };
struct choices {
    struct slice item[CHOICES_MAX];
    size_t n;
    bool any; /* too many, or one that can be anything */
};
void choices_add(struct choices *c, const char *type);
const char *choices_type(struct choices *c, struct module *m);
/* The same type, or nothing. */
const char *type_or_none(const char *type, struct module *m);

/* The module imports what an annotation names. */
void module_use(struct module *m, const char *type);

/* A class's text. base: the class that it extends, or NULL. */
void class_begin(struct module *m, struct bytes *out, struct slice name, const char *base,
                 struct slice about);
/* standard: what it is when it is not given, in Python; NULL: it must be. */
void class_field(struct module *m, struct bytes *out, struct names *scope, struct slice name,
                 const char *type, const char *standard, struct slice about);

/* python_json.c, python_avro.c: the type of a schema's values; its classes are added. hint: what to
 * call it where it has no name of its own. */
const char *type_of_json(struct module *m, const struct json_doc *schema, struct slice hint);
const char *type_of_avro(struct module *m, const struct json_doc *schema, struct slice hint);

#endif
