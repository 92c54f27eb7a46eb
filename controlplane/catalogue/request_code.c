/* Requests and results as bytes: what a node forwards to the controller, and what comes back. */
#include "base/mem.h"

#include "base/check.h"
#include "catalogue/erasure/erasure_rows.h"
#include "catalogue/limits.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/outcome.h"
#include "catalogue/pack.h"
#include "catalogue/partition.h"
#include "catalogue/request_wire.h"
#include "catalogue/standby/site_rows.h"
#include "catalogue/tier/tier_rows.h"

enum { REQUEST_FORMAT = 1, RESULT_FORMAT = 1, NAMES_MAX = 1000, CONFIGS_MAX = 1000 };

/* --- requests ------------------------------------------------------------------------------------
 */

static void put_node(struct bytes *out, const struct view_node *n)
{
    const struct slice text[] = {n->kafka_host, n->admin_url,    n->rack,        n->role,
                                 n->state,      n->peer_address, n->replica_host};
    pack_i64(out, n->id);
    pack_i64(out, n->kafka_port);
    pack_i64(out, n->replica_port);
    for (size_t i = 0; i < sizeof text / sizeof text[0]; i++)
        pack_slice(out, text[i]);
    pack_u64(out, n->fenced);
    pack_u64(out, n->draining);
    pack_u64(out, n->removing);
    pack_u64(out, n->broker_epoch);
    pack_u64(out, n->served_epoch);
    pack_u64(out, n->raft_id);
    pack_u64(out, n->incarnation);
    pack_slice(out, slice_of(n->link_key, sizeof n->link_key));
}

static void get_node(struct unpack *u, struct arena *a, struct view_node *n)
{
    struct slice *text[] = {&n->kafka_host, &n->admin_url,    &n->rack,        &n->role,
                            &n->state,      &n->peer_address, &n->replica_host};
    n->id = unpack_i32(u);
    n->kafka_port = unpack_i32(u);
    n->replica_port = unpack_i32(u);
    for (size_t i = 0; i < sizeof text / sizeof text[0]; i++)
        *text[i] = unpack_copy(u, a);
    n->fenced = unpack_bool(u);
    n->draining = unpack_bool(u);
    n->removing = unpack_bool(u);
    n->broker_epoch = unpack_u64(u);
    n->served_epoch = unpack_u64(u);
    n->raft_id = unpack_u64(u);
    n->incarnation = unpack_u64(u);
    unpack_exactly(u, n->link_key, sizeof n->link_key);
}

static void put_key(struct bytes *out, const struct producer_key *k)
{
    pack_slice(out, k->id);
    pack_slice(out, slice_of(k->public_key, sizeof k->public_key));
    pack_u64(out, k->state);
    pack_i64(out, k->not_before_ms);
    pack_i64(out, k->not_after_ms);
    pack_i64(out, k->revoked_at_ms);
    pack_slice(out, k->reason);
}

static void get_key(struct unpack *u, struct arena *a, struct producer_key *k)
{
    k->id = unpack_copy(u, a);
    unpack_exactly(u, k->public_key, sizeof k->public_key);
    uint64_t state = unpack_u64(u);
    u->failed |= state > KEY_REVOKED;
    k->state = state == KEY_REVOKED ? KEY_REVOKED : KEY_ACTIVE;
    k->not_before_ms = unpack_i64(u);
    k->not_after_ms = unpack_i64(u);
    k->revoked_at_ms = unpack_i64(u);
    k->reason = unpack_copy(u, a);
}

/* Releases before 0.4.0 know only the first flag. */
enum { PARTITION_UNCLEAN = 1, PARTITION_HAS_END = 2, PARTITION_FLAGS = 3 };

static void put_partition(struct bytes *out, const struct request_partition *p)
{
    bool has_end = p->end_offset != 0 || p->last_epoch != 0;
    bytes_add(out, p->topic.bytes, sizeof p->topic.bytes);
    pack_i64(out, p->partition);
    pack_i64(out, p->leader_epoch);
    pack_i64(out, p->partition_epoch);
    pack_u64(out, (p->unclean ? PARTITION_UNCLEAN : 0U) | (has_end ? PARTITION_HAS_END : 0U));
    if (has_end) {
        pack_i64(out, p->end_offset);
        pack_i64(out, p->last_epoch);
    }
    pack_u64(out, p->broker_epoch != NULL);
    pack_u64(out, (uint64_t)p->replicas_n);
    for (int32_t i = 0; i < p->replicas_n; i++) {
        pack_i64(out, p->replica[i]);
        if (p->broker_epoch)
            pack_u64(out, p->broker_epoch[i]);
    }
}

