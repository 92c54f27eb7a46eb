#include "placement/heartbeat.h"

#include "base/codec.h"
#include "base/minmax.h"

#include <string.h>

enum {
    VERSION = 1,
    VERSION_FITNESS = 3, /* probation, and vitals or diagnoses, follow the fields of version 1 */
    HEARTBEAT_BYTES = 1 + 4 + 7 * 8 + 32 + 4 * 4,
    LEADERSHIPS_AT = HEARTBEAT_BYTES - 2 * 4,
    ANSWER_BYTES = 1 + 4 + 4 * 8 + 4,
    VITALS_BYTES = 5 * 4,
    LINK_FAULT_BYTES = 3 * 4,
    DIAGNOSES_BYTES = 2 * 4,
    DIAGNOSIS_BYTES = 8 * 4,
    HEARTBEAT_PROBATION_BYTES = 2 * 4,
    ANSWER_PROBATION_BYTES = 3 * 4,
    RECORD_BYTES = 3 * 4 + PROBATION_CAUSES * 3 * 4,
    READY = 1,
    STOPPING = 2,
    FULL = 4,
    GRANTED = 1,
    FENCED = 2,
    /* The level is in the highest byte of `leaderships`: a flag if it is above 0, and four bits
     * for the number of further levels. */
    HAS_LEVEL = 1 << 28,
    LEVEL_SHIFT = 24,
    LEVEL_MASK = 15,
    CLOCK_FRESH_MS = 1000, /* an older answer says nothing of the clocks */
};

struct cursor {
    const uint8_t *p;
};

static uint32_t take32(struct cursor *c)
{
    c->p += 4;
    return be32_get(c->p - 4);
}

static uint64_t take64(struct cursor *c)
{
    c->p += 8;
    return be64_get(c->p - 8);
}

static uint32_t level_bits(uint32_t level)
{
    return level ? HAS_LEVEL | (level - 1) << LEVEL_SHIFT : 0;
}

static void put_vitals(const struct vitals_report *v, struct bytes *out)
{
    bytes_add_be32(out, v->sync_us);
    bytes_add_be32(out, v->paused_s);
    bytes_add_be32(out, v->unanswered_ms);
    bytes_add_be32(out, v->starved_ms);
    bytes_add_be32(out, (uint32_t)v->links.n);
    for (size_t i = 0; i < v->links.n; i++) {
        bytes_add_be32(out, (uint32_t)v->links.item[i].leader);
        bytes_add_be32(out, v->links.item[i].overdue_ms);
        bytes_add_be32(out, v->links.item[i].late_s);
    }
}

static bool take_vitals(struct cursor *c, size_t size_bytes, struct vitals_report *v)
{
    if (size_bytes < VITALS_BYTES)
        return false;
    v->sync_us = take32(c);
    v->paused_s = take32(c);
    v->unanswered_ms = take32(c);
    v->starved_ms = take32(c);
    size_t n = take32(c);
    if (n > LINK_FAULTS_MAX || size_bytes != VITALS_BYTES + n * LINK_FAULT_BYTES)
        return false;
    for (; v->links.n < n; v->links.n++) {
        struct link_fault *f = &v->links.item[v->links.n];
        f->leader = (int32_t)take32(c);
        f->overdue_ms = take32(c);
        f->late_s = take32(c);
    }
    return true;
}

static void put_diagnoses(const struct diagnoses *all, struct bytes *out)
{
    bytes_add_be32(out, all->wants_probes);
    bytes_add_be32(out, (uint32_t)all->n);
    for (const struct diagnosis *v = all->item; v < all->item + all->n; v++) {
        bytes_add_be32(out, (uint32_t)v->node);
        bytes_add_be32(out, v->rank);
        bytes_add_be32(out, v->evidence.kind);
        bytes_add_be32(out, v->evidence.value);
        bytes_add_be32(out, v->evidence.usual);
        bytes_add_be32(out, (uint32_t)v->evidence.peer);
        bytes_add_be32(out, v->ban_ms);
        bytes_add_be32(out, v->left_ms);
    }
}

