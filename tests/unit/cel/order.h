/* A host for the tests and fuzzers of CEL: one order, whose messages are arrays of values. */
#ifndef TESTS_CEL_ORDER_H
#define TESTS_CEL_ORDER_H

#include "cel/cel.h"

/* clang-format off */
#define ORDER_TEXT(s) {(const uint8_t *)(s), sizeof(s) - 1}
#define ORDER_FIELD(name, type, optional) {ORDER_TEXT(name), type, optional, NULL, 0}
/* clang-format on */

enum { ORDER_FIELDS = 11, ORDER_VARIABLES = 5 };

static const struct cel_type order_type;
static const struct cel_type order_strings = {.kind = CEL_LIST, .element = CEL_T(STRING)};
static const struct cel_type order_parts = {.kind = CEL_LIST, .element = &order_type};
static const struct cel_type order_headers = {
    .kind = CEL_MAP, .key = CEL_T(STRING), .element = CEL_T(STRING)};
static const struct cel_field order_fields[ORDER_FIELDS] = {
    ORDER_FIELD("order_id", CEL_T(STRING), false), ORDER_FIELD("count", CEL_T(INT), false),
    ORDER_FIELD("stock", CEL_T(UINT), false),      ORDER_FIELD("weight", CEL_T(DOUBLE), false),
    ORDER_FIELD("total", CEL_T(DECIMAL), false),   ORDER_FIELD("huge", CEL_T(INT), false),
    ORDER_FIELD("at", CEL_T(TIMESTAMP), false),    ORDER_FIELD("tags", &order_strings, false),
    ORDER_FIELD("parts", &order_parts, false),     ORDER_FIELD("note", CEL_T(STRING), true),
    ORDER_FIELD("parent", &order_type, true),
};
static const struct cel_type order_type = {
    .kind = CEL_MESSAGE, .name = "shop.Order", .fields = order_fields, .n_fields = ORDER_FIELDS};

static inline bool order_field(struct cel_run *run, const struct cel_value *self,
                               const struct cel_field *f, struct cel_value *out)
{
    (void)run;
    *out = ((const struct cel_value *)self->object.p)[f - order_fields];
    return out->kind != CEL_NULL;
}

/* It points into itself, so it must not be copied. */
struct order {
    struct cel_value tags[2], fields[ORDER_FIELDS], values[ORDER_VARIABLES];
    struct cel_variable variables[ORDER_VARIABLES];
    struct cel_env env;
};

static inline void order_init(struct order *o, struct slice id)
{
    static const struct cel_class cls = {.type = &order_type, .field = order_field};
    *o = (struct order){0};
    struct cel_value message = {.kind = CEL_MESSAGE, .object = {&cls, o->fields, 0}};
    *o = (struct order){
        .tags = {cel_string(SLICE_LIT("a")), cel_string(SLICE_LIT("b"))},
        .fields = {cel_string(id),
                   cel_int(3),
                   cel_uint(7),
                   cel_double(1.5),
                   {.kind = CEL_DECIMAL, .decimal = {.low = 30, .exponent = -2}},
                   {.kind = CEL_DECIMAL, .decimal = {.high = 1}},
                   {.kind = CEL_TIMESTAMP, .time = {10, 5}},
                   cel_list(o->tags, 2),
                   cel_list(NULL, 0)},
        .values = {message, cel_null(), cel_map(o->tags, 1), message, message},
        .variables = {{"value", &order_type, NULL},
                      {"key", CEL_T(STRING), NULL},
                      {"headers", &order_headers, NULL},
                      {"any", CEL_T(DYN), NULL},
                      {"fixed", &order_type, &o->values[0]}},
        .env = {.variables = o->variables, .n_variables = ORDER_VARIABLES},
    };
}

#endif
