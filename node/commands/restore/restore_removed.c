/* A cluster in use lacks two kinds of saved permissions: those that it has lost, and those that
 * someone has removed. Its audit log tells them apart. */
#include "commands/restore/restore.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/access/tokens.h"
#include "cli/internal.h"

#include <string.h>

static const struct removable {
    const char *kind, *table, *route;
} removables[] = {
    {ARCHIVE_USER, "credential", "users"},
    {"Grant", "document", "grants"},
    {"Producer", "producer", "producers"},
    {ARCHIVE_TOKEN, "access_token", "tokens"},
};
enum { REMOVABLES = sizeof removables / sizeof *removables };

/* When the saved permission was last changed. -1: the backup does not have it. */
static int64_t permission_updated_ms(const struct view *v, const char *kind, struct slice name)
{
    enum document_kind document;
    int64_t ms = -1;
    if (document_kind_parse(slice_str(kind), &document)) {
        const struct view_document *d = view_document_by_name(v, document, name);
        return d != NULL ? d->updated_ms : -1;
    }
    if (strcmp(kind, ARCHIVE_TOKEN) == 0) {
        const struct view_token *t = view_token_by_name(v, name);
        return t != NULL && !view_token_is_revoked(t) ? t->created_ms : -1;
    }
    for (int hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
        const struct view_credential *c = view_credential(v, name, (enum scram_hash)hash);
        ms = max_i64(ms, c != NULL ? c->updated_ms : -1);
    }
    return ms;
}

static struct slice removal_key(struct restore *r, const char *kind, struct slice name)
{
    return slice_str(arena_printf(&r->m.arena, "%s %.*s", kind, SLICE_FMT(name)));
}

static void note_removal(struct restore *r, const char *kind, struct slice name, int64_t time_ms)
{
    for (size_t i = 0; i < REMOVABLES; i++) {
        if (strcmp(kind, removables[i].kind) != 0)
            continue;
        int64_t updated_ms = permission_updated_ms(r->saved.view, kind, name);
        if (updated_ms < 0 || time_ms < updated_ms)
            return;
        struct bytes path = {0};
        kind_path(&path, removables[i].route, arena_strdup(&r->m.arena, name));
        map_put(&r->removed, removal_key(r, kind, name),
                arena_strdup(&r->m.arena, bytes_slice(&path)));
        bytes_free(&path);
    }
}

/* The catalogue remembers a revoked token only until it needs the name or the room. */
static void note_revocations(struct restore *r, const cJSON *entry, int64_t time_ms)
{
    struct slice token = slice_str(answer_text(entry, "target"));
    const cJSON *item;
    if (strcmp(answer_text(entry, "action"), "token.revoke") == 0 && slice_take(&token, "Token/"))
        note_removal(r, ARCHIVE_TOKEN, token, time_ms);
    cJSON_ArrayForEach(item, output_member(entry, "detail.revoked_tokens"))
    {
        if (cJSON_IsString(item))
            note_removal(r, ARCHIVE_TOKEN, slice_str(item->valuestring), time_ms);
    }
}

static void note_removals(struct restore *r, const cJSON *entry)
{
    struct slice user = slice_str(answer_text(entry, "target"));
    bool has_one_user = slice_take(&user, "User/");
    const cJSON *item;
    int64_t ms;
    if (strcmp(answer_text(entry, "result"), "done") != 0 ||
        !time_parse(slice_str(answer_text(entry, "time")), &ms))
        return;
    note_revocations(r, entry, ms);
    cJSON_ArrayForEach(item, output_member(entry, "detail.changes"))
    {
        if (strcmp(answer_text(item, "action"), "delete") == 0)
            note_removal(r, answer_text(item, "kind"), slice_str(answer_text(item, "name")), ms);
    }
    cJSON_ArrayForEach(item, output_member(entry, "detail.credentials"))
    {
        if (*answer_text(item, "removed") != '\0')
            note_removal(r, ARCHIVE_USER,
                         has_one_user ? user : slice_str(answer_text(item, "user")), ms);
    }
}

