/* The settings of a converter that follow from a contract. */
#ifndef POLICY_CONVERSION_H
#define POLICY_CONVERSION_H

#include "policy/contract.h"
#include "schema/converter.h"

/* May an older version take data that names no version and violates the latest? Binary formats
 * always need that, but an older JSON Schema also takes any value in a field that it lacks. */
static inline bool contract_falls_back(const struct contract *k, bool is_key)
{
    enum schema_format format = is_key ? contract_key_schema(k) : k->value.format;
    return k->value.accept != ACCEPT_LATEST &&
           (k->value.fallback != FALLBACK_NONE ||
            (format != SCHEMA_JSON && format != SCHEMA_MSGPACK));
}

/* Borrows from the contract. The caller adds the schemas. */
static inline struct converter contract_converter(const struct contract *k, bool is_key)
{
    enum schema_format format = is_key ? contract_key_schema(k) : k->value.format;
    enum framing framing = is_key ? k->key.framing : k->value.framing;
    return (struct converter){.format = format,
                              .framing = format == SCHEMA_BYTES ? FRAMING_NONE : framing,
                              .type = is_key ? SLICE_NULL : k->type,
                              .is_key = is_key,
                              .canonical = is_key && k->key.canonical,
                              .accepts_older = contract_falls_back(k, is_key)};
}

#endif
