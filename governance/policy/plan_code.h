/* The violations, guards, impacts and warnings of plan_codes.def. Only their names are stored or
 * sent, so the numbers may change. */
#ifndef POLICY_PLAN_CODE_H
#define POLICY_PLAN_CODE_H

#include "policy/contract.h"

enum plan_code {
#define PLAN_CODE(kind, name, ...) kind##_##name,
#include "policy/plan_codes.def"
#undef PLAN_CODE
    PLAN_CODES
};

const char *plan_code_name(enum plan_code code);
struct slice plan_code_slice(enum plan_code code);
/* Returns the first row with this name, or PLAN_CODES if this release has none. */
enum plan_code plan_code_find(struct slice name);
bool plan_code_is(const char *name, enum plan_code code);
bool plan_code_is_guard(struct slice name);
bool plan_code_is_warning(struct slice name);

void document_errors_add(struct document_errors *es, enum plan_code code, const char *pointer,
                         const char *fmt, ...) __attribute__((format(printf, 4, 5)));

#endif
