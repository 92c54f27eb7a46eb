/* Finds the features (catalogue/features.def) that a document uses. A node of an older release
 * would exit on reading such a document from the catalogue. */
#include "decide/decide_level.h"

#include "base/check.h"
#include "policy/field_features.h"
#include "policy/limits.h"

static bool needs_if(struct plan *p, bool used, enum feature feature)
{
    return !used || plan_needs(p, feature);
}

static bool lists(const struct name_list *list, const char *name)
{
    for (size_t i = 0; i < list->n; i++)
        if (slice_eq_str(list->item[i], name))
            return true;
    return false;
}

static bool allows_schema(struct plan *p, const struct schema *schema)
{
    const char *word = schema ? schema_needs(schema) : NULL;
    enum feature feature = word ? feature_of_word(word) : FEATURES;
    return needs_if(p, feature != FEATURES, feature);
}

static bool allows_contract(struct plan *p, const struct contract *k)
{
    bool checked = k->value.compatibility.n > 0 && !slice_eq_str(k->value.compatibility, "NONE");
    bool framed = k->value.framing != FRAMING_NONE || k->key.framing != FRAMING_NONE ||
                  k->value.accept != ACCEPT_LATEST;
    return needs_if(p, k->key.schema_text.n > 0, FEATURE_KEY_SCHEMA) &&
           needs_if(p, k->mode == MODE_SHADOW, FEATURE_SHADOW) &&
           needs_if(p, k->mode == MODE_QUARANTINE, FEATURE_QUARANTINE) &&
           needs_if(p, k->once.id == ONCE_CLOUDEVENT, FEATURE_ONCE_CLOUDEVENT) &&
           needs_if(p, checked, FEATURE_COMPATIBILITY) &&
           needs_if(p, k->value.unknown_fields, FEATURE_UNKNOWN_FIELDS) &&
           needs_if(p, framed, FEATURE_FRAMING);
}

static bool allows_policy(struct plan *p, const struct policy *k)
{
    return needs_if(p, k->governance == GOVERNANCE_OPTIONAL, FEATURE_OPTIONAL_GOVERNANCE) &&
           needs_if(p, k->compatibility.n > 0, FEATURE_COMPATIBILITY) &&
           needs_if(p, lists(&k->allowed_formats, "avro"), FEATURE_AVRO) &&
           needs_if(p, lists(&k->allowed_formats, "msgpack"), FEATURE_MSGPACK) &&
           needs_if(p, lists(&k->allowed_formats, "protobuf"), FEATURE_PROTOBUF) &&
           needs_if(p, lists(&k->modes_allowed, "shadow"), FEATURE_SHADOW) &&
           needs_if(p, lists(&k->modes_allowed, "quarantine"), FEATURE_QUARANTINE) &&
           needs_if(p, k->proposals, FEATURE_PROPOSALS) &&
           needs_if(p, k->deletion_grace_ms > 0 || k->deletion_approval == 1,
                    FEATURE_DELETION_POLICY);
}

static bool has_long_principal(const struct document *d)
{
    const struct name_list *list = d->kind == DOCUMENT_TEAM       ? &d->team.members
                                   : d->kind == DOCUMENT_PRODUCER ? &d->producer.principals
                                   : d->kind == DOCUMENT_GRANT    ? &d->grant.principals
                                                                  : NULL;
    for (size_t i = 0; list && i < list->n; i++)
        if (list->item[i].n > POLICY_SHORT_PRINCIPAL_MAX)
            return true;
    return d->kind == DOCUMENT_QUOTA && d->quota.principal.n > POLICY_SHORT_PRINCIPAL_MAX;
}

static bool allows_values(struct plan *p, const struct request_document *d)
{
    const struct document *document = d->document;
    if (document->kind == DOCUMENT_TOPIC)
        return allows_schema(p, d->schema) && allows_contract(p, &document->topic);
    if (document->kind == DOCUMENT_POLICY)
        return allows_policy(p, &document->policy);
    if (document->kind == DOCUMENT_WEBHOOK)
        return plan_needs(p, FEATURE_WEBHOOKS);
    if (document->kind == DOCUMENT_LINK)
        return plan_needs(p, FEATURE_LINK);
    return needs_if(p, has_long_principal(document), FEATURE_LONG_PRINCIPALS);
}

static enum feature feature_of_name(const char *name)
{
    static const char *const names[FEATURES] = {
#define FEATURE(symbol, ...) #symbol,
#include "catalogue/features.def"
#undef FEATURE
    };
    for (enum feature f = 0; f < FEATURES; f++)
        if (strcmp(names[f], name) == 0)
            return f;
    UNREACHABLE();
}

bool plan_allows_document(struct plan *p, const struct request_document *d)
{
    bool ok = allows_values(p, d);
    const char *name;
    for (size_t row = 0; ok && (name = document_next_feature(d->document, &row));)
        ok = plan_needs(p, feature_of_name(name));
    return ok;
}
