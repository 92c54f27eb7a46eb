/* Checks the cluster level for the features that a document uses. A node of an older release would
 * exit on reading such a document from the catalogue. */
#include "decide/decisions.h"

#include "catalogue/features_used.h"
#include "decide/schemas/schemas.h"

static bool allows_schema(struct plan *p, const struct schema *schema)
{
    const char *word = schema ? schema_needs(schema) : NULL;
    enum feature feature = word ? feature_of_word(word) : FEATURES;
    return feature == FEATURES || plan_needs(p, feature);
}

bool plan_allows_document(struct plan *p, const struct request_document *d)
{
    struct feature_list used = document_features(d->document);
    bool ok = d->document->kind != DOCUMENT_TOPIC ||
              (allows_schema(p, d->schema) && plan_takes_contract_schemas(p, d));
    for (size_t i = 0; ok && i < used.n; i++)
        ok = plan_needs(p, used.item[i]);
    return ok;
}
