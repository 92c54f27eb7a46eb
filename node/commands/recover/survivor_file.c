/* The file of `writ recover --save`: JSON, with one array for each replica. */
#include "commands/recover/survivor.h"

#include "apiclient/answer.h"
#include "base/codec.h"
#include "base/json.h"
#include "base/mem.h"
#include "os/files.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { FORMAT = 1, FILE_MAX_BYTES = 64 << 20, REPLICA_NUMBERS = 5 };

static void add_members(struct bytes *text, const struct survivor *s)
{
    struct json_writer w;
    char raft_id[2 * sizeof s->raft_id + 1];
    json_writer_init(&w, text);
    json_begin_array(&w);
    for (const struct survivor_member *m = s->member; m < s->member + s->members_n; m++) {
        (void)snprintf(raft_id, sizeof raft_id, "%" PRIx64, m->raft_id);
        json_begin_object(&w);
        json_member_int(&w, "node", m->id);
        json_member_bool(&w, "voter", m->is_voter);
        json_member_cstr(&w, "raft_id", raft_id);
        json_member_cstr(&w, "peer_address", m->peer_address);
        json_end_object(&w);
    }
    json_end_array(&w);
}

int survivor_save(const struct survivor *s, const char *path, struct err *err)
{
    struct bytes text = {0};
    bytes_printf(&text,
                 "{\"writ_survivor\":%d,\"cluster_id\":\"%s\",\"node\":%d,\"raft_id\":\"%" PRIx64
                 "\",\"broker_epoch\":%" PRIu64 ",\"version\":%" PRIu64 ",\"term\":%" PRIu64
                 "%s,\"replicas\":[",
                 FORMAT, s->cluster_id, s->id, s->raft_id, s->broker_epoch, s->version,
                 s->last_term, s->damaged ? ",\"damaged\":true" : "");
    for (size_t i = 0; i < s->replicas_n; i++) {
        const struct recover_replica *x = &s->replica[i];
        bytes_add_str(&text, i ? ",\n[\"" : "\n[\"");
        hex_add(&text, slice_of(x->topic.bytes, sizeof x->topic.bytes));
        bytes_printf(&text, "\",%d,%d,%d,%" PRId64 ",%" PRId64 ",%" PRId64 "]", x->partition,
                     x->epoch, x->last_epoch, x->start, x->end, x->unconfirmed);
    }
    bytes_add_str(&text, "],\n\"members\":");
    add_members(&text, s);
    bytes_add_str(&text, "}\n");
    int rc = small_file_store(AT_FDCWD, path, 0644, bytes_slice(&text), err);
    bytes_free(&text);
    return rc;
}

static bool get_number(const cJSON *item, double least, double most, int64_t *out)
{
    bool ok = cJSON_IsNumber(item) && item->valuedouble >= least && item->valuedouble <= most;
    *out = ok ? (int64_t)item->valuedouble : 0;
    return ok;
}

static bool read_replica(const cJSON *item, struct recover_replica *x)
{
    const char *id = cJSON_GetStringValue(cJSON_GetArrayItem(item, 0));
    int64_t v[REPLICA_NUMBERS] = {0};
    size_t n = 0;
    bool ok = id && hex_get(slice_str(id), x->topic.bytes, sizeof x->topic.bytes, &n) &&
              n == sizeof x->topic.bytes;
    for (int i = 0; ok && i < REPLICA_NUMBERS; i++)
        ok = get_number(cJSON_GetArrayItem(item, i + 1), -1, i < 3 ? 0x1p30 : 0x1p62, &v[i]);
    x->partition = (int32_t)v[0];
    x->epoch = (int32_t)v[1];
    x->last_epoch = (int32_t)v[2];
    x->start = v[3];
    x->end = v[4];
    /* Earlier releases did not write this one. */
    (void)get_number(cJSON_GetArrayItem(item, REPLICA_NUMBERS + 1), 0, 0x1p62, &x->unconfirmed);
    return ok;
}

static bool read_members(const cJSON *list, struct survivor *s)
{
    const cJSON *item;
    int64_t id;
    s->member = mem_zalloc((size_t)cJSON_GetArraySize(list) + 1, sizeof *s->member);
    cJSON_ArrayForEach(item, list)
    {
        if (!get_number(cJSON_GetObjectItemCaseSensitive(item, "node"), 0, INT32_MAX, &id))
            return false;
        struct survivor_member *m = &s->member[s->members_n++];
        m->id = (int32_t)id;
        m->is_voter = cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(item, "voter"));
        m->raft_id = strtoull(answer_text(item, "raft_id"), NULL, 16);
        (void)snprintf(m->peer_address, sizeof m->peer_address, "%s",
                       answer_text(item, "peer_address"));
    }
    return true;
}

static bool read_all(const cJSON *json, struct survivor *s)
{
    static const char *const names[] = {"writ_survivor", "node", "broker_epoch", "version", "term"};
    const cJSON *list = cJSON_GetObjectItemCaseSensitive(json, "replicas"), *item;
    int64_t v[sizeof names / sizeof *names];
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (!get_number(cJSON_GetObjectItemCaseSensitive(json, names[i]), 0, 0x1p62, &v[i]))
            return false;
    if (v[0] != FORMAT || v[1] > INT32_MAX || !cJSON_IsArray(list))
        return false;
    (void)snprintf(s->cluster_id, sizeof s->cluster_id, "%s", answer_text(json, "cluster_id"));
    s->raft_id = strtoull(answer_text(json, "raft_id"), NULL, 16);
    s->id = (int32_t)v[1];
    s->broker_epoch = (uint64_t)v[2];
    s->version = (uint64_t)v[3];
    s->last_term = (uint64_t)v[4];
    s->damaged = cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(json, "damaged"));
    s->replica = mem_zalloc((size_t)cJSON_GetArraySize(list) + 1, sizeof *s->replica);
    cJSON_ArrayForEach(item, list)
    {
        if (!read_replica(item, &s->replica[s->replicas_n++]))
            return false;
    }
    qsort(s->replica, s->replicas_n, sizeof *s->replica, recover_replica_compare);
    return read_members(cJSON_GetObjectItemCaseSensitive(json, "members"), s);
}

int survivor_read(struct survivor *s, const char *path, struct err *err)
{
    struct bytes text = {0};
    *s = (struct survivor){0};
    int rc = file_read_text(path, FILE_MAX_BYTES, &text, err);
    cJSON *json = rc ? NULL : cJSON_ParseWithLength((const char *)text.p, text.n);
    if (!rc && !read_all(json, s))
        rc = err_set(err, ERR_INVALID, "%s is not a file written by writ recover --save", path);
    cJSON_Delete(json);
    bytes_free(&text);
    return rc;
}
