/* Runs a program. Each instruction costs one step. The common cases are handled here, and the
 * others in operators.c. */
#include "cel/decimal.h"
#include "cel/program.h"

struct loop_state {
    struct cel_iterator iterator;
    int64_t index;
};

struct machine {
    struct cel_run *run;
    const struct cel_value *banks[BANKS];
    struct loop_state loops[CEL_LOOPS_MAX];
};

static inline const struct cel_value *second(const struct machine *m,
                                             const struct cel_instruction *in)
{
    return &m->banks[in->operands[1].bank][in->operands[1].index];
}

static inline void set_bool(struct cel_value *out, bool b)
{
    out->kind = CEL_BOOL;
    out->b = b;
}

static struct cel_value not_bool(const struct cel_value *v)
{
    return cel_op_mismatch(v, "a condition is not a bool");
}

/* True: the result is decided. An error is kept unless a later operand decides. */
static inline bool run_logic(const struct cel_instruction *in, const struct cel_value *a,
                             struct cel_value *out)
{
    if (a->kind != CEL_BOOL) {
        if (in->mode || out->kind == CEL_BOOL)
            *out = not_bool(a);
        return false;
    }
    bool decided = a->b == (in->opcode == OP_OR);
    if (decided || in->mode)
        set_bool(out, a->b);
    return decided;
}

static inline void run_select(struct cel_run *run, const struct cel_selector *s,
                              const struct cel_value *a, struct cel_value *out)
{
    if (a->kind != CEL_MESSAGE || a->object.cls->type != s->read.message)
        *out = cel_op_select(run, a, s);
    else if (!a->object.cls->field(run, a, s->read.field, out))
        *out = cel_op_absent(s);
}

static inline int order_of_decimals(const struct cel_value *a, const struct cel_value *b)
{
    int64_t x, y;
    int32_t exponent;
    if (cel_decimal_align(&a->decimal, &b->decimal, &x, &y, &exponent))
        return ORDER_OF(x, y);
    int sign = cel_decimal_compare(&a->decimal, &b->decimal);
    return ORDER_OF(sign, 0);
}

static inline void run_equal(const struct machine *m, const struct cel_instruction *in,
                             const struct cel_value *a, struct cel_value *out)
{
    const struct cel_value *b = second(m, in);
    if (a->kind == CEL_INT && b->kind == CEL_INT)
        set_bool(out, a->i == b->i);
    else if (a->kind == CEL_STRING && b->kind == CEL_STRING)
        set_bool(out, cel_op_same_text(m->run, a->s, b->s));
    else if (a->kind == CEL_DECIMAL && b->kind == CEL_DECIMAL)
        set_bool(out, order_of_decimals(a, b) == ORDER_EQUAL);
    else
        *out = cel_equal(m->run, a, b);
    if (in->mode && out->kind == CEL_BOOL)
        out->b = !out->b;
}

static inline void run_order(const struct machine *m, const struct cel_instruction *in,
                             const struct cel_value *a, struct cel_value *out)
{
    const struct cel_value *b = second(m, in);
    int order = 0;
    if (a->kind == CEL_INT && b->kind == CEL_INT)
        order = ORDER_OF(a->i, b->i);
    else if (a->kind == CEL_DOUBLE && b->kind == CEL_DOUBLE)
        order = ORDER_OF(a->d, b->d);
    else if (a->kind == CEL_UINT && b->kind == CEL_UINT)
        order = ORDER_OF(a->u, b->u);
    else if (a->kind == CEL_DECIMAL && b->kind == CEL_DECIMAL)
        order = order_of_decimals(a, b);
    else if (a->kind == CEL_TIMESTAMP && b->kind == CEL_TIMESTAMP)
        order = a->time.seconds == b->time.seconds ? ORDER_OF(a->time.nanos, b->time.nanos)
                                                   : ORDER_OF(a->time.seconds, b->time.seconds);
    if (order != 0)
        set_bool(out, (order & in->mode) != 0);
    else
        *out = cel_op_call(m->run, in, m->banks);
}

static inline void run_sum(const struct machine *m, const struct cel_instruction *in,
                           const struct cel_value *a, struct cel_value *out)
{
    const struct cel_value *b = second(m, in);
    int64_t x, y;
    int32_t exponent;
    if (a->kind == CEL_INT && b->kind == CEL_INT &&
        !(in->mode ? __builtin_sub_overflow(a->i, b->i, &x)
                   : __builtin_add_overflow(a->i, b->i, &x))) {
        out->kind = CEL_INT;
        out->i = x;
    } else if (a->kind == CEL_DECIMAL && b->kind == CEL_DECIMAL &&
               cel_decimal_align(&a->decimal, &b->decimal, &x, &y, &exponent)) {
        x += in->mode ? -y : y;
        (void)cel_charge(m->run, CEL_DECIMAL_STEPS);
        cel_set_decimal(out, (uint64_t)(x < 0 ? -x : x), exponent, x < 0);
    } else {
        *out = cel_op_call(m->run, in, m->banks);
    }
}

