/* The operations that belong to the language itself, for operands of any kind. */
#include "cel/program.h"

static struct cel_value named_error(const char *why, struct slice name)
{
    return (struct cel_value){.kind = CEL_ERROR, .error = {why, name}};
}

static struct cel_value missing_key(const struct cel_value *container, struct slice name)
{
    const char *why = container->object.cls->no_such_key;
    return named_error(why ? why : "no such key", name);
}

struct cel_value cel_op_mismatch(const struct cel_value *v, const char *why)
{
    return v->kind == CEL_ERROR ? *v : cel_error(why);
}

static const struct cel_field *selected_field(struct cel_run *run, const struct cel_value *v,
                                              const struct cel_selector *s, const char **hidden)
{
    const struct cel_type *t = v->kind == CEL_MESSAGE ? v->object.cls->type : &cel_types[v->kind];
    if (t == s->read.message)
        return s->read.field;
    if (!cel_charge(run, (t->n_fields + (s->policy ? t->n_aliases : 0)) / 4))
        return NULL;
    return s->policy ? cel_type_visible_field(t, s->name, hidden) : cel_type_field(t, s->name);
}

/* An entry of a map, or a member that an open message does not declare. */
static bool find_entry(struct cel_run *run, const struct cel_value *v, struct slice name,
                       struct cel_value *out)
{
    struct cel_value key = cel_string(name);
    bool is_open = v->kind == CEL_MESSAGE &&
                   (v->object.cls->type->open || (run->expects_invalid && v->object.cls->find));
    return (v->kind == CEL_MAP || is_open) && cel_find(run, v, &key, out);
}

static struct cel_value without_fields(const struct cel_value *v, struct slice name)
{
    if (v->kind == CEL_ERROR)
        return *v;
    return named_error(v->kind == CEL_NULL ? "null has no field" : "this type has no field", name);
}

struct cel_value cel_op_absent(const struct cel_selector *s)
{
    return s->lenient ? cel_null() : named_error("no such field", s->name);
}

static struct cel_value hidden_field(const char *why, const struct cel_selector *s)
{
    return named_error(why, s->is_computed ? SLICE_NULL : s->name);
}

/* For m[key] and `key in m`. */
static struct cel_selector computed_selector(const struct cel_instruction *in,
                                             const struct cel_value *key)
{
    return (struct cel_selector){
        .name = key->s, .lenient = true, .policy = in->selector->policy, .is_computed = true};
}

static bool find_selected(struct cel_run *run, const struct cel_value *v,
                          const struct cel_selector *s, struct cel_value *out)
{
    const char *hidden = NULL;
    const struct cel_field *f = selected_field(run, v, s, &hidden);
    if (hidden) {
        *out = hidden_field(hidden, s);
        return true;
    }
    return f ? v->object.cls->field(run, v, f, out) : find_entry(run, v, s->name, out);
}

struct cel_value cel_op_select(struct cel_run *run, const struct cel_value *v,
                               const struct cel_selector *s)
{
    struct cel_value out;
    if (v->kind == CEL_ERROR || (v->kind != CEL_MESSAGE && v->kind != CEL_MAP && !s->lenient))
        return without_fields(v, s->name);
    if (find_selected(run, v, s, &out))
        return out;
    return v->kind == CEL_MAP && !s->lenient ? missing_key(v, s->name) : cel_op_absent(s);
}

struct cel_value cel_op_has(struct cel_run *run, const struct cel_value *v,
                            const struct cel_selector *s)
{
    struct cel_value entry;
    if (v->kind == CEL_ERROR || (v->kind != CEL_MESSAGE && v->kind != CEL_MAP && !s->lenient))
        return without_fields(v, s->name);
    const char *hidden = NULL;
    const struct cel_field *f = selected_field(run, v, s, &hidden);
    if (hidden)
        return hidden_field(hidden, s);
    if (f)
        return cel_bool(cel_has(run, v, f));
    if (v->kind == CEL_MESSAGE && !s->lenient && !v->object.cls->type->open)
        return cel_op_absent(s);
    return cel_bool(find_entry(run, v, s->name, &entry) && (entry.kind != CEL_NULL || !s->lenient));
}

