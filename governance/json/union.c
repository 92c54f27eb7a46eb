/* Chooses the most helpful errors when no branch of anyOf or oneOf matches. It reports the
 * errors of the branch that was probably intended or, if that is unclear, what all branches
 * require. */
#include "json/run.h"

#include "base/mem.h"

/* How far a branch was from matching the value. */
struct rank {
    /* 3: the value itself has the wrong type or constant; 2: a nested value fails a
     * single-valued constant, such as a discriminator ("action"); 1: a member is not one of
     * several allowed values; otherwise 0 */
    int wrong_kind;
    uint32_t first; /* node of the first problem; later is better */
    uint32_t own;   /* problems of the value itself, such as missing members */
    uint32_t n;
};

static bool is_constant(const struct fault *f)
{
    return f->kind == KIND_ENUM || f->kind == KIND_CONST;
}

static bool is_member(struct run *v, uint32_t object, uint32_t value)
{
    run_charge(v, v->nodes[object].count / 8);
    if (v->nodes[object].type != JSON_OBJECT)
        return false;
    uint32_t end = v->nodes[object].next;
    for (uint32_t i = object + 1; i < end && i < value; i = v->nodes[i + 1].next)
        if (i + 1 == value)
            return true;
    return false;
}

static int wrong_kind(struct run *v, uint32_t node, const struct fault *f)
{
    if (f->node == node)
        return is_constant(f) || f->kind == KIND_TYPE || f->kind == KIND_FALSE ? 3 : 0;
    if (!is_constant(f))
        return 0;
    if (f->number == 1)
        return 2;
    return !v->limit && is_member(v, node, f->node);
}

static struct rank rank_of(struct run *v, uint32_t node, const struct fault *list, uint32_t n)
{
    struct rank r = {.first = UINT32_MAX, .n = n};
    for (uint32_t i = 0; i < n; i++) {
        int wrong = wrong_kind(v, node, &list[i]);
        r.own += list[i].node == node;
        if (list[i].node < r.first)
            r.first = list[i].node;
        if (wrong > r.wrong_kind)
            r.wrong_kind = wrong;
    }
    return r;
}

static bool better(struct rank a, struct rank b)
{
    if (a.wrong_kind != b.wrong_kind)
        return a.wrong_kind < b.wrong_kind;
    if (a.first != b.first)
        return a.first > b.first;
    if (a.own != b.own)
        return a.own < b.own;
    return a.n < b.n;
}

void union_open(struct run *v, struct frame *f)
{
    struct json_scratch_run *s = v->s;
    f->fault_mark = s->faults_n;
    f->best_end = 0;
    f->common = s->unions_n;
    MEM_ROOM(s->unions, s->unions_n, s->unions_cap, 16);
    s->unions[s->unions_n++] = (struct union_faults){.all_types = true, .all_missing = true};
}

static void note_first(struct union_faults *u, uint32_t node, const struct fault *x)
{
    if (x->node != node && is_constant(x) && u->tags_n < UNION_LIST_MAX)
        u->tag[u->tags_n++] = (struct union_tag){x->node, x->number == 1};
    if (x->node == node && x->kind == KIND_REQUIRED && u->needs_n < UNION_LIST_MAX)
        u->need[u->needs_n++] = x->detail;
}

/* Keeps only those faults of the first branch that this branch also has. */
static void keep_common(struct union_faults *u, uint32_t node, const struct fault *list, uint32_t n)
{
    uint32_t tags_n = 0, needs_n = 0;
    for (uint32_t k = 0; k < u->tags_n; k++) {
        bool found = false;
        for (uint32_t i = 0; i < n; i++) {
            bool same = list[i].node == u->tag[k].node && is_constant(&list[i]);
            found |= same;
            u->tag[k].single |= same && list[i].number == 1;
        }
        if (found)
            u->tag[tags_n++] = u->tag[k];
    }
    for (uint32_t k = 0; k < u->needs_n; k++) {
        bool found = false;
        for (uint32_t i = 0; i < n; i++)
            found |= list[i].node == node && list[i].kind == KIND_REQUIRED &&
                     slice_eq(list[i].detail, u->need[k]);
        if (found)
            u->need[needs_n++] = u->need[k];
    }
    u->tags_n = tags_n;
    u->needs_n = needs_n;
}

