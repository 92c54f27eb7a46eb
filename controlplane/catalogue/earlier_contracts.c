#include "catalogue/earlier_contracts.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/earlier_state.h"
#include "catalogue/leaf.h"
#include "catalogue/proofs/rule_history.h"
#include "policy/parse.h"
#include "policy/rules/rule_set.h"

/* ---- Policies ---- */

static int64_t time_member(const struct json_doc *doc, uint32_t object, const char *name)
{
    int64_t time_ms;
    uint32_t at = json_get(doc, object, name);
    return at != JSON_NONE && json_int64(doc, at, &time_ms) ? time_ms : INT64_MAX;
}

static void read_policies(struct earlier_contracts *e, struct catalogue *c, const struct view *v,
                          struct slice topic)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    rule_history_write_list(c, v, topic, &w);
    uint32_t first =
        json_parse(&doc, bytes_slice(&text), NULL, NULL) == 0 ? json_first(&doc, 0) : JSON_NONE;
    for (uint32_t i = first; i != JSON_NONE; i = json_sibling(&doc, 0, i)) {
        struct document_errors errors = {0};
        uint32_t at = json_get(&doc, i, "policy");
        struct document *d = at != JSON_NONE ? document_parse_stored(&doc, at, &errors) : NULL;
        document_errors_free(&errors);
        if (!d || d->kind != DOCUMENT_POLICY) { /* a row of a damaged backup */
            document_free(d);
            continue;
        }
        MEM_ROOM(e->policy, e->policies_n, e->policies_cap, 4);
        e->policy[e->policies_n++] = (struct policy_period){d, time_member(&doc, i, "from_ms"),
                                                            time_member(&doc, i, "until_ms")};
    }
    json_free(&doc);
    bytes_free(&text);
}

/* The last time before `before_ms` at which a Policy changed; INT64_MIN: none has. */
static int64_t last_policy_change_ms(const struct earlier_contracts *e, int64_t before_ms)
{
    int64_t last_ms = INT64_MIN;
    for (const struct policy_period *p = e->policy; p && p < e->policy + e->policies_n; p++) {
        int64_t time_ms = p->until_ms < before_ms ? p->until_ms : p->from_ms;
        if (time_ms < before_ms && time_ms > last_ms)
            last_ms = time_ms;
    }
    return last_ms;
}

static struct rule_set *rules_at(const struct earlier_contracts *e, const struct contract *k,
                                 int64_t time_ms)
{
    const struct policy **in_force = mem_zalloc(e->policies_n + 1, sizeof(struct policy *));
    size_t n = 0;
    for (size_t i = 0; i < e->policies_n; i++)
        if (e->policy[i].from_ms <= time_ms && time_ms < e->policy[i].until_ms)
            in_force[n++] = &e->policy[i].document->policy;
    struct rule_set *rules = rule_set_new(k, in_force, n);
    mem_free((void *)in_force);
    return rules;
}

/* ---- versions ---- */

/* Adds the version once for each period up to until_ms in which the Policies stayed the same. The
 * last period of the current version has the topic's current terms, and is left out. */
static void add_periods(struct earlier_contracts *e, const struct view_topic *version,
                        int64_t until_ms, bool is_current)
{
    for (bool is_last = true; e->terms_n < EARLIER_CONTRACTS_MAX; is_last = false) {
        int64_t changed_ms = last_policy_change_ms(e, until_ms);
        int64_t from_ms = changed_ms > version->updated_ms ? changed_ms : version->updated_ms;
        if (!is_last || !is_current) {
            MEM_ROOM(e->terms, e->terms_n, e->terms_cap, 4);
            e->terms[e->terms_n++] =
                (struct earlier_terms){version, rules_at(e, version->contract, from_ms)};
        }
        if (from_ms == version->updated_ms)
            return;
        until_ms = from_ms;
    }
}

static bool is_enforcing(const struct contract *k)
{
    return k->mode != MODE_OFF && k->mode != MODE_SHADOW;
}

static void read_versions(struct earlier_contracts *e, struct catalogue *c,
                          const struct view_topic *t)
{
    int64_t until_ms = INT64_MAX;
    sqlite3_stmt *st =
        rows_query(&c->rows, "SELECT * FROM topic_history WHERE topic=? ORDER BY version DESC");
    rows_bind_slice(st, 1, topic_id_slice(&t->id), false);
    while (e->versions_n < CATALOGUE_HISTORY_MAX && rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_HISTORY, &r);
        bool is_current = (uint64_t)r.cell[HISTORY_VERSION].i == t->version;
        if (r.cell[HISTORY_DOCUMENT].b.n > 0 && (!is_current || e->policies_n > 0)) {
            struct leaf_topic *leaf = e->version[e->versions_n++] = leaf_earlier_make(c, t, &r);
            if (is_enforcing(leaf->v.contract))
                add_periods(e, &leaf->v, until_ms, is_current);
        }
        until_ms = r.cell[HISTORY_TIME].i;
    }
    sqlite3_finalize(st);
}

struct earlier_contracts *earlier_contracts_make(struct catalogue *c, const struct view *v,
                                                 const struct view_topic *t)
{
    ASSERT(t->contract);
    struct earlier_contracts *e = MEM_NEW(struct earlier_contracts);
    atomic_init(&e->refs, 1);
    e->catalogue_version = v->version;
    read_policies(e, c, v, t->name);
    read_versions(e, c, t);
    return e;
}

/* ---- validating ---- */

size_t view_earlier_contracts_n(const struct view_topic *t)
{
    const struct earlier_contracts *e = leaf_of(t)->earlier;
    return e ? e->terms_n : 0;
}

bool view_earlier_judging_begin(struct view_judging *j, const struct view *v,
                                const struct view_topic *t, size_t i, struct slice principal,
                                int64_t now_ms)
{
    ASSERT(i < view_earlier_contracts_n(t));
    const struct earlier_terms *terms = &leaf_of(t)->earlier->terms[i];
    bool is_compiled = view_judging_begin(j, v, terms->contract, principal, now_ms);
    j->ctx.rules = terms->rules;
    return is_compiled;
}
