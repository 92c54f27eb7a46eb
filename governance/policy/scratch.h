/* The memory that one thread reuses while it validates records. policy/judge.h declares its
 * functions. */
#ifndef POLICY_SCRATCH_H
#define POLICY_SCRATCH_H

#include "policy/judge.h"
#include "policy/rules/internal.h"
#include "sign/cache.h"
#include "sign/decoder.h"

struct judge_scratch {
    struct schema_scratch *schema;
    struct bytes message; /* protected.value of large values */
    struct sign_decoder decoder;
    struct sign_roots *roots;
    struct sign_cache *cache; /* created for the first group signature */
    struct rule_scratch rules;
};

#endif
