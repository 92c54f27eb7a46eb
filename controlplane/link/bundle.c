/* The bundle as a JSON text (identity.h). */
#include "base/codec.h"
#include "base/json.h"
#include "base/json_write.h"
#include "link/identity.h"

#include <sodium.h>
#include <stdio.h>

enum { BUNDLE_MEMBERS = 12, VOTER_MEMBERS = 4, PRODUCTION_MEMBERS = 2 };

static void put_key(struct json_writer *w, const char *name, const uint8_t key[32])
{
    struct bytes text = {0};
    json_name(w, name);
    base64url_add(&text, slice_of(key, 32));
    json_put_string(w, bytes_slice(&text));
    sodium_memzero(text.p, text.n);
    bytes_free(&text);
}

static void put_production(struct json_writer *w, const struct link_production *p)
{
    json_name(w, "production");
    json_begin_object(w);
    json_member_cstr(w, "administrator", p->administrator);
    json_member_base64url(w, "verifiers", p->verifiers, sizeof p->verifiers);
    json_end_object(w);
}

void link_bundle_write(const struct link_bundle *b, struct bytes *out)
{
    const struct link_identity *id = &b->identity;
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_int(&w, "writ_bundle", 1);
    json_member_cstr(&w, "cluster_id", id->cluster_id);
    json_member_int(&w, "node_id", id->node_id);
    json_member_int(&w, "raft_id", (int64_t)b->raft_id);
    json_member_cstr(&w, "ca_certificate", id->ca_cert_pem);
    json_member_cstr(&w, "ca_key", b->ca_key_pem);
    json_member_cstr(&w, "certificate", id->cert_pem);
    json_member_cstr(&w, "key", id->key_pem);
    put_key(&w, "link_public", id->link_public);
    put_key(&w, "link_secret", id->link_secret);
    if (b->has_secret)
        put_key(&w, "secret", b->secret);
    else
        put_key(&w, "admin_token_sha256", b->admin_sha256);
    json_name(&w, "voters");
    json_begin_array(&w);
    for (size_t i = 0; i < b->voters_n; i++) {
        json_begin_object(&w);
        json_member_int(&w, "node_id", b->voter[i].node_id);
        json_member_int(&w, "raft_id", (int64_t)b->voter[i].raft_id);
        json_member_cstr(&w, "address", b->voter[i].address);
        put_key(&w, "link_public", b->voter[i].link_public);
        json_end_object(&w);
    }
    json_end_array(&w);
    if (b->await_restore)
        json_member_bool(&w, "await_restore", true);
    if (b->is_standby)
        json_member_bool(&w, "standby", true);
    if (b->production.is_on)
        put_production(&w, &b->production);
    json_end_object(&w);
    bytes_add_u8(out, '\n');
}

struct reader {
    const struct json_doc *doc;
    struct arena *arena;
    struct err *err;
};

static int wrong(struct reader *r, const char *name)
{
    return err_set(r->err, ERR_INVALID, "bundle: \"%s\" is missing or wrong", name);
}

static int get_text(struct reader *r, uint32_t obj, const char *name, char *out, size_t cap)
{
    uint32_t at = json_get(r->doc, obj, name);
    if (at == JSON_NONE || json_type(r->doc, at) != JSON_STRING)
        return wrong(r, name);
    struct slice s = json_string(r->doc, at, r->arena);
    if (s.n >= cap || (s.n && memchr(s.p, 0, s.n)))
        return wrong(r, name);
    if (s.n)
        memcpy(out, s.p, s.n);
    out[s.n] = 0;
    return 0;
}

static int get_int(struct reader *r, uint32_t obj, const char *name, int64_t least, int64_t most,
                   int64_t *out)
{
    uint32_t at = json_get(r->doc, obj, name);
    if (at == JSON_NONE || !json_int64(r->doc, at, out) || *out < least || *out > most)
        return wrong(r, name);
    return 0;
}

static int get_key(struct reader *r, uint32_t obj, const char *name, uint8_t out[32])
{
    uint32_t at = json_get(r->doc, obj, name);
    size_t n;
    if (at == JSON_NONE || json_type(r->doc, at) != JSON_STRING ||
        !base64url_get(json_string(r->doc, at, r->arena), out, 32, &n) || n != 32)
        return wrong(r, name);
    return 0;
}

static int read_voter(struct reader *r, uint32_t obj, struct link_voter *v)
{
    int64_t node = 0, raft = 0;
    if (json_type(r->doc, obj) != JSON_OBJECT || r->doc->node[obj].count != VOTER_MEMBERS)
        return wrong(r, "voters");
    int e = get_int(r, obj, "node_id", 0, INT32_MAX, &node);
    e = e ? e : get_int(r, obj, "raft_id", 1, INT64_MAX, &raft);
    e = e ? e : get_text(r, obj, "address", v->address, sizeof v->address);
    e = e ? e : get_key(r, obj, "link_public", v->link_public);
    v->node_id = (int32_t)node;
    v->raft_id = (uint64_t)raft;
    return e;
}

