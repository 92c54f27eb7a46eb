/* Implements schema/cursor.h for the formats that a JSON Schema describes. Members are found by
 * name, so the writer's schema is not needed. */
#ifndef JSON_CURSOR_H
#define JSON_CURSOR_H

#include "cel/lazy.h"
#include "json/program.h"

enum { JSON_LABEL_BYTES_MAX = 16 };

struct json_shape_field {
    const struct json_shape *shape;
    struct slice fallback; /* the JSON of its default; empty: none */
    /* The name with its quotes and the colon, unless that is too long or needs an escape. */
    uint8_t label[JSON_LABEL_BYTES_MAX];
    uint32_t label_bytes; /* 0: there is none */
};

/* What the schema says about the values in one place. A value that differs from its type is read as
 * if there were no schema. */
struct json_shape {
    struct cel_class message; /* its type is NULL if objects are maps */
    struct cel_lazy_class list, map;
    const struct cel_type *type;
    enum json_text_form { FORM_STRING, FORM_DATE_TIME, FORM_DATE, FORM_BASE64, FORM_DECIMAL } text;
    enum cel_kind number; /* CEL_INT, CEL_DECIMAL or CEL_DOUBLE; CEL_DYN: as it is written */
    bool standard;
    const struct json_shape *element, *other; /* of arrays; of members that are not fields */
    const struct json_shape_field *field;     /* parallel to the type's */
    const uint32_t *table;                    /* field numbers from 1, by json_name_hash */
    uint32_t mask;
};

/* The shape of the root, in the arena. It borrows the program. */
const struct json_shape *json_shape_new(const struct json_program *program, bool standard,
                                        struct arena *a);

/* Advances *at to the offset of the next element of an array or, with `name`, the next member's
 * value. *at and *left start as 0. False: the end. */
typedef bool json_syntax_next(struct cel_run *run, struct slice data, uint32_t *at, uint32_t *left,
                              struct slice *name);

/* An encoding of JSON's data model. `data` starts with a valid value, and may continue after it. */
struct json_syntax {
    void (*value)(struct cel_run *run, const struct json_shape *shape, struct slice data,
                  struct cel_value *out);
    json_syntax_next *next;
    /* json_shape_scan, with `next` inlined. */
    void (*scan)(struct cel_run *run, const struct json_shape *shape, struct cel_lazy_message *m,
                 const uint32_t *wanted);
};

extern const struct json_syntax json_text_syntax;

/* For implementations of json_syntax.value. */
void json_shape_string(struct cel_run *run, const struct json_shape *shape, struct slice text,
                       struct cel_value *out);
void json_shape_integer(const struct json_shape *shape, uint64_t magnitude, bool negative,
                        struct cel_value *out);
struct cel_value json_shape_number(struct cel_run *run, const struct json_shape *shape,
                                   struct slice text);
void json_shape_container(struct cel_run *run, const struct json_shape *shape, bool is_object,
                          const struct json_syntax *syntax, struct slice data,
                          struct cel_value *out);

/* The text of a message that is read from JSON. SLICE_NULL: it is another value, or the budget is
 * exhausted. */
struct slice json_message_text(struct cel_run *run, const struct cel_value *v);

/* The field's number from 1, or 0. */
uint32_t json_shape_lookup(struct cel_run *run, const struct json_shape *shape, struct slice name);

#define JSON_SCAN_ENDED UINT32_MAX

static inline bool json_same_name(struct slice a, struct slice b)
{
    if (a.n != b.n || a.n == 0 || a.n > 8)
        return slice_eq(a, b);
    if (a.n < 4)
        return a.p[0] == b.p[0] && a.p[a.n / 2] == b.p[a.n / 2] && a.p[a.n - 1] == b.p[a.n - 1];
    return memcmp(a.p, b.p, 4) == 0 && memcmp(a.p + a.n - 4, b.p + a.n - 4, 4) == 0;
}

enum json_scan_step { JSON_SCAN_END, JSON_SCAN_NAME, JSON_SCAN_EXPECTED };

/* Like json_syntax_next for a member. It need not set *name if it recognizes the expected field,
 * which may be NULL. */
typedef enum json_scan_step json_scan_next(struct cel_run *run, struct slice data, uint32_t *at,
                                           uint32_t *left, struct slice *name,
                                           const struct json_shape_field *expected);

/* Continues to note the offsets of members in the index, by field number, until *wanted is set.
 * Entry 0 has the last number, because members mostly come in the schema's order. */
static inline __attribute__((always_inline)) void
json_shape_scan(struct cel_run *run, const struct json_shape *shape, struct cel_lazy_message *m,
                const uint32_t *wanted, json_scan_next *next)
{
    const struct cel_type *type = shape->message.type;
    uint32_t *offset = m->index, number = offset[0], at = m->at, left = m->count;
    struct slice data = m->from.data, name = SLICE_NULL;
    while (*wanted == 0) {
        bool expects = number < type->n_fields;
        enum json_scan_step step =
            next(run, data, &at, &left, &name, expects ? &shape->field[number] : NULL);
        if (step == JSON_SCAN_END)
            break;
        if (step == JSON_SCAN_EXPECTED ||
            (expects && json_same_name(type->fields[number].name, name)))
            number++;
        else
            number = json_shape_lookup(run, shape, name);
        offset[number] = at;
    }
    offset[0] = number;
    m->at = *wanted ? at : JSON_SCAN_ENDED;
    m->count = left;
}

/* For cursor_types.c. `message` may be NULL. */
void json_shape_set_classes(struct json_shape *shape, const struct cel_type *message);

#endif
