/* The rows of members, of ids given out, and what members offer. */
#include "group/internal.h"

#include "base/random.h"

enum { ENTRY_BYTES = 64 }; /* of a map, beside the key */

void members_init(struct group *g)
{
    uint64_t seed = g->shard->config.seed;
    map_init(&g->members, seed);
    map_init(&g->instances, seed);
    map_init(&g->pending, seed);
    map_init(&g->supported, seed);
}

/* ---- one member ---- */

static uint64_t own_bytes(const struct member_about *a)
{
    return sizeof(struct member) + 2 * a->id.n + 2 * a->instance_id.n + a->client_id.n +
           a->client_host.n + 2 * ENTRY_BYTES;
}

static uint64_t offer_bytes(const struct wire_join_group_request_protocol *p, int32_t n)
{
    uint64_t bytes = 0;
    for (int32_t i = 0; i < n; i++)
        bytes += sizeof(struct protocol) + 2 * p[i].name.n + p[i].metadata.n + ENTRY_BYTES;
    return bytes;
}

uint64_t member_memory_bytes(const struct member_about *about,
                             const struct wire_join_group_request_protocol *p, int32_t n)
{
    return own_bytes(about) + offer_bytes(p, n);
}

uint64_t member_record_bytes(const struct member_about *about,
                             const struct wire_join_group_request_protocol *p, int32_t n)
{
    uint64_t most = 0;
    for (int32_t i = 0; i < n; i++)
        most = p[i].metadata.n > most ? p[i].metadata.n : most;
    /* lengths of six fields, two time-outs, tags */
    return about->id.n + about->instance_id.n + about->client_id.n + about->client_host.n + most +
           40;
}

static struct member_about about_of(const struct member *m)
{
    return (struct member_about){.id = m->id,
                                 .instance_id = m->instance_id,
                                 .client_id = m->client_id,
                                 .client_host = m->client_host};
}

/* Sets what the row takes: of memory in the sums, of the record in the group's. */
static void account(struct member *m, uint64_t protocols_bytes, uint64_t most)
{
    struct member_about about = about_of(m);
    uint64_t bytes = own_bytes(&about) + protocols_bytes + m->assignment.n;
    group_account(m->group, (int64_t)bytes - (int64_t)m->bytes);
    m->bytes = bytes;
    uint64_t record = member_record_bytes(&about, NULL, 0) + most;
    m->group->members_record_bytes += record - m->record_bytes;
    m->record_bytes = record;
}

static void account_again(struct member *m)
{
    uint64_t bytes = 0, most = 0;
    for (size_t i = 0; i < m->protocols_n; i++) {
        const struct protocol *p = &m->protocol[i];
        bytes += sizeof *p + 2 * p->name.n + p->metadata.n + ENTRY_BYTES;
        most = p->metadata.n > most ? p->metadata.n : most;
    }
    account(m, bytes, most);
}

struct member *member_add(struct group *g, const struct member_about *about)
{
    struct member *m = MEM_NEW(struct member);
    *m = (struct member){.group = g,
                         .id = slice_own(about->id),
                         .instance_id = slice_own(about->instance_id),
                         .client_id = slice_own(about->client_id),
                         .client_host = slice_own(about->client_host),
                         .session_timeout_ms = about->session_timeout_ms,
                         .rebalance_timeout_ms = about->rebalance_timeout_ms,
                         .prev = g->last,
                         .synced = true};
    void *before = map_put(&g->members, m->id, m);
    ASSERT(before == NULL);
    if (m->instance_id.p) {
        before = map_put(&g->instances, m->instance_id, m);
        ASSERT(before == NULL);
    }
    if (g->last)
        g->last->next = m;
    else
        g->first = m;
    g->last = m;
    g->members_n++;
    g->shard->stats.members++;
    if (g->leader == NULL)
        g->leader = m;
    account_again(m);
    return m;
}

static void unoffer(struct member *m)
{
    struct map *supported = &m->group->supported;
    for (size_t i = 0; i < m->protocols_n; i++) {
        struct support *u = map_get(supported, m->protocol[i].name);
        if (--u->n == 0) {
            map_remove(supported, m->protocol[i].name);
            mem_free(u);
        }
        slice_disown(&m->protocol[i].name);
        slice_disown(&m->protocol[i].metadata);
    }
    mem_free(m->protocol);
    m->protocol = NULL;
    m->protocols_n = 0;
}