static struct cel_value list_element(struct cel_run *run, const struct cel_value *list,
                                     const struct cel_value *key)
{
    struct cel_value index, out;
    if (key->kind == CEL_INT || key->kind == CEL_UINT)
        index = cel_int(key->i);
    else if (key->kind == CEL_DOUBLE && key->d > -0x1p63 && key->d < 0x1p63 &&
             (double)(int64_t)key->d == key->d)
        index = cel_int((int64_t)key->d);
    else
        return cel_error("the index is not an integer");
    return index.i >= 0 && cel_find(run, list, &index, &out) ? out
                                                             : cel_error("index out of range");
}

static bool names_member(const struct cel_instruction *in, const struct cel_value *v,
                         const struct cel_value *key)
{
    return v->kind == CEL_MESSAGE && key->kind == CEL_STRING &&
           (!in->mode || v->object.cls->type->open);
}

struct cel_value cel_op_index(struct cel_run *run, const struct cel_instruction *in,
                              const struct cel_value *v, const struct cel_value *key)
{
    struct cel_value out;
    if (v->kind != CEL_ERROR && key->kind == CEL_ERROR)
        return *key;
    if (v->kind == CEL_LIST)
        return list_element(run, v, key);
    /* As in cel-go, dyn(message)["field"] works with standard typing too. */
    if (v->kind != CEL_MAP && (v->kind != CEL_MESSAGE || key->kind != CEL_STRING))
        return cel_op_mismatch(v, "only a list or a map can be indexed");
    if (v->kind == CEL_MESSAGE) {
        const struct cel_selector s = computed_selector(in, key);
        if (find_selected(run, v, &s, &out))
            return out;
    } else if (cel_find(run, v, key, &out)) {
        return out;
    }
    /* A computed key may come from the record, which an error must not quote. */
    bool written = key->kind == CEL_STRING && in->operands[1].bank == BANK_CONSTANT;
    return missing_key(v, written ? key->s : SLICE_NULL);
}

struct cel_value cel_op_in(struct cel_run *run, const struct cel_instruction *in,
                           const struct cel_value *item, const struct cel_value *v)
{
    struct cel_value element, result = cel_bool(false);
    if (item->kind == CEL_ERROR)
        return *item;
    if (v->kind == CEL_MAP)
        return cel_bool(cel_find(run, v, item, &element));
    if (names_member(in, v, item)) {
        const struct cel_selector s = computed_selector(in, item);
        return cel_op_has(run, v, &s);
    }
    if (v->kind != CEL_LIST)
        return cel_op_mismatch(v, "\"in\" needs a list or a map");
    struct cel_iterator it = {0};
    while (cel_charge(run, 1) && v->object.cls->next(run, v, &it, NULL, &element)) {
        if (item->kind == CEL_STRING && element.kind == CEL_STRING) {
            if (cel_op_same_text(run, item->s, element.s))
                return cel_bool(true);
            continue;
        }
        struct cel_value same = cel_equal(run, item, &element);
        if (same.kind == CEL_ERROR)
            result = same;
        else if (same.b)
            return same;
    }
    return result;
}

struct cel_value cel_op_type(const struct cel_value *v)
{
    if (v->kind == CEL_ERROR)
        return *v;
    const char *name = v->kind == CEL_MESSAGE ? v->object.cls->type->name : NULL;
    return (struct cel_value){.kind = CEL_TYPE,
                              .s = slice_str(name ? name : cel_kind_name(v->kind))};
}

bool cel_adapt_literal(struct cel_value *v, enum cel_kind other)
{
    const int64_t exact_max = INT64_C(1) << 53;
    if (v->kind == CEL_DOUBLE && v->exact && other != CEL_DOUBLE && cel_kind_is_number(other))
        *v = (struct cel_value){.kind = CEL_DECIMAL, .decimal = *v->exact};
    else if (v->kind == CEL_INT && other == CEL_UINT && v->i >= 0)
        *v = cel_uint(v->u);
    else if (v->kind == CEL_INT && other == CEL_DOUBLE && v->i >= -exact_max && v->i <= exact_max)
        *v = cel_double((double)v->i);
    else
        return false;
    return true;
}

