/* The state of a compilation. Internal to the module. */
#ifndef PROTOVALIDATE_COMPILER_H
#define PROTOVALIDATE_COMPILER_H

#include "protovalidate/constants.h"
#include "protovalidate/options.h"
#include "protovalidate/validator.h"

struct pv_compiler {
    struct protovalidate *v;
    const struct protovalidate_reporter *reporter;
    const struct proto_types *types;
    struct pv_options options;
    struct pv_constants constants;
    struct map read;              /* encoded options -> their constant */
    struct map shared;            /* a field's type and options -> pv_field_rules */
    struct map enums;             /* by full name */
    struct pv_message *last;      /* of the queue */
    struct slice message, member; /* the current place */
    size_t problems, programs, source_bytes, prepared_weight;
};

/* Where expressions are compiled, and where they go. */
struct pv_scope {
    const struct cel_type *type;   /* of `this` */
    const struct cel_value *rules; /* NULL, like `rule`, for a custom rule */
    const struct pv_member *rule;
    struct pv_value *out;
};

/* functions.c */
extern const struct cel_overloads pv_functions;

/* expression.c */
enum pv_problem { PV_INVALID, PV_UNSUPPORTED };
void pv_report(struct pv_compiler *c, enum pv_problem kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* NULL: the option is not set, or a problem was reported. */
const struct cel_value *pv_read_option(struct pv_compiler *c, enum pv_option which,
                                       struct slice options);
/* Is it one of the rules that C implements? `known` ends with a row without a name. */
struct pv_known {
    const char *name;
    enum cel_kind kind;
};
bool pv_is_known(const struct pv_member *member, const struct pv_known *known);
void pv_report_unknown(struct pv_compiler *c, const struct pv_member *member);
void pv_expect_known(struct pv_compiler *c, const struct cel_value *option,
                     const struct pv_known *known);
void pv_add_expression(struct pv_compiler *c, const struct pv_scope *scope, struct slice id,
                       struct slice message, struct slice source);
/* Adds the option's `cel_expression` and `cel`. Returns their number. */
size_t pv_add_expressions(struct pv_compiler *c, const struct pv_scope *scope,
                          const struct cel_value *option);

/* value_rules.c */
const struct pv_field_rules *pv_compile_field(struct pv_compiler *c, const struct cel_field *field);

#endif
