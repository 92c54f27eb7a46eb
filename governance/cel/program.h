/* The instructions of the register machine. Internal to the module. */
#ifndef CEL_PROGRAM_H
#define CEL_PROGRAM_H

#include "cel/order.h"
#include "cel/syntax.h"

enum { CEL_REGISTERS_MAX = 256 };

enum cel_bank { BANK_REGISTER, BANK_VARIABLE, BANK_CONSTANT, BANKS };

struct cel_operand {
    uint16_t bank, index;
};

/* a and b are the first operands. `out` is a register that is none of the operands. */
enum cel_opcode {
    OP_RETURN, /* a */
    OP_MOVE,   /* out = a */
    OP_JUMP,
    OP_BRANCH, /* goes to `jump` if a is false; fails if it is not a bool */
    OP_AND,    /* out = out && a, or only a if `mode`; goes to `end` if that is false */
    OP_OR,
    OP_NOT,
    OP_EQUAL, /* `mode`: negated */
    OP_IN,
    OP_IN_SORTED, /* b is a result of cel_list_sort */
    OP_INDEX,     /* `mode`: CEL's standard typing */
    OP_TYPE,
    OP_SELECT,
    OP_HAS,
    OP_CALL,
    OP_ORDER,  /* a call of < <= > >=; `mode` has the ORDER bits for which it is true */
    OP_SUM,    /* a call of + or, with `mode`, of - */
    OP_NEW,    /* out = an empty collection of the kind `mode`, with room for `count` items */
    OP_APPEND, /* adds a, or the key a with b, to out; `mode`: the key must be validated */
    OP_BEGIN,  /* starts a loop of the kind `mode` over a, with its result in out */
    OP_NEXT,   /* out = the next item of a, or goes to `jump`; `mode`: two variables */
    OP_COUNT,  /* out = out + 1 */
    OP_IS_ONE, /* out = out == 1 */
};

struct cel_selector {
    struct slice name;
    struct cel_read read;
    bool lenient;
    bool policy;      /* OP_INDEX and OP_IN have a selector only for this */
    bool is_computed; /* the name may come from the record, which an error must not quote */
};

struct cel_candidate {
    uint64_t kinds; /* for each argument, the cel_kind_bit of all kinds that it may have */
    const struct cel_overload *overload;
    const void *prepared;
};

struct cel_call_site {
    struct slice name; /* as written */
    uint32_t n_args, n_candidates;
    bool adapts; /* a binary operator whose literals adapt to the other operand */
    struct cel_candidate candidates[];
};

struct cel_instruction {
    uint8_t opcode, mode;
    uint16_t out;
    uint16_t jump;
    uint16_t end; /* of the construct. An instruction fails by going there with an error in out. */
    struct cel_operand operands[CEL_ARGS_MAX];
    union {
        const struct cel_selector *selector;
        const struct cel_call_site *site;
        uint32_t count, level;
    };
};

struct cel_code {
    const struct cel_instruction *instructions;
    const struct cel_value *constants;
};

static inline uint64_t cel_kind_bit(uint32_t argument, enum cel_kind kind)
{
    _Static_assert(CEL_ERROR < 16 && CEL_ARGS_MAX <= 4, "a signature must fit in 64 bits");
    return UINT64_C(1) << (16 * argument + kind);
}

static inline bool cel_kind_is_number(enum cel_kind kind)
{
    return kind >= CEL_INT && kind <= CEL_DECIMAL;
}

static inline bool cel_kind_is_key(enum cel_kind kind)
{
    return kind == CEL_BOOL || kind == CEL_INT || kind == CEL_UINT || kind == CEL_STRING;
}

static inline bool cel_op_same_text(struct cel_run *run, struct slice a, struct slice b)
{
    return a.n == b.n && cel_charge_bytes(run, a.n) && slice_eq(a, b);
}

/* eval.c */
enum cel_status cel_execute(const struct cel_code *code, const struct cel_value *variables,
                            struct cel_run *run, struct cel_value *out);

/* lists.c. Replaces a long constant list of one kind by a sorted copy in the arena. False: it is
 * another list, or `run` has too few steps left. */
bool cel_list_sort(struct cel_run *run, struct cel_value *list, struct arena *a);
/* `item` has the kind of the list's items. */
bool cel_list_search(struct cel_run *run, const struct cel_value *sorted,
                     const struct cel_value *item);

/* operators.c. Operands may have any kind, and may be errors. */
struct cel_value cel_op_mismatch(const struct cel_value *v, const char *why); /* v, if an error */
struct cel_value cel_op_absent(const struct cel_selector *s);
struct cel_value cel_op_select(struct cel_run *run, const struct cel_value *v,
                               const struct cel_selector *s);
struct cel_value cel_op_has(struct cel_run *run, const struct cel_value *v,
                            const struct cel_selector *s);
struct cel_value cel_op_index(struct cel_run *run, const struct cel_instruction *in,
                              const struct cel_value *v, const struct cel_value *key);
struct cel_value cel_op_in(struct cel_run *run, const struct cel_instruction *in,
                           const struct cel_value *item, const struct cel_value *v);
struct cel_value cel_op_type(const struct cel_value *v);
struct cel_value cel_op_call(struct cel_run *run, const struct cel_instruction *in,
                             const struct cel_value *const banks[BANKS]);
struct cel_value cel_op_new(struct cel_run *run, enum cel_kind kind, size_t capacity);
void cel_op_append(struct cel_run *run, struct cel_value *to, const struct cel_value *a,
                   const struct cel_value *b, bool validate_key);
/* Converts a literal exactly, so that it can be calculated with a number of the other kind. */
bool cel_adapt_literal(struct cel_value *v, enum cel_kind other);

#endif