static bool take_diagnoses(struct cursor *c, size_t size_bytes, struct diagnoses *all)
{
    if (size_bytes < DIAGNOSES_BYTES)
        return false;
    all->wants_probes = take32(c) != 0;
    size_t n = take32(c);
    if (n > CATALOGUE_NODES_MAX || size_bytes != DIAGNOSES_BYTES + n * DIAGNOSIS_BYTES)
        return false;
    for (; all->n < n; all->n++) {
        struct diagnosis *v = &all->item[all->n];
        v->node = (int32_t)take32(c);
        uint32_t rank = take32(c), kind = take32(c);
        if (rank == FITNESS_FIT || rank > FITNESS_HUNG || kind >= SYMPTOM_KINDS)
            return false;
        v->rank = (enum fitness_rank)rank;
        v->evidence.kind = (enum symptom_kind)kind;
        v->evidence.value = take32(c);
        v->evidence.usual = take32(c);
        v->evidence.peer = (int32_t)take32(c);
        v->ban_ms = take32(c);
        v->left_ms = take32(c);
    }
    return true;
}

static void put_records(const struct heartbeat_answer *a, struct bytes *out)
{
    const struct diagnoses *all = &a->diagnoses;
    bytes_add_be32(out, a->lease_ms);
    bytes_add_be32(out, all->move_slowdown);
    bytes_add_be32(out, (uint32_t)all->records_n);
    for (const struct node_record *r = all->record; r < all->record + all->records_n; r++) {
        bytes_add_be32(out, (uint32_t)r->node);
        bytes_add_be32(out, r->address);
        bytes_add_be32(out, r->lateness_ms);
        for (int cause = 0; cause < PROBATION_CAUSES; cause++) {
            const struct probation_term *t = &r->probation.term[cause];
            bytes_add_be32(out, t->is_running);
            bytes_add_be32(out, (uint32_t)t->length_ms);
            bytes_add_be32(out, (uint32_t)min_i64(-t->seen_ms, UINT32_MAX));
        }
    }
}

static bool take_records(struct cursor *c, size_t size_bytes, struct heartbeat_answer *a)
{
    struct diagnoses *all = &a->diagnoses;
    if (size_bytes < ANSWER_PROBATION_BYTES)
        return false;
    a->lease_ms = take32(c);
    all->move_slowdown = take32(c);
    size_t n = take32(c);
    if (all->move_slowdown > MOVE_SLOWDOWN_MAX || n > CATALOGUE_NODES_MAX ||
        size_bytes < ANSWER_PROBATION_BYTES + n * RECORD_BYTES)
        return false;
    for (; all->records_n < n; all->records_n++) {
        struct node_record *r = &all->record[all->records_n];
        r->node = (int32_t)take32(c);
        r->address = take32(c);
        r->lateness_ms = take32(c);
        for (int cause = 0; cause < PROBATION_CAUSES; cause++) {
            struct probation_term *t = &r->probation.term[cause];
            t->is_running = take32(c) != 0;
            t->length_ms = min_i64(take32(c), PROBATION_MAX_MS);
            t->seen_ms = -(int64_t)take32(c);
        }
    }
    return true;
}

void diagnoses_exclusions(const struct diagnoses *v, struct exclusions *out)
{
    out->n = v->n;
    for (size_t i = 0; i < v->n; i++)
        out->item[i] = (struct exclusion){.node = v->item[i].node, .rank = v->item[i].rank};
    for (const struct node_record *r = v->record; r < v->record + v->records_n; r++) {
        size_t at = 0;
        if (!probation_is_running(&r->probation))
            continue;
        while (at < out->n && out->item[at].node != r->node)
            at++;
        if (at == CATALOGUE_NODES_MAX)
            continue;
        if (at == out->n)
            out->item[out->n++] = (struct exclusion){.node = r->node};
        out->item[at].has_new_address = r->probation.term[PROBATION_ADDRESS].is_running;
        out->item[at].is_full = r->probation.term[PROBATION_FULL].is_running;
    }
}

bool diagnoses_want_probes(const struct diagnoses *v, int32_t node)
{
    for (size_t i = 0; i < v->n; i++)
        if (v->item[i].node == node)
            return true;
    return v->wants_probes;
}

static bool has_known_form(struct slice in, size_t fixed_bytes)
{
    if (in.n <= fixed_bytes)
        return in.n == fixed_bytes && in.p[0] == VERSION;
    return in.p[0] == VERSION_FITNESS;
}

static size_t left_bytes(struct slice in, const struct cursor *c)
{
    return in.n - (size_t)(c->p - in.p);
}