static void note_branch(struct union_faults *u, uint32_t node, const struct fault *list, uint32_t n)
{
    uint8_t types = 0;
    const struct fault *missing = NULL;
    for (uint32_t i = 0; i < n; i++) {
        if (list[i].node == node && list[i].kind == KIND_TYPE)
            types |= (uint8_t)list[i].number;
        if (list[i].node != node || list[i].kind != KIND_REQUIRED)
            u->all_missing = false;
        else if (missing == NULL)
            missing = &list[i];
        if (u->n == 0)
            note_first(u, node, &list[i]);
    }
    if (u->n > 0)
        keep_common(u, node, list, n);
    if (missing == NULL)
        u->all_missing = false;
    else if (u->n < UNION_LIST_MAX)
        u->missing[u->n] = missing->detail;
    u->types |= types;
    u->all_types &= types != 0;
    u->n++;
}

void union_branch(struct run *v, struct frame *f)
{
    struct json_scratch_run *s = v->s;
    uint32_t start = f->best_end ? f->best_end : f->fault_mark;
    uint32_t n = s->faults_n - start;
    struct fault *list = s->faults;
    note_branch(&s->unions[f->common], f->node, list + start, n);
    if (f->best_end) {
        struct rank old = rank_of(v, f->node, list + f->fault_mark, f->best_end - f->fault_mark);
        if (!better(rank_of(v, f->node, list + start, n), old)) {
            s->faults_n = f->best_end;
            return;
        }
        memmove(list + f->fault_mark, list + start, n * sizeof *list);
        s->faults_n = f->fault_mark + n;
    }
    f->best_end = n > 0 ? s->faults_n : 0;
}

/* Replaces the best branch's faults with a summary of all branches, if one of these applies: no
 * branch accepts the type (all allowed types are listed); no branch has the constant (an unknown
 * "kind"); all branches require the same missing members; or one of several members is required. */
static void join(struct run *v, struct frame *f, const struct union_faults *u)
{
    struct json_scratch_run *s = v->s;
    struct fault one = {.node = f->node, .kind = KIND_COUNT};
    for (uint32_t k = 0; k < u->tags_n && one.kind == KIND_COUNT; k++)
        if (u->tag[k].single)
            one = (struct fault){.node = u->tag[k].node, .kind = KIND_ENUM, .number = u->n};
    if (u->all_types)
        one = (struct fault){.node = f->node, .kind = KIND_TYPE, .number = u->types};
    if (one.kind == KIND_COUNT && u->all_missing && u->needs_n > 0) {
        s->faults_n = f->fault_mark;
        for (uint32_t k = 0; k < u->needs_n; k++)
            fault_add(v,
                      (struct fault){.node = f->node, .kind = KIND_REQUIRED, .detail = u->need[k]});
        return;
    }
    if (one.kind == KIND_COUNT && u->all_missing && u->n <= UNION_LIST_MAX &&
        s->alternatives_n + u->n <= sizeof s->alternatives / sizeof *s->alternatives) {
        one = (struct fault){.node = f->node, .kind = KIND_REQUIRED_ANY, .number = u->n};
        one.other = s->alternatives_n;
        memcpy(s->alternatives + s->alternatives_n, u->missing, u->n * sizeof *u->missing);
        s->alternatives_n += u->n;
    }
    if (one.kind != KIND_COUNT) {
        s->faults_n = f->fault_mark;
        fault_add(v, one);
    }
}

void union_close(struct run *v, struct frame *f, bool one_of)
{
    struct json_scratch_run *s = v->s;
    const struct union_faults u = s->unions[f->common];
    s->unions_n = f->common;
    if (one_of ? f->count == 1 : f->count > 0) {
        s->faults_n = f->fault_mark;
    } else if (f->count > 1) {
        s->faults_n = f->fault_mark;
        fault_add(v, (struct fault){.node = f->node, .kind = KIND_ONE_OF_MANY});
    } else if (s->faults_n == f->fault_mark) {
        uint8_t kind = one_of ? KIND_ONE_OF : KIND_ANY_OF;
        fault_add(v, (struct fault){.node = f->node, .kind = kind});
    } else if (u.n > 1) {
        join(v, f, &u);
    }
}
