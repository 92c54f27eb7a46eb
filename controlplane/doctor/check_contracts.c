/* The check of contracts that check less than they seem to. Plans use the same function. */
#include "doctor/checks.h"

#include "base/mem.h"
#include "policy/weakness.h"

/* What one examination may compile. The next one continues with the remaining contracts. */
enum { COMPILED_MAX_BYTES = 32 << 20, COMPILED_OVERHEAD_BYTES = 1024 };

/* The weaknesses of one version of a contract. Its schemas are not kept, because a node otherwise
 * holds only those of the topics that are written through it. */
struct known_weaknesses {
    uint64_t version;
    size_t n;
    struct weakness item[];
};

static struct known_weaknesses *find_weaknesses(const struct view_topic *t, size_t *compiled_bytes)
{
    struct weakness list[WEAKNESSES_MAX];
    struct document_errors errors = {0};
    struct schema *value = NULL, *key = NULL;
    struct arena whole;
    arena_init(&whole, 0);
    const struct document *d = view_topic_document(t, &whole);
    /* A schema that does not compile has an alarm of its own. */
    (void)document_compile(d, &value, &errors);
    (void)document_compile_key(d, &key, &errors);
    size_t n = contract_weaknesses(&d->topic, value, key, list);
    struct known_weaknesses *known = mem_alloc(sizeof *known + n * sizeof *list);
    known->version = t->version;
    known->n = n;
    memcpy(known->item, list, n * sizeof *list);
    *compiled_bytes +=
        COMPILED_OVERHEAD_BYTES + d->topic.value.schema_text.n + d->topic.key.schema_text.n;
    schema_unref(value);
    schema_unref(key);
    document_errors_free(&errors);
    arena_free(&whole);
    return known;
}

void examination_memory_free(struct examination_memory *m)
{
    for (struct map_iter it = {0}; map_next(&m->weaknesses, &it);)
        mem_free(it.value);
    map_free(&m->weaknesses);
}

void check_weak_contracts(struct examination *e)
{
    struct map current;
    size_t compiled_bytes = 0;
    map_init(&current, (uint64_t)e->now_ms);
    for (size_t i = 0; i < e->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(e->view, i);
        struct slice id = slice_of(t->id.bytes, sizeof t->id.bytes);
        if (!t->governed || view_is_derived(t))
            continue;
        struct known_weaknesses *known = map_remove(&e->memory->weaknesses, id);
        if (!known || known->version != t->version) {
            mem_free(known);
            known =
                compiled_bytes < COMPILED_MAX_BYTES ? find_weaknesses(t, &compiled_bytes) : NULL;
        }
        if (!known) {
            e->unexamined_contracts++;
            continue;
        }
        map_put(&current, id, known);
        for (const struct weakness *w = known->item; w < known->item + known->n; w++)
            entry_add(e, t->name,
                      slice_str(arena_printf(e->arena, "%s%s", plan_code_name(w->code),
                                             w->is_key ? " of the key" : "")),
                      "%s; %s", w->detail, w->remedy);
    }
    examination_memory_free(e->memory);
    e->memory->weaknesses = current;
}