static void get_partition(struct unpack *u, struct arena *a, struct request_partition *p)
{
    if (u->failed || (size_t)(u->end - u->p) < sizeof p->topic.bytes) {
        u->failed = true;
        return;
    }
    memcpy(p->topic.bytes, u->p, sizeof p->topic.bytes);
    u->p += sizeof p->topic.bytes;
    p->partition = unpack_i32(u);
    p->leader_epoch = unpack_i32(u);
    p->partition_epoch = unpack_i32(u);
    uint64_t flags = unpack_u64(u);
    u->failed |= flags > PARTITION_FLAGS;
    p->unclean = (flags & PARTITION_UNCLEAN) != 0;
    if (flags & PARTITION_HAS_END) {
        p->end_offset = unpack_i64(u);
        p->last_epoch = unpack_i32(u);
        u->failed |= p->end_offset == 0 && p->last_epoch == 0; /* one encoding for each value */
    }
    bool epochs = unpack_bool(u);
    p->replicas_n = (int32_t)unpack_count(u, NODE_SET_MAX);
    int32_t *replica = arena_zalloc(a, (size_t)p->replicas_n + 1, sizeof *replica);
    uint64_t *epoch = epochs ? arena_zalloc(a, (size_t)p->replicas_n + 1, sizeof *epoch) : NULL;
    for (int32_t i = 0; i < p->replicas_n; i++) {
        replica[i] = unpack_i32(u);
        if (epoch)
            epoch[i] = unpack_u64(u);
    }
    p->replica = replica;
    p->broker_epoch = epoch;
}

static void put_credential(struct bytes *out, const struct request_credential *k)
{
    pack_slice(out, k->user);
    pack_u64(out, k->remove);
    pack_u64(out, k->keys.hash);
    pack_i64(out, k->keys.iterations);
    pack_slice(out, slice_of(k->keys.salt, k->keys.salt_n));
    pack_slice(out, slice_of(k->keys.stored_key, sizeof k->keys.stored_key));
    pack_slice(out, slice_of(k->keys.server_key, sizeof k->keys.server_key));
}

static void get_credentials(struct unpack *u, struct request *r, struct request_wire *w)
{
    w->credentials_n = unpack_count(u, CATALOGUE_CREDENTIALS_ASKED_MAX);
    struct request_credential *k = arena_zalloc(&r->arena, w->credentials_n + 1, sizeof *k);
    w->credential = k;
    for (size_t i = 0; i < w->credentials_n && !u->failed; i++, k++) {
        k->user = unpack_copy(u, &r->arena);
        k->remove = unpack_bool(u);
        uint64_t hash = unpack_u64(u);
        k->keys.hash = hash <= SCRAM_SHA_512 ? (enum scram_hash)hash : 0;
        k->keys.iterations = unpack_i32(u);
        struct slice salt = unpack_slice(u);
        u->failed |= salt.n > sizeof k->keys.salt || hash > SCRAM_SHA_512;
        k->keys.salt_n = u->failed ? 0 : salt.n;
        if (k->keys.salt_n)
            memcpy(k->keys.salt, salt.p, salt.n);
        unpack_exactly(u, k->keys.stored_key, sizeof k->keys.stored_key);
        unpack_exactly(u, k->keys.server_key, sizeof k->keys.server_key);
    }
}

static void put_tier(struct bytes *out, const struct request_tier *t)
{
    pack_i64(out, t->sender_id);
    pack_u64(out, t->sender_epoch);
    pack_u64(out, t->store_id);
    pack_u64(out, t->n);
    for (size_t i = 0; i < t->n; i++) {
        const struct request_tier_item *item = &t->item[i];
        pack_slice(out, slice_of(item->topic.bytes, sizeof item->topic.bytes));
        pack_i64(out, item->partition);
        pack_i64(out, item->leader_epoch);
        pack_u64(out, item->topic_version);
        pack_u64(out, item->removes);
        tier_pack(out, &item->row);
    }
    pack_u64(out, t->purged_n);
    for (size_t i = 0; i < t->purged_n; i++)
        pack_slice(out, slice_of(t->purged[i].bytes, sizeof t->purged[i].bytes));
}

