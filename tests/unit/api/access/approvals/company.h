/* A small company on the real admin API, catalogue and decisions, without HTTP and Raft. It has so
 * few names that a test can check every permission of every principal after each change. */
#ifndef TEST_APPROVALS_COMPANY_H
#define TEST_APPROVALS_COMPANY_H

#include "api/api.h"

enum company_team { SHOP, BILLING, STAFF, BILLING_EU, TEAMS, NO_TEAM = TEAMS };

/* Each team's witness is always a member, and no other document names it. It therefore has exactly
 * what the team has. */
enum person {
    FIRST_WITNESS,
    ADA = FIRST_WITNESS + TEAMS, /* the administrator */
    SAM,                         /* from here to APP, they can be members */
    SUE,
    BOB,
    BEA,
    IVY,
    MAX,
    EVE,
    APP,
    SHOP_LOGIN,
    BILLING_LOGIN,
    GUEST, /* in the issuer's group "analysts" */
    PEOPLE
};

enum {
    TOPICS_CREATED = 5, /* the other names are only ever matched */
    TOPIC_NAMES = 9,
    SHARED_SUBJECT = TOPIC_NAMES - 1, /* this name is that of a subject, which no team owns */
    GROUP_NAMES = 5,                  /* which are also the transactional IDs */
    HOSTS = 2,
    KINDS = 2, /* of pseudonyms */
    TOKENS = 2 /* of the first teams */
};

extern const char *const team_names[TEAMS], *const person_names[PEOPLE];
extern const char *const topic_names[TOPIC_NAMES], *const group_names[GROUP_NAMES];
extern const char *const host_names[HOSTS], *const kind_names[KINDS];
extern const enum person token_creators[TOKENS];

#define COMPANY_SCHEMA                                                                             \
    "{\"type\":\"object\",\"properties\":{\"id\":{\"type\":\"string\"},\"email\":{\"type\":"       \
    "\"string\"}}}"

struct actor {
    enum person person;
    enum company_team token; /* NO_TEAM: the person acts without a token */
};

struct company {
    struct catalogue *catalogue;
    struct api *api;
    uint64_t index, random;
    int64_t now_ms;
    char token[TOKENS][100];
    struct bytes response; /* the body of the last one */
};

struct call_result {
    int status;
    int32_t pending; /* the change that waits; 0: none */
};

/* Starts with access control. */
void company_open(struct company *c, uint64_t seed);
void company_close(struct company *c);
struct caller company_caller(enum person p, size_t host);
/* `who` is NULL for root. `request` is a method, a space and a path, which may have a query. */
struct call_result company_call(struct company *c, const struct actor *who, const char *request,
                                const char *body);
/* The team whose name is the longest that `name` begins with, among those that exist. */
enum company_team company_team_named(const struct view *v, struct slice name);

#endif