void heartbeat_encode(const struct heartbeat *h, struct bytes *out)
{
    bytes_add_u8(out, h->has_vitals ? VERSION_FITNESS : VERSION);
    bytes_add_be32(out, (uint32_t)h->node_id);
    bytes_add_be64(out, h->incarnation);
    bytes_add_be64(out, h->raft_id);
    bytes_add_be64(out, h->broker_epoch);
    bytes_add_be64(out, (uint64_t)h->sent_boot_ms);
    bytes_add_be64(out, h->applied_version);
    bytes_add_be64(out, h->enforced_version);
    bytes_add_be64(out, h->applied_index);
    bytes_add(out, h->digest, sizeof h->digest);
    bytes_add_be32(out, h->data_age_ms);
    bytes_add_be32(out, h->disk_age_ms);
    bytes_add_be32(out, h->leaderships | level_bits(h->level));
    bytes_add_be32(out,
                   (h->ready ? READY : 0u) | (h->stopping ? STOPPING : 0u) | (h->full ? FULL : 0u));
    if (!h->has_vitals)
        return;
    bytes_add_be32(out, h->address);
    bytes_add_be32(out, h->write_delay_ms);
    put_vitals(&h->vitals, out);
}

uint32_t heartbeat_level(struct slice in)
{
    uint32_t bits = in.n < HEARTBEAT_BYTES ? 0 : be32_get(in.p + LEADERSHIPS_AT);
    return bits & HAS_LEVEL ? 1 + (bits >> LEVEL_SHIFT & LEVEL_MASK) : 0;
}

bool heartbeat_decode(struct slice in, struct heartbeat *out)
{
    struct cursor c = {in.p + 1};
    if (!has_known_form(in, HEARTBEAT_BYTES))
        return false;
    *out = (struct heartbeat){0};
    out->node_id = (int32_t)take32(&c);
    out->incarnation = take64(&c);
    out->raft_id = take64(&c);
    out->broker_epoch = take64(&c);
    out->sent_boot_ms = (int64_t)take64(&c);
    out->applied_version = take64(&c);
    out->enforced_version = take64(&c);
    out->applied_index = take64(&c);
    memcpy(out->digest, c.p, sizeof out->digest);
    c.p += sizeof out->digest;
    out->data_age_ms = take32(&c);
    out->disk_age_ms = take32(&c);
    out->leaderships = take32(&c) & ((UINT32_C(1) << LEVEL_SHIFT) - 1);
    out->level = heartbeat_level(in);
    uint32_t flags = take32(&c);
    out->ready = flags & READY;
    out->stopping = flags & STOPPING;
    out->full = flags & FULL;
    out->has_vitals = in.n > HEARTBEAT_BYTES;
    if (out->has_vitals) {
        if (left_bytes(in, &c) < HEARTBEAT_PROBATION_BYTES)
            return false;
        out->address = take32(&c);
        out->write_delay_ms = take32(&c);
    }
    if (out->has_vitals && !take_vitals(&c, left_bytes(in, &c), &out->vitals))
        return false;
    return flags <= (READY | STOPPING | FULL);
}

void heartbeat_answer_encode(const struct heartbeat_answer *a, struct bytes *out)
{
    bytes_add_u8(out, a->has_diagnoses ? VERSION_FITNESS : VERSION);
    bytes_add_be32(out, (uint32_t)a->controller);
    bytes_add_be64(out, a->term);
    bytes_add_be64(out, a->version);
    bytes_add_be64(out, (uint64_t)a->sent_boot_ms);
    bytes_add_be64(out, (uint64_t)a->wall_ms);
    bytes_add_be32(out, (a->granted ? GRANTED : 0u) | (a->fenced ? FENCED : 0u));
    if (!a->has_diagnoses)
        return;
    put_records(a, out);
    put_diagnoses(&a->diagnoses, out);
}

bool heartbeat_answer_decode(struct slice in, struct heartbeat_answer *out)
{
    struct cursor c = {in.p + 1};
    if (!has_known_form(in, ANSWER_BYTES))
        return false;
    *out = (struct heartbeat_answer){0};
    out->controller = (int32_t)take32(&c);
    out->term = take64(&c);
    out->version = take64(&c);
    out->sent_boot_ms = (int64_t)take64(&c);
    out->wall_ms = (int64_t)take64(&c);
    uint32_t flags = take32(&c);
    out->granted = flags & GRANTED;
    out->fenced = flags & FENCED;
    out->has_diagnoses = in.n > ANSWER_BYTES;
    if (out->has_diagnoses && !take_records(&c, left_bytes(in, &c), out))
        return false;
    if (out->has_diagnoses && !take_diagnoses(&c, left_bytes(in, &c), &out->diagnoses))
        return false;
    return flags <= (GRANTED | FENCED);
}

void heartbeat_clock_ahead(const struct heartbeat_answer *a, int64_t boot_ms, int64_t wall_ms,
                           int64_t *ahead_ms)
{
    if (a->wall_ms && boot_ms - a->sent_boot_ms < CLOCK_FRESH_MS)
        *ahead_ms = wall_ms - a->wall_ms;
}
