/* writ token manages named tokens of the admin API; writ rotate replaces the cluster's secrets. */
#include "cli/internal.h"

#include "policy/access/ownership.h"

/* NULL if it is missing. A team's token can have only one role. */
static const char *role_of(const struct cli *c)
{
    const char *role = cli_value(c, "role");
    return role == NULL && team_login_team(slice_str(c->argument[0])).n > 0 ? "owner" : role;
}

/* {"name":..,"role":..,"topics":["shop.*"],..} */
static void make_body(const struct cli *c, struct bytes *body)
{
    const char *prefix, *principal = cli_value(c, "principal"), *ends = cli_value(c, "expires");
    struct json_writer w;
    json_writer_init(&w, body);
    json_begin_object(&w);
    json_member_cstr(&w, "name", c->argument[0]);
    json_member_cstr(&w, "role", role_of(c));
    json_name(&w, "topics");
    json_begin_array(&w);
    for (size_t i = 0; (prefix = cli_value_at(c, "prefix", i)) != NULL; i++) {
        struct bytes pattern = {0};
        bytes_printf(&pattern, "%s*", prefix);
        json_put_string(&w, bytes_slice(&pattern));
        bytes_free(&pattern);
    }
    json_end_array(&w);
    if (principal != NULL)
        json_member_cstr(&w, "principal", principal);
    if (ends == NULL || strcmp(ends, "never") != 0)
        json_member_cstr(&w, "lifetime", ends != NULL ? ends : "90d");
    json_end_object(&w);
}

int cli_token_add(struct cli *c)
{
    struct bytes body = {0};
    struct answer a;
    if (role_of(c) == NULL)
        return cli_usage(c, "--role is required, for example --role viewer; "
                            "docs/how-to/permissions.md describes the roles. A team's token, "
                            "named team/TEAM/NAME, needs none");
    make_body(c, &body);
    int rc = answer_get(c, "POST", "/v1/tokens", &body, &a);
    if (rc == 0 && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&a.body));
    } else if (rc == 0) {
        const char *ends = answer_text(a.json, "expires_at");
        (void)printf("%s\n", answer_text(a.json, "token"));
        (void)fprintf(stderr,
                      "This is the only time that the token is shown. It %s%s; writ token revoke "
                      "%s revokes it immediately.\n",
                      ends[0] != '\0' ? "is valid until " : "does not expire", ends,
                      c->argument[0]);
    }
    answer_free(&a);
    bytes_free(&body);
    return rc;
}

int cli_token_list(struct cli *c)
{
    static const struct column columns[] = {{"NAME", "name"},          {"ROLE", "role"},
                                            {"TOPICS", "topics"},      {"STANDS FOR", "principal"},
                                            {"EXPIRES", "expires_at"}, {"EXPIRED", "expired"},
                                            {"CREATED", "created_at"}, {"BY", "created_by"}};
    return output_list(c, "/v1/tokens", columns, sizeof columns / sizeof columns[0]);
}

int cli_token_revoke(struct cli *c)
{
    struct bytes path = {0};
    struct answer a;
    bytes_add_str(&path, "/v1/tokens");
    path_add(&path, c->argument[0]);
    int rc = answer_get(c, "DELETE", bytes_cstr(&path), NULL, &a);
    if (rc == 0 && c->format == CLI_TABLE)
        (void)printf("Revoked: the token %s is no longer valid.\n", c->argument[0]);
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

int cli_rotate_token(struct cli *c)
{
    struct bytes body = {0};
    struct answer a;
    const char *keep = cli_value(c, "keep");
    bool end = cli_flag(c, "end-old");
    if (keep != NULL)
        bytes_printf(&body, "{\"keep\":\"%s\"}", keep);
    int rc = answer_get(c, end ? "DELETE" : "POST", "/v1/rotate/token",
                        keep != NULL && !end ? &body : NULL, &a);
    if (rc == 0 && end && c->format == CLI_TABLE) {
        (void)printf("The old admin token is no longer valid.\n");
    } else if (rc == 0 && !end && c->format != CLI_TABLE) {
        rc = output_value(c, bytes_slice(&a.body));
    } else if (rc == 0 && !end) {
        (void)printf("%s\n", answer_text(a.json, "token"));
        (void)fprintf(
            stderr,
            "Store the new token, because the cluster cannot show it again. The old token "
            "is valid until %s; writ rotate token --end-old revokes it earlier.\n",
            answer_text(a.json, "old_until"));
    }
    answer_free(&a);
    bytes_free(&body);
    return rc;
}

enum { AUTHORITY_STEPS = 3, FOLLOW_MS = 60000, FOLLOW_PAUSE_MS = 300 };

/* Performs one step, as soon as every node has completed the previous one. */
static int rotate_step(struct cli *c, struct answer *a)
{
    int64_t until_ms = clock_monotonic_ms() + FOLLOW_MS;
    for (;;) {
        int rc = answer_any(c, "POST", "/v1/rotate/authority", NULL, a);
        if (rc != 0 || a->status < 300)
            return rc;
        if (strcmp(answer_text(a->json, "code"), "nodes.behind") != 0 ||
            clock_monotonic_ms() > until_ms)
            return answer_tell(a);
        answer_free(a);
        clock_pause_ms(FOLLOW_PAUSE_MS);
    }
}

/* Resumes where an earlier run was interrupted. */
int cli_rotate_authority(struct cli *c)
{
    int rc = 0;
    for (int step = 0; rc == 0 && step < AUTHORITY_STEPS;) {
        struct answer a = {0};
        rc = rotate_step(c, &a);
        const cJSON *number = cJSON_GetObjectItemCaseSensitive(a.json, "step");
        step = cJSON_IsNumber(number) ? number->valueint : AUTHORITY_STEPS;
        if (rc == 0 && c->format != CLI_TABLE && step == AUTHORITY_STEPS)
            rc = output_value(c, bytes_slice(&a.body));
        else if (rc == 0 && c->format == CLI_TABLE)
            (void)printf("Step %d of %d: %s.\n", step, AUTHORITY_STEPS,
                         answer_text(a.json, "next"));
        (void)fflush(stdout);
        answer_free(&a);
    }
    return rc;
}
