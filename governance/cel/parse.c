/* Recursive descent over CEL's grammar. A function returns NULL after it reported a problem. */
#include "cel/syntax.h"

#define ROWS(table) (sizeof(table) / sizeof *(table))

struct parser {
    const struct cel_source *source;
    struct cel_token token;
    unsigned nesting;
};

static struct cel_node *parse_expression(struct parser *p);

static void advance(struct parser *p)
{
    p->token = cel_lex(p->source, p->token.offset + (uint32_t)p->token.text.n);
}

static bool at_symbol(const struct parser *p, const char *symbol)
{
    return p->token.kind == TOKEN_SYMBOL && slice_eq_str(p->token.text, symbol);
}

static bool take_symbol(struct parser *p, const char *symbol)
{
    if (!at_symbol(p, symbol))
        return false;
    advance(p);
    return true;
}

static struct cel_node *reject(struct parser *p, enum cel_problem_kind kind, uint32_t offset,
                               const char *why)
{
    cel_report(p->source, kind, offset, "%s", why);
    return NULL;
}

static struct cel_node *expected(struct parser *p, const char *what)
{
    const struct cel_token *t = &p->token;
    const char *hint = slice_eq_nocase(t->text, SLICE_LIT("and"))  ? "; did you mean \"&&\"?"
                       : slice_eq_nocase(t->text, SLICE_LIT("or")) ? "; did you mean \"||\"?"
                                                                   : "";
    if (t->kind == TOKEN_END || t->kind == TOKEN_LITERAL)
        cel_report(p->source, CEL_PROBLEM_SYNTAX, t->offset, "expected %s, found %s", what,
                   t->kind == TOKEN_END ? "the end of the expression" : "a literal");
    else if (t->kind != TOKEN_INVALID)
        cel_report(p->source, CEL_PROBLEM_SYNTAX, t->offset, "expected %s, found \"%.*s\"%s", what,
                   SLICE_FMT(t->text), hint);
    return NULL;
}

static bool expect_symbol(struct parser *p, const char *symbol)
{
    return take_symbol(p, symbol) ||
           expected(p, arena_printf(p->source->temporary, "\"%s\"", symbol)) != NULL;
}

static bool not_optional(struct parser *p)
{
    return !at_symbol(p, "?") || cel_report(p->source, CEL_PROBLEM_UNSUPPORTED, p->token.offset,
                                            "optional values are not supported; use has()");
}

/* A node at the current token. */
static struct cel_node *new_node(struct parser *p, enum cel_node_kind kind)
{
    struct cel_node *n = arena_alloc(p->source->temporary, sizeof *n);
    *n = (struct cel_node){.kind = kind, .offset = p->token.offset, .name = p->token.text};
    return n;
}

static struct cel_node *add_operand(struct parser *p, struct cel_node *n, struct cel_node *operand)
{
    if (operand == NULL)
        return NULL;
    if (operand->height >= CEL_HEIGHT_MAX)
        return reject(p, CEL_PROBLEM_LIMIT, n->offset, "the expression is nested too deeply");
    if (operand->height >= n->height)
        n->height = operand->height + 1;
    if ((n->n & (n->n - 1)) == 0) {
        struct cel_node **old = n->operands;
        n->operands = arena_zalloc(p->source->temporary, 2 * n->n + 1, sizeof(struct cel_node *));
        for (uint32_t i = 0; i < n->n; i++)
            n->operands[i] = old[i];
    }
    n->operands[n->n++] = operand;
    return n;
}

/* The arguments of a call, or the items of a list or map, from the opening bracket on. */
static struct cel_node *parse_items(struct parser *p, struct cel_node *n, const char *close)
{
    advance(p);
    for (bool more = !at_symbol(p, close); more;) {
        if (!not_optional(p) || !add_operand(p, n, parse_expression(p)))
            return NULL;
        if (n->kind == NODE_MAP &&
            (!expect_symbol(p, ":") || !add_operand(p, n, parse_expression(p))))
            return NULL;
        more = take_symbol(p, ",") && (n->kind == NODE_CALL || !at_symbol(p, close));
    }
    return expect_symbol(p, close) ? n : NULL;
}

static const struct macro {
    const char *name;
    enum cel_loop_kind kind;
    uint32_t names;
    bool tests, transforms;
} macros[] = {
    {"all", LOOP_ALL, 1, true, false},
    {"all", LOOP_ALL, 2, true, false},
    {"exists", LOOP_EXISTS, 1, true, false},
    {"exists", LOOP_EXISTS, 2, true, false},
    {"exists_one", LOOP_EXISTS_ONE, 1, true, false},
    {"exists_one", LOOP_EXISTS_ONE, 2, true, false},
    {"existsOne", LOOP_EXISTS_ONE, 1, true, false},
    {"existsOne", LOOP_EXISTS_ONE, 2, true, false},
    {"filter", LOOP_TO_LIST, 1, true, false},
    {"map", LOOP_TO_LIST, 1, false, true},
    {"map", LOOP_TO_LIST, 1, true, true},
    {"transformList", LOOP_TO_LIST, 2, false, true},
    {"transformList", LOOP_TO_LIST, 2, true, true},
    {"transformMap", LOOP_TO_MAP, 2, false, true},
    {"transformMap", LOOP_TO_MAP, 2, true, true},
};

