/* Turns a checked tree into instructions. A node's result goes to the register `out`, and only
 * higher registers are used to compute it. Variables, locals and constants are used in place. */
#include "cel/compiler.h"

#include "base/mem.h"

struct emitter {
    struct arena *arena;
    bool standard, policy;
    struct cel_instruction *code;
    struct cel_value *constants;
    size_t n_code, code_capacity, n_constants, constants_capacity;
    unsigned locals[CEL_LOOPS_MAX]; /* for each level, the register of the first */
    unsigned highest_register;
};

static struct cel_operand emit_node(struct emitter *e, const struct cel_node *n, unsigned out);

static struct cel_operand in_register(unsigned index)
{
    return (struct cel_operand){BANK_REGISTER, (uint16_t)index};
}

static uint16_t here(const struct emitter *e)
{
    return (uint16_t)e->n_code;
}

/* The pointer is valid until the next instruction is added. */
static struct cel_instruction *emit(struct emitter *e, enum cel_opcode opcode, unsigned out,
                                    struct cel_operand a, unsigned mode)
{
    MEM_ROOM(e->code, e->n_code, e->code_capacity, 16);
    e->code[e->n_code] = (struct cel_instruction){
        .opcode = (uint8_t)opcode, .mode = (uint8_t)mode, .out = (uint16_t)out, .operands = {a}};
    return &e->code[e->n_code++];
}

static void emit_into(struct emitter *e, const struct cel_node *n, unsigned out)
{
    struct cel_operand a = emit_node(e, n, out);
    if (a.bank != BANK_REGISTER || a.index != out)
        emit(e, OP_MOVE, out, a, 0);
}

static void emit_conditional(struct emitter *e, const struct cel_node *n, unsigned out)
{
    emit(e, OP_BRANCH, out, emit_node(e, n->operands[0], out + 1), 0);
    size_t branch = e->n_code - 1;
    emit_into(e, n->operands[1], out);
    size_t jump = e->n_code;
    emit(e, OP_JUMP, out, in_register(out), 0);
    e->code[branch].jump = here(e);
    emit_into(e, n->operands[2], out);
    e->code[jump].jump = here(e);
}

static void emit_collection(struct emitter *e, const struct cel_node *n, unsigned out)
{
    bool map = n->kind == NODE_MAP;
    emit(e, OP_NEW, out, in_register(out), map ? CEL_MAP : CEL_LIST)->count = n->n >> map;
    for (uint32_t i = 0; i < n->n; i += map ? 2 : 1) {
        struct cel_operand a = emit_node(e, n->operands[i], out + 1);
        struct cel_operand b = map ? emit_node(e, n->operands[i + 1], out + 2) : a;
        emit(e, OP_APPEND, out, a, map)->operands[1] = b;
    }
}

static void emit_loop(struct emitter *e, const struct cel_node *n, unsigned out)
{
    enum cel_loop_kind kind = n->loop.kind;
    unsigned locals = out + 2, body = out + 4;
    struct cel_operand range = emit_node(e, n->operands[0], out + 1), first = in_register(locals);
    e->locals[n->index] = locals;
    emit(e, OP_BEGIN, out, range, kind)->level = n->index;
    uint16_t top = here(e);
    emit(e, OP_NEXT, locals, range, n->loop.names[1].n > 0)->level = n->index;
    if (n->loop.tests) {
        enum cel_opcode test = kind == LOOP_ALL ? OP_AND : kind == LOOP_EXISTS ? OP_OR : OP_BRANCH;
        emit(e, test, out, emit_node(e, n->operands[1], body), 0)->jump = top;
    }
    struct cel_operand item =
        n->loop.transforms ? emit_node(e, n->operands[n->n - 1], body) : first;
    if (kind == LOOP_TO_LIST || kind == LOOP_TO_MAP)
        emit(e, OP_APPEND, out, kind == LOOP_TO_MAP ? first : item, 0)->operands[1] = item;
    if (kind == LOOP_EXISTS_ONE)
        emit(e, OP_COUNT, out, first, 0);
    emit(e, OP_JUMP, out, first, 0)->jump = top;
    e->code[top].jump = here(e);
    if (kind == LOOP_EXISTS_ONE)
        emit(e, OP_IS_ONE, out, first, 0);
}

