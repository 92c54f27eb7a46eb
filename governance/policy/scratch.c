#include "policy/scratch.h"

#include "base/mem.h"

struct judge_scratch *judge_scratch_new(void)
{
    struct judge_scratch *s = MEM_NEW(struct judge_scratch);
    s->schema = schema_scratch_new();
    return s;
}

void judge_scratch_share(struct judge_scratch *s, struct sign_roots *roots)
{
    s->roots = roots;
}

void judge_scratch_free(struct judge_scratch *s)
{
    if (s == NULL)
        return;
    schema_scratch_free(s->schema);
    bytes_free(&s->message);
    sign_cache_free(s->cache);
    arena_free(&s->rules.arena);
    mem_free(s->rules.shadowed);
    mem_free(s);
}