static int read_voters(struct reader *r, struct link_bundle *b)
{
    uint32_t list = json_get(r->doc, 0, "voters");
    if (list == JSON_NONE || json_type(r->doc, list) != JSON_ARRAY ||
        r->doc->node[list].count > LINK_VOTERS_MAX)
        return wrong(r, "voters");
    int e = 0;
    for (uint32_t i = json_first(r->doc, list); i != JSON_NONE && !e;
         i = json_sibling(r->doc, list, i))
        e = read_voter(r, i, &b->voter[b->voters_n++]);
    return e;
}

static int read_production(struct reader *r, struct link_production *p)
{
    uint32_t obj = json_get(r->doc, 0, "production");
    if (json_type(r->doc, obj) != JSON_OBJECT || r->doc->node[obj].count != PRODUCTION_MEMBERS)
        return wrong(r, "production");
    uint32_t at = json_get(r->doc, obj, "verifiers");
    size_t n;
    if (at == JSON_NONE || json_type(r->doc, at) != JSON_STRING ||
        !base64url_get(json_string(r->doc, at, r->arena), p->verifiers, sizeof p->verifiers, &n) ||
        n != sizeof p->verifiers)
        return wrong(r, "verifiers");
    return get_text(r, obj, "administrator", p->administrator, sizeof p->administrator);
}

static int read_admin_token(struct reader *r, struct link_bundle *b)
{
    if (json_get(r->doc, 0, "secret") == JSON_NONE)
        return get_key(r, 0, "admin_token_sha256", b->admin_sha256);
    int e = get_key(r, 0, "secret", b->secret);
    if (!e)
        link_bundle_set_secret(b, b->secret);
    return e;
}

static int read_bundle(struct reader *r, struct link_bundle *b)
{
    struct link_identity *id = &b->identity;
    int64_t version = 0, node = 0, raft = 0;
    b->await_restore = json_type(r->doc, 0) == JSON_OBJECT &&
                       json_type(r->doc, json_get(r->doc, 0, "await_restore")) == JSON_TRUE;
    b->is_standby = json_type(r->doc, 0) == JSON_OBJECT &&
                    json_type(r->doc, json_get(r->doc, 0, "standby")) == JSON_TRUE;
    b->production.is_on =
        json_type(r->doc, 0) == JSON_OBJECT && json_get(r->doc, 0, "production") != JSON_NONE;
    /* Releases 0.6.0 and 0.7.0 wrote this member. */
    bool has_edition =
        json_type(r->doc, 0) == JSON_OBJECT && json_get(r->doc, 0, "edition") != JSON_NONE;
    unsigned optional = (b->await_restore || b->is_standby ? 1u : 0u) +
                        (b->production.is_on ? 1u : 0u) + (has_edition ? 1u : 0u);
    if (json_type(r->doc, 0) != JSON_OBJECT || r->doc->node[0].count != BUNDLE_MEMBERS + optional)
        return err_set(r->err, ERR_INVALID, "bundle: not an object of %d members", BUNDLE_MEMBERS);
    int e = get_int(r, 0, "writ_bundle", 1, 1, &version);
    e = e ? e : get_text(r, 0, "cluster_id", id->cluster_id, sizeof id->cluster_id);
    e = e ? e : get_int(r, 0, "node_id", 0, INT32_MAX, &node);
    e = e ? e : get_int(r, 0, "raft_id", 1, INT64_MAX, &raft);
    e = e ? e : get_text(r, 0, "ca_certificate", id->ca_cert_pem, sizeof id->ca_cert_pem);
    e = e ? e : get_text(r, 0, "ca_key", b->ca_key_pem, sizeof b->ca_key_pem);
    e = e ? e : get_text(r, 0, "certificate", id->cert_pem, sizeof id->cert_pem);
    e = e ? e : get_text(r, 0, "key", id->key_pem, sizeof id->key_pem);
    e = e ? e : get_key(r, 0, "link_public", id->link_public);
    e = e ? e : get_key(r, 0, "link_secret", id->link_secret);
    e = e ? e : read_admin_token(r, b);
    e = e ? e : read_voters(r, b);
    e = e || !b->production.is_on ? e : read_production(r, &b->production);
    id->node_id = (int32_t)node;
    b->raft_id = (uint64_t)raft;
    return e;
}

int link_bundle_read(struct slice text, struct link_bundle *out, struct err *err)
{
    struct json_doc doc = {0};
    struct arena arena;
    struct reader r = {&doc, &arena, err};
    arena_init(&arena, 0);
    memset(out, 0, sizeof *out);
    int e = json_parse(&doc, text, &(struct json_limits){.max_depth = 4, .max_nodes = 256}, err);
    if (e)
        err_wrap(err, "bundle");
    else
        e = read_bundle(&r, out);
    arena_free(&arena);
    json_free(&doc);
    return e;
}
