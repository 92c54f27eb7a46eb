#include "base/codec.h"
#include "base/mem.h"
#include "proof/statement.h"

struct version {
    uint32_t node;
    int64_t catalogue_version;
    uint32_t successor; /* JSON_NONE: it is the current one */
};

struct proof_evidence {
    const struct proof_subject *subject;
    struct arena arena;
    struct json_doc catalogue, line;
    struct version version[PROOF_CONTRACTS_MAX];
    size_t versions_n;
    struct slice of_producer, of_topic; /* how entries name them */
    struct audit_head at;
    struct bytes entries; /* JSON strings, separated by commas */
    size_t others_n, others_bytes, omitted;
};

/* The record may have been stored up to a signing window before or after the subject's time. */
static void select_versions(struct proof_evidence *e)
{
    const struct json_doc *doc = &e->catalogue;
    uint32_t list = json_get(doc, 0, "history"), newer = JSON_NONE;
    int64_t time_ms = e->subject->time_ms;
    for (uint32_t i = json_first(doc, list); i != JSON_NONE && e->versions_n < PROOF_CONTRACTS_MAX;
         newer = i, i = json_sibling(doc, list, i)) {
        int64_t from_ms = proof_time(doc, i, "time");
        if (from_ms - PROOF_WINDOW_MAX_MS <= time_ms)
            e->version[e->versions_n++] =
                (struct version){i, proof_number(doc, i, "catalogue_version"), newer};
        if (from_ms + PROOF_WINDOW_MAX_MS < time_ms)
            break;
    }
}

struct proof_evidence *proof_evidence_new(const struct proof_subject *s, struct slice catalogue)
{
    struct proof_evidence *e = MEM_NEW(struct proof_evidence);
    e->subject = s;
    arena_init(&e->arena, 0);
    if (json_parse(&e->catalogue, catalogue, PROOF_JSON_LIMITS, NULL) != 0 ||
        json_type(&e->catalogue, json_get(&e->catalogue, 0, "history")) != JSON_ARRAY) {
        proof_evidence_free(e);
        return NULL;
    }
    select_versions(e);
    /* Names contain nothing that JSON escapes, and a quotation mark within a string is escaped. */
    struct slice producer =
        proof_text(&e->catalogue, json_get(&e->catalogue, 0, "key"), "producer", &e->arena);
    if (producer.n > 0)
        e->of_producer = slice_str(arena_printf(
            &e->arena, "\"kind\":\"Producer\",\"name\":\"%.*s\"", SLICE_FMT(producer)));
    e->of_topic = slice_str(arena_printf(
        &e->arena, "\"action\":\"redrive\",\"target\":\"Topic/%.*s\"", SLICE_FMT(s->topic)));
    return e;
}

void proof_evidence_free(struct proof_evidence *e)
{
    if (e == NULL)
        return;
    json_free(&e->catalogue);
    json_free(&e->line);
    arena_free(&e->arena);
    bytes_free(&e->entries);
    mem_free(e);
}

static bool contains(struct slice text, struct slice part)
{
    return part.n > 0 && memmem(text.p, text.n, part.p, part.n) != NULL;
}

static bool is_wanted(struct proof_evidence *e, struct slice line)
{
    int64_t catalogue_version = proof_number(&e->line, 0, "catalogue_version");
    for (size_t i = 0; i < e->versions_n; i++)
        if (e->version[i].catalogue_version == catalogue_version)
            return true;
    if (catalogue_version ==
        proof_number(&e->catalogue, json_get(&e->catalogue, 0, "key"), "catalogue_version"))
        return true;
    if (!contains(line, e->of_producer) &&
        !(contains(line, e->of_topic) && proof_time(&e->line, 0, "time") >= e->subject->time_ms))
        return false;
    if (e->others_n == PROOF_ENTRIES_MAX || e->others_bytes + line.n > PROOF_ENTRIES_MAX_BYTES) {
        e->omitted++;
        return false;
    }
    e->others_n++;
    e->others_bytes += line.n;
    return true;
}

int proof_evidence_add(struct proof_evidence *e, struct slice line, struct err *err)
{
    struct json_writer w;
    int rc = audit_check(&e->at, line, err);
    if (rc == 0)
        rc = json_parse(&e->line, line, AUDIT_JSON_LIMITS, err);
    if (rc != 0 || !is_wanted(e, line))
        return rc;
    if (e->entries.n > 0)
        bytes_add_u8(&e->entries, ',');
    json_writer_init(&w, &e->entries);
    json_put_string(&w, line);
    return 0;
}

static void put_versions(struct proof_evidence *e, struct json_writer *w)
{
    const struct json_doc *doc = &e->catalogue;
    json_name(w, "contracts");
    json_begin_array(w);
    for (size_t i = e->versions_n; i-- > 0;) {
        const struct version *v = &e->version[i];
        json_begin_object(w);
        json_member_int(w, "version", proof_number(doc, v->node, "version"));
        json_member_int(w, "catalogue_version", v->catalogue_version);
        json_member_known(w, "from_ms", proof_time(doc, v->node, "time"));
        json_member_known(w, "until_ms", proof_time(doc, v->successor, "time"));
        json_member_text(w, "applied_by", proof_text(doc, v->node, "principal", &e->arena));
        json_name(w, "contract");
        json_put_raw(w, json_raw(doc, json_get(doc, v->node, "contract")));
        json_end_object(w);
    }
    json_end_array(w);
}

int proof_evidence_write(struct proof_evidence *e, const struct audit_head *head, struct bytes *out,
                         struct err *err)
{
    struct json_writer w;
    struct bytes hex = {0};
    if (e->at.seq != head->seq)
        return err_set(err, ERR_UNAVAILABLE,
                       "this node's audit log is not complete yet: try again");
    if (memcmp(e->at.hash, head->hash, sizeof head->hash) != 0)
        return err_set(err, ERR_CORRUPT, "the audit log was rewritten: run writ audit verify");
    hex_add(&hex, slice_of(head->hash, sizeof head->hash));
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_int(&w, "time_ms", e->subject->time_ms);
    json_member_text(&w, "kid", e->subject->kid);
    json_name(&w, "key");
    json_put_raw(&w, json_raw(&e->catalogue, json_get(&e->catalogue, 0, "key")));
    put_versions(e, &w);
    json_name(&w, "audit");
    json_begin_array(&w);
    if (e->entries.n > 0)
        json_put_raw(&w, bytes_slice(&e->entries));
    json_end_array(&w);
    json_member_int(&w, "audit_omitted", (int64_t)e->omitted);
    json_member_int(&w, "head_seq", (int64_t)head->seq);
    json_member_text(&w, "head_hash", bytes_slice(&hex));
    json_end_object(&w);
    bytes_free(&hex);
    return 0;
}
