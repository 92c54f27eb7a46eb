/* Validates a JSON text: by the fast path if that accepts it, and otherwise on its tape. */
#include "json/run.h"

#include <stdio.h>

static size_t malformed(const struct json_doc *doc, struct schema_problem *problems, size_t max)
{
    char text[160];
    if (max == 0)
        return 0;
    struct schema_problem *p = &problems[0];
    const char *what = malformed_as(doc->text, text);
    p->path[0] = '\0';
    snprintf(p->rule, sizeof p->rule, "malformed");
    if (what != NULL)
        snprintf(p->message, sizeof p->message, "%s", what);
    else
        snprintf(p->message, sizeof p->message, "%s at byte %u", doc->error, doc->error_offset);
    return 1;
}

enum schema_verdict json_program_run(const struct json_program *program, struct slice payload,
                                     struct json_scratch_run *s, struct schema_problem *problems,
                                     size_t max, size_t *found)
{
    static const struct json_limits limits = {.max_depth = JSON_PAYLOAD_DEPTH_MAX};
    bool is_valid = quick_is_valid_json(program, payload, s);
    if (!is_valid && json_parse(&s->doc, payload, &limits, NULL) == 0)
        return json_program_run_tape(program, s, problems, max, found);
    size_t n = is_valid ? 0 : malformed(&s->doc, problems, max);
    scratch_trim(s);
    if (found)
        *found = n;
    return is_valid ? SCHEMA_VALID : SCHEMA_MALFORMED;
}
