#include "gateway/read_audit.h"

#include "base/map.h"
#include "base/mem.h"
#include "gateway/internal.h"

/* A collision only causes another entry. */
enum { SLOTS = 1024, EVERY_MS = 15 * 60 * 1000 };

struct audited {
    uint64_t hash;
    int64_t until_ms;
};

static void *open_slots(struct gateway *g)
{
    (void)g;
    return mem_zalloc(SLOTS, sizeof(struct audited));
}

static const struct gateway_service service = {.open = open_slots, .close = mem_free};

void read_audit_note(struct exchange *x, struct slice topic)
{
    struct gateway *g = x->gateway;
    if (!x->caller.credential.session)
        return;
    uint64_t hash = hash_bytes(topic, x->caller.credential.session ^ gateway_seed(g));
    struct audited *slot = (struct audited *)gateway_service(g, &service) + hash % SLOTS;
    if (slot->hash == hash && gateway_now_ms(g) < slot->until_ms)
        return;
    *slot = (struct audited){hash, gateway_now_ms(g) + EVERY_MS};
    g->config.audit_read(g->config.arg, &x->caller, topic, x->request_id);
}