static struct cel_node *expand_loop(struct parser *p, struct cel_node *n, const struct macro *m)
{
    n->kind = NODE_LOOP;
    n->loop = (struct cel_loop){.kind = m->kind, .tests = m->tests, .transforms = m->transforms};
    for (uint32_t i = 0; i < m->names; i++) {
        const struct cel_node *name = n->operands[1 + i];
        if (name->kind != NODE_NAME || name->absolute || slice_eq(name->name, n->loop.names[0]))
            return reject(p, CEL_PROBLEM_SYNTAX, name->offset, "expected a new variable's name");
        n->loop.names[i] = name->name;
    }
    n->operands[m->names] = n->operands[0];
    n->operands += m->names;
    n->n -= m->names;
    return n;
}

static struct cel_node *expand_member_macro(struct parser *p, struct cel_node *n)
{
    const struct macro *named = NULL;
    for (const struct macro *m = macros; m < macros + ROWS(macros); m++) {
        if (!slice_eq_str(n->name, m->name))
            continue;
        if (n->n == 1 + m->names + m->tests + m->transforms)
            return expand_loop(p, n, m);
        named = named ? named : m;
    }
    if (named == NULL)
        return n;
    cel_report(p->source, CEL_PROBLEM_SYNTAX, n->offset, "expected %s(%s, EXPRESSION)", named->name,
               named->names == 1 ? "NAME" : "NAME, NAME");
    return NULL;
}

static struct cel_node *parse_call(struct parser *p, struct cel_node *n)
{
    n->kind = NODE_CALL;
    n->member = n->n > 0;
    if (!parse_items(p, n, ")"))
        return NULL;
    if (n->member)
        return expand_member_macro(p, n);
    if (slice_eq_str(n->name, "has")) {
        if (n->n != 1 || n->operands[0]->kind != NODE_SELECT)
            return reject(p, CEL_PROBLEM_SYNTAX, n->offset,
                          "has() takes a field, as in has(a.b); for a key, write \"b\" in a");
        n->operands[0]->kind = NODE_HAS;
        return n->operands[0];
    }
    if (n->n == 1 && slice_eq_str(n->name, "type"))
        n->kind = NODE_TYPE;
    if (n->n == 1 && slice_eq_str(n->name, "dyn"))
        n->kind = NODE_DYN;
    return n;
}

static struct cel_node *parse_name(struct parser *p)
{
    static const char *const reserved[] = {
        "as",  "break", "const",   "continue",  "else",   "for", "function", "if",   "import",
        "let", "loop",  "package", "namespace", "return", "var", "void",     "while"};
    bool absolute = take_symbol(p, ".");
    if (p->token.kind != TOKEN_NAME)
        return expected(p, absolute ? "a name" : "a value");
    struct cel_node *n = new_node(p, NODE_NAME);
    n->absolute = absolute;
    for (size_t i = 0; i < ROWS(reserved); i++)
        if (slice_eq_str(n->name, reserved[i]))
            return reject(p, CEL_PROBLEM_SYNTAX, n->offset,
                          arena_printf(p->source->temporary, "\"%s\" is reserved", reserved[i]));
    advance(p);
    return at_symbol(p, "(") ? parse_call(p, n) : n;
}

static bool at_negative_number(const struct parser *p)
{
    if (!at_symbol(p, "-"))
        return false;
    struct cel_token t = cel_lex(p->source, p->token.offset + 1);
    return t.kind == TOKEN_LITERAL && (t.value.kind == CEL_INT || t.value.kind == CEL_DOUBLE);
}

static struct cel_node *parse_literal(struct parser *p)
{
    struct cel_node *n = new_node(p, NODE_CONSTANT);
    bool negative = take_symbol(p, "-");
    struct cel_value v = p->token.value;
    if (v.kind == CEL_INT) {
        if (v.u > (uint64_t)INT64_MAX + negative)
            return reject(p, CEL_PROBLEM_SYNTAX, n->offset, "the integer is out of range");
        v.u = negative ? 0 - v.u : v.u;
    } else if (v.kind == CEL_DOUBLE) {
        struct cel_decimal *exact = arena_alloc(p->source->kept, sizeof *exact);
        v.d = negative ? -v.d : v.d;
        if (cel_decimal_parse(p->token.text, exact)) {
            exact->negative = negative && (exact->low | exact->high) != 0;
            v.exact = exact;
        }
    }
    n->value = v;
    advance(p);
    return n;
}

static struct cel_node *parse_primary(struct parser *p)
{
    if (p->token.kind == TOKEN_LITERAL || at_negative_number(p))
        return parse_literal(p);
    if (at_symbol(p, "["))
        return parse_items(p, new_node(p, NODE_LIST), "]");
    if (at_symbol(p, "{"))
        return parse_items(p, new_node(p, NODE_MAP), "}");
    if (!take_symbol(p, "("))
        return parse_name(p);
    struct cel_node *n = parse_expression(p);
    return n && expect_symbol(p, ")") ? n : NULL;
}

