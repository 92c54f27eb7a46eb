/* Finds the declared fields that a new mask, or a lost clearance, hides from their readers. */
#include "decide/readers/plan_readers.h"

#include "access/rules.h"
#include "catalogue/masks/view_mask.h"
#include "policy/masks/personal.h"
#include "schema/field_change.h"

struct mask_change {
    const struct view_mask *was, *now; /* `was` is NULL if the topic was not masked */
    struct slice pointer;
    bool hides_part;
};

static bool is_at_or_below(struct slice pointer, struct slice of)
{
    return slice_starts(pointer, of) && (pointer.n == of.n || pointer.p[of.n] == '/');
}

static void note_hidden_part(void *arg, const struct schema_mask_field *f)
{
    struct mask_change *c = arg;
    const struct schema_mask *was = view_mask_schema(c->was);
    c->hides_part |= is_at_or_below(f->pointer, c->pointer) &&
                     schema_mask_matches(was, f->pointer) && !schema_mask_hides(was, f->pointer);
}

/* A reader without clearance can still join records by a pseudonym of the same kind. */
static bool loses_pseudonym(const struct mask_change *c)
{
    const struct personal *was = &view_mask_contract(c->was)->personal;
    const struct personal *now = &view_mask_contract(c->now)->personal;
    for (size_t i = 0; i < was->pseudonym_places.n; i++) {
        struct slice place = was->pseudonym_places.item[i];
        bool stays = !is_at_or_below(place, c->pointer) ||
                     !schema_mask_hides(view_mask_schema(c->now), place);
        for (size_t k = 0; !stays && k < now->pseudonym_places.n; k++)
            stays = slice_eq(place, now->pseudonym_places.item[k]) &&
                    slice_eq(was->pseudonym_kinds.item[i], now->pseudonym_kinds.item[k]);
        if (!stays)
            return true;
    }
    return false;
}

/* For a reader without clearance, and a field of which the new mask hides at least a part. */
static bool hides_more(struct mask_change *c)
{
    const struct schema_mask *now = view_mask_schema(c->now);
    if (c->was == c->now)
        return false;
    if (!c->was || !schema_mask_hides(view_mask_schema(c->was), c->pointer))
        return true;
    c->hides_part = false;
    (void)schema_mask_fields(now, note_hidden_part, c);
    return c->hides_part || loses_pseudonym(c) ||
           (schema_mask_covers(now, c->pointer) &&
            !schema_mask_covers(view_mask_schema(c->was), c->pointer));
}

static bool reader_is_cleared(const struct reader_access *access, struct slice principal,
                              struct slice topic)
{
    struct access_question q = {
        .principal = principal, .name = topic, .rules = access->rules, .view = access->view};
    struct access_answer answer = {.why = ACCESS_BY_NOTHING};
    for (size_t i = 0; i < access->hosts_n && answer.why == ACCESS_BY_NOTHING; i++) {
        q.host = access->host[i];
        access_decide_clearance(&q, &answer);
    }
    return answer.allowed;
}

struct clearance_change {
    bool is_lost;    /* one of the reader's principals had clearance, and has none afterwards */
    bool is_lacking; /* one has none before or afterwards */
};

static struct clearance_change clearance_of(struct plan *p, const struct protected_reader *r,
                                            struct slice owner, const struct reader_access *before,
                                            const struct reader_access *after)
{
    struct clearance_change c = {0};
    struct name_list who = reader_principals(before, r->service, r->topic, owner, &p->arena);
    struct slice team =
        slice_str(arena_printf(&p->arena, "team:%.*s", SLICE_FMT(r->service->team)));
    if (who.n == 0) /* access control is off */
        who = r->service->principals.n > 0 ? r->service->principals : (struct name_list){&team, 1};
    for (size_t i = 0; i < who.n; i++) {
        if (reader_is_cleared(after, who.item[i], r->topic))
            continue;
        bool had = reader_is_cleared(before, who.item[i], r->topic);
        c.is_lost |= had;
        c.is_lacking |= !had;
    }
    return c;
}

static void find_hidden(const struct protected_reader *r, struct clearance_change clearance,
                        struct mask_change *c)
{
    for (struct field_change *f = r->field; f < r->field + r->n; f++) {
        c->pointer = f->pointer;
        if (!f->exists || !schema_mask_hides(view_mask_schema(c->now), f->pointer))
            continue;
        if (clearance.is_lost)
            field_change_fail(f, SLICE_NULL, "becomes masked, because it loses its clearance");
        else if (clearance.is_lacking && hides_more(c))
            field_change_fail(f, SLICE_NULL, "becomes masked, and it has no clearance");
    }
}

void readers_check_masks(struct plan *p, const struct view_topic *t,
                         const struct request_document *rd, const struct reader_access *before,
                         const struct reader_access *after)
{
    struct protected_readers readers = readers_protected(p, t->name);
    struct view_mask *was = NULL, *proposed = NULL;
    struct mask_change c = {0};
    for (size_t i = 0; i < readers.n; i++) {
        struct clearance_change clearance =
            clearance_of(p, &readers.item[i], view_topic_team(p->v, t), before, after);
        if (!clearance.is_lost && !(rd && clearance.is_lacking))
            continue;
        if (!c.now) {
            struct schema *schema = rd ? rd->schema : NULL;
            if (t->contract)
                (void)view_topic_schema(t, &schema);
            schema_compare_fields(schema, schema, readers.field, readers.fields_n);
            for (size_t k = 0; !schema && k < readers.fields_n; k++)
                readers.field[k].exists = true; /* a value without a schema may have any field */
            c.was = was = contract_masks(t->contract) ? view_mask_open(p->v, t) : NULL;
            proposed = rd ? view_mask_proposed(p->v, t, &rd->document->topic, rd->schema) : NULL;
            c.now = rd ? proposed : was;
        }
        find_hidden(&readers.item[i], clearance, &c);
    }
    readers_guard_fields(p, rd ? (int)(rd - p->apply->documents) : -1, rd ? "/personal" : "",
                         readers);
    view_mask_close(was);
    view_mask_close(proposed);
}