static void emit_operation(struct emitter *e, const struct cel_node *n, unsigned out)
{
    static const enum cel_opcode opcodes[] = {
        [NODE_SELECT] = OP_SELECT, [NODE_HAS] = OP_HAS, [NODE_INDEX] = OP_INDEX,
        [NODE_CALL] = OP_CALL,     [NODE_NOT] = OP_NOT, [NODE_EQUAL] = OP_EQUAL,
        [NODE_UNEQUAL] = OP_EQUAL, [NODE_IN] = OP_IN,   [NODE_TYPE] = OP_TYPE};
    struct cel_operand operands[CEL_ARGS_MAX] = {0};
    for (uint32_t i = 0; i < n->n; i++)
        operands[i] = emit_node(e, n->operands[i], out + 1 + i);
    struct cel_instruction *in = emit(e, opcodes[n->kind], out, operands[0], e->standard);
    memcpy(in->operands, operands, sizeof operands);
    if (in->opcode == OP_EQUAL) {
        in->mode = n->kind == NODE_UNEQUAL;
    } else if (in->opcode == OP_SELECT || in->opcode == OP_HAS || in->opcode == OP_INDEX ||
               in->opcode == OP_IN) {
        struct cel_selector s = {n->name, n->read, n->lenient, e->policy, false};
        in->selector = cel_copy_array(e->arena, &s, 1, sizeof s);
        if (in->opcode == OP_IN && n->operands[1]->sorted)
            in->opcode = OP_IN_SORTED;
    } else if (in->opcode == OP_CALL &&
               (slice_eq_str(n->name, "_+_") || slice_eq_str(n->name, "_-_"))) {
        in->site = n->site;
        in->mode = slice_eq_str(n->name, "_-_");
        in->opcode = OP_SUM;
    } else if (in->opcode == OP_CALL) {
        in->site = n->site;
        in->mode = (uint8_t)((slice_find(n->name, '<') ? ORDER_LESS : 0) |
                             (slice_find(n->name, '=') ? ORDER_EQUAL : 0) |
                             (slice_find(n->name, '>') ? ORDER_GREATER : 0));
        in->opcode = in->mode ? OP_ORDER : OP_CALL;
    }
}

static struct cel_operand emit_node(struct emitter *e, const struct cel_node *n, unsigned out)
{
    size_t start = e->n_code;
    if (out > e->highest_register)
        e->highest_register = out;
    switch (n->kind) {
    case NODE_CONSTANT:
        MEM_ROOM(e->constants, e->n_constants, e->constants_capacity, 8);
        e->constants[e->n_constants] = n->value;
        return (struct cel_operand){BANK_CONSTANT, (uint16_t)e->n_constants++};
    case NODE_VARIABLE:
        return (struct cel_operand){BANK_VARIABLE, (uint16_t)n->index};
    case NODE_LOCAL:
        return in_register(e->locals[n->index / 2] + n->index % 2);
    case NODE_AND:
    case NODE_OR:
        for (uint32_t i = 0; i < n->n; i++)
            emit(e, n->kind == NODE_OR ? OP_OR : OP_AND, out, emit_node(e, n->operands[i], out + 1),
                 i == 0);
        break;
    case NODE_CONDITIONAL:
        emit_conditional(e, n, out);
        break;
    case NODE_LIST:
    case NODE_MAP:
        emit_collection(e, n, out);
        break;
    case NODE_LOOP:
        emit_loop(e, n, out);
        break;
    default:
        emit_operation(e, n, out);
    }
    /* The instructions of the operands already have their ends. */
    for (size_t i = start; i < e->n_code; i++)
        if (e->code[i].end == 0)
            e->code[i].end = here(e);
    return in_register(out);
}

bool cel_emit(const struct cel_compiler *c, const struct cel_node *root, struct arena *a,
              struct cel_code *out)
{
    struct emitter e = {.arena = a, .standard = c->env->standard, .policy = c->env->policy};
    emit(&e, OP_RETURN, 0, emit_node(&e, root, 0), 0);
    out->instructions = cel_copy_array(a, e.code, e.n_code, sizeof *e.code);
    out->constants = cel_copy_array(a, e.constants, e.n_constants, sizeof *e.constants);
    mem_free(e.code);
    mem_free(e.constants);
    return (e.highest_register < CEL_REGISTERS_MAX && e.n_code + e.n_constants <= UINT16_MAX) ||
           cel_report(&c->source, CEL_PROBLEM_LIMIT, root->offset, "the expression is too complex");
}
