/* The users that the files of an import have named so far. */
#include "cli/access/user_file.h"

#include "base/mem.h"
#include "policy/access/caller.h"
#include "sasl/sasl.h"

enum { USERS_READ_MAX = 100000 };

bool user_skip_past(struct slice *text, const char *word)
{
    const uint8_t *at = text->n > 0 ? memmem(text->p, text->n, word, strlen(word)) : NULL;
    if (at)
        *text = slice_from(*text, (size_t)(at - text->p) + strlen(word));
    return at != NULL;
}

static const char *fault_of(struct slice name, const struct user_credential *c)
{
    bool has_default = c->password.n > 0 && c->keys.iterations == 0;
    if (!caller_name_ok(name))
        return "a user name must have 1 to 127 bytes of UTF-8 without control characters, and must "
               "not be * or begin with team:";
    if (c->password.n > SASL_PASSWORD_MAX || slice_find(c->password, 0))
        return "a password must have at most 512 bytes, and no NUL";
    if (c->password.n == 0 && c->keys.salt_n == 0)
        return "the user has neither a password nor a salt";
    if (!has_default &&
        (c->keys.iterations < SCRAM_ITERATIONS_MIN || c->keys.iterations > SCRAM_ITERATIONS_MAX))
        return "the number of iterations must be from 4096 to 16384";
    return NULL;
}

const char *user_list_set(struct user_list *list, struct slice name, struct user_credential c,
                          bool replaces)
{
    struct imported_user *u = map_get(&list->by_name, name);
    const char *fault = c.is_set ? fault_of(name, &c) : NULL;
    if (fault || (!u && !c.is_set))
        return fault;
    if (!u && list->n == USERS_READ_MAX)
        return "there are too many users";
    if (!u) {
        u = arena_zalloc(&list->arena, 1, sizeof *u);
        u->name = arena_copy(&list->arena, name);
        map_put(&list->by_name, name, u);
        MEM_ROOM(list->user, list->n, list->cap, 64); /* NOLINT(bugprone-sizeof-expression) */
        list->user[list->n++] = u;
    }
    if (u->credential[c.keys.hash].is_set && !replaces)
        return "the user has been given before";
    c.password = arena_copy(&list->arena, c.password);
    u->credential[c.keys.hash] = c;
    return NULL;
}

void user_list_free(struct user_list *list)
{
    mem_free(list->user);
    map_free(&list->by_name);
    arena_free(&list->arena);
}