static struct cel_node *parse_selection(struct parser *p, struct cel_node *operand)
{
    bool quoted = p->token.kind == TOKEN_QUOTED_NAME;
    if (!quoted && p->token.kind != TOKEN_NAME)
        return not_optional(p) ? expected(p, "the name of a field") : NULL;
    struct cel_node *n = add_operand(p, new_node(p, NODE_SELECT), operand);
    if (n == NULL)
        return NULL;
    if (quoted)
        n->name = slice_of(n->name.p + 1, n->name.n - 2);
    advance(p);
    return !quoted && at_symbol(p, "(") ? parse_call(p, n) : n;
}

static struct cel_node *parse_index(struct parser *p, struct cel_node *operand)
{
    struct cel_node *n = new_node(p, NODE_INDEX);
    advance(p);
    bool ok = add_operand(p, n, operand) && not_optional(p) &&
              add_operand(p, n, parse_expression(p)) && expect_symbol(p, "]");
    return ok ? n : NULL;
}

static struct cel_node *parse_member(struct parser *p)
{
    struct cel_node *n = parse_primary(p);
    while (n && (at_symbol(p, ".") || at_symbol(p, "[")))
        n = take_symbol(p, ".") ? parse_selection(p, n) : parse_index(p, n);
    if (n && at_symbol(p, "{") && (n->kind == NODE_NAME || n->kind == NODE_SELECT))
        return reject(p, CEL_PROBLEM_UNSUPPORTED, p->token.offset,
                      "constructing a message is not supported");
    return n;
}

static struct cel_node *parse_unary(struct parser *p)
{
    bool minus = at_symbol(p, "-") && !at_negative_number(p), odd = false;
    if (!minus && !at_symbol(p, "!"))
        return parse_member(p);
    struct cel_node *n = new_node(p, minus ? NODE_CALL : NODE_NOT);
    if (minus)
        n->name = SLICE_LIT("-_");
    while (take_symbol(p, minus ? "-" : "!"))
        odd = !odd;
    return odd ? add_operand(p, n, parse_member(p)) : parse_member(p);
}

static const struct infix {
    const char *symbol;
    int precedence;
    enum cel_node_kind kind;
    const char *function;
} infixes[] = {
    {"||", 1, NODE_OR, NULL},      {"&&", 2, NODE_AND, NULL},  {"==", 3, NODE_EQUAL, NULL},
    {"!=", 3, NODE_UNEQUAL, NULL}, {"in", 3, NODE_IN, NULL},   {"<", 3, NODE_CALL, "_<_"},
    {"<=", 3, NODE_CALL, "_<=_"},  {">", 3, NODE_CALL, "_>_"}, {">=", 3, NODE_CALL, "_>=_"},
    {"+", 4, NODE_CALL, "_+_"},    {"-", 4, NODE_CALL, "_-_"}, {"*", 5, NODE_CALL, "_*_"},
    {"/", 5, NODE_CALL, "_/_"},    {"%", 5, NODE_CALL, "_%_"},
};

static const struct infix *infix_above(const struct parser *p, int precedence)
{
    for (size_t i = 0; i < ROWS(infixes); i++)
        if (infixes[i].precedence > precedence && at_symbol(p, infixes[i].symbol))
            return &infixes[i];
    return NULL;
}

static struct cel_node *parse_binary(struct parser *p, int precedence)
{
    struct cel_node *n = parse_unary(p);
    for (const struct infix *op; n && (op = infix_above(p, precedence));) {
        bool continues = n->kind == op->kind && (op->kind == NODE_AND || op->kind == NODE_OR);
        if (!continues && !(n = add_operand(p, new_node(p, op->kind), n)))
            return NULL;
        if (op->function)
            n->name = slice_str(op->function);
        advance(p);
        n = add_operand(p, n, parse_binary(p, op->precedence));
    }
    return n;
}

static struct cel_node *parse_expression(struct parser *p)
{
    if (p->nesting++ > CEL_NESTING_MAX)
        return reject(p, CEL_PROBLEM_LIMIT, p->token.offset, "the expression is nested too deeply");
    struct cel_node *n = parse_binary(p, 0);
    if (n && at_symbol(p, "?")) {
        n = add_operand(p, new_node(p, NODE_CONDITIONAL), n);
        if (!n || !take_symbol(p, "?") || !add_operand(p, n, parse_binary(p, 0)) ||
            !expect_symbol(p, ":") || !add_operand(p, n, parse_expression(p)))
            return NULL;
    }
    p->nesting--;
    return n;
}

struct cel_node *cel_parse(const struct cel_source *s)
{
    struct parser p = {.source = s, .token = cel_lex(s, 0)};
    struct cel_node *n = parse_expression(&p);
    return n && p.token.kind != TOKEN_END ? expected(&p, "an operator") : n;
}
