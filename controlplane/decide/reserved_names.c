#include "decide/reserved_names.h"

#include "decide/plan_steps.h"
#include "policy/attachments.h"
#include "policy/delivery/dead_letters.h"
#include "policy/delivery/quarantine.h"

struct reservation {
    struct slice parent; /* SLICE_NULL: the name is free */
    const char *purpose;
    enum plan_code violation;
};

static bool keeps_contract(struct plan *p, struct slice topic)
{
    const struct view_topic *t = view_topic_live(p->v, topic);
    return t && t->contract && !plan_goes(p, DOCUMENT_TOPIC, topic);
}

/* Clients write to retry and dead-letter topics by name, so these names are reserved already in the
 * request that brings the contract. The other two only stop a contract that needs them. */
static struct reservation reservation_of(struct plan *p, struct slice name)
{
    struct ladder_name l;
    struct slice parent;
    if (view_topic_live(p->v, name))
        return (struct reservation){0};
    if (derived_name_parse(name, &l) &&
        (keeps_contract(p, l.topic) || plan_document(p, DOCUMENT_TOPIC, l.topic)))
        return (struct reservation){l.topic, "a retry or dead-letter topic", VIOLATION_RETRY_TAKEN};
    if (quarantine_name(name, &parent) && keeps_contract(p, parent))
        return (struct reservation){parent, "the quarantine", VIOLATION_QUARANTINE_TAKEN};
    if (attachment_store_name(name, &parent) && keeps_contract(p, parent))
        return (struct reservation){parent, "the attachments", VIOLATION_ATTACHMENTS_NAME};
    return (struct reservation){0};
}

const char *reserved_name_reason(struct plan *p, struct slice name)
{
    const struct reservation r = reservation_of(p, name);
    if (!r.parent.p)
        return NULL;
    return arena_printf(&p->arena, "the name %.*s is reserved for %s of %.*s: choose another name",
                        SLICE_FMT(name), r.purpose, SLICE_FMT(r.parent));
}

bool reserved_name_is_in_document(struct plan *p, int index, struct slice name)
{
    const char *why = reserved_name_reason(p, name);
    if (why)
        plan_violation(p, index, reservation_of(p, name).violation, "/name", "%s", why);
    return why != NULL;
}
