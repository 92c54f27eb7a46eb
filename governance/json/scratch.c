/* The working memory of one thread. */
#include "json/run.h"

#include "base/check.h"
#include "base/mem.h"

void scratch_new_match(struct json_scratch_run *s)
{
    pcre2_match_data_free(s->match);
    s->match = pcre2_match_data_create(1, NULL);
    ASSERT(s->match != NULL);
}

struct json_scratch_run *json_scratch_new(void)
{
    struct json_scratch_run *s = MEM_NEW(struct json_scratch_run);
    s->faults = mem_alloc(JSON_PROBLEMS_MAX * sizeof *s->faults);
    s->context = pcre2_match_context_create(NULL);
    ASSERT(s->context != NULL);
    scratch_new_match(s);
    pcre2_set_depth_limit(s->context,
                          JSON_PATTERN_STEPS_MAX); /* effectively bounded by the heap limit */
    pcre2_set_heap_limit(s->context, JSON_PATTERN_HEAP_KIB);
    return s;
}

struct json_doc *json_scratch_tape(struct json_scratch_run *s)
{
    return &s->doc;
}

void scratch_trim(struct json_scratch_run *s)
{
    if (s->excerpt.cap > JSON_SCRATCH_NODES_KEEP * sizeof(struct json_node))
        bytes_free(&s->excerpt);
    if (s->doc.cap <= JSON_SCRATCH_NODES_KEEP)
        return;
    json_free(&s->doc);
    mem_free(s->hashes);
    mem_free(s->table);
    s->hashes = NULL;
    s->hashes_cap = 0;
    s->table = NULL;
    s->table_cap = 0;
}

void json_scratch_free(struct json_scratch_run *s)
{
    if (s == NULL)
        return;
    pcre2_match_data_free(s->match);
    pcre2_match_context_free(s->context);
    for (size_t i = 0; i < JSON_AUTOMATA_KEPT; i++) {
        automaton_free(s->automata[i].automaton);
        bytes_free(&s->automata[i].source);
    }
    json_free(&s->doc);
    mem_free(s->frames);
    mem_free(s->words);
    mem_free(s->faults);
    mem_free(s->unions);
    mem_free(s->hashes);
    mem_free(s->table);
    bytes_free(&s->text);
    bytes_free(&s->excerpt);
    mem_free(s);
}
