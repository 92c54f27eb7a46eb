#include "decide/decisions.h"

#include "base/json_write.h"
#include "catalogue/kinds.h"
#include "decide/plan_steps.h"
#include "policy/editions/defaults.h"
#include "policy/editions/edition.h"
#include "policy/policy.h"

void plan_put_edition(struct plan *p, enum edition edition, int64_t since_ms)
{
    struct row row = meta_row(META_KEY_EDITION, edition,
                              slice_str(arena_printf(&p->arena, "%lld", (long long)since_ms)));
    facts_put(&p->facts, &row, rows_rev(&p->c->rows, &row));
}

/* ---- Moving to an edition ---- */

/* plan_impact takes only documents. */
static void tell_impact(struct plan *p, enum plan_code code, const char *detail)
{
    struct json_writer w;
    if (p->impacts++ > 0)
        bytes_add_u8(&p->impact, ',');
    json_writer_init(&w, &p->impact);
    json_begin_object(&w);
    json_member_cstr(&w, "code", plan_code_name(code));
    json_member_cstr(&w, "kind", "Cluster");
    json_member_string(&w, "name", p->v->cluster_id);
    json_member_cstr(&w, "detail", detail);
    json_end_object(&w);
}

static void tell_at_once(struct plan *p, enum edition to)
{
    static const struct {
        enum edition since;
        const char *of, *text;
    } rows[] = {
#define POLICY(edition, path, json, production, member, value, effect)                             \
    {EDITION_##edition, "CLUSTER", effect " (" path ", unless a Policy sets it)"},
#define RULE(edition, symbol, of, effect) {EDITION_##edition, #of, effect},
#include "policy/editions/editions.def"
    };
    tell_impact(p, IMPACT_EDITION_AT_ONCE, "New topics with a contract get the edition.");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (rows[i].since > p->v->edition && rows[i].since <= to &&
            strcmp(rows[i].of, "TOPIC") != 0)
            tell_impact(p, IMPACT_EDITION_AT_ONCE, rows[i].text);
}

static void tell_topics(struct plan *p, enum edition to)
{
    size_t n = 0;
    for (size_t i = 0; i < p->v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        n += !t->deleted && t->contract && t->contract->edition < to;
    }
    if (n > 0)
        tell_impact(p, IMPACT_EDITION_TOPICS,
                    arena_printf(&p->arena,
                                 "%zu %s `edition: %d`. With access control, that also lets a "
                                 "topic's team and all its logins read and write it.",
                                 n,
                                 n == 1 ? "topic keeps its behaviour until its contract states"
                                        : "topics keep their behaviour until their contracts state",
                                 (int)to));
}

void decide_edition(struct plan *p)
{
    enum edition to;
    int32_t year = p->r->edition.year;
    p->action = "cluster.edition";
    if (!plan_owner(p, -1, SLICE_NULL) || year == (int32_t)p->v->edition)
        return;
    if (year < (int32_t)p->v->edition) {
        outcome_set(p->out, ERR_CONFLICT, "edition.earlier",
                    "the cluster has edition %d, and cannot leave it; a contract can state "
                    "edition: none",
                    (int)p->v->edition);
        return;
    }
    if (!edition_parse(slice_str(arena_printf(&p->arena, "%d", year)), &to)) {
        outcome_set(p->out, ERR_INVALID, "value.invalid", "the edition must be " EDITION_CHOICES);
        return;
    }
    if (!plan_needs(p, FEATURE_EDITION))
        return;
    plan_put_edition(p, to, p->r->now_ms);
    p->policies_moved = true; /* the edition lies below them */
    p->target = slice_str(arena_printf(&p->arena, "Cluster/%.*s", SLICE_FMT(p->v->cluster_id)));
    bytes_printf(&p->detail, ",\"edition\":%d", (int)to);
    tell_at_once(p, to);
    tell_topics(p, to);
}

/* ---- The production Policy of a cluster without an edition ---- */

static void add_path(struct plan *p, const char **list, const char *prefix, const char *path)
{
    *list = arena_printf(&p->arena, "%s%s%s%s", *list, **list ? ", " : "", prefix, path);
}

/* The fields that have their production value for all topics now, and no value afterwards. */
static const char *removed_values(struct plan *p)
{
    const struct view *v = p->v;
    const struct slice all = SLICE_LIT("");
    const struct policy before = policy_resolve(v->policy, v->policies_n, all);
    const struct policy after = policy_resolve(p->policy, p->policies_n, all);
    const char *list = "";
#define POLICY(edition, path, json, production, member, value, effect)                             \
    if ((production) && before.member == (value) && after.member < 0)                              \
        add_path(p, &list, "", path);
#include "policy/editions/editions.def"
    for (size_t i = 0; i < EDITION_DEFAULTS; i++) {
        const struct edition_value *row = &edition_defaults[i];
        if (row->is_in_production &&
            slice_eq_str(defaults_find(v->policy, v->policies_n, all, row->path), row->json) &&
            defaults_find(p->policy, p->policies_n, all, row->path).n == 0)
            add_path(p, &list, "defaults.", row->path);
    }
    return list;
}

/* Without an edition, adds a notice if the plan removes values of the production Policy. */
void plan_tell_production_values(struct plan *p)
{
    const struct view *v = p->v;
    bool has_plan = p->r->kind == REQUEST_APPLY || p->r->kind == REQUEST_DELETE;
    if (!has_plan || !p->policies_moved || v->edition != EDITION_NONE || p->out->code != ERR_OK)
        return;
    const char *list = removed_values(p);
    for (size_t i = 0; *list && i < v->policies_n; i++)
        if (v->policy[i]->prefix.n == 0)
            plan_notice(
                p, NOTICE_PRODUCTION_REMOVED, document_kind_name(DOCUMENT_POLICY),
                v->policy[i]->name,
                arena_printf(&p->arena, "the change removes the production values %s", list),
                arena_printf(&p->arena,
                             "keep them in the Policy, or run writ upgrade --edition %d, "
                             "which supplies them to new topics",
                             (int)EDITION_LAST));
}