static int read_removals(struct restore *r)
{
    struct bytes path = {0}, cursor = {0}, items = {0};
    int exit = 0;
    for (unsigned page = 0; page < CLI_PAGES_MAX && exit == 0 && (page == 0 || cursor.n > 0);
         page++) {
        struct answer a = {0};
        const cJSON *entry;
        bytes_clear(&path);
        bytes_clear(&items);
        bytes_add_str(&path, "/v1/audit?limit=1000");
        query_add(&path, "since", TIME_TEXT(max_i64(r->m.began_ms - BACKUP_CLOCK_DIFFERS_MS, 0)));
        if (cursor.n > 0)
            query_add(&path, "cursor", bytes_cstr(&cursor));
        exit = answer_get(r->c, "GET", bytes_cstr(&path), NULL, &a);
        if (exit == 0 && !answer_page(&a, &items, &cursor))
            exit = CLI_UNREACHABLE;
        cJSON_ArrayForEach(entry, output_member(a.json, "items"))
        {
            note_removals(r, entry);
        }
        answer_free(&a);
    }
    bytes_free(&path);
    bytes_free(&cursor);
    bytes_free(&items);
    return exit;
}

static bool has_removables(const struct restore *r)
{
    const struct view *v = r->saved.view;
    size_t from;
    return v->tokens_n > 0 || view_credentials_n(v) > 0 ||
           view_documents_of(v, DOCUMENT_GRANT, &from) > 0 ||
           view_documents_of(v, DOCUMENT_PRODUCER, &from) > 0;
}

int restore_find_removed(struct restore *r)
{
    if (!r->beside || r->selection.topic != NULL || cli_flag(r->c, "with-removed") ||
        !has_removables(r))
        return 0;
    int exit = read_removals(r);
    if (exit != 0)
        return cli_fail((enum cli_exit)exit,
                        "without the audit log, removed permissions cannot be told from lost ones; "
                        "--with-removed restores both, and --topic '*' neither");
    for (struct map_iter it = {0}; map_next(&r->removed, &it);) {
        struct answer a = {0};
        struct slice key = it.key;
        bool is_token = slice_take(&key, ARCHIVE_TOKEN " ");
        if (is_token || answer_any(r->c, "GET", it.value, NULL, &a) != 0 || a.status != 200)
            (void)fprintf(stderr, "Left out: %.*s: it was removed after the backup%s.\n",
                          SLICE_FMT(it.key), is_token ? "" : "; --with-removed restores it");
        answer_free(&a);
    }
    return 0;
}

static bool is_removed_unit(struct restore *r, const struct json_doc *d, uint32_t unit)
{
    uint32_t row = json_get(d, unit, "row"), name = json_first_item(d, row);
    for (size_t i = 0; i < REMOVABLES && name != JSON_NONE; i++) {
        const struct removable *x = &removables[i];
        if (!json_string_is(d, json_get(d, unit, "table"), slice_str(x->table)))
            continue;
        if (strcmp(x->table, "document") == 0) /* its first cell is the kind */
            name = json_string_is(d, name, slice_str(x->kind)) ? json_sibling(d, row, name)
                                                               : JSON_NONE;
        return json_type(d, name) == JSON_STRING &&
               map_get(&r->removed, removal_key(r, x->kind, json_string(d, name, &r->m.arena)));
    }
    return false;
}

void restore_omit_removed(struct restore *r, struct bytes *units)
{
    struct json_doc d = {0};
    struct bytes kept = {0};
    if (r->removed.n > 0 && json_parse(&d, bytes_slice(units), NULL, NULL) == 0) {
        bytes_add_u8(&kept, '[');
        for (uint32_t i = json_first(&d, 0); i != JSON_NONE; i = json_sibling(&d, 0, i)) {
            if (is_removed_unit(r, &d, i))
                continue;
            bytes_add_str(&kept, kept.n > 1 ? "," : "");
            bytes_add_slice(&kept, json_raw(&d, i));
        }
        bytes_add_u8(&kept, ']');
        bytes_free(units);
        *units = kept;
    }
    json_free(&d);
}
