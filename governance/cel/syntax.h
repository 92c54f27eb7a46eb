/* Tokens and the syntax tree. Internal to the module. */
#ifndef CEL_SYNTAX_H
#define CEL_SYNTAX_H

#include "cel/cel.h"

enum {
    CEL_NESTING_MAX = 64, /* of brackets and conditionals: bounds the parser's recursion */
    CEL_HEIGHT_MAX = 200, /* of the tree: bounds the recursion of the other passes */
    CEL_LOOPS_MAX = 16,   /* within one another */
};

struct cel_source {
    struct slice text;
    struct arena *kept;      /* lives as long as the program */
    struct arena *temporary; /* lives until the compilation ends */
    struct cel_problem *problem;
};

/* Fills s->problem and returns false. */
bool cel_report(const struct cel_source *s, enum cel_problem_kind kind, uint32_t offset,
                const char *fmt, ...) __attribute__((format(printf, 4, 5)));

enum cel_token_kind {
    TOKEN_END,
    TOKEN_INVALID, /* already reported */
    TOKEN_SYMBOL,  /* punctuation, or `in` */
    TOKEN_NAME,
    TOKEN_QUOTED_NAME,
    TOKEN_LITERAL,
};

struct cel_token {
    enum cel_token_kind kind;
    uint32_t offset;
    struct slice text;
    struct cel_value value; /* an int has its magnitude in `u`, and may be out of range */
};

/* The first token at or after the offset. */
struct cel_token cel_lex(const struct cel_source *s, uint32_t offset);

enum cel_node_kind {
    NODE_CONSTANT,
    NODE_NAME, /* the checker replaces it */
    NODE_VARIABLE,
    NODE_LOCAL,
    NODE_SELECT,
    NODE_HAS,
    NODE_INDEX,
    NODE_CALL,
    NODE_LIST,
    NODE_MAP, /* keys and values alternate */
    NODE_NOT,
    NODE_AND, /* any number of operands */
    NODE_OR,
    NODE_CONDITIONAL,
    NODE_EQUAL,
    NODE_UNEQUAL,
    NODE_IN,
    NODE_TYPE,
    NODE_DYN,
    NODE_LOOP, /* the range, then the predicate, the transformation or both */
};

enum cel_loop_kind { LOOP_ALL, LOOP_EXISTS, LOOP_EXISTS_ONE, LOOP_TO_LIST, LOOP_TO_MAP };

struct cel_loop {
    enum cel_loop_kind kind;
    struct slice names[2]; /* the second may be empty */
    bool tests, transforms;
};

struct cel_node {
    enum cel_node_kind kind;
    uint32_t offset, height;
    uint32_t n;
    struct cel_node **operands;
    struct slice name;
    struct cel_value value;
    struct cel_loop loop;
    bool member;   /* a call with a receiver */
    bool absolute; /* a name with a leading dot */

    /* Set by the checker. */
    bool lenient; /* a selection or has() for which absent and null are alike */
    bool guards;  /* it is compared with null, also with standard typing */
    bool sorted;  /* a constant list, by cel_list_sort */
    const struct cel_type *type;
    uint32_t index;       /* of a variable; a loop's level; for a local, 2 * level + its position */
    uint32_t uses;        /* bit i: a local of the enclosing loop at level i; CEL_USES_VARIABLE */
    struct cel_read read; /* of a selection, if the message's type is known */
    const struct cel_call_site *site;
};

enum { CEL_USES_VARIABLE = 1 << CEL_LOOPS_MAX };

/* NULL: a problem was reported. */
struct cel_node *cel_parse(const struct cel_source *s);

#endif
