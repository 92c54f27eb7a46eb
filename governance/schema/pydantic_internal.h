/* The parts of pydantic_repair. Internal to the module. */
#ifndef SCHEMA_PYDANTIC_INTERNAL_H
#define SCHEMA_PYDANTIC_INTERNAL_H

#include "base/json.h"
#include "schema/pydantic.h"

#define PYDANTIC_LIMITS (&(struct json_limits){.max_depth = 256})

/* pydantic_origin.c */
bool pydantic_has_marks(struct slice text);
bool pydantic_has_written(const struct json_doc *d, enum pydantic_input input);
/* Appends the item of PYDANTIC_SOURCES for the schema at `node`. */
void pydantic_put_checksum(const struct json_doc *d, uint32_t node, struct bytes *out);

/* pydantic_pattern.c: translates a pattern of Rust's regex crate or Python's re. */
enum pattern_translation {
    TRANSLATION_EXACT,
    TRANSLATION_WIDER, /* it also matches some other texts */
    TRANSLATION_NONE,  /* *out has no meaning */
};
/* Flags are written as a prefix, such as (?i). *out must be empty. */
enum pattern_translation pydantic_translate_pattern(struct slice source, bool is_python,
                                                    struct bytes *out);

/* pydantic_defaults.c: pydantic writes a default without validating it, as in `n: int = None`.
 * Appends the schema with each such default allowed. False: there is none, and nothing was added.
 */
bool pydantic_allow_defaults(struct slice text, struct bytes *out);

#endif
