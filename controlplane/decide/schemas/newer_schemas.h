/* The feature gate for schemas that earlier releases reject (schema/newer.h). Each function returns
 * false if it has rejected the plan. They do no work once the cluster has the feature. */
#ifndef DECIDE_SCHEMAS_NEWER_SCHEMAS_H
#define DECIDE_SCHEMAS_NEWER_SCHEMAS_H

#include "catalogue/schemas/subjects.h"
#include "decide/plan.h"

/* A schema of the registry that the plan would store. */
struct arriving_schema {
    enum schema_format format;
    struct slice context, text;
    const struct view_reference *reference;
    size_t references_n;
    struct slice subject; /* empty if others cannot refer to it */
    int32_t version;
};

/* They may refer to each other, and to the schemas of the catalogue. */
bool plan_takes_schemas(struct plan *p, const struct arriving_schema *list, size_t n);
/* The schemas of a Topic document. d->schema may be NULL. */
bool plan_takes_contract_schemas(struct plan *p, const struct request_document *d);

#endif
