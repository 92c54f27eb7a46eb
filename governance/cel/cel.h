/* Compiles and evaluates expressions of the Common Expression Language
 * (docs/internals/validation.md). A program is immutable, so threads may share it. */
#ifndef CEL_CEL_H
#define CEL_CEL_H

#include "cel/function.h"

enum {
    CEL_SOURCE_BYTES_MAX = 16384,
    CEL_VARIABLES_MAX = 32,
    CEL_WARNINGS_MAX = 8,
    CEL_MESSAGE_SIZE = 256,
    /* The budgets of a record. No release may lower them, or raise a price. */
    CEL_STEPS_BASE = 10000,
    CEL_STEPS_PER_BYTE = 32,
    CEL_STEPS_MAX = 5000000,
    CEL_MEMORY_BYTES_MAX = 16 << 20,
};

struct cel_variable {
    const char *name; /* may contain dots */
    const struct cel_type *type;
    /* Not NULL: the value, known at compile time. What it points to must outlive the program. Its
     * class is called during compilation, with the environment's `host` in the run. */
    const struct cel_value *constant;
};

/* Types and rows of overloads must outlive the program. The rest is read only by cel_compile. */
struct cel_env {
    const struct cel_variable *variables;
    size_t n_variables;
    struct cel_overloads functions; /* in addition to the library */
    const struct cel_type *result;  /* the expression must have this type or dyn; NULL: any */
    /* CEL's own typing: a literal never adapts to the number beside it, == needs operands of one
     * type, a message cannot be indexed, and has() is true for a map's entry that is null. */
    bool standard;
    /* has() of a field that the type lacks is false, and what it guards is not checked. Fields are
     * found by cel_type_visible_field, and a hidden one is an error. */
    bool policy;
    bool unchecked; /* unknown names and wrong types are errors of the evaluation instead */
    /* May be NULL. Gives the constant for an undeclared name, such as pkg.Enum.VALUE. */
    bool (*resolve)(void *host, struct slice name, struct cel_value *out);
    void *host;
    uint32_t pathless; /* bit i: the fields of variable i do not count for `first_path` */
    /* May be NULL. Adds up the effort of compiling patterns, also if the expression is invalid. */
    size_t *shared_effort;
    /* Patterns are known to be valid, and are compiled at first use. Threads must not share such a
     * program. */
    bool defers_patterns;
    /* The data may violate its types, so a call can reach the overloads for other kinds too, as in
     * int(a) for an int that was written as a string. */
    bool expects_invalid;
};

enum cel_problem_kind {
    CEL_PROBLEM_SYNTAX,
    CEL_PROBLEM_TYPE,        /* also an unknown variable or field, or an invalid constant */
    CEL_PROBLEM_UNSUPPORTED, /* an unknown function, or a part of CEL that is left out */
    CEL_PROBLEM_LIMIT,
    CEL_PROBLEM_HIDDEN,   /* a Policy names a field that readers may see, but it cannot */
    CEL_WARNING_OPTIONAL, /* an optional field is read without has() */
    CEL_WARNING_COSTLY,   /* nested iteration */
    CEL_WARNING_SYMBOL,   /* an enum is compared with a string that is not one of its symbols */
    CEL_WARNING_FIELD,    /* a Policy tests a field that the type lacks, and it has a similar one */
    CEL_WARNING_DOUBLE,   /* a decimal or a dyn is tested for the type double */
};
enum { CEL_PROBLEM_KINDS = CEL_WARNING_DOUBLE + 1 };

struct cel_problem {
    enum cel_problem_kind kind;
    uint32_t offset;                /* in bytes */
    uint32_t line, column;          /* from 1, in code points */
    char message[CEL_MESSAGE_SIZE]; /* includes any suggestion, but not the position */
};

struct cel_read {
    const struct cel_type *message;
    const struct cel_field *field;
};

/* What the compiler found. It belongs to the program. */
struct cel_info {
    const struct cel_type *type;
    const struct cel_value *constant; /* the result, if it does not depend on a variable */
    uint32_t variables;               /* bit i: the expression names variable i */
    uint32_t null_tested; /* bit i: it compares variable i itself with null; 0 if `standard` */
    /* The first field that it reads: value.a.b gives the index of `value`, and {"a", "b"}. If it
     * reads none, the first variable and no names. -1: it reads no variable. */
    int first_variable;
    const struct slice *first_path;
    size_t n_first_path;
    /* The fields that it selects or tests, each once. This is a hint: a class can be asked for
     * others, through dyn or when whole messages are compared. */
    const struct cel_read *reads;
    size_t n_reads;
    /* The types of the messages that it compares as a whole. They may repeat. */
    const struct cel_type *const *compared;
    size_t n_compared;
    bool lacks_field; /* with `policy`: it tests a field that the type lacks */
    const struct cel_problem *warnings;
    size_t n_warnings;
    uint32_t n_omitted[CEL_PROBLEM_KINDS]; /* warnings beyond CEL_WARNINGS_MAX */
    size_t prepared_weight;                /* of its patterns; see cel_preparer */
};

struct cel_program;

/* NULL: see *problem. The source is copied. */
struct cel_program *cel_compile(const struct cel_env *env, struct slice source,
                                struct cel_problem *problem);
void cel_program_free(struct cel_program *p); /* NULL is allowed */
const struct cel_info *cel_program_info(const struct cel_program *p);

/* For showing an expression in one line. The result is in the arena, or is the source itself. */
struct slice cel_without_comments(struct slice source, struct arena *a);

static inline struct cel_run cel_run_for(size_t record_bytes, struct arena *scratch, void *host)
{
    int64_t steps = CEL_STEPS_BASE + CEL_STEPS_PER_BYTE * (int64_t)record_bytes;
    return (struct cel_run){steps < CEL_STEPS_MAX ? steps : CEL_STEPS_MAX, CEL_MEMORY_BYTES_MAX,
                            scratch, host, false};
}

enum cel_status {
    CEL_EVAL_OK,    /* *out may have any kind if the data does not have the declared types */
    CEL_EVAL_ERROR, /* *out is a CEL_ERROR */
    CEL_EVAL_LIMIT, /* likewise; a budget is exhausted */
};

/* variables[i] is the value of the environment's variable i, and may be null or an error. It is
 * read only if the expression names it and it is not a constant. */
enum cel_status cel_eval(const struct cel_program *p, const struct cel_value *variables,
                         struct cel_run *run, struct cel_value *out);

/* `no such field "total"`. Returns `text`. */
const char *cel_error_text(const struct cel_error *e, char text[CEL_MESSAGE_SIZE]);

#endif
