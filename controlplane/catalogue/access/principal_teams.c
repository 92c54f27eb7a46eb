#include "catalogue/access/principal_teams.h"

#include "base/mem.h"
#include "catalogue/access/team_logins.h"
#include "policy/access/ownership.h"

static const enum document_kind listing_kinds[] = {DOCUMENT_TEAM, DOCUMENT_PRODUCER};
enum { LISTING_KINDS = sizeof listing_kinds / sizeof *listing_kinds };

void principal_teams_free(struct principal_teams *t)
{
    uint64_t seed = t->by_principal.seed;
    for (struct map_iter it = {0}; map_next(&t->by_principal, &it);)
        mem_free(it.value);
    map_free(&t->by_principal);
    map_init(&t->by_principal, seed);
}

static void index_document(struct principal_teams *t, const struct document *d)
{
    bool is_team = d->kind == DOCUMENT_TEAM;
    if (!is_team && d->producer.deleted)
        return;
    const struct name_list *names = is_team ? &d->team.members : &d->producer.principals;
    struct slice team = is_team ? d->name : d->producer.team;
    for (size_t i = 0; team.n && i < names->n; i++)
        if (!slice_eq(names->item[i], SLICE_LIT("anonymous")) &&
            !map_get(&t->by_principal, names->item[i]))
            map_put(&t->by_principal, names->item[i], mem_strndup((const char *)team.p, team.n));
}

bool principal_teams_follow(struct principal_teams *t, const struct view *v)
{
    if (t->definitions == view_definitions_version(v) || !(v->documents_n || t->documents_n))
        return false;
    t->definitions = view_definitions_version(v);
    size_t from[LISTING_KINDS] = {0}, n[LISTING_KINDS] = {0};
    uint64_t documents_n = 0, newest = 0;
    for (size_t k = 0; k < LISTING_KINDS; k++) {
        n[k] = view_documents_of(v, listing_kinds[k], &from[k]);
        documents_n += n[k];
        for (size_t i = from[k]; i < from[k] + n[k]; i++) {
            uint64_t version = view_document_at(v, i)->version;
            newest = version > newest ? version : newest;
        }
    }
    bool has_team_logins = view_has_team_logins(v);
    if (documents_n == t->documents_n && newest == t->newest &&
        has_team_logins == t->has_team_logins)
        return false;
    principal_teams_free(t);
    for (size_t k = 0; k < LISTING_KINDS; k++)
        for (size_t i = from[k]; i < from[k] + n[k]; i++)
            index_document(t, view_document_at(v, i)->document);
    t->documents_n = documents_n;
    t->newest = newest;
    t->has_team_logins = has_team_logins;
    return true;
}

struct slice principal_teams_find(void *arg, struct slice principal)
{
    const struct principal_teams *t = arg;
    if (slice_take(&principal, "team:")) {
        const uint8_t *slash = memchr(principal.p, '/', principal.n);
        return slash ? slice_of(principal.p, (size_t)(slash - principal.p)) : principal;
    }
    struct slice own = t->has_team_logins ? team_login_team(principal) : SLICE_NULL;
    if (own.n)
        return own;
    const char *team = map_get(&t->by_principal, principal);
    return team ? slice_str(team) : SLICE_NULL;
}
