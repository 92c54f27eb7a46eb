#include "commands/records/policy_list.h"

#include "base/mem.h"
#include "policy/rules/rule_set.h"

struct document *listed_document(const struct json_doc *list, uint32_t item)
{
    struct document_errors errors = {0};
    uint32_t at = json_get(list, item, "document");
    struct document *d =
        json_type(list, at) == JSON_OBJECT ? document_parse_response(list, at, &errors) : NULL;
    document_errors_free(&errors);
    return d;
}

static void append_policy(struct policy_list *list, const struct policy *policy)
{
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    MEM_ROOM(list->item, list->n, list->cap, 8);
    list->item[list->n++] = policy;
}

void policy_list_add(struct policy_list *list, struct document *d)
{
    if (!d || d->kind != DOCUMENT_POLICY || !(d->policy.rules.n || d->policy.defaults.paths.n)) {
        document_free(d);
        return;
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    MEM_ROOM(list->owned, list->owned_n, list->owned_cap, 8);
    list->owned[list->owned_n++] = d;
    append_policy(list, &d->policy);
}

int policy_list_load(struct policy_list *list, const struct cli *c)
{
    struct answer probe = {0};
    struct bytes items = {0};
    struct json_doc doc = {0};
    int rc = answer_any(c, "GET", "/v1/policies?limit=1", NULL, &probe);
    if (rc == 0 && probe.status != 403)
        rc = answer_list(c, "/v1/policies", &items);
    if (rc == 0 && items.n && json_parse(&doc, bytes_slice(&items), NULL, NULL) == 0)
        for (uint32_t i = json_first(&doc, 0); i != JSON_NONE; i = json_sibling(&doc, 0, i))
            policy_list_add(list, listed_document(&doc, i));
    json_free(&doc);
    bytes_free(&items);
    answer_free(&probe);
    return rc;
}

void policy_list_copy(struct policy_list *to, const struct policy_list *from)
{
    for (size_t i = 0; i < from->n; i++)
        append_policy(to, from->item[i]);
}

void policy_list_remove(struct policy_list *list, struct slice name)
{
    for (size_t i = list->n; i-- > 0;)
        if (slice_eq(list->item[i]->name, name))
            list->item[i] = list->item[--list->n];
}

const struct policy *policy_list_find(const struct policy_list *list, struct slice name)
{
    for (size_t i = 0; i < list->n; i++)
        if (slice_eq(list->item[i]->name, name))
            return list->item[i];
    return NULL;
}

bool policy_list_adds_rules(const struct policy_list *before, const struct policy_list *after,
                            struct slice topic)
{
    struct rule_entry old[POLICY_INHERITED_RULES_MAX], now[POLICY_INHERITED_RULES_MAX];
    size_t old_n = rules_inherited(before->item, before->n, topic, old);
    size_t now_n = rules_inherited(after->item, after->n, topic, now);
    if (old_n > POLICY_INHERITED_RULES_MAX || now_n > POLICY_INHERITED_RULES_MAX)
        return false; /* the plan has a violation */
    for (size_t i = 0; i < now_n; i++)
        if (!rule_is_covered(now[i].rule, old, old_n))
            return true;
    return false;
}

void policy_list_free(struct policy_list *list)
{
    for (size_t i = 0; i < list->owned_n; i++)
        document_free(list->owned[i]);
    mem_free((void *)list->owned);
    mem_free((void *)list->item);
}