static void get_tier(struct unpack *u, struct arena *a, struct request_tier *t)
{
    t->sender_id = unpack_i32(u);
    t->sender_epoch = unpack_u64(u);
    t->store_id = unpack_u64(u);
    t->n = unpack_count(u, REQUEST_TIER_ITEMS_MAX);
    struct request_tier_item *item = arena_zalloc(a, t->n + 1, sizeof *item);
    t->item = item;
    for (size_t i = 0; i < t->n; i++, item++) {
        unpack_exactly(u, item->topic.bytes, sizeof item->topic.bytes);
        item->partition = unpack_i32(u);
        item->leader_epoch = unpack_i32(u);
        item->topic_version = unpack_u64(u);
        item->removes = unpack_bool(u);
        item->row = tier_unpack(u);
    }
    t->purged_n = unpack_count(u, REQUEST_TIER_ITEMS_MAX);
    struct topic_id *purged = arena_zalloc(a, t->purged_n + 1, sizeof *purged);
    t->purged = purged;
    for (size_t i = 0; i < t->purged_n; i++)
        unpack_exactly(u, purged[i].bytes, sizeof purged[i].bytes);
}

/* A prune scope belongs to documents, which are not sent this way. Its place tells how the caller
 * came in and, on a second line, its reason: a node of 0.1.0 reads over it. */
static void put_caller(const struct request *r, struct bytes *out)
{
    char text[CALLER_TEXT_BYTES];
    struct bytes both = {0};
    caller_write(&r->caller, text);
    bytes_printf(&both, "%s\n%.*s", text, SLICE_FMT(r->reason));
    pack_slice(out, bytes_slice(&both));
    bytes_free(&both);
}

static void get_caller(struct unpack *u, struct request *r)
{
    struct slice both = unpack_copy(u, &r->arena);
    const uint8_t *end = both.n ? memchr(both.p, '\n', both.n) : NULL;
    size_t n = end ? (size_t)(end - both.p) : 0;
    if (end && caller_read(slice_of(both.p, n), &r->caller))
        r->reason = slice_of(end + 1, both.n - n - 1);
}

void request_encode(const struct request *r, struct bytes *out)
{
    const struct request_wire wire = request_to_wire(r), *w = &wire;
    ASSERT(request_can_be_forwarded(r));
    bytes_add_u8(out, REQUEST_FORMAT);
    pack_u64(out, r->kind);
    pack_u64(out, r->id);
    const struct slice text[] = {r->principal, r->correlation_id, r->idempotency_key, w->name};
    const struct slice more[] = {w->ca_cert_pem, w->ca_key_pem, w->token};
    for (size_t i = 0; i < sizeof text / sizeof text[0]; i++)
        pack_slice(out, text[i]);
    put_caller(r, out);
    for (size_t i = 0; i < sizeof more / sizeof more[0]; i++)
        pack_slice(out, more[i]);
    pack_i64(out, r->now_ms);
    pack_slice(out, slice_of(r->random, sizeof r->random));
    pack_u64(out, r->if_version);
    pack_u64(out, r->if_resource_version);
    const bool flags[] = {r->dry_run,        r->owner_checked, w->prune, w->replace_configs,
                          w->governance_off, w->clean,         w->enable};
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++)
        pack_u64(out, flags[i]);
    pack_u64(out, r->accept.n);
    for (size_t i = 0; i < r->accept.n; i++)
        pack_slice(out, r->accept.item[i]);
    pack_u64(out, w->target_kind);
    put_key(out, &w->key);
    pack_i64(out, w->partitions);
    pack_i64(out, w->replicas);
    pack_i64(out, w->count);
    pack_i64(out, w->lifetime_ms);
    pack_u64(out, w->config_n);
    for (size_t i = 0; i < w->config_n; i++) {
        pack_slice(out, w->config[i].name);
        pack_slice(out, w->config[i].value);
    }
    put_node(out, &w->node);
    pack_u64(out, w->voters_n);
    for (size_t i = 0; i < w->voters_n; i++)
        put_node(out, &w->voter[i]);
    pack_u64(out, w->partitions_n);
    for (size_t i = 0; i < w->partitions_n; i++)
        put_partition(out, &w->partition[i]);
    if (r->kind == REQUEST_TIER)
        put_tier(out, &w->tier);
    if (r->kind == REQUEST_LINK || r->kind == REQUEST_LINK_COMMAND)
        link_request_pack(out, &w->link);
    if (request_is_about_site(r))
        site_request_pack(out, &w->site);
    if (request_is_about_erasure(r))
        erasure_request_pack(out, &w->erasure);
    if (r->kind != REQUEST_CREDENTIALS) /* which older programs do not read at all */
        return;
    pack_u64(out, w->credentials_n);
    for (size_t i = 0; i < w->credentials_n; i++)
        put_credential(out, &w->credential[i]);
}