static const struct cel_candidate *dispatch(const struct cel_call_site *site,
                                            const struct cel_value *args)
{
    uint64_t kinds = 0;
    for (uint32_t i = 0; i < site->n_args; i++)
        kinds |= cel_kind_bit(i, args[i].kind);
    for (uint32_t i = 0; i < site->n_candidates; i++)
        if ((site->candidates[i].kinds & kinds) == kinds)
            return &site->candidates[i];
    return NULL;
}

static struct cel_value no_overload(const struct cel_call_site *site, const struct cel_value *args)
{
    bool null = false;
    for (uint32_t i = 0; i < site->n_args; i++) {
        if (args[i].kind == CEL_ERROR)
            return args[i];
        null |= args[i].kind == CEL_NULL;
    }
    return named_error(null ? "null cannot be used with" : "these types cannot be used with",
                       site->name);
}

struct cel_value cel_op_call(struct cel_run *run, const struct cel_instruction *in,
                             const struct cel_value *const banks[BANKS])
{
    const struct cel_call_site *site = in->site;
    struct cel_value args[CEL_ARGS_MAX];
    args[0].kind = CEL_NULL; /* for a call without arguments */
    for (uint32_t i = 0; i < site->n_args; i++)
        args[i] = banks[in->operands[i].bank][in->operands[i].index];
    bool adapts = site->n_args == 2 && site->adapts && args[0].kind != args[1].kind;
    for (int i = 0; adapts && i < 2; i++)
        if (args[1 - i].kind == CEL_DECIMAL)
            cel_adapt_literal(&args[i], CEL_DECIMAL);
    const struct cel_candidate *c = dispatch(site, args);
    for (int i = 0; adapts && c == NULL && i < 2; i++)
        if ((in->operands[i].bank == BANK_CONSTANT || args[i].kind == CEL_DOUBLE) &&
            cel_adapt_literal(&args[i], args[1 - i].kind))
            c = dispatch(site, args);
    if (c == NULL)
        return no_overload(site, args);
    if (!cel_charge(run, c->overload->steps))
        return cel_null();
    return c->overload->call(&(struct cel_call){run, args, c->overload, c->prepared});
}

/* While a collection is built, `aux` is its capacity. */
struct cel_value cel_op_new(struct cel_run *run, enum cel_kind kind, size_t capacity)
{
    uint32_t n = capacity < UINT32_MAX ? (uint32_t)capacity : UINT32_MAX;
    struct cel_value *items = cel_alloc(run, sizeof *items * n * (kind == CEL_MAP ? 2 : 1));
    struct cel_value v = kind == CEL_MAP ? cel_map(items, 0) : cel_list(items, 0);
    v.aux = items ? n : 0;
    return v;
}

void cel_op_append(struct cel_run *run, struct cel_value *to, const struct cel_value *a,
                   const struct cel_value *b, bool validate_key)
{
    struct cel_value *items = (struct cel_value *)to->object.p, earlier;
    if (a->kind == CEL_ERROR) {
        *to = *a;
    } else if (to->object.n == to->aux) {
        *to = cel_error("a collection has more items than its size");
    } else if (to->kind == CEL_LIST) {
        items[to->object.n++] = *a;
    } else if (b->kind == CEL_ERROR) {
        *to = *b;
    } else if (validate_key && !cel_kind_is_key(a->kind)) {
        *to = cel_error("a map's key must be a string, an integer or a bool");
    } else if (validate_key && cel_find(run, to, a, &earlier)) {
        *to = cel_error("a map has the same key twice");
    } else {
        items[2 * to->object.n] = *a;
        items[2 * to->object.n++ + 1] = *b;
    }
}
