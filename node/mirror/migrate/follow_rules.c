#include "mirror/migrate/follow_rules.h"

#include "base/mem.h"
#include "catalogue/links/link_scope.h"

struct link_rules *rules_new(struct link_run *run)
{
    const struct link_document *l = run->document;
    if (l->follow.n == 0 || run->state.cluster_id.n == 0)
        return NULL;
    struct link_rules *r = MEM_NEW(struct link_rules);
    r->acls = link_follows(l, LINK_ACLS) ? follow_acls_new(run) : NULL;
    r->quotas = link_follows(l, LINK_QUOTAS) ? follow_quotas_new(run) : NULL;
    r->schemas = link_follows(l, LINK_SCHEMAS) ? follow_schemas_new(run) : NULL;
    return r;
}

void rules_free(struct link_rules *r)
{
    if (!r)
        return;
    job_free((struct job *)r->acls);
    job_free((struct job *)r->quotas);
    job_free((struct job *)r->schemas);
    mem_free(r);
}

bool rules_are_current(const struct link_run *run, const struct view_topic *t)
{
    const struct link_rules *r = run->rules;
    if (!r)
        return true;
    bool has_acls = !r->acls || follow_acls_are_current(r->acls, t);
    bool has_quotas = !r->quotas || follow_quotas_are_current(r->quotas, t);
    bool has_schemas = !r->schemas || follow_schemas_are_current(r->schemas, t);
    return has_acls && has_quotas && has_schemas;
}

void rules_report(const struct link_run *run, struct mirror_report *out)
{
    const struct link_rules *r = run->rules;
    if (!out->supervises || run->document->follow.n == 0)
        return;
    bool is_finished = link_is_finished(run->view, run->name);
    for (enum link_rule rule = 0; rule < LINK_RULES; rule++)
        out->rule[rule] =
            (struct mirror_rule_report){.is_listed = link_follows(run->document, rule),
                                        .is_finished = is_finished,
                                        .age_ms = -1};
    if (!r || is_finished || link_awaits_access(run->view, run->document))
        return;
    if (r->acls)
        follow_acls_report(r->acls, &out->rule[LINK_ACLS]);
    if (r->quotas)
        follow_quotas_report(r->quotas, &out->rule[LINK_QUOTAS]);
    if (r->schemas)
        follow_schemas_report(r->schemas, &out->rule[LINK_SCHEMAS]);
    for (enum link_rule rule = 0; rule < LINK_RULES && !out->problem.code; rule++)
        out->problem = out->rule[rule].problem;
}