static void get_lists(struct unpack *u, struct request *r, struct request_wire *w)
{
    struct arena *a = &r->arena;
    r->accept.n = unpack_count(u, NAMES_MAX);
    r->accept.item = arena_zalloc(a, r->accept.n + 1, sizeof *r->accept.item);
    for (size_t i = 0; i < r->accept.n; i++)
        r->accept.item[i] = unpack_copy(u, a);
    uint64_t target = unpack_u64(u);
    u->failed |= target >= DOCUMENT_KINDS;
    w->target_kind = (enum document_kind)target;
    get_key(u, a, &w->key);
    w->partitions = unpack_i32(u);
    w->replicas = unpack_i32(u);
    w->count = unpack_i32(u);
    w->lifetime_ms = unpack_i64(u);
    w->config_n = unpack_count(u, CONFIGS_MAX);
    struct view_config *config = arena_zalloc(a, w->config_n + 1, sizeof *config);
    for (size_t i = 0; i < w->config_n; i++) {
        config[i].name = unpack_copy(u, a);
        config[i].value = unpack_copy(u, a);
    }
    w->config = config;
    get_node(u, a, &w->node);
    w->voters_n = unpack_count(u, CATALOGUE_NODES_MAX);
    struct view_node *voter = arena_zalloc(a, w->voters_n + 1, sizeof *voter);
    for (size_t i = 0; i < w->voters_n; i++)
        get_node(u, a, &voter[i]);
    w->voter = voter;
    w->partitions_n = unpack_count(u, CATALOGUE_REQUEST_PARTITIONS_MAX);
    struct request_partition *partition = arena_zalloc(a, w->partitions_n + 1, sizeof *partition);
    for (size_t i = 0; i < w->partitions_n; i++)
        get_partition(u, a, &partition[i]);
    w->partition = partition;
}

int request_decode(struct slice in, struct request **out, struct err *err)
{
    *out = NULL;
    if (in.n < 2 || in.p[0] != REQUEST_FORMAT)
        return err_set(err, ERR_INVALID,
                       "not a forwarded request that this version of writ can read");
    struct unpack u = unpack_of(slice_of(in.p + 1, in.n - 1));
    uint64_t kind = unpack_u64(&u);
    if (u.failed || kind >= REQUEST_KINDS)
        return err_set(err, ERR_INVALID, "a forwarded request of an unknown kind");
    struct request *r = request_new((enum request_kind)kind);
    struct request_wire wire = {0}, *w = &wire;
    r->id = unpack_u64(&u);
    struct slice *text[] = {&r->principal, &r->correlation_id, &r->idempotency_key, &w->name};
    struct slice *more[] = {&w->ca_cert_pem, &w->ca_key_pem, &w->token};
    for (size_t i = 0; i < sizeof text / sizeof text[0]; i++)
        *text[i] = unpack_copy(&u, &r->arena);
    get_caller(&u, r);
    for (size_t i = 0; i < sizeof more / sizeof more[0]; i++)
        *more[i] = unpack_copy(&u, &r->arena);
    r->now_ms = unpack_i64(&u);
    unpack_exactly(&u, r->random, sizeof r->random);
    r->if_version = unpack_u64(&u);
    r->if_resource_version = unpack_u64(&u);
    bool *flags[] = {&r->dry_run,        &r->owner_checked, &w->prune, &w->replace_configs,
                     &w->governance_off, &w->clean,         &w->enable};
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++)
        *flags[i] = unpack_bool(&u);
    get_lists(&u, r, w);
    if (r->kind == REQUEST_CREDENTIALS)
        get_credentials(&u, r, w);
    if (r->kind == REQUEST_TIER)
        get_tier(&u, &r->arena, &w->tier);
    if (r->kind == REQUEST_LINK || r->kind == REQUEST_LINK_COMMAND)
        link_request_unpack(&u, &r->arena, &w->link);
    if (request_is_about_site(r))
        site_request_unpack(&u, &r->arena, &w->site);
    if (request_is_about_erasure(r))
        erasure_request_unpack(&u, &r->arena, &w->erasure);
    request_from_wire(r, wire);
    if (u.failed || u.p != u.end || !request_can_be_forwarded(r)) {
        request_free(r);
        return err_set(err, ERR_INVALID, "a forwarded request is damaged");
    }
    *out = r;
    return 0;
}

