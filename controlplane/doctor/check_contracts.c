/* The check of contracts that check less than they seem to, or keep a risky earlier default.
 * Plans and writ upgrade use the same functions. */
#include "doctor/checks.h"

#include "base/mem.h"
#include "policy/defaults.h"
#include "policy/kept_values.h"
#include "policy/weakness.h"

/* What one examination may compile. The next one continues with the remaining contracts. */
enum { COMPILED_MAX_BYTES = 32 << 20, COMPILED_OVERHEAD_BYTES = 1024 };

/* The weaknesses of one version of a contract. Its schemas are not kept, because a node otherwise
 * holds only those of the topics that are written through it. */
struct known_weaknesses {
    uint64_t version;
    struct kept_value kept[KEPT_VALUES_MAX];
    size_t kept_n, n;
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
    known->kept_n = contract_kept_values(&d->topic, value, key, DEFAULT_REPLICAS, known->kept);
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

/* replicas.one reports a kept `replicas`, and two weaknesses have the same remedy as a kept value.
 */
static bool has_other_entry(const struct kept_value *k, const struct weakness *w, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if ((w[i].code == WEAKNESS_FORMATS && strcmp(k->path, "value.formats") == 0) ||
            (w[i].code == WEAKNESS_OPTIONS && strcmp(k->path, "value.protovalidate") == 0))
            return true;
    return strcmp(k->path, "replicas") == 0;
}

/* A value that a Policy still gives to new topics was chosen, and is not left over. */
static bool is_chosen_by_policy(const struct view *v, struct slice topic,
                                const struct kept_value *k)
{
    struct slice json = defaults_find(v->policy, v->policies_n, topic, k->path);
    if (slice_take(&json, "\""))
        json.n--;
    return slice_eq_str(json, k->value);
}

/* Kept values are listed even while the contract is not enforced, because some apply regardless. */
static void add_entries(struct examination *e, const struct view_topic *t,
                        const struct known_weaknesses *known)
{
    size_t n = t->governed ? known->n : 0;
    for (const struct weakness *w = known->item; w < known->item + n; w++)
        entry_add(e, t->name,
                  slice_str(arena_printf(e->arena, "%s%s", plan_code_name(w->code),
                                         w->is_key ? " of the key" : "")),
                  "%s; %s", w->detail, w->remedy);
    for (const struct kept_value *k = known->kept; k < known->kept + known->kept_n; k++)
        if (!has_other_entry(k, known->item, n) && !is_chosen_by_policy(e->view, t->name, k))
            entry_add(e, t->name, slice_str(k->path),
                      "keeps the earlier default %s: %s, so %s; add \"%s\" to the contract",
                      k->path, k->value, k->risk, k->line);
}

void check_weak_contracts(struct examination *e)
{
    struct map current;
    size_t compiled_bytes = 0;
    map_init(&current, (uint64_t)e->now_ms);
    for (size_t i = 0; i < e->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(e->view, i);
        struct slice id = slice_of(t->id.bytes, sizeof t->id.bytes);
        if (!t->contract || view_is_derived(t))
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
        add_entries(e, t, known);
    }
    examination_memory_free(e->memory);
    e->memory->weaknesses = current;
}