static bool named_before(const struct wire_join_group_request_protocol *p, int32_t i)
{
    for (int32_t j = 0; j < i; j++) {
        if (slice_eq(p[j].name, p[i].name))
            return true;
    }
    return false;
}

void member_offer(struct member *m, const struct wire_join_group_request_protocol *p, int32_t n)
{
    unoffer(m);
    m->protocol = n > 0 ? mem_zalloc((size_t)n, sizeof *m->protocol) : NULL;
    for (int32_t i = 0; i < n; i++) {
        if (named_before(p, i))
            continue;
        m->protocol[m->protocols_n++] =
            (struct protocol){.name = slice_own(p[i].name), .metadata = slice_own(p[i].metadata)};
        struct support *u = map_get(&m->group->supported, p[i].name);
        if (u == NULL) {
            u = MEM_NEW(struct support);
            map_put(&m->group->supported, p[i].name, u);
        }
        u->n++;
    }
    account_again(m);
}

bool member_offers(const struct member *m, const struct wire_join_group_request_protocol *p,
                   int32_t n)
{
    if ((size_t)n != m->protocols_n)
        return false;
    for (int32_t i = 0; i < n; i++) {
        if (!slice_eq(p[i].name, m->protocol[i].name) ||
            !slice_eq(p[i].metadata, m->protocol[i].metadata))
            return false;
    }
    return true;
}

struct slice member_metadata(const struct member *m, struct slice protocol)
{
    for (size_t i = 0; i < m->protocols_n; i++) {
        if (slice_eq(m->protocol[i].name, protocol))
            return m->protocol[i].metadata;
    }
    return SLICE_NULL;
}

void member_assign(struct member *m, struct slice assignment)
{
    slice_disown(&m->assignment);
    m->assignment = slice_own(assignment);
    account_again(m);
}

void member_synced(struct member *m, bool synced)
{
    if (m->synced && !synced)
        m->group->unsynced++;
    if (!m->synced && synced)
        m->group->unsynced--;
    m->synced = synced;
}

void member_rename(struct member *m, struct slice id)
{
    struct group *g = m->group;
    map_remove(&g->members, m->id);
    slice_disown(&m->replaced_id);
    m->replaced_id = m->id;
    m->id = slice_own(id);
    void *before = map_put(&g->members, m->id, m);
    ASSERT(before == NULL);
    account_again(m);
}

void member_restate(struct member *m, const struct member_about *about)
{
    slice_disown(&m->client_id);
    slice_disown(&m->client_host);
    m->client_id = slice_own(about->client_id);
    m->client_host = slice_own(about->client_host);
    m->session_timeout_ms = about->session_timeout_ms;
    m->rebalance_timeout_ms = about->rebalance_timeout_ms;
    account_again(m);
}

void member_remove(struct member *m)
{
    struct group *g = m->group;
    ASSERT(!m->join.waits && !m->sync.waits);
    member_synced(m, true);
    unoffer(m);
    map_remove(&g->members, m->id);
    if (m->instance_id.p)
        map_remove(&g->instances, m->instance_id);
    *(m->prev ? &m->prev->next : &g->first) = m->next;
    *(m->next ? &m->next->prev : &g->last) = m->prev;
    if (g->leader == m)
        g->leader = g->first;
    g->members_n--;
    g->shard->stats.members--;
    g->members_record_bytes -= m->record_bytes;
    group_account(g, -(int64_t)m->bytes);
    deadlines_remove(&g->shard->sessions, &m->session);
    slice_disown(&m->id);
    slice_disown(&m->replaced_id);
    slice_disown(&m->instance_id);
    slice_disown(&m->client_id);
    slice_disown(&m->client_host);
    slice_disown(&m->assignment);
    mem_free(m);
}

int16_t member_check(const struct group *g, struct slice id, struct slice instance_id,
                     struct member **out)
{
    *out = NULL;
    if (instance_id.p) {
        struct member *named = map_get(&g->instances, instance_id);
        if (named == NULL)
            return WIRE_E_UNKNOWN_MEMBER_ID;
        if (!slice_eq(named->id, id))
            return WIRE_E_FENCED_INSTANCE_ID;
        *out = named;
        return 0;
    }
    *out = map_get(&g->members, id);
    return *out ? 0 : WIRE_E_UNKNOWN_MEMBER_ID;
}

/* ---- ids ---- */

struct slice member_cut(struct slice s, size_t max_bytes)
{
    if (s.n <= max_bytes)
        return s;
    size_t n = max_bytes;
    while (n > 0 && (s.p[n] & 0xc0) == 0x80)
        n--;
    return slice_of(s.p, n);
}