/* --- results -------------------------------------------------------------------------------------
 */

void result_encode(const struct result *r, struct bytes *out)
{
    const struct result_wire w = result_to_wire(r);
    bytes_add_u8(out, RESULT_FORMAT);
    pack_u64(out, r->request_id);
    pack_i64(out, r->code);
    pack_slice(out, slice_str(r->reason));
    pack_slice(out, slice_str(r->message));
    pack_u64(out, r->version);
    pack_u64(out, r->changed);
    pack_slice(out, bytes_slice(&r->body));
    pack_u64(out, r->violations.n);
    for (size_t i = 0; i < r->violations.n; i++) {
        pack_slice(out, slice_str(r->violations.item[i].code));
        pack_slice(out, slice_str(r->violations.item[i].pointer));
        pack_slice(out, slice_str(r->violations.item[i].detail));
    }
    pack_i64(out, w.number);
    pack_slice(out, slice_of(w.topic_id.bytes, sizeof w.topic_id.bytes));
    pack_i64(out, w.node_id);
    pack_u64(out, w.broker_epoch);
    struct bytes partitions = {0};
    outcome_pack_partitions(r, &partitions);
    pack_slice(out, bytes_slice(&partitions));
    bytes_free(&partitions);
}

static void get_violations(struct unpack *u, struct result *r)
{
    enum { TEXT_MAX = 1024 };
    char code[TEXT_MAX], pointer[TEXT_MAX], detail[TEXT_MAX];
    size_t n = unpack_count(u, CATALOGUE_VIOLATIONS_MAX);
    for (size_t i = 0; i < n && !u->failed; i++) {
        unpack_text(u, code, sizeof code);
        unpack_text(u, pointer, sizeof pointer);
        unpack_text(u, detail, sizeof detail);
        if (!u->failed)
            document_errors_copy(&r->violations, code, pointer, detail);
    }
}

int result_decode(enum request_kind kind, struct slice in, struct result **out, struct err *err)
{
    *out = NULL;
    if (in.n < 2 || in.p[0] != RESULT_FORMAT)
        return err_set(err, ERR_INVALID, "not a result that this version of writ can read");
    struct unpack u = unpack_of(slice_of(in.p + 1, in.n - 1));
    struct result *r = MEM_NEW(struct result);
    r->request_id = unpack_u64(&u);
    int32_t code = unpack_i32(&u);
    u.failed |= code > ERR_OK || code < ERR_UNAVAILABLE;
    r->code = (enum err_code)code;
    unpack_text(&u, r->reason, sizeof r->reason);
    unpack_text(&u, r->message, sizeof r->message);
    r->version = unpack_u64(&u);
    r->changed = unpack_bool(&u);
    bytes_add_slice(&r->body, unpack_slice(&u));
    get_violations(&u, r);
    struct result_wire w = {0};
    w.number = unpack_i64(&u);
    unpack_exactly(&u, w.topic_id.bytes, sizeof w.topic_id.bytes);
    w.node_id = unpack_i32(&u);
    w.broker_epoch = unpack_u64(&u);
    result_from_wire(r, kind, &w);
    struct slice partitions = unpack_slice(&u);
    bool whole = !u.failed && outcome_unpack_partitions(partitions, r) && u.p == u.end;
    if (!whole) {
        result_free(r);
        mem_free(r);
        return err_set(err, ERR_INVALID, "a result is damaged");
    }
    *out = r;
    return 0;
}