static struct cel_value begin_loop(struct machine *m, const struct cel_instruction *in,
                                   const struct cel_value *range)
{
    if (range->kind != CEL_LIST && range->kind != CEL_MAP)
        return cel_op_mismatch(range, "only a list or a map can be iterated");
    m->loops[in->level] = (struct loop_state){0};
    if (in->mode == LOOP_TO_LIST || in->mode == LOOP_TO_MAP)
        return cel_op_new(m->run, in->mode == LOOP_TO_MAP ? CEL_MAP : CEL_LIST,
                          range->object.cls->size(m->run, range));
    return in->mode == LOOP_EXISTS_ONE ? cel_int(0) : cel_bool(in->mode == LOOP_ALL);
}

static inline bool run_next(struct machine *m, const struct cel_instruction *in,
                            const struct cel_value *range, struct cel_value *locals)
{
    struct loop_state *loop = &m->loops[in->level];
    const struct cel_class *cls = range->object.cls;
    if (range->kind == CEL_MAP)
        return cls->next(m->run, range, &loop->iterator, locals, in->mode ? locals + 1 : NULL);
    if (in->mode)
        *locals++ = cel_int(loop->index++);
    return cls->next(m->run, range, &loop->iterator, NULL, locals);
}

/* The instructions that only compute a value. */
static inline void run_operation(const struct machine *m, const struct cel_instruction *in,
                                 const struct cel_value *a, struct cel_value *out)
{
    switch (in->opcode) {
    case OP_NOT:
        *out = a->kind == CEL_BOOL ? cel_bool(!a->b) : not_bool(a);
        break;
    case OP_IN:
        *out = cel_op_in(m->run, in, a, second(m, in));
        break;
    case OP_IN_SORTED:
        *out = a->kind == ((const struct cel_value *)second(m, in)->object.p)->kind
                   ? cel_bool(cel_list_search(m->run, second(m, in), a))
                   : cel_op_in(m->run, in, a, second(m, in));
        break;
    case OP_INDEX:
        *out = cel_op_index(m->run, in, a, second(m, in));
        break;
    case OP_TYPE:
        *out = cel_op_type(a);
        break;
    case OP_HAS:
        *out = cel_op_has(m->run, a, in->selector);
        break;
    case OP_CALL:
        *out = cel_op_call(m->run, in, m->banks);
        break;
    case OP_NEW:
        *out = cel_op_new(m->run, in->mode, in->count);
        break;
    case OP_COUNT:
        out->i++;
        break;
    case OP_IS_ONE:
        set_bool(out, out->i == 1);
        break;
    default:
        *out = *a;
    }
}

enum cel_status cel_execute(const struct cel_code *code, const struct cel_value *variables,
                            struct cel_run *run, struct cel_value *result)
{
    /* Registers and loops are written before they are read, so neither is cleared. */
    struct cel_value registers[CEL_REGISTERS_MAX];
    struct machine m;
    m.run = run;
    m.banks[BANK_REGISTER] = registers;
    m.banks[BANK_VARIABLE] = variables;
    m.banks[BANK_CONSTANT] = code->constants;
    const struct cel_instruction *first = code->instructions, *next = first;
    while (--run->steps >= 0) {
        const struct cel_instruction *in = next++;
        const struct cel_value *a = &m.banks[in->operands[0].bank][in->operands[0].index];
        struct cel_value *out = &registers[in->out];
        switch (in->opcode) {
        case OP_RETURN:
            /* A wide copy of a value that was just written in parts would stall. */
            if (a->kind == CEL_BOOL)
                set_bool(result, a->b);
            else
                *result = *a;
            return a->kind == CEL_ERROR ? CEL_EVAL_ERROR : CEL_EVAL_OK;
        case OP_SELECT:
            run_select(run, in->selector, a, out);
            break;
        case OP_EQUAL:
            run_equal(&m, in, a, out);
            break;
        case OP_ORDER:
            run_order(&m, in, a, out);
            break;
        case OP_SUM:
            run_sum(&m, in, a, out);
            break;
        case OP_AND:
        case OP_OR:
            if (run_logic(in, a, out))
                next = first + in->end;
            break;
        case OP_JUMP:
            next = first + in->jump;
            break;
        case OP_BRANCH:
            if (a->kind != CEL_BOOL) {
                *out = not_bool(a);
                next = first + in->end;
            } else if (!a->b) {
                next = first + in->jump;
            }
            break;
        case OP_BEGIN:
            *out = begin_loop(&m, in, a);
            next = out->kind == CEL_ERROR ? first + in->end : next;
            break;
        case OP_APPEND:
            cel_op_append(run, out, a, second(&m, in), in->mode);
            next = out->kind == CEL_ERROR ? first + in->end : next;
            break;
        case OP_NEXT:
            if (!run_next(&m, in, a, out))
                next = first + in->jump;
            break;
        default:
            run_operation(&m, in, a, out);
        }
    }
    *result = cel_error("the budget of steps or memory is exhausted");
    return CEL_EVAL_LIMIT;
}