struct slice member_make_id(const struct group *g, struct slice base, uint8_t *buf)
{
    static const char hex[] = "0123456789abcdef";
    size_t n = member_cut(base, GROUP_MEMBER_ID_MAX_BYTES - MEMBER_ID_SUFFIX).n;
    if (n > 0)
        memcpy(buf, base.p, n);
    struct slice id = slice_of(buf, n + MEMBER_ID_SUFFIX);
    do {
        uint64_t half[2] = {random_next(&g->shard->rng), random_next(&g->shard->rng)};
        half[0] = (half[0] & ~UINT64_C(0xf000)) | 0x4000; /* version 4, variant 1 (RFC 9562) */
        half[1] = (half[1] & ~(UINT64_C(3) << 62)) | UINT64_C(1) << 63;
        uint8_t *p = buf + n;
        *p++ = '-';
        for (int i = 0; i < 32; i++) {
            if (i == 8 || i == 12 || i == 16 || i == 20)
                *p++ = '-';
            *p++ = (uint8_t)hex[(half[i / 16] >> (60 - 4 * (i % 16))) & 15];
        }
    } while (map_get(&g->members, id) || map_get(&g->pending, id));
    return id;
}

struct pending_member *pending_find(const struct group *g, struct slice id)
{
    return map_get(&g->pending, id);
}

static int64_t pending_bytes(const struct pending_member *p)
{
    return (int64_t)(sizeof *p + 2 * p->id.n + ENTRY_BYTES);
}

void pending_add(struct group *g, struct slice id, int32_t timeout_ms)
{
    struct pending_member *p = MEM_NEW(struct pending_member);
    *p = (struct pending_member){.group = g, .id = slice_own(id)};
    map_put(&g->pending, p->id, p);
    group_account(g, pending_bytes(p));
    deadlines_add(&g->shard->pendings, &p->deadline,
                  g->shard->now_ms + members_timeout_ms(timeout_ms));
}

void pending_remove(struct pending_member *p)
{
    struct group *g = p->group;
    map_remove(&g->pending, p->id);
    deadlines_remove(&g->shard->pendings, &p->deadline);
    group_account(g, -pending_bytes(p));
    slice_disown(&p->id);
    mem_free(p);
}

/* ---- protocols ---- */

bool protocols_fit(const struct group *g, struct slice type,
                   const struct wire_join_group_request_protocol *p, int32_t n)
{
    if (type.n == 0 || n <= 0)
        return false;
    if (g->state == GROUP_EMPTY)
        return true;
    if (!slice_eq(type, g->protocol_type))
        return false;
    for (int32_t i = 0; i < n; i++) {
        const struct support *u = map_get(&g->supported, p[i].name);
        if ((u ? u->n : 0) == g->members_n)
            return true;
    }
    return false;
}

/* The first protocol of a member that all of them offer. */
static struct support *vote(const struct member *m, struct slice *name)
{
    for (size_t i = 0; i < m->protocols_n; i++) {
        struct support *u = map_get(&m->group->supported, m->protocol[i].name);
        if (u->n == m->group->members_n) {
            *name = m->protocol[i].name;
            return u;
        }
    }
    UNREACHABLE(); /* protocols_fit let nobody in who would make it so */
}

struct slice protocol_select(const struct group *g)
{
    struct slice name, best = SLICE_NULL;
    struct map_iter it = {0};
    while (map_next(&g->supported, &it))
        ((struct support *)it.value)->votes = 0;
    for (const struct member *m = g->first; m; m = m->next)
        vote(m, &name)->votes++;
    size_t most = 0;
    for (const struct member *m = g->first; m; m = m->next) {
        const struct support *u = vote(m, &name);
        if (u->votes > most) {
            most = u->votes;
            best = name;
        }
    }
    return best;
}

/* ---- sessions ---- */

void session_heard(struct member *m)
{
    m->heard_ms = m->group->shard->now_ms;
}

void session_restart(struct member *m)
{
    struct group_shard *s = m->group->shard;
    m->heard_ms = s->now_ms;
    deadlines_remove(&s->sessions, &m->session);
    int64_t timeout_ms =
        m->is_new ? MEMBER_NEW_TIMEOUT_MS : members_timeout_ms(m->session_timeout_ms);
    deadlines_add(&s->sessions, &m->session, s->now_ms + timeout_ms);
}
